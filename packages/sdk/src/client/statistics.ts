import { Spans } from "../base/spans.ts";
import type { PeerReport } from "../engine/engine.ts";
import type { PieceSource } from "../engine/io.ts";
import { FALLBACK_REASONS, type OriginBytesByReason, type VisitGroup } from "../protocol/signaling/report.ts";
import type { ManifestIndex } from "./manifest/manifest-index.ts";
import type { PrefetchStats } from "./next-page/ledger.ts";
import { NO_QUALITY, type QualityStats } from "./quality/quality-stats.ts";

/** Bytes handed to the page, by where they came from. */
export interface BytesBySource {
  /** A compressed response counts by its size on the wire. */
  readonly originBytes: number;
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

const NO_BYTES: BytesBySource = { originBytes: 0, peerBytes: 0, storeBytes: 0 };

const NO_REASONS = Object.fromEntries(FALLBACK_REASONS.map((reason) => [reason, 0])) as OriginBytesByReason;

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

/** Bytes of a resource that the page got. */
export interface Delivered {
  readonly resource: number;
  readonly bytes: number;
  readonly source: PieceSource;
  /** For bytes from the engine: their piece, and where in the resource they start. */
  readonly part?: { readonly piece: number; readonly start: number };
  /** For bytes from the origin that bypassed the engine: their size on the wire. Default: `bytes`. */
  readonly wireBytes?: number;
}

type Counts = { -readonly [Key in keyof BytesBySource]: number };
type Totals = Counts & { originDecodedBytes: number };

interface ResourceState {
  readonly counts: Counts;
  readonly peers: Map<string, number>;
  /** What the page has got of each piece since it arrived. */
  readonly delivered: Map<number, Spans>;
  /** Decoded bytes of compressed responses that are counted, and whose pieces have not arrived yet. */
  countedBytes: number;
}

/** Counts the bytes of one manifest's files. */
export class ManifestStatistics {
  /** Forgets the manifest's resources. The totals still count them. */
  readonly close: () => void;
  onDelivered: ((delivered: Delivered) => void) | undefined;
  readonly #manifest: ManifestIndex;
  readonly #total: Totals;
  readonly #resources = new Map<number, ResourceState>();

  constructor(manifest: ManifestIndex, total: Totals, close: () => void) {
    this.#manifest = manifest;
    this.#total = total;
    this.close = close;
  }

  /** Forgets the resources that a live stream has dropped. */
  prune(): void {
    for (const index of this.#resources.keys())
      if (!this.#manifest.geometry.hasResource(index)) this.#resources.delete(index);
  }

  /** The origin has sent the whole piece, however little of it the page reads. */
  pieceArrived({ resource, piece, bytes, source }: Delivered & { readonly piece: number }): void {
    this.#resources.get(resource)?.delivered.delete(piece);
    if (source.from !== "origin") return;
    const state = this.#stateOf(resource);
    const countedBytes = Math.min(bytes, state.countedBytes);
    state.countedBytes -= countedBytes;
    this.#addOrigin(state, bytes - countedBytes);
  }

  delivered({ resource, bytes, source, part, wireBytes = bytes }: Delivered): void {
    this.onDelivered?.({ resource, bytes, source });
    const state = this.#stateOf(resource);
    let newBytes = source.from === "store" ? 0 : bytes;
    if (part && newBytes > 0) {
      const spans = state.delivered.get(part.piece) ?? new Spans();
      state.delivered.set(part.piece, spans);
      newBytes = spans.add(part.start, part.start + bytes);
    }
    this.#add(state, "storeBytes", bytes - newBytes);
    if (source.from === "origin" && !part) this.#addOrigin(state, bytes, wireBytes);
    if (source.from !== "peer") return;
    this.#add(state, "peerBytes", newBytes);
    state.peers.set(source.peer, (state.peers.get(source.peer) ?? 0) + newBytes);
  }

  /** A compressed origin response counts as it arrives, by its size on the wire, and not again with its pieces. */
  originCompressed(
    resource: number,
    { plainBytes, wireBytes }: Record<"plainBytes" | "wireBytes", number>,
  ): void {
    const state = this.#stateOf(resource);
    state.countedBytes += plainBytes;
    this.#addOrigin(state, plainBytes, wireBytes);
  }

  #addOrigin(state: ResourceState, decodedBytes: number, wireBytes = decodedBytes): void {
    this.#total.originDecodedBytes += decodedBytes;
    this.#add(state, "originBytes", wireBytes);
  }

  #add({ counts }: ResourceState, key: keyof Counts, bytes: number): void {
    this.#total[key] += bytes;
    counts[key] += bytes;
  }

  #stateOf(resource: number): ResourceState {
    let state = this.#resources.get(resource);
    if (!state) {
      state = { counts: { ...NO_BYTES }, peers: new Map(), delivered: new Map(), countedBytes: 0 };
      this.#resources.set(resource, state);
    }
    return state;
  }

  report(): ResourceStats[] {
    this.prune();
    return Array.from(this.#resources, ([index, { counts, peers }]) => ({
      path: this.#manifest.nameOf(index),
      sizeBytes: this.#manifest.resource(index).sizeBytes,
      ...counts,
      peers: Object.fromEntries(peers),
    }));
  }
}

/** Counts the bytes delivered to the page, for the stats. */
export class Statistics {
  readonly #total = {
    ...NO_BYTES,
    originDecodedBytes: 0,
    unlistedBytes: 0,
    uploadedBytes: 0,
    wastedBytes: 0,
  };
  readonly #manifests = new Set<ManifestStatistics>();

  of(manifest: ManifestIndex): ManifestStatistics {
    const statistics: ManifestStatistics = new ManifestStatistics(manifest, this.#total, () =>
      this.#manifests.delete(statistics),
    );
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

  /** Downloaded from peers and uploaded to them. */
  get exchangedBytes(): number {
    return this.#total.peerBytes + this.#total.uploadedBytes;
  }

  unlisted(bytes: number): void {
    for (const key of ["unlistedBytes", "originBytes", "originDecodedBytes"] as const)
      this.#total[key] += bytes;
  }

  wasted(bytes: number): void {
    this.#total.wastedBytes += bytes;
  }

  report(now: {
    readonly peer: string;
    readonly tracker: RivuletStats["tracker"];
    readonly peers: readonly PeerReport[];
  }): RivuletStats {
    const { originBytes, originDecodedBytes, peerBytes, storeBytes } = this.#total;
    const totalBytes = originDecodedBytes + peerBytes + storeBytes;
    return {
      peer: now.peer,
      tracker: now.tracker,
      originBytes,
      originDecodedBytes,
      unlistedBytes: this.#total.unlistedBytes,
      originReasons: {
        ...NO_REASONS,
        "not-listed": this.#total.unlistedBytes,
        "not-on-peers": originBytes - this.#total.unlistedBytes,
      },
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
