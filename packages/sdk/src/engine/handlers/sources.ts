import { second } from "../../base/time.ts";
import type { Peer } from "../peers/peer.ts";
import type { EngineState } from "../state.ts";

/* Most viewers are of no use to each other: they play another rendition, or an earlier part. Each keeps a few that are. */

/** Enough to ride out one that leaves and one that is slow. */
export const WANTED_SOURCES = 4;
/** A peer stays a source for this long after it had a segment before us, or was connected as one. */
export const SOURCE_MS = 12 * second;

export function isSource(peer: Peer, now: number): boolean {
  const { sourceAt, pipeline } = peer;
  return sourceAt !== undefined && now < sourceAt + SOURCE_MS && !pipeline.snubbed && !peer.refuses(now);
}

/** True for a peer that has downloaded from us lately, or that keeps us as a source. */
export function isFollower({ membership, uploadAllowed, now }: EngineState, peer: Peer): boolean {
  return now < peer.lastReadAt + SOURCE_MS || (uploadAllowed && membership.role(peer.id) === "follower");
}

export function sourceCount({ peers, now }: EngineState): number {
  let count = 0;
  for (const peer of peers.values()) if (isSource(peer, now)) count++;
  return count;
}

export function missingSources(state: EngineState): number {
  return Math.max(0, Math.min(WANTED_SOURCES, state.options.targetConnections) - sourceCount(state));
}
