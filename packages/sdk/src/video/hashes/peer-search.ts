import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { FileHashes } from "../../content/manifest.ts";
import type { OnPeers, TrackQuery } from "../../engine/io.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import { deferred } from "../../platform/timers.ts";
import { fileLocator, nameHash } from "../../protocol/knowledge.ts";
import type { HashesWait } from "./wait.ts";

/** The hashes of so many segments after the player's are requested at most. A viewer who leaves has wasted them. */
export const AHEAD_SEGMENTS = 4;
/** With fewer listed segments ahead of the player, the next ones are requested. */
export const MIN_AHEAD = 2;
/** Long enough for a peer that is being dialled, or busy. Only a buffer above its floor allows as much. */
export const RESPONSE_WAIT_MS = 3 * second;
const MAX_TRACKS = 8;

/** False for a segment that is due so soon that it would come from the origin, even with its hashes. */
export function hasTime(dueInMs: number): boolean {
  return segmentBudgetMs({ dueInMs }) >= second / 2;
}

/** What peers call a segment. `key`: its canonical URL, with its byte range. Viewers may have it from different CDNs. */
export function segmentName(key: string): number {
  return nameHash(key.replace(/^\w+:\/\/[^/]*/, ""));
}

/** Which of a player's next segments peers have, by their `segmentName`. Only those are worth their hashes. */
export class PeerSearch {
  readonly #send: (query: TrackQuery) => void;
  readonly #isOriginFull: () => boolean;
  readonly #queries = new Map<string, TrackQuery>();
  #changed = deferred();
  #found = new Map<number, OnPeers>();

  constructor(send: (query: TrackQuery) => void, isOriginFull: () => boolean) {
    this.#send = send;
    this.#isOriginFull = isOriginFull;
  }

  /** `names`: the segment that the player requests, and the next ones. None ends the query. */
  requested(track: string, names: readonly number[]): void {
    this.#update(track, { names });
  }

  /** The page will have this segment soon, so peers that request it later can wait for it. */
  loading(track: string, name: number): void {
    // The one before may still be being hashed.
    this.#update(track, { loading: [...(this.#queries.get(track)?.loading.slice(-1) ?? []), name] });
  }

  /** The player has a segment. It shows which peers have the same encoding. */
  loaded(track: string, name: number, file: FileHashes): void {
    const pieces = Math.ceil(file.sizeBytes / file.pieceBytes);
    this.#update(track, { loaded: { name, locator: fileLocator(file), pieces } });
  }

  /** Takes the engine's event `availability`. */
  found(segments: readonly (readonly [name: number, onPeers: OnPeers])[]): void {
    this.#found = new Map(segments);
    this.#changed.resolve();
    this.#changed = deferred();
  }

  /** A full origin needs the engine's turns, in which one viewer loads for all that want a segment. So they all need its hashes. */
  of(name: number): Exclude<OnPeers, "wanted"> {
    const found = this.#found.get(name) ?? (this.#isQueried(name) ? "unknown" : "none");
    const isCrowded = (found === "wanted" || found === "loading") && this.#isOriginFull();
    return isCrowded ? "held" : found === "wanted" ? "none" : found;
  }

  /** Waits for peers to respond, and then for one that is loading the segment. */
  async wait(track: string, name: number, wait: HashesWait): Promise<void> {
    if (this.of(name) === "unknown") await wait.for(this.#whileIs(name, "unknown"), RESPONSE_WAIT_MS);
    // Only now, or two viewers who begin together would wait for each other.
    const isLoading = this.of(name) === "loading";
    this.loading(track, name);
    if (isLoading) await wait.for(this.#whileIs(name, "loading"));
  }

  #isQueried(name: number): boolean {
    return [...this.#queries.values()].some(({ names }) => names.includes(name));
  }

  async #whileIs(name: number, found: OnPeers): Promise<void> {
    while (this.of(name) === found) await this.#changed.promise;
  }

  #update(track: string, change: Partial<TrackQuery>): void {
    const before = this.#queries.get(track) ?? { track, names: [], loading: [] };
    const query = { ...before, ...change };
    dropOldest(this.#queries.set(track, query), MAX_TRACKS);
    if (before.names.length + query.names.length > 0) this.#send(query);
  }
}
