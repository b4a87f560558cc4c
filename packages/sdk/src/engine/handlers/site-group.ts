import { second } from "../../base/time.ts";
import { ADDRESS_GROUP } from "../../protocol/signaling/peers.ts";
import type { Announcement } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { announceAllBy, type EngineState, type OpenContent } from "../state.ts";
import { isLargeAudience } from "./audience.ts";
import { disconnect } from "./connections.ts";
import { isFollower, isSource } from "./sources.ts";

/* Site groups: peers behind one internet link, which the tracker lists only to each other. */

/** Time for the first dials within the group to open or fail. */
const STRANDED_AFTER_MS = 15 * second;
/** A longer gap between two segment requests counts as this long, because the viewer may have paused. */
const MAX_GAP_MS = 6 * second;

/**
 * One connection to the outside would merge the group's gossip and origin fetchers with everybody's. The engine cannot
 * tell which ones lead there, so it closes all that it did not open as a member.
 */
export function onSiteGroup(state: EngineState, name: string | undefined): void {
  const { siteGroup: before, now } = state;
  if (name === before.name) return;
  if (name !== undefined) {
    const strandedAt = name === ADDRESS_GROUP ? now + STRANDED_AFTER_MS : undefined;
    state.siteGroup = { name, strandedAt };
    const since = before.former?.name === name ? before.former.until : Number.NEGATIVE_INFINITY;
    startOver(state, since, "joined a site group");
  } else if (before.isAlone) {
    state.siteGroup = { isAlone: true };
    startOver(state, Number.NEGATIVE_INFINITY, "left a site group");
  } else state.siteGroup = { former: { name: before.name, until: now } };
}

/** Ends all dials, and the connections that were opened from `since` on. */
function startOver(state: EngineState, since: number, why: string): void {
  for (const peer of [...state.peers.values()])
    if (peer.connectedAt >= since) disconnect(state, peer, "leaving", why);
  for (const peer of state.membership.overdue(Number.POSITIVE_INFINITY))
    state.effects.push({ type: "disconnect", peer, reason: "leaving" });
  state.membership.startOver();
  state.replan = true;
}

/** The interval to the next announce, shortened so that a peer that reaches nobody in its group soon says so. */
export function intervalInGroup({ siteGroup: { strandedAt }, now }: EngineState, intervalMs: number): number {
  return strandedAt !== undefined && strandedAt > now ? Math.min(intervalMs, strandedAt - now) : intervalMs;
}

/** Call with each segment that the player requests. Neighbours who watch something else must not keep us from all others. */
export function reviewGroup(state: EngineState, open: OpenContent): void {
  const { siteGroup: group, peers, now } = state;
  if (group.strandedAt === undefined) return;
  const gapMs = Math.min(MAX_GAP_MS, now - (group.reviewedAt ?? now));
  group.reviewedAt = now;
  // In a group too large to know all of, the search for sources goes on.
  const isShared =
    isLargeAudience(state, open) ||
    [...peers.values()].some((peer) => isInSwarmsOf(open, peer) && sharesVideo(state, peer));
  group.unsharedMs = isShared ? 0 : (group.unsharedMs ?? 0) + gapMs;
  if (group.unsharedMs >= STRANDED_AFTER_MS && !group.isAlone) announceAllBy(state, now);
}

function isInSwarmsOf({ transfer, meetingSwarms }: OpenContent, peer: Peer): boolean {
  return !!peer.remote(transfer.content) || meetingSwarms.some((swarm) => peer.meetingSwarms.has(swarm));
}

/** A group's first fetcher has no source, but followers. */
function sharesVideo(state: EngineState, peer: Peer): boolean {
  return isSource(peer, state.now) || isFollower(state, peer);
}

/**
 * The `alone` of an announce that is being sent. Strangers behind a carrier-grade NAT share an address too, and may have
 * no route to each other, or nothing in common.
 */
export function aloneInGroup(state: EngineState): Pick<Announcement, "alone"> {
  const { siteGroup: group, now } = state;
  if (group.strandedAt !== undefined) group.isAlone = now >= group.strandedAt && hasNoUsefulPeer(state);
  return group.isAlone ? { alone: true } : {};
}

function hasNoUsefulPeer({ siteGroup, contents, peers, now }: EngineState): boolean {
  if (peers.size === 0) return true;
  const opened = [...contents.values()];
  if (opened.some(({ viewing }) => viewing)) return (siteGroup.unsharedMs ?? 0) >= STRANDED_AFTER_MS;
  const loading = opened.filter(({ transfer }) => transfer.wants.size > 0);
  const mayHelp = (peer: Peer) =>
    now < peer.contentAddedAt + STRANDED_AFTER_MS || loading.some((open) => isInSwarmsOf(open, peer));
  return loading.length > 0 && ![...peers.values()].some(mayHelp);
}
