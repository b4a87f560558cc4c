import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { after, type TestContext } from "node:test";
import type { Browser, BrowserContext, Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "#test/support/chromium.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { FAKE_DEVICE_PREFERENCES, type Firefox, launchFirefox } from "#test/support/firefox.ts";
import { watchedPage } from "#test/support/pages/watched-page.ts";
import { startTestOrigin, type TestOriginOptions } from "#test/support/test-origin.ts";
import { Pace } from "#test/support/test-origin-pace.ts";
import { program } from "../../../../scripts/setup/programs.ts";
import { HELD, isValidation } from "./held-requests.ts";
import { serviceWorkerWithoutLimits, withoutTimeLimits } from "./time-limits.ts";

export const HEAD = '<!doctype html><meta charset="utf-8"><title>site</title><link rel="icon" href="data:,">';

export type BrowserName = "Chromium" | "Firefox";

/** Just large enough for `rivulet prepare` to name a file in the page. */
export const LARGE_BYTES = 4.25 * MIB;

/** Of `stall`. */
export const STALL_BYTES = 0.5 * MIB;

/** For the tests of one file. Firefox starts when the first of them needs it. */
export function sharedFirefox(): () => Promise<Browser> {
  let firefox: Promise<Firefox> | undefined;
  after(async () => (await firefox)?.close());
  return async () => {
    firefox ??= launchFirefox(FAKE_DEVICE_PREFERENCES);
    return (await firefox).browser;
  };
}

interface SiteOptions extends TestOriginOptions {
  /** Of the visitors, if not Chromium. */
  readonly browser?: Browser | undefined;
  /** Of `rivulet prepare`. */
  readonly flags?: readonly string[];
  /** A second site serves the folder too, and exposes no headers. `CDN` in a text file stands for its URL. */
  readonly hasCdn?: boolean;
  /** The CDN differs from the page's host only by its port, so both get the same cookies. */
  readonly isSameSite?: boolean;
  /** Of the page's host, beside a CDN. */
  readonly pageHeaders?: Readonly<Record<string, string>>;
}

export const ALLOW_ORIGIN = { "Access-Control-Allow-Origin": "*" };

/** Firefox logs this whenever a player cancels a Service Worker's response. */
const CANCELLED = /^Error: Failed to load ‘’. A ServiceWorker intercepted/;

/**
 * A build after `rivulet prepare`. Each `NAME.html` is also served as it was built, as `NAME.plain.html`.
 * Its pages emit no `request` events: read the origin's log.
 */
export async function openPreparedSite(
  t: TestContext,
  files: Readonly<Record<string, string | Uint8Array>>,
  { browser, flags = [], hasCdn = false, isSameSite = false, pageHeaders = {}, ...options }: SiteOptions = {},
) {
  const folder = plant(t, files);
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  /** The pace of each large file; all others are fast. */
  const paces = new Map<string, (request: IncomingMessage) => Pace | undefined>();
  const startHost = (own: TestOriginOptions) =>
    startTestOrigin({
      root: folder,
      cacheControl: "max-age=600",
      paceOf: (request) => paces.get(request.url ?? "")?.(request),
      ...own,
    });
  const origin = await startHost({ ...(hasCdn && { cors: false, headers: ALLOW_ORIGIN }), ...options });
  const pageHost = hasCdn ? await startHost({ headers: pageHeaders }) : origin;
  const contexts = new Set<BrowserContext>();
  const chromium = await shareChromium(contexts, { networkEnabled: false });
  t.after(async () => {
    await chromium.close();
    await Promise.all([origin.close(), hasCdn && pageHost.close(), signaling.close()]);
  });
  const pageUrl = hasCdn && !isSameSite ? pageHost.url.replace("127.0.0.1", "localhost") : pageHost.url;
  const texts = Object.entries(files).flatMap(([path, text]) =>
    typeof text === "string" ? [[path, hasCdn ? text.replaceAll("CDN", origin.url) : text] as const] : [],
  );
  for (const [path, text] of texts) writeFileSync(join(folder, path), text);
  const all = [...flags, ...(hasCdn ? ["--set", `mirrors=${origin.url}/`] : [])];
  const prepared = await runCli(["prepare", folder, "--signal", signaling.url, "--no-cache", ...all]);
  assert.equal(prepared.status, 0, prepared.stderr);
  const worker = join(folder, "rivulet-sw.js");
  writeFileSync(worker, serviceWorkerWithoutLimits(readFileSync(worker)));
  for (const [path, html] of texts)
    if (path.endsWith(".html")) writeFileSync(join(folder, path.replace(/html$/, "plain.html")), html);
  const consoles = new Map<Page, readonly string[]>();

  /** A first visit, unless `context` is that of an earlier one. */
  const visit = async (path: string, context?: BrowserContext): Promise<Page> => {
    const own = context ?? (await (browser ?? chromium.browser).createBrowserContext());
    if (!context) contexts.add(own);
    const { page, consoleLines } = await watchedPage(own, withoutTimeLimits);
    consoles.set(page, consoleLines);
    await page.goto(pageUrl + path, { waitUntil: "domcontentloaded" });
    return page;
  };
  return {
    ...{ folder, visit, pageHost },
    /** The host of the large files. */
    origin,
    /** Its HTTP cache is on disk. That of the other contexts refuses large files. */
    profile: chromium.browser.defaultBrowserContext(),
    consoleOf: (page: Page) => (consoles.get(page) ?? []).filter((line) => !CANCELLED.test(line)),
    /** Rivulet's lines on all consoles, and uncaught errors. */
    complaints: () =>
      [...consoles.values()]
        .flat()
        .filter((line) => /^(\[rivulet\]|\w*Error)/.test(line) && !CANCELLED.test(line)),
    /** A visitor with Chromium whose engine has these listed URLs, on `empty.html`. */
    async holder(urls: readonly string[]): Promise<Page> {
      const context = await chromium.browser.createBrowserContext();
      contexts.add(context);
      const page = await visit("/empty.html", context);
      await page.waitForFunction("window.Rivulet?.current");
      await page.evaluate("Rivulet.current.ready");
      for (const url of urls)
        await page.evaluate(
          `Rivulet.current.fetch("${url}").then((response) => response.blob()).then(() => {})`,
        );
      return page;
    },
    /** From now on the origin takes this long for each of these files. Also clears its log. */
    slowDown(paths: readonly string[], seconds: number): void {
      for (const path of paths) {
        const pace = new Pace(0, readFileSync(join(folder, path)).length / seconds);
        paces.set(path, () => pace);
      }
      origin.log.reset();
    },
    /** The next response for each file stops after these bytes, and only probes get another. Also clears the log. */
    stall(paths: readonly string[], stallAfterBytes = STALL_BYTES): void {
      for (const path of paths) {
        origin.faults.set(path, { ...origin.faults.get(path), stallAfterBytes });
        paces.set(path, (request) =>
          isValidation(request) || origin.log.requests(path).length === 1 ? undefined : HELD,
        );
      }
      origin.log.reset();
    },
    /** From now on `paceOf` decides on each request for this file. Also clears the log. */
    setPace(path: string, paceOf: (request: IncomingMessage) => Pace | undefined): void {
      paces.set(path, paceOf);
      origin.log.reset();
    },
  };
}

/** A valid module with a custom section of this length. */
export function wasmOf(length: number): Uint8Array {
  const size: number[] = [];
  for (let rest = length + 2; rest > 0; rest >>>= 7) size.push((rest & 127) | (rest > 127 ? 128 : 0));
  // One exported function, `trap`, which is `unreachable`.
  const start = Buffer.from("0061736d0100000001040160000003020100070801047472617000000a05010300000b", "hex");
  return Buffer.concat([start, Buffer.from([0, ...size, 1, 120]), bytesOf(length, 3)]);
}

const NOISE = ["-f", "lavfi", "-i", "color=gray:s=320x180:r=10:d=18,noise=alls=60:allf=t", "-g", "10"];
const RATE = ["-b:v", "2400k", "-maxrate", "2400k", "-bufsize", "2400k", "-pix_fmt", "yuv420p"];
const H264 = [...NOISE, "-c:v", "libx264", "-preset", "ultrafast", ...RATE];
const RECIPES = {
  "front.mp4": [...H264, "-movflags", "+faststart"],
  "back.mp4": H264,
  "heavy.mp4": [...H264.map((flag) => flag.replace("2400k", "4800k")), "-movflags", "+faststart"],
  "film.webm": [...NOISE, "-c:v", "libvpx", "-deadline", "realtime", "-cpu-used", "16", ...RATE],
  "sound.wav": ["-f", "lavfi", "-i", "anoisesrc=d=18:r=48000", "-ac", "2", "-c:a", "pcm_s24le"],
};

export type MediaName = keyof typeof RECIPES;

const encoded = new Map<string, Uint8Array>();

/** About 5.4 MB for 18 s, and `heavy.mp4` twice that. `front.mp4` has its index at the start, and `back.mp4` at the end. */
export function mediaOf(t: TestContext, name: MediaName): Uint8Array {
  const known = encoded.get(name);
  if (known) return known;
  const file = join(plant(t), name);
  execFileSync(program("ffmpeg"), ["-v", "error", ...RECIPES[name], file]);
  const bytes = readFileSync(file);
  encoded.set(name, bytes);
  return bytes;
}
