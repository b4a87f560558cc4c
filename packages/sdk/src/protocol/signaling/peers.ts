import { type ContentId, type PeerId, parseContentId, parsePeerId } from "../../base/ids.ts";
import { Fields } from "./fields.ts";
import { MAX_DURATION_MS, MAX_PEERS_PER_REPLY } from "./limits.ts";

/*
 * server -> peer, the response to announce
 *
 *   { "type": "peers", "content": <64 hex digits>,
 *     "peers": [{ "peer": <32 hex digits>, "complete": true | false, "near"?: true, "plays"?: true }, …],
 *     "members": 1.., "intervalMs": 120000, "siteGroup"?: "berlin", "originFull"?: true }
 */
export interface PeersMessage {
  readonly type: "peers";
  readonly content: ContentId;
  /**
   * At most `want` peers, never including the requester. The server ranks them by their usefulness to it, and picks a
   * share of them (30 % by default) at random.
   */
  readonly peers: readonly PeerListing[];
  /** The members of the swarm that the requester can meet, including the requester. */
  readonly members: number;
  /** When to announce again, in milliseconds from now. */
  readonly intervalMs: number;
  /** The requester meets only members of this site group: a name, or `ADDRESS_GROUP`. */
  readonly siteGroup?: string;
  /** If the origin is slow for the requester, its own link is probably not the cause; see the server's `OriginCensus`. */
  readonly originFull?: boolean;
}

/** The site group of those who share the requester's public address. */
export const ADDRESS_GROUP = "@";
const MAX_SITE_GROUP_LENGTH = 64;

export interface PeerListing {
  readonly peer: PeerId;
  readonly complete: boolean;
  /** It is in the requester's network or region. */
  readonly near?: boolean;
  /** It is a seeder, or plays the requester's track and is not behind it: it gets the segments that the requester needs. */
  readonly plays?: boolean;
}

export function decodePeersMessage(fields: Fields): PeersMessage {
  return {
    type: "peers",
    content: parseContentId(fields.raw("content")),
    peers: fields.list("peers", MAX_PEERS_PER_REPLY, decodeListing),
    members: fields.integer("members", 0, Number.MAX_SAFE_INTEGER),
    intervalMs: fields.integer("intervalMs", 1, MAX_DURATION_MS),
    ...fields.maybe("siteGroup", () => fields.text("siteGroup", MAX_SITE_GROUP_LENGTH)),
    ...fields.maybe("originFull", () => fields.flag("originFull")),
  };
}

function decodeListing(value: unknown): PeerListing {
  const fields = new Fields(value);
  return {
    peer: parsePeerId(fields.raw("peer")),
    complete: fields.flag("complete"),
    ...fields.maybe("near", () => fields.flag("near")),
    ...fields.maybe("plays", () => fields.flag("plays")),
  };
}
