import { basename } from "node:path";
import type { TestContext } from "node:test";
import type { Page } from "puppeteer-core";
import { startSignalingServer } from "#signaling/server.ts";
import { openStage, type Viewer } from "#test/support/pages/stage.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { waitFor } from "#test/support/wait-for.ts";

export const SEGMENTS = [0, 1, 2, 3, 4, 5].map((number) => `${number}.ts`);
export const SEGMENT_BYTES = 100_000;

const moduleOf = (file: string) => (options: string) =>
  `<script type="module">
    import * as sdk from "/sdk/${file}";
    Object.assign(window, { sdk, rivulet: new sdk.Rivulet(${options}) }); watch()</script>`;

/** Each makes `window.rivulet` from `options`, which is JavaScript. `window.sdk` has `forget` and `panel`. */
export const WAYS_IN = {
  tag: (options: string) =>
    `<script src="/sdk/rivulet.js"></script><script>sdk = Rivulet; rivulet = new Rivulet.Rivulet(${options}); watch()</script>`,
  module: moduleOf("lazy.js"),
  bundle: moduleOf("index.js"),
};

const SPY = `<!doctype html><link rel="icon" href="data:,"><script>
  problems = []; sockets = []; sent = []; workers = []; posted = [];
  watch = () => rivulet.on("problem", ({ code }) => problems.push(code));
  WebSocket = class extends WebSocket {
    constructor(url) { super(url); sockets.push(this) }
    send(text) { sent.push(JSON.parse(text)); super.send(text) }
  };
  fetch = ((send) => async (url, init) => {
    const response = await send(url, init);
    if (init?.method === "POST") posted.push(String(init.body));
    return response;
  })(fetch);
  Worker = class extends Worker { constructor(...given) { super(...given); workers.push(this) } }</script>`;

/** A site with one title, whose signaling server has the manifest service unless `server` says otherwise. */
export async function openVideoSite(t: TestContext, server: object = {}) {
  const sizes = Object.fromEntries(SEGMENTS.map((name) => [name, SEGMENT_BYTES]));
  const stage = await openStage({ sizes, signaling: false, cacheControl: "max-age=600" });
  t.after(() => stage.close());
  const { origin } = stage;
  const lines = SEGMENTS.map((name) => `#EXTINF:4,\n${name}\n`).join("");
  origin.files.set(
    "/assets/index.m3u8",
    Buffer.from(`#EXTM3U\n#EXT-X-TARGETDURATION:4\n${lines}#EXT-X-ENDLIST\n`),
  );
  const service = { origins: [origin.url], manifestAllowPrivate: true, manifestStoreBytes: 0 };
  const signaling = await startSignalingServer(
    { port: 0, allowOrigins: [origin.url], ...service, ...server },
    { logger: SILENT_LOGGER },
  );
  t.after(() => signaling.close());
  return {
    stage,
    signal: signaling.url,
    server: signaling,
    async visit(body: string, prepare?: (page: Page) => Promise<void>): Promise<Viewer> {
      origin.files.set("/page.html", Buffer.from(SPY + body.replaceAll("SIGNAL", signaling.url)));
      origin.log.reset();
      return stage.open("/page.html", prepare);
    },
    /** Rivulet's scripts that were loaded since the last visit began, without the chunks of the module's entry. */
    scripts: () =>
      [...new Set(origin.log.requests().map(({ path }) => basename(path)))]
        .filter((name) => /^rivulet-.*\.js$/.test(name))
        .sort(),
  };
}

/** Requests segments as a player with a long buffer does. */
export function play({ page }: Viewer, names = SEGMENTS, query = ""): Promise<unknown> {
  return page.evaluate(`(async () => {
    const playback = { dueInMs: 20000, playlist: location.origin + "/assets/index.m3u8${query}" };
    for (const name of ${JSON.stringify(names)})
      await (await rivulet.fetch("/assets/" + name + "${query}", { playback })).arrayBuffer();
  })()`);
}

export function until({ page }: Viewer, condition: string): Promise<unknown> {
  return waitFor(() => page.evaluate(condition), { otherwise: `Still false: ${condition}` });
}

export function linesOf({ console: lines }: Viewer): string[] {
  return lines.filter((line) => line.includes("[rivulet]"));
}
