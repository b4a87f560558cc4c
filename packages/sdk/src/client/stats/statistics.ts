import type { NatKind } from "../../protocol/signaling/nat.ts";
import {
  FALLBACK_REASONS,
  type FallbackReason,
  type OriginBytesByReason,
  type VisitGroup,
} from "../../protocol/signaling/report.ts";
import { NO_QUALITY, type QualityStats } from "../quality/quality-stats.ts";
import type { Counts } from "./account.ts";

/** Bytes handed to the page, by where they came from. Unlisted files do not count, but unlisted segments do. */
export interface BytesBySource {
  /** From the origin, as on the wire, without headers. */
  readonly originBytes: number;
  /** From peers, after decompression. A part of a segment that the origin was sending too counts as `originBytes`. */
  readonly peerBytes: number;
  /** From this browser: stored by an earlier visit, given to `adopt`, or delivered before. */
  readonly storeBytes: number;
}

export interface ResourceStats extends BytesBySource {
  readonly path: string;
  readonly sizeBytes: number;
  /** Bytes from each peer, by peer id. */
  readonly peers: Readonly<Record<string, number>>;
}

/** How much was prefetched for pages that the visitor had not opened yet, and what became of it. */
export interface PrefetchStats {
  /** Bytes that this page prefetched from peers. */
  readonly prefetchedBytes: number;
  /** Prefetched bytes that this page used, also those that an earlier page prefetched. */
  readonly prefetchUsedBytes: number;
  /** Prefetched bytes in this browser that no page has used yet. */
  readonly prefetchUnusedBytes: number;
}

/** Payload exchanged with one peer. */
export interface PeerStats {
  readonly peer: string;
  /** Content bytes received from the peer and sent to it, as on the wire, whether they were needed or not. */
  readonly downloadedBytes: number;
  readonly uploadedBytes: number;
  /** Over the last four seconds. */
  readonly downloadBytesPerSecond: number;
  readonly uploadBytesPerSecond: number;
}

/** `rivulet.stats`. */
export interface RivuletStats extends BytesBySource, PrefetchStats {
  /** This page's own peer id; empty while starting, or when everything comes from the origin. */
  readonly peer: string;
  /** The connection to the signaling server; `off` when everything comes from the origin. */
  readonly tracker: "off" | "connecting" | "up" | "down";
  /** Under the site's policy: `peers`, `treatment`, `control`, `dry-run` or `off`. Missing while the engine does not run. */
  readonly group?: VisitGroup;
  /** The visitor's NAT, once known: `cone`, `symmetric` or `blocked`. */
  readonly nat?: NatKind;
  /** `originBytes` after decompression, which compares with `peerBytes` and `storeBytes`. */
  readonly originDecodedBytes: number;
  /** The part of `originBytes` that was video segments without a listing, or that a player loaded itself. */
  readonly unlistedBytes: number;
  /** `originBytes` by why peers did not deliver them. They add up to it, and each only grows. */
  readonly originReasons: OriginBytesByReason;
  /** `peerBytes` ÷ (`peerBytes` + `storeBytes` + `originDecodedBytes`), 0 to 1. */
  readonly offloadRatio: number;
  /** Bytes sent to peers, as on the wire. */
  readonly uploadedBytes: number;
  /** Bytes of pieces that were dropped because they failed verification. */
  readonly wastedBytes: number;
  /** Playback and page quality. */
  readonly quality: QualityStats;
  readonly peers: readonly PeerStats[];
  /** Resources of which the page got any bytes. */
  readonly resources: readonly ResourceStats[];
}

/** An account's totals as the stats of a page without an engine. */
export function statsOf(totals: Counts): RivuletStats {
  const { originDecodedBytes = 0, peerBytes = 0, storeBytes = 0 } = totals;
  const originReasons = {} as Record<FallbackReason, number>;
  let originBytes = 0;
  for (const reason of FALLBACK_REASONS) {
    originReasons[reason] = totals[reason] ?? 0;
    originBytes += originReasons[reason];
  }
  return {
    peer: "",
    tracker: "connecting",
    originBytes,
    peerBytes,
    storeBytes,
    originDecodedBytes,
    unlistedBytes: totals.unlistedBytes ?? 0,
    originReasons,
    offloadRatio: peerBytes / (originDecodedBytes + peerBytes + storeBytes || 1),
    uploadedBytes: totals.uploadedBytes ?? 0,
    wastedBytes: totals.wastedBytes ?? 0,
    prefetchedBytes: 0,
    prefetchUsedBytes: 0,
    prefetchUnusedBytes: 0,
    quality: NO_QUALITY,
    peers: [],
    resources: [],
  };
}

/** The stats of a page that has counted nothing. */
export const NO_STATS: RivuletStats = /* @__PURE__ */ statsOf({});
