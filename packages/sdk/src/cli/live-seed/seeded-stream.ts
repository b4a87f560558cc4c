import { MIB } from "../../base/bytes.ts";
import type { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { ManifestIndex } from "../../client/manifest/manifest-index.ts";
import type { ManifestFile } from "../../client/manifest/manifest-loader.ts";
import { emptyBitfield } from "../../content/bitfield.ts";
import type { Manifest } from "../../content/manifest.ts";
import type { Deadline, EngineEvent, Input } from "../../engine/io.ts";
import { FetchOrigin } from "../../platform/origin/origin.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import { MemoryStore } from "../../platform/store/memory.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";
import { VerifiedPieces } from "../../runtime/verified-pieces.ts";
import { SEEDER_RANK } from "../../video/chain/follower.ts";
import { ChainRunner } from "../../video/chain/runner.ts";
import { Demand } from "./demand.ts";
import { SegmentFetches } from "./segment-fetches.ts";

/** Over a minute of a ladder of 25 Mbit/s. */
const MEMORY_BYTES = 256 * MIB;
/** The engine reports no change of a peer's interest, so it is sampled. */
const PLAN_EVERY_MS = second / 10;
/** The delay before a segment that failed is requested again. It doubles with each failure. */
const FIRST_RETRY_MS = second / 2;
/** A segment that a viewer has or is fetching has crossed the link already, so it is worth a wait. No other one waits. */
const DEADLINE: Deadline = { firstByteMs: 2 * second, discoveryTimeoutMs: 0, minBytesPerSecond: 250_000 };

export interface SeededStreamParts {
  readonly session: SwarmSession;
  readonly platform: Pick<PeerPlatform, "now" | "random">;
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly problem: (error: RivuletError) => void;
  /** Viewers have begun to play a track, or have all left it. */
  readonly onTrack: (track: string, isSeeded: boolean) => void;
}

/** One live stream in a seeder: relays its chain, and holds the segments that viewers play. */
export class SeededStream {
  readonly manifest: ManifestIndex;
  readonly pieces: VerifiedPieces;
  readonly fetches: SegmentFetches;
  readonly #parts: SeededStreamParts;
  readonly #demand: Demand;
  readonly #chain: ChainRunner;
  readonly #timer: ReturnType<typeof setInterval>;
  /** The segments that were requested from the engine. A resource's index is also the id of its want. */
  #wanted = new Set<number>();
  /** Those of them that have failed. `retryAt` is infinite while a retry runs. */
  readonly #failed = new Map<number, { readonly delayMs: number; retryAt: number }>();
  #tracks = new Set<string>();

  constructor(parts: SeededStreamParts) {
    const { session, platform, file, manifest, problem } = parts;
    const { content, geometry } = manifest;
    this.#parts = parts;
    this.manifest = manifest;
    this.#demand = new Demand(manifest);
    const store = new MemoryStore({ quotaBytes: MEMORY_BYTES });
    this.pieces = new VerifiedPieces({ geometry, store, hasher: file.hasher });
    const origin = new FetchOrigin({ random: platform.random, fetch: file.fetch });
    this.fetches = new SegmentFetches({ manifest, origin, input: session.input, problem });
    const viewers = {
      sharing: { uploads: true },
      get stats() {
        return { peers: session.peers() };
      },
    };
    this.#chain = new ChainRunner(
      { peer: session.self, rank: SEEDER_RANK, file, manifest, environment: platform, problem },
      viewers,
      (input) => this.#input(input),
    );
    this.#timer = setInterval(() => this.#plan(), PLAN_EVERY_MS);
    session.input({ type: "content-added", content, geometry, have: emptyBitfield(geometry) });
    session.input({ type: "chain-followed", content });
  }

  /** Adds what a later manifest lists. */
  async update(later: Manifest): Promise<void> {
    const { manifest, platform, session } = this.#parts;
    const { geometry, content } = manifest;
    const end = later.live?.nextPiece ?? 0;
    // A manifest has no signed entries to relay, so they are fetched first.
    if (geometry.end < end && session.peers().length > 0)
      await this.#chain.find({
        until: platform.now(),
        known: undefined,
        find: () => (geometry.end < end ? undefined : end),
        load: async () => undefined,
      });
    manifest.grow(later);
    this.#input({ type: "content-grew", content });
    this.#chain.loaded();
  }

  /** Reads a piece for a viewer. */
  read(piece: number): Promise<Uint8Array | undefined> {
    const { geometry } = this.manifest;
    if (geometry.has(piece)) this.#demand.used(geometry.resourceOf(piece));
    return this.pieces.read(piece);
  }

  onEvent(event: EngineEvent): void {
    if (event.type === "stale-resource") this.#parts.problem(event.error);
    this.#chain.onEvent(event);
  }

  onWantFailed(resource: number): void {
    const last = this.#failed.get(resource);
    const delayMs = last ? 2 * last.delayMs : FIRST_RETRY_MS;
    this.#failed.set(resource, { delayMs, retryAt: this.#parts.platform.now() + delayMs });
  }

  close(): void {
    clearInterval(this.#timer);
    this.#chain.close();
    this.fetches.close();
    this.#parts.session.input({ type: "content-removed", content: this.manifest.content });
  }

  /** Plans before a new chain entry is relayed, so that viewers learn of our fetch before they learn of its segment. */
  #input(input: Input): void {
    this.#parts.session.input(input);
    if (input.type !== "content-grew") return;
    this.#demand.grew();
    this.#plan();
  }

  #plan(): void {
    const { session, platform, onTrack } = this.#parts;
    const { content, geometry } = this.manifest;
    const hasViewers = session.peers().length > 0;
    const chosen = hasViewers
      ? this.#demand.choose((resource) => this.#isInUse(resource))
      : new Map<string, number[]>();
    const [before, tracksBefore] = [this.#wanted, this.#tracks];
    this.#wanted = new Set([...chosen.values()].flat());
    this.#tracks = new Set(chosen.keys());
    for (const want of before) if (!this.#wanted.has(want)) session.input({ type: "want-cancelled", want });
    for (const resource of this.#failed.keys())
      if (!this.#wanted.has(resource)) this.#failed.delete(resource);
    for (const resource of this.#wanted) {
      const failure = this.#failed.get(resource);
      if (failure && platform.now() >= failure.retryAt) failure.retryAt = Number.POSITIVE_INFINITY;
      else if (before.has(resource)) continue;
      const end = geometry.resource(resource).sizeBytes;
      session.input({
        type: "wanted",
        want: { want: resource, content, resource, start: 0, end, deadline: DEADLINE, playing: true },
      });
    }
    for (const track of tracksBefore) if (!this.#tracks.has(track)) onTrack(track, false);
    for (const track of this.#tracks) if (!tracksBefore.has(track)) onTrack(track, true);
  }

  #isInUse(resource: number): boolean {
    const { session } = this.#parts;
    const { content, geometry } = this.manifest;
    if (!geometry.hasResource(resource)) return false;
    const { first, count } = geometry.piecesOf(resource);
    const last = first + count - 1;
    return session.engine.copies(content, last) > 0 || session.engine.isWantedByPeer(content, last);
  }
}
