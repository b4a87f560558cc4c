import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Peer } from "../peers/peer.ts";
import { contentOfSwarm, type EngineState } from "../state.ts";

/*
 * Watched titles: those that an earlier page stored, and that are only seeded. Their peers, the *guests*, get the connection
 * slots and the uplink that the page's own contents leave. `admits` in state.ts decides who learns of them.
 */

/** True for a meeting swarm in which we only seed. So is a watched title's that we are about to leave. */
export function isSeedOnly(state: EngineState, swarm: ContentId | undefined): boolean {
  if (!swarm || !state.watchedSwarms.has(swarm)) return false;
  const open = contentOfSwarm(state, swarm);
  return !open || !!open.watched;
}

/** Call when the peer's meeting swarms or ours have changed. */
export function reviewGuest(state: EngineState, peer: Peer): void {
  const swarms = [...peer.meetingSwarms];
  peer.isGuest = swarms.length > 0 ? swarms.every((swarm) => isSeedOnly(state, swarm)) : peer.cameForWatched;
}

/** The connections and dials of guests. */
export function guestSlots(state: EngineState): number {
  let count = 0;
  for (const [id, swarm] of state.membership.swarms())
    if (state.peers.get(id)?.isGuest ?? isSeedOnly(state, swarm)) count++;
  return count;
}

/** Guests get at most half of the connections. */
export function freeGuestSlots(state: EngineState): number {
  const { maxConnections } = state.options;
  const free = Math.min(
    Math.ceil(maxConnections / 2) - guestSlots(state),
    maxConnections - state.membership.usedSlots,
  );
  return Math.max(0, free);
}

/** The guest that has gone longest without a request. */
export function leastActiveGuest({ peers }: EngineState): Peer | undefined {
  return [...peers.values()].filter(({ isGuest }) => isGuest).sort((a, b) => activeAt(a) - activeAt(b))[0];
}

/** Several segments long. */
const IDLE_MS = 20 * second;

/** A guest whose slot another one may have. */
export function idleGuest(state: EngineState): Peer | undefined {
  const guest = leastActiveGuest(state);
  return guest && state.now >= activeAt(guest) + IDLE_MS ? guest : undefined;
}

function activeAt({ lastReadAt, connectedAt }: Peer): number {
  return Math.max(lastReadAt, connectedAt);
}
