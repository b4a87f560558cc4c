import { Emitter } from "../base/emitter.ts";
import type { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { warnOfThrow } from "../platform/console.ts";
import type { QualityStats } from "./quality/quality-stats.ts";
import type { RivuletStats } from "./stats/statistics.ts";

/** The events of a `Rivulet`, by name. */
export interface RivuletEvents {
  /** The stats changed, at most twice a second. Time played or stalled is no change by itself. */
  stats: RivuletStats;
  /**
   * A piece was verified, or a player has loaded a segment from the origin itself. Has `path`, `bytes` and `source`, whose `from`
   * is `origin`, `peer` or `store`. `path` is empty for a segment that bypassed Rivulet.
   */
  piece: {
    readonly path: string;
    readonly bytes: number;
    readonly source: { readonly from: "origin" | "peer" | "store"; readonly peer?: string };
  };
  /** A data channel to a peer opened. */
  "peer-connected": { readonly peer: string };
  /** A peer's connection ended, whoever ended it. */
  "peer-disconnected": { readonly peer: string; readonly reason: string };
  /** A peer sent wrong bytes or broke the protocol, and was banned. */
  "peer-banned": { readonly peer: string; readonly reason: string };
  /** The connection to the signaling server changed. */
  tracker: { readonly state: RivuletStats["tracker"] };
  /** Rivulet runs with a manifest that did not load at first, or that replaces its live stream. */
  recovered: { readonly state: "running" };
  /** A manifest, or a part of a split one, was added or removed. `urls`: all that are in use now. */
  manifests: { readonly urls: readonly string[] };
  /**
   * A non-fatal error that the site's owner can fix: a bad option, no WebRTC, a stale manifest, no storage.
   * The page still gets every file, from the origin if necessary.
   */
  problem: RivuletError;
}

/** A listener that throws is reported on the console, and breaks nothing else. */
export function pageEmitter(): Emitter<RivuletEvents> {
  return new Emitter((error) => warnOfThrow("A listener", error));
}

/** A player has loaded a segment from the origin itself. The URL's query may have a signature, which events do not show. */
export function emitLoaded(emitter: Emitter<RivuletEvents>, bytes: number, url = ""): void {
  emitter.emit("piece", { path: url.replace(/[?#].*/, ""), bytes, source: { from: "origin" } });
}

const STATS_INTERVAL_MS = second / 2;
/** Peers' rates still fall for four seconds after the last byte. */
const QUIET_TICKS = 10;

/** The durations grow all the time, and would make a page that plays from its buffer emit `stats` for ever. */
function eventsOf({ stalls, starts, pageViews }: QualityStats): readonly number[] {
  return [stalls, starts, pageViews];
}

/**
 * Emits `stats` when they changed and there is a listener; not while `current` has none. Returns a function to call when they
 * may have changed or a listener was added: no timer runs in between.
 */
export function emitStats(
  emitter: Emitter<RivuletEvents>,
  current: () => RivuletStats | undefined,
): () => void {
  let emitted = "";
  let ticksLeft = 0;
  let timer: ReturnType<typeof setInterval> | undefined;
  const wake = () => {
    ticksLeft = emitter.has("stats") ? QUIET_TICKS : 0;
    if (ticksLeft > 0) timer ??= setInterval(tick, STATS_INTERVAL_MS);
    else stop();
  };
  const stop = () => {
    clearInterval(timer);
    timer = undefined;
  };
  const tick = () => {
    if (--ticksLeft === 0) stop();
    const stats = emitter.has("stats") && current();
    const text = stats && JSON.stringify({ ...stats, quality: stats.quality && eventsOf(stats.quality) });
    if (!stats || !text || text === emitted) return;
    emitted = text;
    wake();
    emitter.emit("stats", stats);
  };
  for (const name of ["piece", "peer-connected", "peer-disconnected", "tracker", "manifests"] as const)
    emitter.on(name, wake);
  return wake;
}
