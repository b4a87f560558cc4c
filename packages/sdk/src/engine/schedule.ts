import { checkConnections } from "./handlers/connections.ts";
import { sendGossip } from "./handlers/gossip.ts";
import { expireOriginSpeed } from "./handlers/origin-speed.ts";
import { deliver, interestTimeoutAt, planContent } from "./handlers/planning.ts";
import { dialCandidates, endDialRounds, endOverdueDials } from "./handlers/signaling.ts";
import { suggestPieces } from "./handlers/suggestions.ts";
import { announceDue } from "./handlers/tracker.ts";
import { sendUpdates } from "./handlers/updates.ts";
import { rechoke, serveUploads } from "./handlers/uploads.ts";
import type { EngineState, OpenContent } from "./state.ts";

/**
 * Does all that is due now, after every input, and returns when something will be due without another input. The order
 * is part of the behaviour: what an earlier line changes, a later one sees. `isRoutine`: the input was part of moving a
 * piece.
 */
export function runDueWork(state: EngineState, isRoutine: boolean): number {
  checkConnections(state);
  tendSwarm(state, isRoutine);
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

/** Some changes have no timer, such as the end of a back-off. While pieces flow they are noticed within this time. */
const TEND_EVERY_MS = 100;

/** Dials and announces. The routine of moving pieces, thousands of steps a second, changes nothing about them. */
function tendSwarm(state: EngineState, isRoutine: boolean): void {
  const { now } = state;
  const isDue = now >= Math.min(state.swarmAt, state.swarmTendedAt + TEND_EVERY_MS);
  if (isRoutine && !isDue && !state.replan && !state.rechoke) return;
  endOverdueDials(state);
  endDialRounds(state);
  announceDue(state);
  dialCandidates(state);
  state.swarmTendedAt = now;
  state.swarmAt = Math.min(state.membership.wakeAt, state.announcer.wakeAt, state.trial.wakeAt);
  for (const { widening } of state.contents.values())
    if (widening) state.swarmAt = Math.min(state.swarmAt, widening.wakeAt);
}

/** Which parts of all plans are due now: after small news only what is asked of peers. */
type PlanScope = "everything" | "peers" | "nothing";

/** Plans, delivers to the page and updates the peers, as far as that is due. Returns when more of it will be. */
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
  const restUntil = open.originPlannedAt + restMs(open);
  const isOriginDue = isOriginWanted && now >= restUntil;
  if (isOriginWanted && !isOriginDue) open.planAt = restUntil;
  if (!arePeersDue && !isOriginDue) return;
  planContent(state, open, isOriginDue && open.origin);
  open.planAt = Math.min(
    open.planAt,
    isOriginDue ? nextDiscoveryTimeoutAt(state, open) : originAgainAt(open),
  );
}

/** How often the origin's part is planned after news that hardly changes it, such as a chunk of many. */
const ORIGIN_EVERY_MS = 100;

/** When small news lets the origin's part be planned again. */
function originAgainAt({ origin, originPlannedAt }: OpenContent): number {
  return origin ? originPlannedAt + ORIGIN_EVERY_MS : Number.POSITIVE_INFINITY;
}

/**
 * The origin's part of a plan looks at every piece that is due. The more there are, the more a plan costs, and the less
 * any news changes it. So with more than `FEW_PIECES` due it rests for this time for each further piece, ms, up to
 * `MOST_REST_MS`. Peers are asked meanwhile.
 */
const REST_PER_PIECE_MS = 0.3;
const FEW_PIECES = 100;
const MOST_REST_MS = 100;

function restMs({ transfer }: OpenContent): number {
  return Math.min(MOST_REST_MS, (transfer.wants.dueCount - FEW_PIECES) * REST_PER_PIECE_MS);
}

/** When the next hope for new peers ends: what waits for them is then planned again. */
function nextDiscoveryTimeoutAt(state: EngineState, { transfer, origin }: OpenContent): number {
  if (transfer.wants.size === 0 || !origin) return Number.POSITIVE_INFINITY;
  let at = Number.POSITIVE_INFINITY;
  const timeoutAt = state.announcer.timeoutAt(transfer.content);
  if (timeoutAt > state.now) at = timeoutAt;
  for (const peer of state.peers.values()) {
    const until = interestTimeoutAt(peer, transfer.content);
    if (until > state.now) at = Math.min(at, until);
  }
  return at;
}
