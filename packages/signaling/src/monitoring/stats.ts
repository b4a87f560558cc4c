import type { ServerStats } from "./counts.ts";

/** A summary of the server, for `/healthz` and for programs that embed it. */
export interface SignalingStats {
  readonly [name: string]: number;
  readonly connections: number;
  /** Peers that have identified themselves. */
  readonly peers: number;
  /** Swarms that have a member. */
  readonly rooms: number;
  /** Memberships in all swarms: a peer in two swarms counts twice. */
  readonly members: number;
  /** Messages received since the start, and how many of them were refused. */
  readonly messagesReceived: number;
  readonly messagesRefused: number;
  readonly messagesSent: number;
  /** Connections terminated since the start, because they were silent or read too slowly. */
  readonly connectionsCut: number;
  readonly uptimeMs: number;
}

export function summaryOf(
  { counts, connections, peers, swarms, members }: ServerStats,
  uptimeMs: number,
): SignalingStats {
  return {
    connections: connections.rivulet + connections.webtorrent,
    peers,
    rooms: swarms.rivulet + swarms.webtorrent,
    members: members.rivulet + members.webtorrent,
    messagesReceived: counts.rivulet.messagesReceived + counts.webtorrent.messagesReceived,
    messagesRefused: counts.refusals.total,
    messagesSent: counts.messagesSent,
    connectionsCut: counts.cuts.total,
    uptimeMs: Math.round(uptimeMs),
  };
}
