import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, type OpenContent, report } from "../state.ts";
import { sendProofs, shareContents } from "./sharing.ts";
import { isSeedOnly } from "./watched.ts";

/*
 * Meeting swarms: where a content finds peers that have its files under other content ids. They are announced and
 * dialled like a content's own swarm, but never opened. Connected peers list them in their `proofs`, so both sides know
 * when the other joins or leaves one, whichever swarm their connection was made in.
 */

export const MAX_MEETING_SWARMS = 4;

export function onMeet(
  state: EngineState,
  { content, swarms, watched }: Extract<Input, { type: "meet" }>,
): void {
  const open = state.contents.get(content);
  if (!open) return;
  const before = open.meetingSwarms;
  const after = [...new Set(swarms)].slice(0, MAX_MEETING_SWARMS);
  const isSame = after.length === before.length && after.every((swarm) => before.includes(swarm));
  if (isSame && !watched && !open.watched) return;
  for (const swarm of after) {
    // A watched title has requested no peers there, and may not have announced it.
    const isNew = !state.meetingSwarms.has(swarm) || isSeedOnly(state, swarm);
    if (isNew && !watched?.isUnannounced) state.announcer.add(swarm, state.now);
    if (watched) state.watchedSwarms.add(swarm);
    state.meetingSwarms.add(swarm);
  }
  open.meetingSwarms = after;
  open.watched = watched;
  for (const peer of state.peers.values()) {
    sendProofs(state, peer);
    shareContents(state, peer);
  }
  state.replan = true;
}

/** Leaves the swarms that no content meets in any more. The tracker relays a dial's signals only between members. */
export function leaveMeetingSwarms({
  meetingSwarms,
  watchedSwarms,
  contents,
  membership,
  announcer,
  effects,
}: EngineState): void {
  for (const swarm of meetingSwarms) {
    if ([...contents.values()].some((open) => open.meetingSwarms.includes(swarm))) continue;
    if (membership.dialsFor(swarm).length > 0) continue;
    meetingSwarms.delete(swarm);
    watchedSwarms.delete(swarm);
    announcer.remove(swarm);
    membership.forget(swarm);
    effects.push({ type: "leave", content: swarm });
  }
}

/** True if a connected peer is in the swarm. Until its proofs arrive, what the tracker said counts. */
export function isInSwarm({ membership }: EngineState, peer: Peer, swarm: ContentId): boolean {
  const awaitsProofs = !peer.hasHello || (peer.bridge && peer.bridge.proofCount === undefined);
  return awaitsProofs ? membership.wasMetIn(swarm, peer.id) : peer.meetingSwarms.has(swarm);
}

export function reportHasPeers(state: EngineState): void {
  for (const [content, open] of state.contents) {
    const hasPeers = open.meetingSwarms.some(
      (swarm) =>
        [...state.peers.values()].some((peer) => isInSwarm(state, peer, swarm)) ||
        state.membership.dialling(swarm).length > 0,
    );
    if (hasPeers === open.hasPeers) continue;
    open.hasPeers = hasPeers;
    // A peer can also leave a swarm and stay connected.
    if (!hasPeers) replaceLastPeer(state, open.meetingSwarms);
    report(state, { type: "has-peers", content, hasPeers });
  }
}

/** Until when the tracker may still list peers in one of a content's meeting swarms. */
export function meetingTimeoutAt({ announcer }: EngineState, { meetingSwarms }: OpenContent): number {
  return Math.max(0, ...meetingSwarms.map((swarm) => announcer.timeoutAt(swarm)));
}

/** When dials stop being reserved for a swarm whose announce has no response. */
export function meetingWakeAt(state: EngineState): number {
  let at = Number.POSITIVE_INFINITY;
  for (const swarm of state.meetingSwarms) {
    const timeoutAt = state.announcer.timeoutAt(swarm);
    if (timeoutAt > state.now) at = Math.min(at, timeoutAt);
  }
  return at;
}

/** The minimum interval of announces that replace a swarm's last peer. */
const REPLACE_EVERY_MS = 10 * second;

/** Call when a peer has left these swarms. Those in which it was our last one are announced again soon. */
export function replaceLastPeer(state: EngineState, swarms: Iterable<ContentId>): void {
  for (const swarm of swarms)
    if (!isSeedOnly(state, swarm) && ![...state.peers.values()].some((peer) => peer.meetingSwarms.has(swarm)))
      state.announcer.announceBy(swarm, state.now + second, REPLACE_EVERY_MS);
}
