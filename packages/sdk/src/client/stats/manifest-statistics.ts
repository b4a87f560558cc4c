import { Spans } from "../../base/spans.ts";
import type { PieceSource } from "../../engine/io.ts";
import { SMALL_RESOURCE_BYTES } from "../../engine/options.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { FallbackReason } from "../../protocol/signaling/report.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import { CAUSES, type Cause, type TransferReason } from "./cause.ts";
import type { OriginLedger } from "./ledger.ts";
import type { BytesBySource, ResourceStats } from "./statistics.ts";

/** Bytes of a resource that the page got. */
export interface Delivered {
  readonly resource: number;
  readonly bytes: number;
  readonly source: PieceSource;
  /** For bytes from the engine: their piece, and where in the resource they start. */
  readonly part?: { readonly piece: number; readonly start: number };
}

/** A request to the origin for a listed resource; without `range`, for the whole file. */
export interface OriginRequest {
  readonly resource: number;
  readonly reason: TransferReason;
  /** The reason that its bytes are likely to be counted under. */
  readonly counted: FallbackReason;
  readonly range?: { readonly start: number; readonly end: number } | undefined;
}

export interface TransferHooks {
  onOriginRequest?(manifest: ManifestIndex, request: OriginRequest): void;
  onDelivered?(manifest: ManifestIndex, delivered: Delivered): void;
  /** Bytes of a request that the engine did not see. They may be reported in parts. */
  onBypassed?(manifest: ManifestIndex, request: OriginRequest, bytes: number): void;
}

type Counts = { -readonly [Key in keyof BytesBySource]: number };

/** Bytes from the origin, decoded and as on the wire. */
type OriginBytes = Readonly<Record<"plainBytes" | "wireBytes", number>>;

interface ResourceState {
  readonly counts: Counts;
  /** Bytes by peer id. */
  readonly peers: Record<string, number>;
  /** Decoded bytes of compressed responses that are counted, and whose pieces have not arrived yet. */
  countedBytes: number;
}

/** Counts the bytes of one manifest's files. */
export class ManifestStatistics {
  onDelivered: ((delivered: Delivered) => void) | undefined;
  readonly #manifest: ManifestIndex;
  readonly #ledger: OriginLedger;
  readonly #hooks: readonly TransferHooks[];
  /** The cause of each resource's last origin request. */
  readonly #causes = new Map<number, Cause>();
  readonly #resources = new Map<number, ResourceState>();
  /** What the page has got of each piece since it arrived. */
  readonly #delivered = new Map<number, Spans | "whole">();
  /** Pieces; see `racesPeers`. */
  readonly #raced = new Set<number>();
  /** Bytes by piece; see `resumes`. */
  readonly #resumed = new Map<number, number>();
  /** Resources; see `seeds`. */
  readonly #seeded = new Set<number>();

  constructor(manifest: ManifestIndex, ledger: OriginLedger, hooks: readonly TransferHooks[] = []) {
    this.#hooks = hooks;
    this.#manifest = manifest;
    this.#ledger = ledger;
  }

  /** Forgets the resources that a live stream has dropped. */
  prune(): void {
    const { geometry } = this.#manifest;
    for (const map of [this.#resources, this.#causes, this.#seeded])
      for (const index of map.keys()) if (!geometry.hasResource(index)) map.delete(index);
    for (const pieces of [this.#delivered, this.#raced, this.#resumed])
      for (const piece of pieces.keys()) if (piece < geometry.first) pieces.delete(piece);
  }

  /** The resource's next bytes come from the origin. Returns the reason that they are likely to be counted under. */
  requested(resource: number, cause: Cause | undefined): FallbackReason {
    if (cause) this.#causes.set(resource, cause);
    return this.#ledger.reasonOf(this.#causeOf(resource));
  }

  originRequest(resource: number, reason: TransferReason, range?: OriginRequest["range"]): void {
    const request = { resource, reason, range, counted: this.requested(resource, CAUSES[reason]) };
    for (const hook of this.#hooks) hook.onOriginRequest?.(this.#manifest, request);
  }

  /**
   * These pieces of a segment are requested from the origin. A peer that delivers one sooner saves nothing, because the
   * origin sends it too. If the response ends early, call the result with how many of its bytes the origin has sent.
   */
  racesPeers(resource: number, { first, count }: PieceRun): (sentBytes: number) => void {
    const { pieceBytes } = this.#manifest.resource(resource);
    const raced = this.#raced;
    for (let piece = first; piece < first + count; piece++) raced.add(piece);
    return (sentBytes) => {
      for (let piece = first + Math.ceil(sentBytes / pieceBytes); piece < first + count; piece++)
        raced.delete(piece);
    };
  }

  /** The origin does not send this many bytes at the beginning of a piece: a player has loaded them. */
  resumes(piece: number, bytes: number): void {
    if (bytes > 0) this.#resumed.set(piece, bytes);
    else this.#resumed.delete(piece);
  }

  /** The engine gets a segment that this page has loaded. It finds its pieces in the store, and they have not come from there. */
  seeds(resource: number): void {
    this.#seeded.add(resource);
  }

  /**
   * The origin has sent the whole piece, however little of it the page reads. Returns what the page's `piece` event says;
   * undefined for bytes that have had theirs.
   */
  pieceArrived(
    arrived: Delivered & { readonly piece: number; readonly isOnPeers?: true },
  ): Pick<Delivered, "bytes" | "source"> | undefined {
    const { resource, piece, source, isOnPeers } = arrived;
    let { bytes } = arrived;
    this.#delivered.delete(piece);
    if (source.from === "store") return this.#seeded.has(resource) ? undefined : { bytes, source };
    if (source.from === "peer")
      return { bytes, source: this.#raced.has(piece) ? { from: "origin" } : source };
    bytes -= this.#resumed.get(piece) ?? 0;
    const state = this.#stateOf(resource);
    this.#raced.delete(piece);
    const countedBytes = Math.min(bytes, state.countedBytes);
    state.countedBytes -= countedBytes;
    const cause = this.#causeOf(resource);
    const newBytes = bytes - countedBytes;
    // A long request goes on after peers have connected. Waiting would have gained only the pieces that they have.
    this.#addOrigin(
      state,
      { plainBytes: newBytes, wireBytes: newBytes },
      cause === "too-early" && !isOnPeers ? "not-on-peers" : cause,
    );
    return { bytes, source };
  }

  delivered({ resource, bytes, source, part }: Delivered): void {
    this.onDelivered?.({ resource, bytes, source });
    for (const hook of this.#hooks) hook.onDelivered?.(this.#manifest, { resource, bytes, source });
    const state = this.#stateOf(resource);
    let newBytes = source.from === "store" ? 0 : bytes;
    if (part && newBytes > 0) newBytes = this.#addPart(part, bytes);
    this.#add(state, "storeBytes", bytes - newBytes);
    if (source.from === "origin" && !part)
      this.#addOrigin(state, { plainBytes: bytes, wireBytes: bytes }, this.#causeOf(resource));
    if (source.from !== "peer") return;
    if (part && this.#raced.has(part.piece))
      return this.#addOrigin(state, { plainBytes: newBytes, wireBytes: newBytes }, this.#causeOf(resource));
    this.#add(state, "peerBytes", newBytes);
    state.peers[source.peer] = (state.peers[source.peer] ?? 0) + newBytes;
  }

  /** The browser or a player has loaded these bytes from the origin itself; see `OriginLedger.addReported`. */
  bypassed(resource: number, bytes: OriginBytes): void {
    const request = { resource, reason: "bypassed", counted: this.requested(resource, undefined) } as const;
    for (const hook of this.#hooks) hook.onBypassed?.(this.#manifest, request, bytes.plainBytes);
    this.#ledger.addReported(bytes.wireBytes, this.#causeOf(resource), () =>
      this.#noteOrigin(this.#stateOf(resource), bytes),
    );
  }

  /**
   * A compressed origin response counts as it arrives, by its size on the wire, and not again with its pieces. Negative
   * `wireBytes` correct an estimate.
   */
  originCompressed(resource: number, { plainBytes, wireBytes }: OriginBytes): void {
    const state = this.#stateOf(resource);
    state.countedBytes += plainBytes;
    if (wireBytes >= 0) this.#addOrigin(state, { plainBytes, wireBytes }, this.#causeOf(resource));
    else this.#noteOrigin(state, { plainBytes, wireBytes: -this.#ledger.takeBack(-wireBytes) });
  }

  /** Returns how many of these bytes the page had not got yet. */
  #addPart({ piece, start }: NonNullable<Delivered["part"]>, bytes: number): number {
    const { geometry } = this.#manifest;
    const spans = this.#delivered.get(piece) ?? new Spans();
    if (spans === "whole") return 0;
    const newBytes = spans.add(start, start + bytes);
    this.#delivered.set(
      piece,
      geometry.has(piece) && spans.size === geometry.length(piece) ? "whole" : spans,
    );
    return newBytes;
  }

  #causeOf(resource: number): Cause {
    const { geometry } = this.#manifest;
    const isSmall =
      geometry.hasResource(resource) && geometry.resource(resource).sizeBytes <= SMALL_RESOURCE_BYTES;
    // Without a request of its own, the engine was not asked in time.
    return isSmall ? "too-small" : (this.#causes.get(resource) ?? "too-early");
  }

  #addOrigin(state: ResourceState, bytes: OriginBytes, cause: Cause): void {
    this.#ledger.add(bytes.wireBytes, cause);
    this.#noteOrigin(state, bytes);
  }

  #noteOrigin({ counts }: ResourceState, { plainBytes, wireBytes }: OriginBytes): void {
    this.#ledger.account.add("originDecodedBytes", plainBytes);
    counts.originBytes += wireBytes;
  }

  #add({ counts }: ResourceState, key: "peerBytes" | "storeBytes", bytes: number): void {
    this.#ledger.account.add(key, bytes);
    counts[key] += bytes;
  }

  #stateOf(resource: number): ResourceState {
    let state = this.#resources.get(resource);
    if (!state) {
      const counts = { originBytes: 0, peerBytes: 0, storeBytes: 0 };
      state = { counts, peers: {}, countedBytes: 0 };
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
      peers: { ...peers },
    }));
  }
}
