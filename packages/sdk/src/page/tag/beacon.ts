import type { RivuletError } from "../../base/errors.ts";
import { minute } from "../../base/time.ts";
import type { RivuletEvents } from "../../client/events.ts";
import {
  addQuality,
  isEmptyQuality,
  NO_QUALITY,
  type QualityStats,
} from "../../client/quality/quality-stats.ts";
import type { PrefetchStats, RivuletStats } from "../../client/stats/statistics.ts";
import type { FallbackReason, OriginBytesByReason, VisitGroup } from "../../protocol/signaling/report.ts";

/** What the beacon reads: a `Rivulet`, or anything of its shape. */
export interface BeaconSource {
  readonly stats: RivuletStats;
  readonly state: string;
  readonly error?: RivuletError | undefined;
  readonly role?: "leader" | "follower" | undefined;
  on(name: "peer-connected", listener: (event: RivuletEvents["peer-connected"]) => void): () => void;
  on(name: "problem", listener: (event: RivuletError) => void): () => void;
}

interface BeaconOptions {
  /** The endpoint: `http:` or `https:`, or relative to the page. */
  readonly url: string;
  /** The page has no engine, and reading its `state` would start one. */
  readonly isWaiting?: () => boolean;
  /** How it sends. Default: `navigator.sendBeacon`, or a `fetch` that outlives the page if that fails. */
  readonly send?: (url: string, body: string) => void;
}

const COUNTED = [
  "originBytes",
  "originDecodedBytes",
  "peerBytes",
  "storeBytes",
  "uploadedBytes",
  "wastedBytes",
] as const;
/** Left out while they are 0. */
const PREFETCH_COUNTED = ["prefetchedBytes", "prefetchUsedBytes"] as const;

/**
 * The change since the last beacon, which identifies neither visitors nor peers. It has `originBytes`, `originDecodedBytes`,
 * `peerBytes`, `storeBytes`, `uploadedBytes` and `wastedBytes`; above 0 also `prefetchedBytes`, `prefetchUsedBytes` and
 * `prefetchUnusedBytes`. The last is a level, so do not sum it.
 */
export interface BeaconBody
  extends Record<(typeof COUNTED)[number], number>,
    Partial<Record<keyof PrefetchStats, number>> {
  /** The version of this format. */
  readonly v: 1;
  /** The page's path, without its query. Redact paths that identify a person. */
  readonly page: string;
  readonly state: string;
  /** A leader tab reports the stats of all tabs; followers send nothing. */
  readonly role: "leader" | "alone";
  readonly group?: VisitGroup | undefined;
  /** Time since the last beacon. A lost one is not sent again. */
  readonly durationMs: number;
  /** `originBytes` by reason. Reasons without bytes are left out. */
  originReasons?: Partial<OriginBytesByReason>;
  /** Left out while nothing was measured. */
  quality?: QualityStats;
  /** `peerBytes` ÷ (`originDecodedBytes` + `peerBytes` + `storeBytes`), 0 to 1. */
  offloadRatio: number;
  /** Peer connections opened. */
  readonly peersSeen: number;
  /** How often each problem occurred, by its code. */
  readonly problems: Readonly<Record<string, number>>;
  /** The likely cause, in the one beacon that counts the problem `peers-unreachable`. */
  readonly unreachable?: string;
}

export interface Beacon {
  /** Sends the stats so far. Call it before the source starts to count from zero again. */
  reset(): void;
}

/** Before listeners of the page that end the source. Chromium ignores this for `pagehide`, so the site calls `reset` then. */
const CAPTURE = { capture: true };

/** Keeps a page with many kinds of problems from sending large beacons. */
const MAX_PROBLEM_CODES = 50;

/** Sends the source's stats if they changed: periodically, and when the page is hidden or left. */
export function startBeacon(
  source: BeaconSource,
  { url, send = sendText, isWaiting }: BeaconOptions,
  page: Window = window,
): Beacon {
  const { document, performance } = page;
  let sentStats: Partial<RivuletStats> = {};
  let sentAtMs = performance.now();
  let peersSeen = source.stats.peers.length;
  // The start may have failed before this script loaded.
  let problems: Record<string, number> = source.error ? { [source.error.code]: 1 } : {};
  let unreachable: unknown;

  const sendChanges = () => {
    const { role = "alone" } = source;
    const state = isWaiting?.() ? "starting" : source.state;
    const { stats } = source;
    const reasons = Object.entries(stats.originReasons) as [FallbackReason, number][];
    const sentFor = (reason: FallbackReason) => sentStats.originReasons?.[reason] ?? 0;
    // All start again together, or the reasons would not add up to `originBytes`.
    if (reasons.some(([reason, bytes]) => bytes < sentFor(reason))) sentStats = {};
    const nowMs = performance.now();
    const body = {
      v: 1,
      page: page.location.pathname,
      state,
      role,
      group: stats.group,
      durationMs: Math.round(nowMs - sentAtMs),
      peersSeen,
      problems,
      unreachable,
    } as BeaconBody;
    let changes = peersSeen + Object.keys(problems).length;
    const count = (name: (typeof COUNTED | typeof PREFETCH_COUNTED)[number]) => {
      const [now = 0, sent = 0] = [stats[name], sentStats[name]];
      // A counter that decreased was reset: this tab has become the leader.
      const bytes = now - (now < sent ? 0 : sent);
      changes += bytes;
      body[name] = bytes;
    };
    for (const name of COUNTED) count(name);
    for (const name of PREFETCH_COUNTED) if (stats[name]) count(name);
    const quality = qualitySince(stats.quality, sentStats.quality);
    if (!changes && !quality) return;
    if (quality) body.quality = quality;
    const grown = reasons.filter(([reason, bytes]) => bytes > sentFor(reason));
    if (grown.length > 0)
      body.originReasons = Object.fromEntries(
        grown.map(([reason, bytes]) => [reason, bytes - sentFor(reason)]),
      );
    if (stats.prefetchUnusedBytes) body.prefetchUnusedBytes = stats.prefetchUnusedBytes;
    body.offloadRatio = body.peerBytes / (body.originDecodedBytes + body.peerBytes + body.storeBytes || 1);
    [sentStats, sentAtMs, peersSeen, problems, unreachable] = [stats, nowMs, 0, {}, undefined];
    // The leader sends these stats. If this tab leads one day, it counts from zero.
    if (role === "follower") sentStats = {};
    else send(url, JSON.stringify(body));
  };

  document.addEventListener("visibilitychange", () => document.hidden && sendChanges(), CAPTURE);
  page.addEventListener("pagehide", sendChanges, CAPTURE);
  page.setInterval(sendChanges, minute);
  source.on("peer-connected", () => peersSeen++);
  source.on("problem", ({ code, cause }) => {
    if (code === "peers-unreachable") unreachable = cause;
    if (problems[code] || Object.keys(problems).length < MAX_PROBLEM_CODES)
      problems[code] = (problems[code] ?? 0) + 1;
  });
  return {
    reset() {
      sendChanges();
      sentStats = {};
    },
  };
}

/** In integers; undefined if nothing has changed. */
function qualitySince(now = NO_QUALITY, sent = NO_QUALITY): QualityStats | undefined {
  const change = addQuality(now, sent, -1);
  // A count that decreased was reset.
  const quality = Math.min(change.playedMs, change.starts, change.pageViews) < 0 ? now : change;
  if (isEmptyQuality(quality)) return undefined;
  const rounded = Object.entries(quality).map(([name, value]) => [name, Math.round(value)]);
  return { ...quality, ...Object.fromEntries(rounded) };
}

/** Plain text needs no CORS preflight, for which a page that is closing has no time. */
function sendText(url: string, body: string): void {
  if (navigator.sendBeacon?.(url, body)) return;
  fetch(url, { method: "POST", body, keepalive: true, credentials: "omit" }).catch(() => undefined);
}
