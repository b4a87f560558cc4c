import { second } from "../../base/time.ts";
import { MAX_FREE_CONNECTIONS } from "../../protocol/signaling/limits.ts";
import type { Input, TrackerState } from "../io.ts";
import { announceAllBy, contentOfSwarm, type EngineState, swarmsOf } from "../state.ts";
import { announceFileSwarm, onFileCandidates } from "./file-swarms.ts";
import { redundantPeer, targetFor } from "./signaling.ts";
import { aloneInGroup, intervalInGroup } from "./site-group.ts";
import { missingSources } from "./sources.ts";
import { freeGuestSlots, guestSlots, idleGuest, leastActiveGuest } from "./watched.ts";

/* Announces to the tracker, and the candidates in its responses. */

export function onTracker(state: EngineState, tracker: TrackerState): void {
  state.announcer.tracker(tracker, state.now);
  state.membership.tracker(tracker.state === "up");
  state.replan = true;
}

export function allowPeers(state: EngineState, isAllowed: boolean): void {
  if (isAllowed === state.peersAllowed) return;
  state.peersAllowed = isAllowed;
  // Peers that left for the same reason are coming back, and the tracker knows which. It may still list us as full.
  if (isAllowed) {
    state.membership.startOver();
    announceAllBy(state, state.now);
  }
  state.replan = true;
}

export function onCandidates(state: EngineState, input: Extract<Input, { type: "candidates" }>): void {
  if (onFileCandidates(state, input)) return;
  const { content, candidates } = input;
  const { contents, membership, options } = state;
  membership.tracker(true);
  // An incomplete peer without connections announces again sooner than the tracker asks.
  const open = contentOfSwarm(state, content);
  const isAlone =
    !open?.watched && membership.usedSlots === guestSlots(state) && !contents.get(content)?.transfer.complete;
  const intervalMs = isAlone ? Math.min(input.intervalMs, options.announceAloneMs) : input.intervalMs;
  state.announcer.onResponse(
    content,
    open?.watched ? intervalMs : intervalInGroup(state, intervalMs),
    state.now,
  );
  if (contents.has(content) || state.meetingSwarms.has(content)) membership.learn(content, candidates);
  contents.get(content)?.dialRamp?.onResponse(candidates, state.now);
  if (open && swarmsOf(open)[0] === content) open.members = input.members;
  if (open?.viewing && candidates.some(({ plays }) => plays)) open.viewing.hasMatches = true;
  state.replan = true;
}

/** The minimum interval between announces that report becoming full or having a free slot again. */
const FULL_EVERY_MS = 10 * second;

/** Returns the `free` to announce for watched titles. Their announces are moved forward when it becomes 0, or no longer is. */
function reviewGuestSlots(state: EngineState): number {
  const watched = [...state.contents.values()].filter((open) => open.watched);
  if (watched.length === 0) return 0;
  const free = state.uploadAllowed ? freeGuestSlots(state) || Number(!!idleGuest(state)) : 0;
  if (state.isFullForGuests === free > 0) {
    state.isFullForGuests = free === 0;
    for (const swarm of watched.flatMap(swarmsOf))
      state.announcer.announceBy(swarm, state.now, FULL_EVERY_MS);
  }
  return Math.min(MAX_FREE_CONNECTIONS, free);
}

/** A part of each response is random, and so of no use to a viewer. */
const CANDIDATES_PER_SOURCE = 2;

/** Sends the announces that are due. */
export function announceDue(state: EngineState): void {
  const { now, membership, announcer, options, uploadAllowed } = state;
  const freeSlots = (connections: number) => Math.max(0, connections - membership.usedSlots);
  const left = Math.min(MAX_FREE_CONNECTIONS, freeSlots(options.maxConnections));
  // Looking for a redundant connection after every frame is costly, so do it only when upload slots are assigned.
  if (left === 0 && !state.rechoke && now < state.fillAt && now < announcer.wakeAt) return;
  // A peer that does not upload counts as full, so that the tracker lists it to nobody. One that could evict a
  // connection for a newcomer is not full.
  const free = uploadAllowed ? left || Number(!!(leastActiveGuest(state) ?? redundantPeer(state))) : 0;
  if (state.full === free > 0) {
    state.full = !state.full;
    announceAllBy(state, now, FULL_EVERY_MS);
  }
  const freeForGuests = reviewGuestSlots(state);
  const due = announcer.due(now);
  for (const content of due) {
    const { playing, viewing, watched } = contentOfSwarm(state, content) ?? {};
    if (watched) {
      // Without `isMeeting`, so that the overlay does not learn of it.
      state.effects.push({
        type: "announce",
        content,
        want: 0,
        complete: false,
        file: true,
        watched: true,
        free: freeForGuests,
        ...aloneInGroup(state),
        ...(watched.playing && { playing: watched.playing }),
      });
      continue;
    }
    const lacking = Math.max(
      freeSlots(targetFor(state, content)),
      viewing ? CANDIDATES_PER_SOURCE * missingSources(state) : 0,
    );
    const wantedPeers = Math.min(options.announceWant, 2 * lacking);
    const open = state.contents.get(content);
    const isMeeting = state.meetingSwarms.has(content);
    if (!open && !isMeeting) continue;
    const common = {
      type: "announce",
      content,
      free,
      ...aloneInGroup(state),
      ...(playing && { playing }),
    } as const;
    if (isMeeting)
      state.effects.push({ ...common, want: wantedPeers, complete: false, file: true, isMeeting });
    if (!open) continue;
    const { complete, coverage } = open.transfer.pieces.have;
    const want = complete ? 0 : wantedPeers;
    if (open.dialRamp) open.dialRamp.wantedPeers = want;
    // A peer that does not upload must not be listed as a seeder.
    state.effects.push({ ...common, want, complete: complete && uploadAllowed, have: coverage });
  }
  for (const id of due) announceFileSwarm(state, id);
}
