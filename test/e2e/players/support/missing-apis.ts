import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { openStage, type Viewer } from "#test/support/pages/stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { withhold } from "#test/support/withhold.ts";
import { root } from "../../../../scripts/root.ts";
import { watch } from "./cdn-stage.ts";
import { longFiles, longPlaylists } from "./long-video.ts";
import { numberedSegments } from "./mapped-stage.ts";

const HEAD = `<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">`;
const PLAYER = '<video></video><script src="/hls.js/hls.min.js"></script>';
const [FILE = new Uint8Array()] = numberedSegments([4_500_000]);

/** Resolves with the checksum of the file that `get` fetches. */
const download = (get: string) => `window.loading = ${get}("game.data")
  .then((response) => response.arrayBuffer())
  .then((body) => new Uint8Array(body).reduce((sum, byte) => (sum * 31 + byte) | 0, 0), String);`;
const CHECKSUM = FILE.reduce((sum, byte) => (sum * 31 + byte) | 0, 0);

export const PAGES = ["tags", "lazy module", "whole module", "prepared site", "file in an app"] as const;
export type PageKind = (typeof PAGES)[number];

const isVideo = (kind: PageKind) => kind === "tags" || kind.endsWith("module");

/**
 * Runs in the page before its scripts. `Owner.member` is static or of the prototype, and a plain name is a global.
 */
function remove(api: string): void {
  const globals = window as unknown as Record<string, { prototype?: object }>;
  const [name = "", member = name] = api.split(".");
  const owner = globals[api.includes(".") ? name : "window"];
  const owners = [owner, owner?.prototype].filter((one) => one && member in one);
  if (owners.length === 0) throw new Error(`This browser has no ${api} to remove.`);
  for (let one of owners) for (; one; one = Object.getPrototypeOf(one)) Reflect.deleteProperty(one, member);
}

/** A way into Rivulet as a page, whose engine runs on the main thread as on a TV. It has a peer with its bytes. */
export async function openPage(t: TestContext, kind: PageKind) {
  const video = plant(t, { ...longFiles(), ...longPlaylists() });
  const cdn = await startTestOrigin({ mounts: { "/video/": video }, cacheControl: "max-age=3600" });
  t.after(() => cdn.close());
  const { url: signal } = await runningServer(t, { originMap: [`${cdn.url}/video/=${video}`] });

  const play = `hls.loadSource("${cdn.url}/video/master.m3u8"); hls.attachMedia(document.querySelector("video"));`;
  const app = (entry: string, options: string, code: string) => `<script type="module">
    import { rivuletHls } from "/sdk/hls.js";
    import { Rivulet } from "/sdk/${entry}.js";
    window.rivulet = new Rivulet({ signal: "${signal}", engineWorker: false, ${options} });
    ${code}</script>`;
  const playInApp = `const hls = new Hls(rivuletHls(rivulet)); ${play}`;
  const bodies: Record<Exclude<PageKind, "prepared site">, string> = {
    tags: `${PLAYER}<script src="/sdk/rivulet.js" data-signal="${signal}" data-engine-worker="false"></script>
      <script src="/sdk/rivulet-hls.js"></script><script>const hls = new Hls(); ${play}</script>`,
    "lazy module": PLAYER + app("lazy", "", playInApp),
    "whole module": PLAYER + app("index", "", playInApp),
    "file in an app": app("lazy", 'manifest: "/rivulet.json"', download("rivulet.fetch")),
  };
  const folder = plant(t, {
    "game.data": FILE,
    "prepared site.html": `${HEAD}<body><script>${download("fetch")}</script>`,
  });
  const prepared = await runCli(["prepare", folder, "--signal", signal, "--set", "engine-worker=false"]);
  assert.equal(prepared.status, 0, prepared.stderr);
  const site = await startTestOrigin({
    root: folder,
    mounts: { "/sdk/": join(root, "packages/sdk/dist"), "/hls.js/": join(root, "node_modules/hls.js/dist") },
    files: new Map(Object.entries(bodies).map(([name, body]) => [`/${name}.html`, Buffer.from(HEAD + body)])),
  });
  t.after(() => site.close());
  const stage = await openStage({ sizes: {}, signaling: false });
  t.after(() => stage.close());

  async function open(apis: readonly string[]): Promise<Viewer> {
    const viewer = await stage.open("/blank.html");
    await viewer.page.evaluateOnNewDocument(`uncaught = [];
      addEventListener("error", (event) => uncaught.push(event.error?.stack ?? event.message));
      addEventListener("unhandledrejection", ({ reason }) => uncaught.push(reason?.stack ?? String(reason)));`);
    for (const api of apis) await viewer.page.evaluateOnNewDocument(remove, api);
    await viewer.page.goto(`${site.url}/${kind}.html`);
    return viewer;
  }

  async function finish(viewer: Viewer): Promise<void> {
    if (isVideo(kind)) await watch(viewer);
    else assert.equal(await viewer.page.evaluate("window.loading"), CHECKSUM);
  }

  await finish(await open([]));

  /** Loads the whole video or file without these APIs. Resolves with the errors that have reached the page. */
  return async function visitWithout(apis: readonly string[]): Promise<unknown> {
    // Until the engine runs or has failed, so that it gets work.
    const release = withhold(isVideo(kind) ? cdn : site, (path) => /-2\.m4s$|game\.data$/.test(path));
    const viewer = await open(apis);
    try {
      const starting = viewer.page.evaluate(
        "(window.rivulet ?? window.Rivulet?.current)?.ready.catch(() => {})",
      );
      await Promise.all([starting.finally(release), finish(viewer)]);
      return await viewer.page.evaluate("uncaught");
    } finally {
      release();
      await viewer.close();
    }
  };
}
