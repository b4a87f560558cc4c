import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { TestContext } from "node:test";
import type { Browser } from "puppeteer-core";
import type { SegmentQuery } from "#sdk/content/segment-query.ts";
import type { Viewer } from "../../../support/pages/stage.ts";
import { runningServer } from "../../../support/signaling/running-server.ts";
import { startTestOrigin } from "../../../support/test-origin.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { openCdnStage } from "./cdn-stage.ts";
import { type OpenChannel, openClip, START_SECONDS } from "./stepped-channel.ts";

const MODULES = join(import.meta.dirname, "../../../../node_modules/");

/** Each one's library, and the code that loads `url` through `source` into `video`. They buffer up to the live edge. */
export const PLAYERS = {
  "hls.js": [
    "hls.js/dist/hls.min.js",
    `const hls = new Hls({ ...(await import("/hls.js")).rivuletHls(source), maxBufferLength: 120 });
    hls.loadSource(url);
    hls.attachMedia(video);`,
  ],
  "Video.js": [
    "video.js/dist/video.min.js",
    `videojs.Vhs.GOAL_BUFFER_LENGTH = videojs.Vhs.MAX_GOAL_BUFFER_LENGTH = 120;
    // While it is paused, it loads nothing of a live stream.
    video.onplaying = () => { video.playbackRate = 1 / 16; };
    const player = videojs(video, { html5: { vhs: { overrideNative: true } } });
    (await import("/videojs.js")).rivuletVideojs(player, source);
    player.src({ src: url, type: url.endsWith(".mpd") ? "application/dash+xml" : "application/x-mpegURL" });`,
  ],
  "Shaka Player": [
    "shaka-player/dist/shaka-player.compiled.js",
    `shaka.polyfill.installAll();
    const player = new shaka.Player();
    player.configure({
      streaming: { bufferingGoal: 120, lowLatencyMode: true, preferNativeHls: false },
      manifest: { availabilityWindowOverride: 600 },
    });
    await player.attach(video);
    (await import("/shaka.js")).rivuletShaka(player, source);
    await player.load(url);`,
  ],
  "dash.js": [
    "dashjs/dist/modern/umd/dash.all.min.js",
    `const player = dashjs.MediaPlayer().create();
    (await import("/dash.js")).rivuletDash(player, source);
    const buffer = { bufferTimeDefault: 120, bufferTimeAtTopQuality: 120, bufferTimeAtTopQualityLongForm: 120 };
    player.updateSettings({ streaming: { buffer, utcSynchronization: { enabled: false } } });
    // By the clock, it would start beyond the segments of a channel that waits for it.
    player.initialize(video, url, true, ${START_SECONDS});`,
  ],
} as const;

interface Load {
  readonly name: string;
  /** Of the segment that had this name at the request. */
  readonly index: number;
  /** The player's. */
  readonly sequence?: number;
  /** The player got that segment's bytes. */
  readonly isCurrent: boolean;
  /** The page requested neither the segment from the CDN, nor its hashes from the service. */
  readonly isPushed: boolean;
}

interface Watching extends Viewer {
  readonly loads: readonly Load[];
}

export function newestOf({ loads }: Watching): number {
  return Math.max(...loads.map(({ index }) => index));
}

/** A channel on a CDN, and a server that maps it to its folder. */
export async function openLive(
  t: TestContext,
  open: OpenChannel,
  [library, code]: readonly [string, string],
) {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-live-"));
  const clip = await openClip();
  const stage = await openCdnStage(t, { mounts: { "/modules/": MODULES }, files: {}, playlists: {} });
  const cdn = await startTestOrigin({ cacheControl: "no-store" });
  const server = await runningServer(t, { originMap: [`${cdn.url}/=${folder}`] });
  const channel = open(folder, clip);
  t.after(async () => {
    channel.stop?.();
    await cdn.close();
    rmSync(folder, { recursive: true });
  });
  const [respond] = cdn.server.listeners("request");
  cdn.server.removeAllListeners("request").on("request", async (request, response) => {
    const url = new URL(request.url ?? "", cdn.url);
    await channel.available?.(url);
    // From a folder, the test origin would take the length of one version of a file, and the bytes of the next.
    const file = join(folder, url.pathname);
    if (existsSync(file)) cdn.files.set(url.pathname, readFileSync(file));
    respond?.(request, response);
  });

  /** A viewer who pauses at the first frame, so that no deadline comes closer. It requests no segment before its leader has it. */
  async function watch(leader?: Watching, browser?: Browser): Promise<Watching> {
    const viewer = await stage.visit(
      `<video muted autoplay></video>
      <script src="/modules/${library}"></script>
      <script src="/rivulet.js" data-signal="${server.url}"></script>`,
      browser,
    );
    const { page } = viewer;
    const loads: Load[] = [];
    const requested = new Set<string>();
    const keyOf = (url: string) => `${basename(url)} ${channel.named(basename(url))?.index}`;
    page.on("request", (request) => {
      const { pathname } = new URL(request.url());
      const query: Partial<SegmentQuery> =
        pathname === "/segments" ? JSON.parse(request.postData() ?? "{}") : {};
      for (const { url } of query.wanted ?? [{ url: pathname }]) requested.add(keyOf(url));
    });
    await page.exposeFunction("turnOf", async (name: string) => {
      const segment = channel.named(name);
      if (!segment) return undefined;
      const { index, bytes } = segment;
      const isLed = (load: Load) => load.index > index || (load.index === index && load.name === name);
      if (leader) await waitFor(() => leader.loads.some(isLed), { seconds: 60 });
      return { name, index, sha256: createHash("sha256").update(bytes).digest("base64") };
    });
    await page.exposeFunction("loaded", (load: Omit<Load, "isPushed">) => {
      loads.push({ ...load, isPushed: !requested.has(`${load.name} ${load.index}`) });
    });
    await page.evaluate(`(async () => {
      const [rivulet, video, url] = [Rivulet.current, document.querySelector("video"), "${cdn.url}/${channel.playlist}"];
      const fetch = async (url, init) => {
        const turn = await turnOf(new URL(url).pathname.slice(1));
        // What hls.js's own loader gets would not pass here.
        const response = await rivulet.fetch(url, { ...init, ownLoader: undefined });
        if (!turn || !response.ok) return response;
        const hash = await crypto.subtle.digest("SHA-256", await response.clone().arrayBuffer());
        const isCurrent = btoa(String.fromCharCode(...new Uint8Array(hash))) === turn.sha256;
        await loaded({ name: turn.name, index: turn.index, sequence: init.playback.segments?.[0]?.sequence, isCurrent });
        return response;
      };
      const source = { fetch, get line() { return rivulet.line; } };
      video.onplaying = () => video.pause();
      ${code}
    })()`);
    return { ...viewer, loads };
  }
  return { channel, watch };
}
