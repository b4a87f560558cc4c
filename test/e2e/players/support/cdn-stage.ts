import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import type { Browser, BrowserContext } from "puppeteer-core";
import { withhold } from "#test/support/withhold.ts";
import { openStage, type Stage, type Viewer } from "../../../support/pages/stage.ts";
import { waitForStats } from "../../../support/pages/visit.ts";
import { isAboutLatePeers } from "../../../support/pages/watched-page.ts";
import { startTestOrigin, type TestOrigin } from "../../../support/test-origin.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { ENDING, LONG_SECONDS, longFiles, longPlaylists } from "./long-video.ts";
import { untilReceived } from "./peer-bytes.ts";

const ROOT = new URL("../../../../", import.meta.url);

/** The pages can reach this machine only. */
const POLICY = "default-src 'unsafe-inline' 'unsafe-eval' blob: data: http://127.0.0.1:* ws://127.0.0.1:*";

/** A site whose video is on another origin, `origin`, in the folder that the documentation's examples name. */
export interface CdnStage extends Stage {
  readonly site: TestOrigin;
  /** Replaces the documentation's hosts with the stage's. */
  local(code: string): string;
  /** Opens a page of the site that has this body. */
  visit(body: string, browser?: Browser | BrowserContext): Promise<Viewer>;
  /** The bytes of media that the CDN has sent. */
  sentBytes(): number;
}

interface CdnStageOptions {
  /** Folders that the site serves, by path. */
  readonly mounts: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, Uint8Array>>;
  readonly playlists?: Readonly<Record<string, string>>;
}

export async function openCdnStage(
  t: { after(stop: () => Promise<unknown>): unknown },
  options: CdnStageOptions,
): Promise<CdnStage> {
  const { mounts, files = longFiles(), playlists = longPlaylists() } = options;
  const stage = await openStage({ sizes: {}, files });
  t.after(() => stage.close());
  const cdn = stage.origin;
  for (const [name, text] of Object.entries(playlists)) cdn.files.set(`/assets/${name}`, Buffer.from(text));
  cdn.files.set("/assets/rivulet.json", cdn.files.get("/rivulet.json") ?? new Uint8Array());
  const site = await startTestOrigin({
    root: fileURLToPath(new URL("packages/sdk/dist/", ROOT)),
    mounts,
    headers: { "Content-Security-Policy": POLICY },
  });
  t.after(() => site.close());
  const local = (code: string) =>
    code
      .replaceAll("wss://signal.example", stage.signalUrl)
      .replaceAll("https://cdn.example/video/", `${cdn.url}/assets/`);
  return {
    ...stage,
    site,
    local,
    sentBytes: () => Object.keys(files).reduce((sum, name) => sum + cdn.log.bytes(`/assets/${name}`), 0),
    async visit(body, browser) {
      const head = '<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">';
      site.files.set("/page.html", Buffer.from(`${head}<body>${local(body)}`));
      const viewer = await stage.open("/blank.html", undefined, browser);
      await viewer.page.goto(`${site.url}/page.html`);
      return viewer;
    },
  };
}

/** The first code block of a language below a heading of a page. */
export function exampleOf(heading: string, language: string, path = "docs/players.md"): string {
  const page = readFileSync(new URL(path, ROOT), "utf8");
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`));
  const code = section?.split(`\`\`\`${language}\n`)[1]?.split("```")[0];
  assert.ok(code, `${path} has no ${language} example for ${heading}`);
  return code;
}

/** The `peers.js` that the recipes of docs/players.md import. */
export const PEERS_MODULE = exampleOf("Video players", "js");

/** Lets the page's player show its first frames, and then load the whole video while it is paused. */
export async function watch({ page, console: lines }: Viewer): Promise<void> {
  const step = (seconds: number) => {
    const find = (root: ParentNode): HTMLVideoElement | undefined =>
      root.querySelector("video") ??
      Array.from(root.querySelectorAll("*"), ({ shadowRoot }) => shadowRoot && find(shadowRoot)).find(
        Boolean,
      ) ??
      undefined;
    const video = find(document);
    if (!video) return undefined;
    const { buffered, currentTime, played, error } = video;
    const end = buffered.length > 0 ? buffered.end(buffered.length - 1) : 0;
    // hls.js stops loading if it is paused before the first video frame, at 0.08 s.
    const hasStarted = played.length > 0 && currentTime > 0.1;
    video.muted = true;
    if (hasStarted) video.pause();
    else video.play().catch(() => undefined);
    return { isLoaded: hasStarted && end > seconds - 0.5, end, currentTime, error: error?.message };
  };
  const until = (state: ReturnType<typeof step>) => state?.isLoaded === true;
  await waitFor(() => page.evaluate(step, LONG_SECONDS), {
    until,
    seconds: 60,
    otherwise: "Not loaded",
  }).catch((error: unknown) => assert.fail(`${error}\n${lines.join("\n")}`));
}

/** Two viewers watch the video in turn; the second must get its ending from the first. Returns both. */
export async function assertShared(
  t: TestContext,
  stage: CdnStage,
  visit: () => Promise<Viewer>,
): Promise<readonly [Viewer, Viewer]> {
  const first = await visit();
  await watch(first);
  const wholeBytes = stage.sentBytes();
  await waitForStats(first, ({ originBytes }) => originBytes >= 0.8 * wholeBytes);
  const endingBytes = ENDING.reduce(
    (sum, name) => sum + (stage.origin.files.get(`/assets/${name}`)?.byteLength ?? 0),
    0,
  );
  const second = await watchWithPeer(stage.origin, visit, ({ page }) =>
    page.evaluate("window.Rivulet?.current?.stats.peers.length"),
  );
  const { peerBytes } = await untilReceived(second, endingBytes);
  t.diagnostic(`${peerBytes} of ${wholeBytes} bytes count as saved`);
  return [first, second];
}

const isAmong = (names: readonly string[]) => (path: string) => names.includes(path.replace(/.*\//, ""));

/** Until `run` has settled, pages can get the video's ending only from a peer. */
export async function withoutEnding<Result>(cdn: TestOrigin, run: () => Promise<Result>): Promise<Result> {
  const release = withhold(cdn, isAmong(ENDING));
  return run().finally(release);
}

/**
 * Lets a new viewer load the whole video, whose ending only a peer can send. The CDN also holds the second segments until the
 * viewer has a peer: a segment that is requested without its hashes is left to the CDN.
 */
export function watchWithPeer<One extends Viewer>(
  cdn: TestOrigin,
  visit: () => Promise<One>,
  hasPeer: (viewer: One) => Promise<unknown>,
  load: (viewer: One) => Promise<unknown> = watch,
): Promise<One> {
  return withoutEnding(cdn, async () => {
    const release = withhold(cdn, isAmong(["video-2.m4s", "audio-2.m4s"]));
    const viewer = await visit();
    const connecting = waitFor(() => hasPeer(viewer), { seconds: 60, otherwise: "No peer" });
    await Promise.all([connecting.finally(release), load(viewer)]);
    return viewer;
  });
}

/** What Rivulet has logged, and what the page was kept from loading. */
export function complaints(...viewers: readonly Viewer[]): string[] {
  return viewers
    .flatMap((viewer) => viewer.console)
    .filter((line) => /^\[rivulet|Content Security/.test(line) && !isAboutLatePeers(line));
}

/** Plays a playlist of the CDN with hls.js, after `rivulet-hls.js`. The site must have hls.js at `/hls.js/`. */
export function hlsPlayer(playlist: string): string {
  return `<video></video><script src="/hls.js/dist/hls.min.js"></script>
<script>
  const hls = new Hls(rivuletHls());
  hls.loadSource("https://cdn.example/video/${playlist}");
  hls.attachMedia(document.querySelector("video"));
</script>`;
}
