import { createCipheriv } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import type { BrowserContext, Page } from "puppeteer-core";
import { formatManifest } from "#sdk/content/manifest.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { isAccessCheck } from "#test/support/withhold.ts";
import { shareChromium } from "../../../support/chromium.ts";
import { manifestOf } from "../../../support/client/sample.ts";
import { watchedPage } from "../../../support/pages/watched-page.ts";
import { startTestOrigin, type TestOrigin } from "../../../support/test-origin.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { tsMaster, tsPlaylist, tsSegment } from "../../players/support/hls-segments.ts";
import { mediaFiles, mediaPlaylists } from "../../players/support/player-page-media.ts";
import { HELD } from "./held-requests.ts";
import { controlled, type PageWindow, text } from "./worker-page.ts";

const distDir = join(import.meta.dirname, "../../../../packages/sdk/dist/");

export const SEGMENTS = 16;
const NAMES = Array.from({ length: SEGMENTS }, (_, number) => `film-${number}.ts`);

/** A site with the Service Worker, two CDNs on other sites, and a signaling server with the manifest service. */
export async function openNativeStage() {
  let isHeld = (_path: string) => false;
  // The manifest service is no viewer.
  const paceOf = ({ url = "", headers }: IncomingMessage) =>
    /Chrome/.test(headers["user-agent"] ?? "") && isHeld(url) && !isAccessCheck(headers) ? HELD : undefined;
  const site = await startTestOrigin({ mounts: { "/sdk/": distDir }, cors: false, paceOf });
  site.files.set("/rivulet-sw.js", new Uint8Array(await readFile(`${distDir}rivulet-sw.js`)));
  const [cdn, closedCdn] = (
    await Promise.all([true, false].map((cors) => startTestOrigin({ cors, paceOf })))
  ).map((host) => ({ ...host, url: host.url.replace("127.0.0.1", "localhost") })) as [TestOrigin, TestOrigin];
  const server = await startSignalingServer({
    ...{ port: 0, logLevel: "warn" },
    ...{ origins: [site.url, cdn.url], manifestAllowPrivate: true, manifestStoreBytes: 0 },
  });
  const contexts = new Set<BrowserContext>();
  const chromium = await shareChromium(contexts);
  let count = 0;
  return {
    site,
    cdn,
    closedCdn,
    /** From now on no host responds to a viewer's request for such a path. */
    hold(matches: (path: string) => boolean): void {
      isHeld = matches;
    },
    /** Puts all forms of a video into a new folder of a host. No two folders have the same MPEG-TS segments. */
    async publish(host: TestOrigin) {
      const folder = `/video-${++count}`;
      const segments = Object.fromEntries(
        NAMES.map((name, number) => [name, tsSegment(count * 100 + number)]),
      );
      const key = new Uint8Array(16).fill(count);
      const encrypted = Object.entries(segments).map(([name, bytes]) => {
        const cipher = createCipheriv("aes-128-cbc", key, new Uint8Array(16));
        return [`aes-${name}`, new Uint8Array(Buffer.concat([cipher.update(bytes), cipher.final()]))];
      });
      const listed = { ...mediaFiles(), ...segments, ...Object.fromEntries(encrypted) };
      const keyTag = `#EXT-X-KEY:METHOD=AES-128,URI="key",IV=0x${"0".repeat(32)}\n#EXTINF`;
      const texts = {
        ...mediaPlaylists(),
        "film.m3u8": tsPlaylist(NAMES),
        "master.m3u8": tsMaster({ "film.m3u8": 700_000 }),
        "aes.m3u8": tsPlaylist(NAMES.map((name) => `aes-${name}`)).replace("#EXTINF", keyTag),
        "named.json": formatManifest(await manifestOf(listed)),
      };
      for (const [name, body] of Object.entries({ ...listed, ...texts, key }))
        host.files.set(`${folder}/${name}`, typeof body === "string" ? text(body) : (body as Uint8Array));
      return { folder, url: (name: string) => `${host.url}${folder}/${name}` };
    },
    /** The path of a new page with the script tag and a `<video>`. */
    page({ manifest = "", attributes = "", element = "", head = "" }): string {
      const path = `/page-${++count}.html`;
      const named = manifest && `data-manifest="${manifest}"`;
      const tag = `<script src="/sdk/rivulet.js" data-signal="${server.url}" data-worker="/rivulet-sw.js" ${named} ${attributes}></script>`;
      site.files.set(
        path,
        text(`<!doctype html>${head}<title>video</title>${tag}<video muted ${element}></video>`),
      );
      return path;
    },
    /** A tab of a new browser profile, or of that of another viewer. */
    async open(path: string, beside?: NativeViewer): Promise<NativeViewer> {
      const context = beside?.page.browserContext() ?? (await chromium.browser.createBrowserContext());
      contexts.add(context);
      const { page, consoleLines } = await watchedPage(context);
      await page.goto(site.url + path);
      return new NativeViewer(page, consoleLines);
    },
    async closeViewers(): Promise<void> {
      for (const context of contexts) await context.close();
      contexts.clear();
    },
    async close(): Promise<void> {
      await chromium.close();
      await Promise.all([site.close(), cdn.close(), closedCdn.close(), server.close()]);
    },
  };
}

/** A page whose `<video>` the browser plays itself. */
export class NativeViewer {
  readonly page: Page;
  readonly console: readonly string[];

  constructor(page: Page, lines: readonly string[]) {
    this.page = page;
    this.console = lines;
  }

  /** Starts the engine, and waits for the Service Worker. */
  async ready(): Promise<this> {
    await this.page.evaluate(() => (window as unknown as PageWindow).Rivulet.current.ready);
    await waitFor(() => this.page.evaluate(() => navigator.serviceWorker.controller !== null));
    await controlled(this.page);
    return this;
  }

  play(url: string, rate = 2): Promise<void> {
    return this.page.$eval(
      "video",
      (video, src, defaultPlaybackRate) => {
        Object.assign(video, { defaultPlaybackRate, src });
        video.play().catch(() => undefined);
      },
      url,
      rate,
    );
  }

  seek(seconds: number): Promise<void> {
    return this.page.$eval(
      "video",
      (video, currentTime) => void Object.assign(video, { currentTime }),
      seconds,
    );
  }

  /** Waits until the playhead, or the end of the buffer, is at this time. Fails when the player does. */
  async reaches(seconds: number, what: "playhead" | "buffer" = "playhead"): Promise<void> {
    const look = () =>
      this.page.$eval("video", ({ currentTime, seeking, buffered, error }) => ({
        playhead: seeking ? 0 : currentTime,
        buffer: buffered.length > 0 ? buffered.end(buffered.length - 1) : 0,
        error: error && `${error.code} ${error.message}`,
      }));
    const { error } = await waitFor(look, {
      until: (seen) => seen[what] >= seconds || seen.error !== null,
      seconds: 45,
      otherwise: `The ${what} is not at ${seconds} s`,
    });
    if (error !== null) throw new Error(`The player failed: ${error}`);
  }

  /** The player's request for this file reaches Rivulet only after `release`. */
  async holdRequest(name: string): Promise<{ reached(): Promise<unknown>; release(): Promise<void> }> {
    const gate = await this.page.evaluateHandle((name) => {
      const rivulet = (window as unknown as PageWindow).Rivulet.current;
      const fetch = rivulet.fetch.bind(rivulet);
      const gate = { isReached: false, open: (): void => undefined };
      const opened = new Promise<void>((open) => Object.assign(gate, { open }));
      rivulet.fetch = async (...request) => {
        if (request[0].endsWith(`/${name}`)) {
          gate.isReached = true;
          await opened;
        }
        return fetch(...request);
      };
      return gate;
    }, name);
    return {
      reached: () => waitFor(() => gate.evaluate(({ isReached }) => isReached), { seconds: 45 }),
      release: () => gate.evaluate(({ open }) => open()),
    };
  }

  stats() {
    return this.page.evaluate(() => (window as unknown as PageWindow).Rivulet.current.stats);
  }

  async stopServiceWorker(): Promise<void> {
    const session = await this.page.createCDPSession();
    await session.send("ServiceWorker.enable");
    await session.send("ServiceWorker.stopAllWorkers");
    await session.detach();
  }
}
