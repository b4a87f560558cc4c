// An app whose page fetches a file from a peer, and sends a file to another page.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { holdResponses } from "#test/support/hold-responses.ts";
import { openStage, type Stage } from "#test/support/pages/stage.ts";
import { visit } from "./running.ts";

const FILE_BYTES = 300_000;

const STATIC = 'import { Rivulet } from "@rivulet/sdk"; import { receive, share } from "@rivulet/sdk/share";';
/** As docs/apps.md advises. Vite warns of large chunks otherwise. */
export const ON_DEMAND =
  'import { Rivulet } from "@rivulet/sdk/lazy"; const [receive, share] = ["receive", "share"].map((name) => async (...args) => (await import("@rivulet/sdk/share"))[name](...args));';

/** The module `app.js`. */
export const fileApp = ({ signalUrl, origin }: Stage, imports = STATIC) => `
  ${imports}
  const signal = "${signalUrl}";
  export const create = () => new Rivulet({ signal, manifest: "${origin.url}/rivulet.json", patienceMs: 60000 });
  export const offer = (rivulet) => {
    window.app = {
      rivulet,
      async get() {
        const bytes = await (await rivulet.fetch("${origin.url}/assets/a.bin")).arrayBuffer();
        return [...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes))];
      },
      send: async (text) => (await share([new File([text], "note.txt")], { signal })).link,
      async take(link) {
        const received = await receive(link, { signal });
        await received.done;
        return (await received.file(0)).text();
      },
    };
  };`;

export async function openFileStage(context: TestContext): Promise<Stage> {
  const stage = await openStage({ sizes: { "a.bin": FILE_BYTES } });
  context.after(() => stage.close());
  return stage;
}

export async function openApp(context: TestContext, url: string) {
  const visitor = await visit(context, url);
  await visitor.page.waitForFunction("window.app");
  return visitor;
}

export async function assertMainJob(context: TestContext, stage: Stage, url: string): Promise<void> {
  const first = await openApp(context, url);
  await first.page.evaluate("app.get()");
  holdResponses(stage.origin, "/assets/a.bin");
  const second = await openApp(context, url);
  const hash = Buffer.from((await second.page.evaluate("app.get()")) as number[]);
  assert.equal(hash.toString("hex"), stage.hashes.get("a.bin"));
  await second.page.waitForFunction(`app.rivulet.stats.peerBytes === ${FILE_BYTES}`);
  const link = await first.page.evaluate('app.send("Grüße")');
  assert.equal(await second.page.evaluate(`app.take("${link}")`), "Grüße");
  assert.deepEqual([...first.complaints(), ...second.complaints()], []);
  context.diagnostic(`worker: ${second.page.workers().map((worker) => worker.url())}`);
}
