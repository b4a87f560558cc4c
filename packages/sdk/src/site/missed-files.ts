import { MIB } from "../base/bytes.ts";
import { someOf } from "../base/names.ts";
import { withoutQuery } from "../content/url-query.ts";
import type { Timing } from "../platform/loads.ts";
import { LARGE_FILE_BYTES } from "../platform/origin/http-cache.ts";
import { isCrossOrigin } from "../platform/urls.ts";
import type { Advice } from "../protocol/advice/causes.ts";
import {
  filePreloaded,
  fileQuery,
  playerUnmarked,
  playerWithoutCors,
  requestTooEarly,
  workerTooEarly,
} from "../protocol/advice/request-advice.ts";
import { isWholeMedia } from "./media-urls.ts";

/** Files of this size count if they are large together, as a game's sounds are. */
const MIN_PART_BYTES = MIB;

/** What a page knows of its own requests. */
export interface PageRequests {
  /** Since when the Service Worker serves the page, by `performance.now()`; 0 on a later page. */
  readonly servedAt: number;
  /** A Web Worker was running by then. */
  readonly hadWorker: boolean;
  /** The requests that have ended. */
  readonly timings: readonly Pick<Timing, "name" | "initiatorType" | "startTime">[];
  readonly preloads: readonly string[];
  /** Those in the document. `isEarly`: it had begun to load by `servedAt`. */
  readonly players: readonly {
    readonly url: string;
    readonly isMarked: boolean;
    readonly hasCors: boolean;
    readonly isEarly: boolean;
  }[];
  /** The URLs in the early tag's `data-files`, and those that its script has seen requested. */
  readonly named: readonly string[];
  readonly announced: readonly string[];
  /** The URLs of the listed files that the statistics have. */
  readonly counted: readonly string[];
  /** 0 for a file that is not listed, or that is meant to stay with the origin. */
  sizeOf(url: string): number;
}

/** Names the large listed files that a page has requested out of Rivulet's reach, and what would bring them within it. */
export function adviceOnMissedFiles(page: PageRequests): Advice | undefined {
  const { servedAt, timings, announced, sizeOf } = page;
  const isLarge = (url: string) => sizeOf(url) >= LARGE_FILE_BYTES;
  const requestedBy = (initiator: RegExp, before = Number.POSITIVE_INFINITY) =>
    timings
      .filter((one) => initiator.test(one.initiatorType) && one.startTime < before)
      .map(({ name }) => name);

  const queried = [...announced, ...requestedBy(/fetch|xml|link/)].filter(
    (url) => sizeOf(url) === 0 && isLarge(withoutQuery(url)),
  );
  if (queried.length > 0) return fileQuery(namesOf(queried));
  const preloaded = servedAt > 0 ? page.preloads.filter(isLarge) : [];
  if (preloaded.length > 0) return filePreloaded(namesOf(preloaded));

  const unmarked = page.players.filter(({ url, isMarked }) => !isMarked && isLarge(url));
  const isHidden = (url: string) => isLarge(url) && !page.players.some((player) => player.url === url);
  // Of a player outside the document, only the statistics show that it has `crossorigin`.
  const opaque = [
    ...unmarked.filter(({ hasCors }) => !hasCors).map(({ url }) => url),
    ...requestedBy(/video|audio/).filter((url) => isHidden(url) && !isCounted(page, url)),
  ].filter(isCrossOrigin);
  if (opaque.length > 0) return playerWithoutCors(namesOf(opaque));
  const played = [
    ...unmarked.filter(({ isEarly }) => isEarly).map(({ url }) => url),
    ...requestedBy(/video|audio/, servedAt).filter(isHidden),
  ];
  if (played.length > 0) return playerUnmarked(namesOf(played));

  for (const [initiator, by] of [
    [/xml/, "An XMLHttpRequest"],
    [/fetch/, "A script"],
  ] as const) {
    const urls = [...new Set(requestedBy(initiator, servedAt))].filter(
      (url) => sizeOf(url) >= MIN_PART_BYTES && !announced.includes(url),
    );
    if (urls.reduce((sum, url) => sum + sizeOf(url), 0) >= LARGE_FILE_BYTES)
      return requestTooEarly(namesOf(urls), by);
  }

  const own = [...announced, ...timings.map(({ name }) => name), ...page.players.map(({ url }) => url)];
  if (!page.hadWorker || own.some(isLarge)) return undefined;
  const seen = page.counted.filter(isLarge);
  if (seen.length > 0) return workerTooEarly(namesOf(seen));
  const assumed = page.named.filter(
    (url) => (url.endsWith("/") || isLarge(url)) && !isWholeMedia(url, undefined),
  );
  return assumed.length > 0 ? workerTooEarly(namesOf(assumed), false) : undefined;
}

/** The statistics have a mirror's file under its listed URL. */
function isCounted({ counted }: PageRequests, url: string): boolean {
  return counted.some((one) => nameOf(one) === nameOf(url));
}

function namesOf(urls: readonly string[]): string {
  return someOf([...new Set(urls.map(nameOf))]);
}

/** Without the host, which is a guess for a Web Worker's file, and without the query, which may be a credential. */
function nameOf(url: string): string {
  return withoutQuery(url).replace(/.*\/(?=.)/, "");
}
