import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, constants } from "node:zlib";
import type { Page } from "puppeteer-core";
import { program } from "../../../scripts/setup/programs.mjs";
import { runCli } from "../../../test/support/cli/run-cli.ts";
import { stats } from "../../../test/support/pages/visit.ts";
import { constantRate, MEDIA_CACHE, runFfmpeg } from "../ffmpeg.ts";
import { mean, sum } from "../results.ts";
import { SIGNAL_URL, SITE_URL } from "./site.ts";
import { type InternetStage, type Measurements, PAGE_HEAD, SETTLE_MS } from "./stage.ts";
import { type Tab, Visitor } from "./visitor.ts";

const BUNDLE_BYTES = 100_000_000;
const BUNDLE_HOLDERS = 3;
const FILM = { seconds: 90, bitsPerSecond: 5_000_000 };
const SEEKS = [61, 35];
const WITHIN_MS = 180_000;
const VIDEO = 'document.querySelector("video")';

interface Build {
  /** The page's markup, given the file's URL. */
  readonly bodyOf: (url: string) => string;
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** One page and one large file, after `rivulet prepare`. The page loads the file from the site's CDN host. */
class PreparedPage {
  readonly #stage: InternetStage;
  readonly #folder: string;
  readonly #file: string;
  readonly #holders: Tab[] = [];

  private constructor(stage: InternetStage, folder: string, name: string) {
    this.#stage = stage;
    this.#folder = folder;
    this.#file = `${folder}/${name}`;
  }

  static async publish(
    stage: InternetStage,
    { bodyOf, name, bytes }: Build,
    settings: readonly string[] = [],
  ): Promise<PreparedPage> {
    const { site } = stage;
    const folder = site.newFolder();
    const mirror = site.cdnUrl === SITE_URL ? "" : `${site.cdnUrl}${folder}/`;
    const body = bodyOf(mirror + name);
    site.publish(`${folder}/${name}`, bytes);
    site.publish(`${folder}/rivulet.html`, PAGE_HEAD + body);
    site.publish(`${folder}/empty.html`, PAGE_HEAD);
    const flags = ["--signal", SIGNAL_URL, "--no-cache", ...settings.map((setting) => `--set=${setting}`)];
    if (mirror) flags.push(`--set=mirrors=${mirror}`);
    const { status, stderr } = await runCli(["prepare", join(site.root, folder), ...flags]);
    if (status !== 0) throw new Error(stderr);
    site.publish(`${folder}/plain.html`, PAGE_HEAD + body);
    return new PreparedPage(stage, folder, name);
  }

  /** Visitors in other homes load the file, and stay. `suffix`: of its listed URL. */
  async addHolders(count: number, suffix = ""): Promise<void> {
    for (let home = 1; home <= count; home++)
      this.#holders.push(await (await this.#stage.visitor(home)).newTab());
    const load = `Rivulet.current.ready.then(() => Rivulet.current.fetch("${this.#file}${suffix}"))`;
    await Promise.all(
      this.#holders.map(async (tab) => {
        await tab.visit(`${this.#folder}/empty.html`);
        await tab.page.waitForFunction("window.Rivulet?.current");
        await tab.page.evaluate(`${load}.then((response) => response.body.pipeTo(new WritableStream()))`);
      }),
    );
  }

  async uploadedBytes(): Promise<number> {
    return sum(await Promise.all(this.#holders.map(async (tab) => (await stats(tab)).uploadedBytes)));
  }

  /** A first visit. `originBytes`: of the file, by nginx's log. */
  async visit<Seen>(name: "plain" | "rivulet", look: (page: Page) => Promise<Seen>, given?: Visitor) {
    const visitor = given ?? (await this.#stage.visitor(0));
    const sent = () => this.#stage.site.sentBytes({ paths: [this.#file], address: visitor.address });
    const [tab, before] = [await visitor.newTab(), sent()];
    await pause(3 * SETTLE_MS);
    await tab.visit(`${this.#folder}/${name}.html`);
    const seen = await look(tab.page);
    await tab.close();
    await pause(SETTLE_MS);
    return { seen, originBytes: sent() - before };
  }

  async close(): Promise<void> {
    for (const tab of this.#holders) await tab.close();
  }
}

async function numberIn(page: Page, expression: string): Promise<number> {
  return Number(
    await (await page.waitForFunction(expression, { polling: 100, timeout: WITHIN_MS })).jsonValue(),
  );
}

interface BundleOptions {
  /** Of `rivulet prepare --set`. */
  readonly settings?: readonly string[];
  /** The file is machine code, stored in Brotli, and sent with a Content-Encoding. */
  readonly isCompressed?: boolean;
  /** The visitor has one core, which another program keeps busy. */
  readonly isBusy?: boolean;
}

/** A page fetches 100 MB as it opens, while three earlier visitors have the file. */
export async function bundleRound(
  stage: InternetStage,
  { settings, isCompressed, isBusy }: BundleOptions = {},
): Promise<Measurements> {
  const name = isCompressed ? "game.data.br" : "game.data";
  const bytes = isCompressed ? compressedCode() : randomBytes(BUNDLE_BYTES);
  const bodyOf = (url: string) => `<script>
    fetch("${url}").then((response) => response.arrayBuffer()).then(({ byteLength }) => {
      window.doneMs = byteLength === ${BUNDLE_BYTES} && performance.now();
    });
  </script>`;
  const site = await PreparedPage.publish(stage, { bodyOf, name, bytes }, settings);
  await site.addHolders(BUNDLE_HOLDERS, isCompressed ? "/.decoded" : "");
  const device = isBusy ? await busyDevice(stage) : undefined;
  const doneMs = (page: Page) => numberIn(page, "window.doneMs");
  const plain = await site.visit("plain", doneMs, device?.visitor);
  const uploadedBefore = await site.uploadedBytes();
  const shared = await site.visit("rivulet", doneMs, device?.visitor);
  await device?.close();
  const uploadedBytes = (await site.uploadedBytes()) - uploadedBefore;
  await site.close();
  return {
    plainMs: Math.round(plain.seen),
    rivuletMs: Math.round(shared.seen),
    timeRatio: shared.seen / plain.seen,
    offload: 1 - shared.originBytes / plain.originBytes,
    uploadedPerSavedByte: uploadedBytes / Math.max(1, plain.originBytes - shared.originBytes),
  };
}

async function busyDevice({
  network,
  site,
}: InternetStage): Promise<{ visitor: Visitor; close(): Promise<void> }> {
  const visitor = await Visitor.launch(network.addHome(), site, "0");
  const loop = spawn("taskset", ["-c", "0", "sh", "-c", "while :; do :; done"]);
  return {
    visitor,
    close: () => {
      loop.kill();
      return visitor.close();
    },
  };
}

/** An MP4 in HD with autoplay: its first frame and its seeks. A marked player also plays beside one earlier visitor. */
export async function filmStartRound(stage: InternetStage): Promise<Measurements> {
  const [unmarked, site] = [await publishFilm(stage, "src"), await publishFilm(stage, "data-rivulet")];
  const look = async (page: Page) => {
    const firstFrameMs = await numberIn(page, "window.firstFrameMs");
    const seeksMs: number[] = [];
    for (const seconds of SEEKS) {
      await pause(3000);
      seeksMs.push(Number(await page.evaluate(`seek(${seconds})`)));
    }
    return { firstFrameMs, seekMs: mean(seeksMs) };
  };
  const plain = await unmarked.visit("plain", look);
  const alone = await unmarked.visit("rivulet", look);
  const marked = await site.visit("rivulet", look);
  await site.addHolders(1);
  const peer = await site.visit("rivulet", look);
  await site.close();
  const figures = Object.entries({ plain, alone, marked, peer }).flatMap(([name, { seen, originBytes }]) => [
    [`${name}FirstFrameMs`, Math.round(seen.firstFrameMs)],
    [`${name}SeekMs`, Math.round(seen.seekMs)],
    [`${name}OriginMB`, originBytes / 1e6],
  ]);
  return Object.fromEntries(figures);
}

/** The same MP4 in a marked player, watched to its end beside one earlier visitor. */
export async function filmRound(stage: InternetStage): Promise<Measurements> {
  const site = await publishFilm(stage, "data-rivulet");
  await site.addHolders(1);
  const { seen, originBytes } = await site.visit("rivulet", async (page) => {
    await numberIn(page, `${VIDEO}.ended`);
    return Number(await page.evaluate("stalls"));
  });
  await site.close();
  return { offload: 1 - originBytes / film().byteLength, stalls: seen };
}

function publishFilm(stage: InternetStage, attribute: "src" | "data-rivulet"): Promise<PreparedPage> {
  const bodyOf = (url: string) => `<body><video ${attribute}="${url}" autoplay muted></video><script>
    const video = ${VIDEO};
    window.stalls = 0;
    video.onplaying = () => (window.firstFrameMs ??= performance.now());
    video.onwaiting = () => window.firstFrameMs && stalls++;
    window.seek = (seconds) => new Promise((resolve) => {
      const since = performance.now();
      video.oncanplay = () => resolve(performance.now() - since);
      video.currentTime = seconds;
    });
  </script>`;
  return PreparedPage.publish(stage, { bodyOf, name: "film.mp4", bytes: film() });
}

function film(): Buffer {
  const file = fileURLToPath(new URL("first-visit.mp4", MEDIA_CACHE));
  if (!existsSync(file)) {
    mkdirSync(MEDIA_CACHE, { recursive: true });
    const source = ["-f", "lavfi", "-i", `testsrc2=size=1280x720:rate=25:duration=${FILM.seconds}`];
    runFfmpeg([
      ...source,
      ...constantRate(FILM.bitsPerSecond, 50),
      "-movflags",
      "+faststart",
      `${file}.part.mp4`,
    ]);
    renameSync(`${file}.part.mp4`, file);
  }
  return readFileSync(file);
}

let compressed: Buffer | undefined;

/** The start of Chromium's own executable. */
function compressedCode(): Buffer {
  const code = () => readFileSync(program("chromium-headless-shell")).subarray(0, BUNDLE_BYTES);
  compressed ??= brotliCompressSync(code(), { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } });
  return compressed;
}
