import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Page, WebWorker } from "puppeteer-core";
import type { RivuletStats } from "#sdk/entries/index.ts";
import {
  openStage,
  type Stage,
  type StageOptions,
  type Viewer,
  withPatience,
} from "../../../support/pages/stage.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { serviceWorkerWithoutLimits, withoutTimeLimits } from "./time-limits.ts";

const distDir = join(import.meta.dirname, "../../../../packages/sdk/dist/");

/** What the script tag leaves, as these tests use it. */
export interface PageWindow {
  readonly Rivulet: {
    readonly current: {
      readonly stats: RivuletStats;
      readonly state: string;
      readonly role: "leader" | "follower" | undefined;
      readonly ready: Promise<void>;
      fetch(url: string): Promise<Response>;
      lists(url: string): boolean;
    };
    readonly controlled: Promise<boolean>;
    allow(): void;
    forget(): Promise<void>;
  };
}

/** A response as a page got it. */
export interface Got {
  readonly status: number;
  readonly type: string | null;
  readonly contentRange: string | null;
  readonly etag: string | null;
  readonly bytes: number;
  /** SHA-256 of the body, hex. */
  readonly hash: string;
  /** False when it came over the network as without a worker; a cache that need not ask is not told apart. */
  readonly isMade: boolean;
}

/** The tag of a page whose listed files come through the worker at the site's root. */
export function workerTag(stage: Stage, attributes = ""): string {
  return `<!doctype html><meta charset="utf-8"><title>worker</title><link rel="icon" href="data:,">
<script src="/sdk/rivulet.js" data-signal="${stage.signalUrl}" data-manifest="/rivulet.json" data-worker="/rivulet-sw.js" ${withPatience(attributes)}></script>`;
}

/** Serves the worker's script at the site's root, where its scope is the whole site, and a page with its tag. */
export async function serveWorker(stage: Stage): Promise<void> {
  stage.origin.files.set("/rivulet-sw.js", new Uint8Array(await readFile(`${distDir}rivulet-sw.js`)));
  servePage(stage, "/worker.html", workerTag(stage));
}

/** A stage with `serveWorker`, whose pages and Service Worker wait for each other however busy the machine is. */
export async function openWorkerStage(options: StageOptions): Promise<Stage> {
  const stage = await openStage({ ...options, prepare: withoutTimeLimits });
  await serveWorker(stage);
  extendServiceWorkerLimits(stage);
  return stage;
}

export function extendServiceWorkerLimits({ origin: { files } }: Stage, limitsMs?: number[]): void {
  files.set("/rivulet-sw.js", serviceWorkerWithoutLimits(files.get("/rivulet-sw.js") ?? text(""), limitsMs));
}

export function servePage(stage: Stage, path: string, html: string): void {
  stage.origin.files.set(path, new TextEncoder().encode(html));
}

/** Waits until the worker handles this page's requests, or will not. */
export function controlled(page: Page): Promise<boolean> {
  return page.evaluate(() => (window as unknown as PageWindow).Rivulet.controlled);
}

/** The page's own `fetch`, which the worker sees. */
export function get(page: Page, url: string, init: RequestInit = {}): Promise<Got> {
  return page.evaluate(
    async (asked, options) => {
      const { href } = new URL(asked, location.href);
      const timing = new Promise<PerformanceResourceTiming>((resolve) =>
        new PerformanceObserver((list, observer) => {
          const entries = list.getEntriesByName(href) as PerformanceResourceTiming[];
          const own = entries.filter(({ initiatorType }) => initiatorType === "fetch").at(-1);
          if (!own) return;
          observer.disconnect();
          resolve(own);
        }).observe({ type: "resource" }),
      );
      const response = await fetch(asked, options);
      const body = await response.arrayBuffer();
      const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", body));
      return {
        isMade: (await timing).transferSize === 0,
        status: response.status,
        type: response.headers.get("content-type"),
        contentRange: response.headers.get("content-range"),
        etag: response.headers.get("etag"),
        bytes: body.byteLength,
        hash: Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join(""),
      };
    },
    url,
    init as object,
  );
}

export async function roleOf(page: Page): Promise<"leader" | "follower" | undefined> {
  // A tab has a role once `rivulet-site.js` has loaded.
  await page.waitForFunction("Rivulet.current.role", { polling: 20 });
  return page.evaluate(() => (window as unknown as PageWindow).Rivulet.current.role);
}

/** Another tab of the same browser. */
export async function openTab(stage: Stage, { context }: Viewer, path = "/worker.html"): Promise<Page> {
  return (await stage.open(path, undefined, context)).page;
}

/** Gets a file by Rivulet's own way, so that the store has it and the browser's cache does not, and comes again. */
export async function storedOnly(page: Page, url: string): Promise<void> {
  const body = await page.evaluateHandle(async (asked) => {
    const response = await (window as unknown as PageWindow).Rivulet.current.fetch(asked);
    return new Uint8Array(await response.arrayBuffer());
  }, url);
  // The response does not wait for the disk, and a reload drops the writes that have not begun.
  await waitFor(() => page.evaluate(isStored, body), { otherwise: `${url} is not in the store` });
  await page.reload();
}

/** Waits until the page has imported a file that the browser has loaded, and so has offered it to its peers. */
export async function waitUntilImported(page: Page, bytes: Uint8Array): Promise<void> {
  const body = await page.evaluateHandle(
    (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0)),
    Buffer.from(bytes).toString("base64"),
  );
  await waitFor(() => page.evaluate(isStored, body), { otherwise: "The file is not in the store" });
}

/** Whether committed pieces make up the body. It runs in the page. */
async function isStored(body: Uint8Array): Promise<boolean> {
  const values = await new Promise<unknown[]>((resolve) => {
    const opening = indexedDB.open("rivulet");
    // Only Rivulet may create the database.
    opening.onupgradeneeded = () => opening.transaction?.abort();
    opening.onerror = () => resolve([]);
    opening.onsuccess = () => {
      const reading = opening.result.transaction("pieces").objectStore("pieces").getAll();
      reading.onsuccess = () => resolve(reading.result);
      opening.result.close();
    };
  });
  const pieces = values.filter(
    (value): value is Uint8Array => value instanceof Uint8Array && value.length > 0,
  );
  for (let start = 0; start < body.length;) {
    const next = pieces.find((piece) => piece.every((byte, at) => byte === body[start + at]));
    if (!next) return false;
    start += next.length;
  }
  return true;
}

export function text(body: string): Uint8Array {
  return new TextEncoder().encode(body);
}

/** Large enough for peers to be asked for it. */
export function svgImage(width: number): Uint8Array {
  return text(
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="1"><!--${"~".repeat(90_000)}--></svg>`,
  );
}

/** Moves `Date.now` of a page or a worker forward. Its timers are not affected. */
export async function advanceClock(target: Page | WebWorker, ms: number): Promise<void> {
  await target.evaluate(`{ const { now } = Date; Date.now = () => now() + ${ms}; }`);
}

/** The leader tab takes its manifest to be current for 5 s; after this, the next tab that opens has it revalidated. */
export function expireManifest(leader: Page): Promise<void> {
  return advanceClock(leader, 6000);
}
