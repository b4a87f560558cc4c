import { checkConnections } from "./handlers/connections.ts";
import { announceTimeoutAt, fileSwarmsWakeAt, updateFileSwarms } from "./handlers/file-swarms.ts";
import { sendGossip } from "./handlers/gossip.ts";
import { leaveMeetingSwarms, meetingWakeAt, reportHasPeers } from "./handlers/meeting.ts";
import { expireOriginSpeed } from "./handlers/origin-speed.ts";
import { deliver, interestTimeoutAt, planContent } from "./handlers/planning.ts";
import { updateQueries } from "./handlers/queries.ts";
import { startupEndsAt } from "./handlers/segments.ts";
import { sendDueChanges } from "./handlers/sharing.ts";
import { dialCandidates, endDialRounds, endOverdueDials } from "./handlers/signaling.ts";
import { suggestPieces } from "./handlers/suggestions.ts";
import { announceDue } from "./handlers/tracker.ts";
import { sendUpdates } from "./handlers/updates.ts";
import { rechoke, serveUploads } from "./handlers/uploads.ts";
import { endIdleViewings } from "./handlers/video.ts";
import type { EngineState, OpenContent } from "./state.ts";

/**
 * Runs after every input: does all work that is due, and returns when more will be. The order matters, because each
 * step sees the changes of those before it. `isRoutine`: the input was a per-chunk or per-piece one.
 */
export function runDueWork(state: EngineState, isRoutine: boolean): number {
  checkConnections(state);
  maintainSwarm(state, isRoutine);
  return Math.min(
    rechoke(state),
    sendGossip(state),
    state.swarmAt,
    expireOriginSpeed(state),
    workOnContents(state),
    suggestPieces(state),
    serveUploads(state),
    state.checkConnectionsAt,
  );
}

/** Some changes have no timer. During a transfer they are noticed within this time. */
const MAINTAIN_EVERY_MS = 100;

/** Dials and announces. Skipped for most routine inputs, which come thousands of times a second and affect neither. */
function maintainSwarm(state: EngineState, isRoutine: boolean): void {
  const { now } = state;
  const isDue = now >= Math.min(state.swarmAt, state.swarmMaintainedAt + MAINTAIN_EVERY_MS);
  if (isRoutine && !isDue && !state.replan && !state.rechoke) return;
  endOverdueDials(state);
  endDialRounds(state);
  const idleAt = endIdleViewings(state);
  const changesAt = sendDueChanges(state);
  leaveMeetingSwarms(state);
  updateFileSwarms(state);
  announceDue(state);
  dialCandidates(state);
  reportHasPeers(state);
  updateQueries(state);
  state.swarmMaintainedAt = now;
  state.swarmAt = Math.min(
    state.membership.wakeAt,
    state.membership.redialAt(now),
    state.announcer.wakeAt,
    state.probe.wakeAt,
    fileSwarmsWakeAt(state),
    meetingWakeAt(state),
    startupEndsAt(state) ?? Number.POSITIVE_INFINITY,
    changesAt,
    idleAt,
  );
  for (const { dialRamp } of state.contents.values())
    if (dialRamp) state.swarmAt = Math.min(state.swarmAt, dialRamp.wakeAt);
}

/** What to replan in this step. Minor inputs affect only the requests to peers. */
type PlanScope = "everything" | "peers" | "nothing";

/** Plans, delivers to the page and updates peers, as far as each is due. Returns when more will be due. */
function workOnContents(state: EngineState): number {
  const { now } = state;
  const batchAt = state.replanSoon ? state.plannedAt + state.options.planEveryMs : Number.POSITIVE_INFINITY;
  const arePeersDue = state.refill || now >= batchAt;
  const scope: PlanScope = state.replan ? "everything" : arePeersDue ? "peers" : "nothing";
  let wakeAt = Number.POSITIVE_INFINITY;
  if (scope === "nothing") wakeAt = batchAt;
  else {
    state.replan = false;
    state.refill = false;
    state.replanSoon = false;
    state.plannedAt = now;
  }
  for (const open of state.contents.values()) {
    planIfDue(state, open, scope);
    if (scope !== "nothing" || open.newPieces.length > 0) deliver(state, open);
    sendUpdates(state, open);
    const haveAt = open.newPieces.length > 0 ? open.haveAt : Number.POSITIVE_INFINITY;
    wakeAt = Math.min(wakeAt, open.planAt, open.planPeersAt, haveAt);
  }
  return wakeAt;
}

function planIfDue(state: EngineState, open: OpenContent, scope: PlanScope): void {
  const { now } = state;
  const arePeersDue = scope !== "nothing" || open.planPeersAt <= now;
  const isOriginWanted =
    scope === "everything" ||
    (arePeersDue && (open.replanOrigin || now >= originAgainAt(open))) ||
    open.planAt <= now;
  const throttledUntil = open.originPlannedAt + throttleMs(open);
  const isOriginDue = isOriginWanted && now >= throttledUntil;
  if (isOriginWanted && !isOriginDue) open.planAt = throttledUntil;
  if (!arePeersDue && !isOriginDue) return;
  planContent(state, open, isOriginDue && open.origin);
  open.planAt = Math.min(
    open.planAt,
    isOriginDue ? nextDiscoveryTimeoutAt(state, open) : originAgainAt(open),
  );
}

/** Minimum interval of origin plans after minor inputs, such as a chunk. */
const ORIGIN_EVERY_MS = 100;

/** When a minor input may next trigger an origin plan. */
function originAgainAt({ origin, originPlannedAt }: OpenContent): number {
  return origin ? originPlannedAt + ORIGIN_EVERY_MS : Number.POSITIVE_INFINITY;
}

/**
 * An origin plan visits every due piece. With many, it costs more and changes less per input. So it is throttled by
 * this time for each due piece beyond `FEW_PIECES`, up to `MAX_THROTTLE_MS`. Requests to peers are not throttled.
 */
const THROTTLE_PER_PIECE_MS = 0.3;
const FEW_PIECES = 100;
const MAX_THROTTLE_MS = 100;

function throttleMs({ transfer }: OpenContent): number {
  return Math.min(MAX_THROTTLE_MS, (transfer.wants.dueCount - FEW_PIECES) * THROTTLE_PER_PIECE_MS);
}

/** When the next discovery timeout expires. Pieces that wait for new peers, or for an unchoke, are then replanned. */
function nextDiscoveryTimeoutAt(state: EngineState, { transfer, origin }: OpenContent): number {
  if (transfer.wants.size === 0 || !origin) return Number.POSITIVE_INFINITY;
  let at = Number.POSITIVE_INFINITY;
  const timeoutAt = announceTimeoutAt(state, transfer.content);
  if (timeoutAt > state.now) at = timeoutAt;
  for (const peer of state.peers.values()) {
    for (const until of [interestTimeoutAt(peer, transfer.content), peer.unchokeBy])
      if (until > state.now) at = Math.min(at, until);
  }
  return at;
}
