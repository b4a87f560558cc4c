import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import type { BrowserContext, Page } from "puppeteer-core";
import { CDN_CORS, pageOrigin } from "#bench/support/two-origins.ts";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { root } from "../../../scripts/root.ts";
import { shareChromium } from "../chromium.ts";
import { bundlePage } from "../pages/bundle-page.ts";
import type { RivuletWindow } from "../pages/visit.ts";
import { watchedPage } from "../pages/watched-page.ts";
import { SILENT_LOGGER } from "../signaling/silent-logger.ts";
import { startTestOrigin } from "../test-origin.ts";
import { isAccessCheck } from "../withhold.ts";
import { Link } from "./link.ts";
import type { Title } from "./padded-title.ts";
import type { AbrPage, PlayOptions, Seen } from "./page.ts";
import { PLAYERS, type Player } from "./players.ts";

declare const window: RivuletWindow & { readonly abr: AbrPage };

/** Segments 1 to `last` of a rendition. Default: all. */
export interface Holding {
  readonly title: Title;
  readonly kbit: number;
  readonly last?: number;
}

export interface ViewingOptions {
  /** Where `writeTitles` has put the titles. */
  readonly folder: string;
  readonly player: Player;
  /** The viewer's link to the CDN. Traffic between peers has no limit. */
  readonly kbit: number;
  readonly firstByteMs?: number | undefined;
  /** What the peer has. Undefined: there is no peer, and the page has no Rivulet. */
  readonly held: readonly Holding[] | undefined;
}

export interface Viewing extends AsyncDisposable {
  readonly link: Link;
  play(title: Title, options?: PlayOptions): Promise<void>;
  /** These three are for the first player. */
  setBuffer(seconds: number): Promise<void>;
  choose(kbit: number | undefined): Promise<void>;
  destroy(): Promise<unknown>;
  seen(): Promise<Seen>;
  /** Looks after each segment. It fails if the players buffer none for a minute. */
  until(isWanted: (seen: Seen) => boolean): Promise<Seen>;
  waitForSegment(title: Title, number: number): Promise<Seen>;
  /** The link changes to `kbit` when the viewer requests this segment or a later one from the CDN. */
  dropAt(number: number, kbit: number): void;
  /** What the CDN has sent the viewer of the segments with this number, in all renditions. */
  cdnBytes(title: string, number: number): number;
}

const STUCK_MS = 60_000;
const MOUNTS = { "/sdk/": join(root, "packages/sdk/dist"), "/npm/": join(root, "node_modules") };
let pageScript: Promise<string> | undefined;

/**
 * One viewer with the README's set-up: script tags, a signaling server with an origin map, and a CDN on another origin. The servers
 * and the peer are its own, so that viewings can run concurrently.
 */
export async function openViewing(options: ViewingOptions): Promise<Viewing> {
  const { folder, player, kbit, firstByteMs = 20, held } = options;
  await using stack = new AsyncDisposableStack();
  const link = new Link(kbit, firstByteMs);
  let hasViewer = false;
  let drop = { number: Number.POSITIVE_INFINITY, kbit };
  // The peer has loaded its segments before the viewer comes, and the manifest service is no browser.
  const isViewers = ({ headers }: Pick<IncomingMessage, "headers">) =>
    hasViewer && "sec-fetch-mode" in headers;
  const cdn = await startTestOrigin({
    ...CDN_CORS,
    cacheControl: "max-age=3600",
    mounts: { ...MOUNTS, "/video/": folder },
    paceOf(incoming) {
      if (!isViewers(incoming) || !incoming.url?.startsWith("/video/")) return undefined;
      const isDownload = incoming.method === "GET" && !isAccessCheck(incoming.headers);
      if (isDownload && Number(/(\d+)\.m4s$/.exec(incoming.url)?.[1]) >= drop.number) link.kbit = drop.kbit;
      return link.pace();
    },
  });
  stack.defer(() => cdn.close());
  const playlistOf = ({ name }: Title) => `${cdn.url}/video/${name}/${PLAYERS[player].playlist}`;
  const server =
    held &&
    (await startSignalingServer(
      { port: 0, manifestStoreBytes: 0, originMap: [`${cdn.url}/video/=${folder}`] },
      { logger: SILENT_LOGGER },
    ));
  stack.defer(() => server?.close());
  const contexts: BrowserContext[] = [];
  const chromium = await shareChromium(contexts, { networkEnabled: false });
  stack.defer(() => chromium.close());
  const open = async (path: string, body: string): Promise<Page> => {
    cdn.files.set(
      path,
      Buffer.from(`<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><body hidden>${body}`),
    );
    const context = await chromium.browser.createBrowserContext();
    contexts.push(context);
    const { page } = await watchedPage(context);
    await page.goto(pageOrigin(cdn) + path);
    return page;
  };

  const rivulet = (attributes = "") =>
    `<script src="/sdk/rivulet.js" data-signal="${server?.url}" ${attributes}></script>`;
  if (held) {
    const peer = await open("/peer.html", rivulet('data-store="memory" data-engine-worker="false"'));
    for (const holding of held) await hold(peer, playlistOf(holding.title), holding);
  }
  cdn.log.reset();
  hasViewer = true;

  const { library, tag } = PLAYERS[player];
  const tags = held ? rivulet() + (tag ? `<script src="/sdk/${tag}"></script>` : "") : "";
  pageScript ??= bundlePage(new URL("page.ts", import.meta.url), {
    "#sdk/video/players/shaka.ts": "/sdk/shaka.js",
    "#sdk/video/players/dash.ts": "/sdk/dash.js",
  });
  cdn.files.set("/page.js", Buffer.from(await pageScript));
  const page = await open(
    "/viewer.html",
    `<script src="/npm/${library}"></script>${tags}<script type="module" src="/page.js"></script>`,
  );

  const seen = () => page.evaluate(() => window.abr.seen());
  const until = async (isWanted: (seen: Seen) => boolean): Promise<Seen> => {
    let now = await seen();
    while (!isWanted(now)) {
      const count = now.segments.length;
      now = await page.evaluate((count, ms) => window.abr.seenAfter(count, ms), count, STUCK_MS);
      if (now.segments.length === count)
        throw new Error(
          `The viewer ${held ? "with" : "without"} Rivulet buffers no more: ${JSON.stringify(now)}`,
        );
    }
    return now;
  };
  const opened = stack.move();
  return {
    link,
    seen,
    until,
    play: (title, given = {}) =>
      page.evaluate((...all) => window.abr.play(...all), player, playlistOf(title), given),
    setBuffer: (seconds) =>
      page.evaluate((seconds) => void window.abr.players[0]?.setBuffer(seconds), seconds),
    choose: (kbit) => page.evaluate((kbit) => window.abr.players[0]?.choose(kbit), kbit),
    destroy: () => page.evaluate(() => window.abr.players[0]?.destroy()),
    waitForSegment: (title, number) => until((now) => reached(now, title) >= number),
    dropAt(number, kbit) {
      drop = { number, kbit };
    },
    cdnBytes: (title, number) =>
      cdn.log
        .requests()
        .filter(
          (one) =>
            isViewers(one) && one.path.startsWith(`/video/${title}/`) && one.path.endsWith(`/${number}.m4s`),
        )
        .reduce((sum, { bytes }) => sum + bytes, 0),
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  };
}

/** The number of the last segment of a title that the page has buffered; 0 before the first. */
export function reached({ segments }: Seen, { name }: Title): number {
  return Math.max(0, ...segments.flatMap(({ title, number }) => (title === name ? number : [])));
}

/** The peer requests segments as docs/players.md tells any player to, which costs less CPU time than a player. */
function hold(peer: Page, playlist: string, { title, kbit, last = title.segments }: Holding): Promise<void> {
  const urls = Array.from({ length: last }, (_, at) => new URL(`${kbit}/${at + 1}.m4s`, playlist).href);
  return peer.evaluate(
    async (playlist, urls) => {
      const rivulet = window.Rivulet.current;
      await rivulet?.ready;
      for (const [at, url] of urls.entries()) {
        const segments = urls.slice(at).map((url) => ({ url }));
        const init: RivuletRequestInit = { playback: { playlist, live: false, dueInMs: 0, segments } };
        await (await rivulet?.fetch(url, init))?.arrayBuffer();
      }
    },
    playlist,
    urls,
  );
}
