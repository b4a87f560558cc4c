import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import type { Browser } from "puppeteer-core";
import { plant } from "#test/support/cli/run-cli.ts";
import { openStage, type Viewer } from "#test/support/pages/stage.ts";
import { isAboutLatePeers } from "#test/support/pages/watched-page.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin, type TestOriginOptions } from "#test/support/test-origin.ts";
import { exampleOf, watch, watchWithPeer } from "./cdn-stage.ts";
import { longFiles, longPlaylists } from "./long-video.ts";

/** What a visit may download above the same app without Rivulet, gzipped. */
export const ALONE_BYTES = 30_300;
export const WITH_PEERS_BYTES = 197_950;

export const GUIDE_APP = exampleOf("Without a framework", "js", "docs/apps.md");
export const PLAIN_APP = GUIDE_APP.replace("rivuletHls(rivulet)", "").replace(/^.*rivulet.*\n/gim, "");

/** Runs before a page's scripts. */
const PROBE = `
  window.probe = { sockets: [], connections: 0, piecesSent: 0 };
  const onNew = (name, note) => {
    window[name] = new Proxy(window[name], {
      construct(...given) {
        const made = Reflect.construct(...given);
        note(made, given[1]);
        return made;
      },
    });
  };
  onNew("WebSocket", (socket, [, protocol]) => protocol === "vite-hmr" || probe.sockets.push(socket));
  onNew("RTCPeerConnection", (one) =>
    one.addEventListener("connectionstatechange", () => one.connectionState === "connected" && probe.connections++),
  );
  const { send } = RTCDataChannel.prototype;
  RTCDataChannel.prototype.send = function (data) {
    if (data.byteLength > 10000) probe.piecesSent++;
    return send.call(this, data);
  };`;

export interface AppViewer extends Viewer {
  /** Of the scripts that it has requested, its workers' too, gzipped. */
  scriptBytes(): Promise<number>;
  /** The WebSockets that it has opened and still has, and the peer connections that it has had. */
  connections(): Promise<{ opened: number; open: number; peers: number }>;
}

export type AppStage = Awaited<ReturnType<typeof openAppStage>>;

/** A video on a CDN, and the README's server for it. Its viewers are observed from outside, since an app has no global. */
export async function openAppStage(t: TestContext, cdnOptions: TestOriginOptions = {}) {
  const { "master.m3u8": master = "", ...playlists } = longPlaylists();
  const media = longFiles();
  const folder = plant(t, { ...media, ...playlists, "index.m3u8": master, "master.m3u8": master });
  const cdn = await startTestOrigin({
    mounts: { "/video/": folder },
    cacheControl: "max-age=3600",
    ...cdnOptions,
  });
  t.after(() => cdn.close());
  const server = await runningServer(t, { originMap: [`${cdn.url}/video/=${folder}`] });
  const stage = await openStage({ sizes: {}, signaling: false });
  t.after(() => stage.close());

  async function open(url: string, browser?: Browser): Promise<AppViewer> {
    const viewer = await stage.open("/blank.html", undefined, browser);
    const { page } = viewer;
    const scripts = new Set<string>();
    page.on(
      "request",
      (request) => /^http[^?#]*\.m?js([?#]|$)/.test(request.url()) && scripts.add(request.url()),
    );
    page.on("workercreated", (worker) => worker.url().startsWith("http") && scripts.add(worker.url()));
    await page.evaluateOnNewDocument(PROBE);
    await page.goto(url, { timeout: 120_000 });
    const sizeOf = async (script: string) =>
      gzipSync(await (await fetch(script)).arrayBuffer(), { level: 9 }).length;
    return {
      ...viewer,
      scriptBytes: async () =>
        (await Promise.all([...scripts].map(sizeOf))).reduce((sum, one) => sum + one, 0),
      connections: () =>
        page.evaluate(`({
          opened: probe.sockets.length,
          open: probe.sockets.filter(({ readyState }) => readyState <= WebSocket.OPEN).length,
          peers: probe.connections,
        })`) as ReturnType<AppViewer["connections"]>,
    };
  }

  return {
    open,
    cdn,
    /** Replaces the documentation's hosts with the stage's. */
    local: (code: string) =>
      code.replaceAll("wss://signal.example", server.url).replaceAll("https://cdn.example", cdn.url),

    /** Returns the URL of the folder's `index.html`. */
    async serve(root: string, mounts: TestOriginOptions["mounts"] = {}): Promise<string> {
      const site = await startTestOrigin({ root, mounts });
      t.after(() => site.close());
      return `${site.url}/index.html`;
    },

    /** Lets a viewer load the whole video, whose ending the CDN does not send. */
    assertSaves: (viewer: () => Promise<AppViewer>): Promise<AppViewer> =>
      watchWithPeer(cdn, viewer, async (one) => (await one.connections()).peers > 0),
  };
}

/** The size of an app's scripts, as a browser loads them. */
export async function plainBytes(stage: AppStage, url: string): Promise<number> {
  const viewer = await stage.open(url);
  await viewer.page.waitForFunction("document.querySelector('video')?.readyState > 0");
  const bytes = await viewer.scriptBytes();
  await viewer.close();
  return bytes;
}

/** Rivulet's console lines, and uncaught errors. */
export function complaintsOf(...viewers: readonly Viewer[]): string[] {
  return viewers
    .flatMap((viewer) => viewer.console)
    .filter((line) => /^(\[rivulet|\[Vue|\w*Error)/.test(line) && !isAboutLatePeers(line));
}

/** One viewer watches alone, and then a second one. Both visits must keep their budgets, and the engine run in a worker. */
export async function assertLightApp(
  t: TestContext,
  stage: AppStage,
  url: string,
  plain: number,
): Promise<void> {
  const first = await stage.open(url);
  await watch(first);
  // Nothing more may load.
  await sleep(500);
  const alone = (await first.scriptBytes()) - plain;
  const second = await stage.assertSaves(() => stage.open(url));
  const withPeers = Math.max(await first.scriptBytes(), await second.scriptBytes()) - plain;
  t.diagnostic(`above the plain app's ${plain} bytes: ${alone} alone, and ${withPeers} with a peer`);

  assert.deepEqual(complaintsOf(first, second), []);
  assert.ok(alone > 0 && alone <= ALONE_BYTES, `a lone viewer loads ${alone} bytes more`);
  assert.ok(withPeers <= WITH_PEERS_BYTES, `a viewer with a peer loads ${withPeers} bytes more`);
  for (const viewer of [first, second]) await assertEngineInWorker(viewer);
}

export async function assertEngineInWorker({ page }: AppViewer): Promise<void> {
  const names = await Promise.all(page.workers().map((worker) => worker.evaluate("self.name")));
  assert.deepEqual(names.filter(Boolean), ["rivulet-engine"]);
  assert.equal(await page.evaluate("probe.piecesSent"), 0, "the main thread sends no piece");
}
