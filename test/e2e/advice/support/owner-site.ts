import { execFileSync } from "node:child_process";
import { randomBytes, randomInt } from "node:crypto";
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Browser, BrowserContext, GoToOptions, Page } from "puppeteer-core";
import type { SignalingOptions } from "#signaling/index.ts";
import { runCli } from "#test/support/cli/run-cli.ts";
import { watchedPage } from "#test/support/pages/watched-page.ts";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin, type TestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../../scripts/root.ts";
import { program } from "../../../../scripts/setup/programs.ts";

const DIST = join(root, "packages/sdk/dist");

export const VIDEO = "<video controls autoplay muted></video>";
export const HLS = '<script src="/npm/hls.js/dist/hls.min.js"></script>';
export const RIVULET = '<script src="/rivulet.js" data-signal="SIGNAL"></script>';
export const ADAPTER = '<script src="/rivulet-hls.js"></script>';
/** Its buffer is limited, so that it still loads segments when a peer has connected. */
export const player = (config = "") => `<script>
  const hls = new Hls({ maxMaxBufferLength: 16, ${config} });
  hls.loadSource("CDN/video/index.m3u8");
  hls.attachMedia(document.querySelector("video"));
</script>`;
export const GUIDE = VIDEO + HLS + RIVULET + ADAPTER + player();

/** A folder with so many seconds of video: `film.mp4`, `index.m3u8` and `index.mpd`, and the short `clip.mp4`. */
export function makeVideo(t: TestContext, seconds: number): string {
  const cwd = temporaryFolder(t);
  const noise = `color=gray:s=128x72:r=5:d=${seconds},noise=alls=60:allf=t`;
  for (const args of [
    `-f lavfi -i ${noise} -c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 10 -b:v 250k -movflags +faststart film.mp4`,
    "-i film.mp4 -c copy -hls_time 2 -hls_playlist_type vod -hls_segment_filename media_%d.ts index.m3u8",
    "-i film.mp4 -c copy -seg_duration 2 index.mpd",
    "-i film.mp4 -c copy -t 30 clip.mp4",
  ])
    execFileSync(program("ffmpeg"), ["-loglevel", "error", ...args.split(" ")], { cwd });
  return cwd;
}

function temporaryFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-advice-"));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** How a site differs from that of docs/start.md with its video on a CDN. Its texts may have SIGNAL, CDN, SITE and FOLDER. */
export interface Setup {
  readonly html?: string;
  readonly server?: Partial<SignalingOptions>;
  /** Makes the CDN's folder. */
  readonly video?: (t: TestContext) => Promise<string>;
  readonly playlist?: string;
  readonly cors?: boolean;
  readonly csp?: string;
  /** Each response for the playlist has a session of its own in the segments' URLs. */
  readonly session?: "name" | "query";
  /** Those of Rivulet that were copied. */
  readonly scripts?: RegExp;
  /** The page's. */
  readonly host?: string;
  readonly isOneBrowser?: boolean;
  /** The site has the large file `game.data`, and no video. */
  readonly hasGame?: boolean | "listed" | "left out";
  /** Earlier viewers have had the server download segments, and saved nothing. */
  readonly isBudgetSpent?: boolean;
  readonly policy?: object;
  readonly isServerStopped?: boolean;
}

export interface Visitor {
  readonly page: Page;
  /** Rivulet's, on the console. */
  lines(): string[];
}

export async function openSite(t: TestContext, shared: { browser: Browser; video: string }, setup: Setup) {
  const opened: (BrowserContext | Page)[] = [];
  const leave = () => Promise.all(opened.splice(0).map((one) => one.close()));
  t.after(leave);
  const video = (await setup.video?.(t)) ?? shared.video;
  const folder = temporaryFolder(t);
  for (const name of readdirSync(DIST).filter((one) => (setup.scripts ?? /^rivulet.*\.js$/).test(one)))
    copyFileSync(join(DIST, name), join(folder, name));
  const cdn = await startTestOrigin({
    mounts: { "/video/": video },
    cors: setup.cors ?? true,
  });
  const site = await startTestOrigin({
    root: folder,
    mounts: { "/npm/": join(root, "node_modules"), "/sdk/": DIST },
  });
  t.after(() => Promise.all([cdn.close(), site.close()]));
  if (setup.session) addSessions(cdn, video, setup.session);

  const local = (text: string) =>
    text.replaceAll("CDN", cdn.url).replaceAll("SITE", site.url).replaceAll("FOLDER", video);
  const policyFile = join(folder, "policy.json");
  writeFileSync(policyFile, JSON.stringify({ "*": setup.policy ?? {} }));
  const options = { originMap: ["CDN/video/=FOLDER"], reportMs: 1000, policyFile, ...setup.server };
  const log = keptLog();
  const server = await runningServer(
    t,
    JSON.parse(
      JSON.stringify(options, (key, value) =>
        typeof value === "string" && key !== "policyFile" ? local(value) : value,
      ),
    ),
    { logger: log.logger },
  );
  const csp = setup.csp ? `<meta http-equiv="Content-Security-Policy" content="${setup.csp}">` : "";
  const html = `<!doctype html><meta charset="utf-8">${csp}<link rel="icon" href="data:,">${setup.html ?? GUIDE}`;
  writeFileSync(join(folder, "index.html"), local(html).replaceAll("SIGNAL", server.url));
  if (setup.hasGame) writeFileSync(join(folder, "game.data"), randomBytes(5e6));
  if (setup.hasGame === "left out")
    await runCli(["manifest", folder, "--out", join(folder, "rivulet.json"), "--exclude", "game.data"]);
  if (setup.hasGame === "listed") await runCli(["manifest", folder, "--out", join(folder, "rivulet.json")]);
  if (setup.isBudgetSpent) await spendBudget(t, httpUrl(server, "/segments"), cdn);
  if (setup.isServerStopped) await server.close();
  const url = `${site.url.replace("127.0.0.1", setup.host ?? "127.0.0.1")}/`;

  return {
    site,
    cdn,
    server,
    log: log.lines,
    leave,
    /** The reverse of what is done to a `Setup`. */
    general: (text: string) =>
      text.replaceAll(cdn.url, "CDN").replaceAll(site.url, "SITE").replaceAll(server.url, "SIGNAL"),
    async visit(options?: GoToOptions): Promise<Visitor> {
      // The HTTP cache of a private window takes no large file.
      const isOrdinary = setup.isOneBrowser || (setup.hasGame && opened.length === 0);
      const context = isOrdinary
        ? shared.browser.defaultBrowserContext()
        : await shared.browser.createBrowserContext();
      const { page, consoleLines } = await watchedPage(context);
      opened.push(isOrdinary ? page : context);
      await page.goto(`${url}#${opened.length}`, { timeout: 60_000, ...options });
      return { page, lines: () => consoleLines.filter((line) => line.startsWith("[rivulet]")) };
    },
    /** The failures and warnings of `rivulet check`. */
    async check(): Promise<string[]> {
      const playlist = `${cdn.url}/video/${setup.playlist ?? "index.m3u8"}`;
      const { stdout } = await runCli([
        "check",
        url,
        ...(setup.hasGame ? [] : ["--playlist", playlist]),
        "--skip",
        "stun,turn,transfer,relay",
      ]);
      if (!/^ok +page/.test(stdout)) throw new Error(stdout);
      return stdout.split("\n").filter((line) => /^(failed|warning) /.test(line));
    },
  };
}

/** Peers would deliver a retry. So the wasted segments outweigh the video, and this address keeps getting hashes in vain. */
async function spendBudget(t: TestContext, route: string, cdn: TestOrigin): Promise<void> {
  const request = async (viewer: string, path: string) => {
    const wanted = [{ url: cdn.url + path }];
    const body = JSON.stringify({ viewer, connected: true, waiting: true, wanted, loaded: [] });
    await (await fetch(`${route}?playlist=${cdn.url}/video/index.m3u8`, { method: "POST", body })).text();
  };
  for (let number = 0; number < 8; number++) {
    const path = `/video/wasted_${number}.ts`;
    cdn.files.set(path, Buffer.alloc(2e6));
    for (const viewer of ["one", "two"]) await request(viewer, path);
  }
  const timer = setInterval(() => request("two", "/video/wasted_0.ts").catch(() => undefined), 2000);
  t.after(() => clearInterval(timer));
}

function addSessions(cdn: TestOrigin, video: string, place: "name" | "query"): void {
  const playlist = readFileSync(join(video, "index.m3u8"), "utf8");
  cdn.server.prependListener("request", (request) => {
    const id = randomInt(1e9, 2e9);
    const named = place === "name" ? `media_w${id}_$1` : `media_$1?viewer=${id}`;
    if (request.url === "/video/index.m3u8")
      cdn.files.set(request.url, Buffer.from(playlist.replace(/^media_(.*)/gm, named)));
    request.url = request.url?.replace(/_w\d+/, "");
  });
}

export function hasPlayed({ page }: Visitor, seconds: number): Promise<unknown> {
  return waitFor(
    () =>
      page.evaluate(
        `window.isLoaded || [...document.querySelectorAll("video")].some(({ played }) => played.length && played.end(played.length - 1) - played.start(0) > ${seconds})`,
      ),
    { seconds: 60, otherwise: "No video plays" },
  );
}

/** Presses Alt+Shift+R, and waits until the panel's first text is one that `holds`. */
export async function panelSays({ page }: Visitor, holds: (text: string) => boolean): Promise<void> {
  for (const key of ["Alt", "Shift", "KeyR"] as const) await page.keyboard.down(key);
  const read =
    'document.querySelector("rivulet-panel")?.shadowRoot.querySelector(".why").innerText.trim() ?? ""';
  await waitFor(async () => String(await page.evaluate(read)), {
    until: (text) => text !== "" && holds(text),
    otherwise: "The panel says something else",
  });
}
