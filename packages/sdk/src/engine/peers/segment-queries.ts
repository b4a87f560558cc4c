import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { Hit, HitsFrame, QueryFrame } from "../../protocol/frames/query.ts";
import type { OnPeers, TrackQuery } from "../io.ts";

/** A peer that takes longer to respond counts as having nothing. */
const RESPONSE_MS = second / 2;
/** A peer that gives no names is expected to have so many segments after one that it has. */
const UNNAMED_SEGMENTS = 2;
const MAX_TRACKS = 32;

const HEADER = { handle: 0, request: 0 } as const;

/** The queries for segments by name on one connection, in both directions. It never sends anything. */
export class SegmentQueries {
  /** The peer's standing query. */
  theirs: QueryFrame = { type: "query", ...HEADER, names: [] };
  #sentHits = "0";
  #ours: QueryFrame = this.theirs;
  /** When each of its names was first sent, until the peer has responded for it. */
  #pending = new Map<number, number>();
  #hits = new Map<number, Hit>();
  /** By track: whether the peer had our bytes when we last had the same name. Another encoding has the same names. */
  readonly #isAlike = new Map<string, boolean>();

  get isIdle(): boolean {
    return this.#ours.request === 0 && this.theirs.request === 0;
  }

  /** The frame that makes these names our query. Undefined if they are already. */
  ask(names: readonly number[], now: number): QueryFrame | undefined {
    const before = this.#ours.names;
    if (names.length === before.length && names.every((name, at) => name === before[at])) return undefined;
    const unanswered = names.filter((name) => this.#pending.has(name) || !before.includes(name));
    this.#pending = new Map(unanswered.map((name) => [name, this.#pending.get(name) ?? now]));
    this.#ours = { ...this.#ours, request: (this.#ours.request + 1) >>> 0, names };
    return this.#ours;
  }

  /** The frame that responds to the peer's query. Undefined if it was sent already. */
  respond(hits: readonly Hit[]): HitsFrame | undefined {
    const { request } = this.theirs;
    const text = [request, ...hits.map(({ name, locator }) => `${name} ${locator}`)].join();
    if (text === this.#sentHits) return undefined;
    this.#sentHits = text;
    return { type: "hits", ...HEADER, request, hits };
  }

  receive({ request, hits }: HitsFrame): void {
    this.#hits = new Map(hits.map((hit) => [hit.name, hit]));
    if (request === this.#ours.request) this.#pending.clear();
  }

  /**
   * What the peer has of each of a track's segments.
   * @param hasFile whether its file list has all of a file. That is all that a peer of an earlier release says, and one whose URLs
   * have a token that no rule removes.
   */
  availability(
    { track, loaded, names }: TrackQuery,
    now: number,
    hasFile: (file: NonNullable<TrackQuery["loaded"]>) => boolean,
  ): OnPeers[] {
    const isPending = (name: number) => now < (this.#pending.get(name) ?? -RESPONSE_MS) + RESPONSE_MS;
    const last = loaded && this.#hits.get(loaded.name);
    if (last?.whole) dropOldest(this.#isAlike.set(track, last.locator === loaded?.locator), MAX_TRACKS);
    const isAlike = this.#isAlike.get(track);
    if (isAlike === false) return names.map(() => "differs");
    const lacksNames = isAlike === undefined && loaded && !last && !isPending(loaded.name) && hasFile(loaded);
    if (lacksNames) return names.map((_, at) => (at < UNNAMED_SEGMENTS ? "held" : "none"));
    // Until its version is known, it can cost the origin one request at most.
    let left = isAlike ? names.length : 1;
    return names.map((name) => {
      const hit = this.#hits.get(name);
      if (hit?.whole) return left-- > 0 ? "held" : "none";
      if (hit && isAlike) return "loading";
      return isPending(name) ? "unknown" : this.theirs.names.includes(name) ? "wanted" : "none";
    });
  }
}
