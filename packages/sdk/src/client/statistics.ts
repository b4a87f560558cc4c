import type { PeerReport } from "../engine/engine.ts";
import type { NatKind } from "../protocol/signaling/nat.ts";
import type { OriginBytesByReason, VisitGroup } from "../protocol/signaling/report.ts";
import type { ManifestIndex } from "./manifest/manifest-index.ts";
import {
  type BytesBySource,
  ManifestStatistics,
  NO_BYTES,
  type ResourceStats,
} from "./manifest-statistics.ts";
import type { PrefetchStats } from "./next-page/ledger.ts";
import { NO_QUALITY, type QualityStats } from "./quality/quality-stats.ts";
import type { Cause } from "./reasons/cause.ts";
import { NO_REASONS, OriginLedger } from "./reasons/ledger.ts";

export interface PeerStats {
  readonly peer: string;
  /** Content bytes received from the peer and sent to it, as on the wire, whether they were needed or not. */
  readonly downloadedBytes: number;
  readonly uploadedBytes: number;
  /** Over the last four seconds. */
  readonly downloadBytesPerSecond: number;
  readonly uploadBytesPerSecond: number;
}

/** The prefetch stats, `unlistedBytes` and `originReasons` are missing while a tab of an earlier release runs the engine. */
export interface RivuletStats extends BytesBySource, Partial<PrefetchStats> {
  /** This page's own peer id; empty while starting, or when everything comes from the origin. */
  readonly peer: string;
  /** The connection to the signaling server; `off` when everything comes from the origin. */
  readonly tracker: "off" | "connecting" | "up" | "down";
  /** What the site's policy makes of this visit. Missing while the engine does not run, or is of an earlier release. */
  readonly group?: VisitGroup;
  /** The visitor's kind of NAT. Missing while it is unknown. */
  readonly nat?: NatKind;
  /** `originBytes` after decompression, which compares with `peerBytes` and `storeBytes`. */
  readonly originDecodedBytes: number;
  /** The part of `originBytes` that was video segments without a listing, or that a player loaded itself. */
  readonly unlistedBytes?: number;
  /** `originBytes` by why peers did not deliver them. They add up to it, and each only grows. */
  readonly originReasons?: OriginBytesByReason;
  /** `peerBytes` ÷ (`peerBytes` + `storeBytes` + `originDecodedBytes`), 0 to 1. */
  readonly offloadRatio: number;
  readonly uploadedBytes: number;
  /** Bytes of pieces that were dropped because they failed verification. */
  readonly wastedBytes: number;
  /** Playback and page quality. Missing while a tab of an earlier release runs the engine. */
  readonly quality?: QualityStats;
  readonly peers: readonly PeerStats[];
  /** Resources of which the page got any bytes. */
  readonly resources: readonly ResourceStats[];
}

/** The stats of a page whose engine has not started. */
export const NO_STATS: RivuletStats = {
  peer: "",
  tracker: "connecting",
  ...NO_BYTES,
  originDecodedBytes: 0,
  unlistedBytes: 0,
  originReasons: NO_REASONS,
  offloadRatio: 0,
  uploadedBytes: 0,
  wastedBytes: 0,
  prefetchedBytes: 0,
  prefetchUsedBytes: 0,
  prefetchUnusedBytes: 0,
  quality: NO_QUALITY,
  peers: [],
  resources: [],
};

/** Counts the bytes delivered to the page, for the stats. */
export class Statistics {
  readonly #total = {
    peerBytes: 0,
    storeBytes: 0,
    originDecodedBytes: 0,
    unlistedBytes: 0,
    uploadedBytes: 0,
    wastedBytes: 0,
  };
  readonly #manifests = new Set<ManifestStatistics>();
  readonly #ledger: OriginLedger;

  constructor(ledger = new OriginLedger((reason) => ({ reason }))) {
    this.#ledger = ledger;
  }

  of(manifest: ManifestIndex): ManifestStatistics {
    const statistics: ManifestStatistics = new ManifestStatistics(manifest, {
      total: this.#total,
      ledger: this.#ledger,
      close: () => this.#manifests.delete(statistics),
    });
    this.#manifests.add(statistics);
    return statistics;
  }

  get storeBytes(): number {
    return this.#total.storeBytes;
  }

  get uploadedBytes(): number {
    return this.#total.uploadedBytes;
  }

  uploaded(bytes: number): void {
    this.#total.uploadedBytes += bytes;
  }

  /** A player has loaded a segment without hashes from the origin. */
  unlisted(bytes: number, cause: Cause): void {
    this.#ledger.addReported(bytes, cause, () => {
      this.#total.unlistedBytes += bytes;
      this.#total.originDecodedBytes += bytes;
    });
  }

  wasted(bytes: number): void {
    this.#total.wastedBytes += bytes;
  }

  report(now: {
    readonly peer: string;
    readonly tracker: RivuletStats["tracker"];
    readonly peers: readonly PeerReport[];
  }): RivuletStats {
    const originReasons = this.#ledger.read();
    const { originDecodedBytes, peerBytes, storeBytes } = this.#total;
    const totalBytes = originDecodedBytes + peerBytes + storeBytes;
    return {
      peer: now.peer,
      tracker: now.tracker,
      originBytes: Object.values(originReasons).reduce((sum, bytes) => sum + bytes),
      originDecodedBytes,
      unlistedBytes: this.#total.unlistedBytes,
      originReasons,
      peerBytes,
      storeBytes,
      offloadRatio: totalBytes === 0 ? 0 : peerBytes / totalBytes,
      uploadedBytes: this.#total.uploadedBytes,
      wastedBytes: this.#total.wastedBytes,
      peers: now.peers,
      resources: [...this.#manifests].flatMap((statistics) => statistics.report()),
    };
  }
}
