import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { WebSocketServer } from "ws";
import { hlsPlayer, openCdnStage, watch } from "#test/e2e/players/support/cdn-stage.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { blankPage, openStage, type Viewer } from "#test/support/pages/stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../scripts/root.ts";
import { type Files, fixture } from "./fixture.ts";

/* During an upgrade, a site has parts of 0.7.0 and parts of this release. */

const { scripts, refusal } = fixture<{ scripts: Files; refusal: object }>("mixes");
const released = (name: string) => scripts[name] ?? assert.fail(`${name} is not recorded`);

const UPDATE_SCRIPTS = /is not from Rivulet .* Update all scripts/;
const UPDATE_SERVER = /refused \(version\).* [Uu]pdate/;

interface Mix {
  /** The scripts that are of 0.7.0. */
  readonly old: readonly string[];
  readonly hasOldServer?: true;
  /** The page wants its engine, as when it has a peer. */
  readonly isEager?: true;
  readonly says: RegExp;
}

const MIXES: Record<string, Mix> = {
  "a cached rivulet.js and adapter": { old: ["rivulet.js", "rivulet-hls.js"], says: UPDATE_SCRIPTS },
  "a cached rivulet.js": { old: ["rivulet.js"], says: UPDATE_SCRIPTS },
  "a cached rivulet.js that starts its engine": {
    old: ["rivulet.js", "rivulet-hls.js"],
    isEager: true,
    says: UPDATE_SCRIPTS,
  },
  "only a new rivulet.js and adapter": {
    old: ["rivulet-waiting-reports.js", "rivulet-diagnosis.js"],
    says: UPDATE_SCRIPTS,
  },
  "only a new server": { old: Object.keys(scripts), says: UPDATE_SERVER },
  "only new scripts": { old: [], hasOldServer: true, says: UPDATE_SERVER },
};

/** It responds to `hello` as 0.7.0 does. Resolves with its URL. */
async function startOldServer(t: TestContext): Promise<string> {
  const server = new WebSocketServer({ port: 0, host: "127.0.0.1" });
  t.after(() => server.close());
  server.on("connection", (socket) => socket.once("message", () => socket.send(JSON.stringify(refusal))));
  await once(server, "listening");
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Without a handler, an exception is a line that begins with its class. */
function uncaught(viewer: Viewer): string[] {
  return viewer.console.filter((line) => /^(Uncaught|\w*Error\b)/.test(line));
}

function untilSaid(viewer: Viewer, text: RegExp): Promise<unknown> {
  return waitFor(() => viewer.console.join("\n"), { until: (lines) => text.test(lines) });
}

for (const [name, { old, hasOldServer, isEager, says }] of casesOf(Object.entries(MIXES)))
  test(`with ${name}, two viewers play from the origin, and the console says to update`, async (t) => {
    const stage = await openCdnStage(t, { mounts: { "/hls.js/": join(root, "node_modules/hls.js") } });
    for (const script of old) stage.site.files.set(`/${script}`, released(script));
    const signal = hasOldServer ? await startOldServer(t) : stage.signalUrl;
    const tags = `<script src="/rivulet.js" data-signal="${signal}" ${isEager ? 'data-engine-start="eager"' : ""}></script>
      <script src="/rivulet-hls.js"></script>`;
    for (const copies of [1, 2]) {
      const viewer = await stage.visit(tags + hlsPlayer("master.m3u8"));
      await watch(viewer);
      await untilSaid(viewer, says);
      assert.deepEqual([stage.sentBytes(), uncaught(viewer)], [copies * stage.totalBytes, []]);
    }
    if (!isEager) assert.deepEqual(stage.site.log.requests("/rivulet-viewer.js"), []);
  });

for (const old of [["rivulet-sw.js"], ["rivulet.js", "rivulet-early.js"], ["rivulet.js"]])
  fullTest(`a site with ${old.join(" and ")} of 0.7.0 gets its file from the origin, once`, async (t) => {
    const size = 5_000_000;
    const stage = await openStage({ sizes: { "a.bin": size } });
    t.after(() => stage.close());
    const { files } = stage.origin;
    files.set("/rivulet-sw.js", readFileSync(join(root, "packages/sdk/dist/rivulet-sw.js")));
    for (const script of old)
      files.set(script === "rivulet-sw.js" ? `/${script}` : `/sdk/${script}`, released(script));
    const early =
      '<script src="/sdk/rivulet-early.js" data-files="/assets/a.bin" data-worker="/rivulet-sw.js" data-manifest="/rivulet.json"></script>';
    const page = blankPage(stage.signalUrl, 'data-worker="/rivulet-sw.js"');
    files.set("/mixed.html", Buffer.from(page.replace("<script", `${early}<script`)));
    const viewer = await stage.open("/mixed.html");
    await viewer.page.evaluate("Rivulet.controlled");
    await untilSaid(viewer, UPDATE_SCRIPTS);
    const hash = await viewer.page.evaluate(`fetch("/assets/a.bin").then((got) => got.arrayBuffer())
      .then((bytes) => crypto.subtle.digest("SHA-256", bytes)).then((hash) => new Uint8Array(hash).toHex())`);
    assert.deepEqual([hash, uncaught(viewer)], [stage.hashes.get("a.bin"), []]);
    // A Service Worker may probe for a byte.
    assert.equal(Math.floor(stage.copies() * 1000), 1000);
  });
