import { second } from "../../base/time.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, type OpenContent, swarmsOf } from "../state.ts";
import { Viewing } from "../swarm/viewing.ts";
import { isLargeAudience } from "./audience.ts";
import { disconnect } from "./connections.ts";
import { redundantPeer } from "./signaling.ts";
import { reviewGroup } from "./site-group.ts";
import { isFollower, missingSources, SOURCE_MS, WANTED_SOURCES } from "./sources.ts";

/* A viewer's upkeep, which runs with each segment that its player requests. */

/** Announces for a new track are at least this far apart, however often ABR switches. */
const ANNOUNCE_EVERY_MS = 1 * second;

export function onPlaying(
  state: EngineState,
  { content, playing }: Extract<Input, { type: "playing" }>,
): void {
  const open = state.contents.get(content);
  if (!open) return;
  const { now } = state;
  if (open.viewing && open.playing?.track !== playing.track) {
    for (const peer of state.peers.values()) if (peer.sourceAt !== now) peer.sourceAt = undefined;
    for (const swarm of swarmsOf(open)) state.membership.forgetSources(swarm);
  }
  open.playing = playing;
  open.viewing ??= new Viewing(playing.track, now);
  reviewGroup(state, open);
  if (open.viewing.hasMatches && isLargeAudience(state, open)) dropUnusedPeer(state);
  const viewers = [...state.peers.values()].filter(({ isGuest }) => !isGuest).length;
  const isWithAll = viewers + 1 >= (open.members ?? Number.POSITIVE_INFINITY);
  const isDue = open.viewing.requested(playing, !isWithAll && missingSources(state) > 0, now);
  // The audience has grown since the tracker counted it, and may no longer be small.
  const hasGrown =
    viewers >= Math.max(open.members ?? 0, state.options.targetConnections) && !isLargeAudience(state, open);
  if (!isDue && !(hasGrown && open.transfer.geometry.isBroadcast)) return;
  for (const swarm of swarmsOf(open)) state.announcer.announceBy(swarm, now, ANNOUNCE_EVERY_MS);
}

/** Ends the viewings whose player has paused or finished. Returns when the next one may end. */
export function endIdleViewings(state: EngineState): number {
  let at = Number.POSITIVE_INFINITY;
  for (const open of state.contents.values()) {
    if (open.viewing && state.now >= open.viewing.idleAt) endViewing(state, open);
    at = Math.min(at, open.viewing?.idleAt ?? at);
  }
  return at;
}

export function endViewing(state: EngineState, open: OpenContent): void {
  open.viewing = undefined;
  // Its last interest no longer stands.
  open.sentWantsVersion = -1;
  // It stays a source of what it has stored, but gets no further live segments.
  if (!open.transfer.geometry.isBroadcast) return;
  open.playing = undefined;
  for (const swarm of swarmsOf(open)) state.announcer.announceBy(swarm, state.now);
}

/** In a large audience, a peer that neither gives nor takes only costs both sides frames and a slot. */
function dropUnusedPeer(state: EngineState): void {
  const { peers, now } = state;
  if (peers.size <= WANTED_SOURCES) return;
  // One that keeps us as a spare source would only dial another.
  const isOfUse = (peer: Peer) =>
    peer.isGuest ||
    now < peer.connectedAt + SOURCE_MS ||
    peer.pipeline.meter.rate(now) > 0 ||
    isFollower(state, peer);
  const peer = redundantPeer(state, isOfUse);
  if (peer) disconnect(state, peer, "full", "of no use for the video");
}
