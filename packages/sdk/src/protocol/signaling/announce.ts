import { type ContentId, parseContentId } from "../../base/ids.ts";
import { Fields, malformed } from "./fields.ts";
import { MAX_FREE_CONNECTIONS, MAX_PEERS_PER_REPLY } from "./limits.ts";
import { type NatKind, parseNatKind } from "./nat.ts";
import { decodeTitle, type Title } from "./vouch.ts";

/*
 * peer -> server; the response is peers
 *
 *   { "type": "announce", "content": <64 hex digits>, "want": 0..50, "complete": true | false,
 *     "have"?: <16 hex digits>, "free"?: 0..255, "file"?: true, "watched"?: true, "alone"?: true, "slowOrigin"?: true | false,
 *     "nat"?: "cone" | "symmetric" | "blocked", "playing"?: { "track": 0..2^32 - 1, "segment"?: 0.. },
 *     "title"?: { "content": <64 hex digits>, "url": "https://…" } }
 *
 * Joins the content's swarm, or stays in it. Sent again after the interval in the response, when more peers are wanted,
 * and when the content has become complete or the peer full.
 */
export interface AnnounceMessage {
  readonly type: "announce";
  readonly content: ContentId;
  /** How many peers the response should list. */
  readonly want: number;
  /** True if the peer has every piece. The response then lists no other seeders. */
  readonly complete: boolean;
  /** A 64-bit summary of its pieces in hex: one bit for each 64th of the content, the first in the highest bit. */
  readonly have?: string;
  /** Free connection slots. A peer with 0 is not listed to others. */
  readonly free?: number;
  /** The swarm is that of one file. The peer can do without it, so it is the first to be refused. */
  readonly file?: boolean;
  /** The peer only seeds a title that it has watched, and dials nobody here. */
  readonly watched?: boolean;
  /** The swarm is guarded, and `content` is the hash of `guardedSwarmName`. */
  readonly title?: Title;
  /** Left out until the peer has found out. */
  readonly nat?: NatKind | undefined;
  readonly playing?: Playing;
  /** No peer in the site group of its address is of use to it. It is let out of that group, or not put in it. */
  readonly alone?: boolean;
  /** The origin is slow for this viewer's video, and its own link is not known to be the cause. It holds until it is sent again. */
  readonly slowOrigin?: boolean | undefined;
}

/** What a viewer plays. Only viewers of one track, such as a rendition, can exchange segments. */
export interface Playing {
  /** A hash of the track's name. */
  readonly track: number;
  /** The position of the segment that it loads; higher is later. Left out for live streams. */
  readonly segment?: number;
}

const COVERAGE = /^[0-9a-f]{16}$/;

export function decodeAnnounceMessage(fields: Fields): AnnounceMessage {
  return {
    type: "announce",
    content: parseContentId(fields.raw("content")),
    want: fields.integer("want", 0, MAX_PEERS_PER_REPLY),
    complete: fields.flag("complete"),
    ...fields.maybe("have", parseCoverage),
    ...fields.maybe("free", () => fields.integer("free", 0, MAX_FREE_CONNECTIONS)),
    ...fields.maybe("file", () => fields.flag("file")),
    ...fields.maybe("watched", () => fields.flag("watched")),
    ...fields.maybe("title", decodeTitle),
    ...fields.maybe("nat", parseNatKind),
    ...fields.maybe("playing", decodePlaying),
    ...fields.maybe("alone", () => fields.flag("alone")),
    ...fields.maybe("slowOrigin", () => fields.flag("slowOrigin")),
  };
}

export function decodePlaying(value: unknown): Playing {
  const fields = new Fields(value);
  return {
    track: fields.integer("track", 0, 2 ** 32 - 1),
    ...fields.maybe("segment", () => fields.integer("segment", 0, Number.MAX_SAFE_INTEGER)),
  };
}

function parseCoverage(value: unknown): string {
  if (typeof value === "string" && COVERAGE.test(value)) return value;
  throw malformed(`"have" must be 16 lower-case hex digits.`);
}
