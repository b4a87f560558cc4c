import { second } from "../../base/time.ts";
import { MAX_FREE_CONNECTIONS } from "../../protocol/signaling/limits.ts";
import type { Input, TrackerState } from "../io.ts";
import type { EngineState } from "../state.ts";
import { redundantPeer, targetFor } from "./signaling.ts";

/*
 * Announces: what the tracker knows of us, and the peers that it brings.
 */

export function onTracker(state: EngineState, tracker: TrackerState): void {
  state.announcer.tracker(tracker, state.now);
  state.membership.tracker(tracker.state === "up");
  state.replan = true;
}

export function onCandidates(state: EngineState, input: Extract<Input, { type: "candidates" }>): void {
  const { content, candidates } = input;
  const { contents, membership, options } = state;
  membership.tracker(true);
  // A peer that lacks something and is connected to nobody asks again sooner than the tracker wants.
  const isAlone = membership.engaged === 0 && !contents.get(content)?.transfer.complete;
  const intervalMs = isAlone ? Math.min(input.intervalMs, options.announceAloneMs) : input.intervalMs;
  state.announcer.answered(content, intervalMs, state.now);
  if (contents.has(content)) membership.learn(content, candidates);
  contents.get(content)?.widening?.answered(candidates, state.now);
  state.replan = true;
}

/** How often a peer announces that it has become full, or has room again, at most. */
const FULL_EVERY_MS = 10 * second;

/** Announces the contents whose time has come. */
export function announceDue(state: EngineState): void {
  const { now, membership, announcer, options, uploadAllowed } = state;
  const room = (connections: number) => Math.max(0, connections - membership.engaged);
  const left = Math.min(MAX_FREE_CONNECTIONS, room(options.maxConnections));
  // Looking for a redundant connection after every frame is costly; as often as upload slots are given out is enough.
  if (left === 0 && !state.rechoke && now < state.fillAt && now < announcer.wakeAt) return;
  // A peer that serves nobody counts as full, so that the tracker gives it to nobody. One that would give up a
  // connection for a newcomer is not full.
  const free = uploadAllowed ? left || Number(redundantPeer(state) !== undefined) : 0;
  if (state.full === free > 0) {
    state.full = !state.full;
    for (const content of state.contents.keys()) announcer.hurry(content, now, FULL_EVERY_MS);
  }
  for (const content of announcer.due(now)) {
    const open = state.contents.get(content);
    if (!open) continue;
    const { complete, coverage } = open.transfer.pieces.have;
    const want = complete ? 0 : Math.min(options.announceWant, 2 * room(targetFor(state, content)));
    if (open.widening) open.widening.asked = want;
    // A seeder that serves nobody must not be handed out as one.
    const seeder = complete && uploadAllowed;
    state.effects.push({ type: "announce", content, want, complete: seeder, have: coverage, free });
  }
}
