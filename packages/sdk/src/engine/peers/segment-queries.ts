import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { Hit, HitsFrame, QueryFrame } from "../../protocol/frames/query.ts";
import type { OnPeers, TrackQuery } from "../io.ts";

/** A peer that takes longer to respond counts as having nothing, until it responds. An old TV can be busy for seconds. */
const RESPONSE_MS = 3 * second;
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
  /** Those of its names for which the peer has not responded. */
  #pending = new Set<number>();
  /** When the first query after the peer's last response was sent. */
  #askedAt: number | undefined;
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
    this.#pending = new Set(names.filter((name) => this.#pending.has(name) || !before.includes(name)));
    this.#askedAt ??= now;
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
    if (request !== this.#ours.request) return;
    this.#pending.clear();
    this.#askedAt = undefined;
  }

  /**
   * What the peer has of each of a track's segments.
   * @param hasFile whether its file list has all of a file. That is all that a peer says whose URLs
   * have a token that no rule removes.
   */
  availability(
    { track, loaded, names }: TrackQuery,
    now: number,
    hasFile: (file: NonNullable<TrackQuery["loaded"]>) => boolean,
  ): OnPeers[] {
    const isPending = (name: number) => this.#pending.has(name) && now < (this.#askedAt ?? now) + RESPONSE_MS;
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
      // A peer with a backlog may have yet to show its version.
      if (hit && (isAlike || !loaded || last)) return "loading";
      return isPending(name) ? "unknown" : this.theirs.names.includes(name) ? "wanted" : "none";
    });
  }
}
