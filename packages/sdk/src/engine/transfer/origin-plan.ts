import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { OriginFetchId } from "../io.ts";
import { isCheaperByRanges, isStream, mayBeStream } from "./compressed-origin.ts";
import type { DuePiece } from "./deadlines.ts";
import { isOfLiveSegment, planLiveSegments } from "./live-plan.ts";
import type { OriginFetch } from "./origin-fetches.ts";
import { type OriginPlanInput, originNeeds } from "./origin-needs.ts";
import {
  endWithoutPeers,
  isWholeOnly,
  MIN_SKIP_BYTES,
  type OriginRun,
  originRuns,
  runPieces,
} from "./origin-runs.ts";
import type { TransferState } from "./piece-sources.ts";

interface OriginPlan {
  readonly runs: readonly OriginRun[];
  /** Running requests to cancel, because nothing that they would send next is needed. */
  readonly cancel: readonly OriginFetchId[];
  /** When to plan again if nothing happens before. */
  readonly wakeAt: number;
}

/**
 * Requests from the origin what no peer can send, and what would otherwise miss its deadline. Cancels a running request
 * once peers will send the rest.
 */
export function planOrigin(all: OriginPlanInput): OriginPlan {
  const { transfer } = all;
  const isLive = (one: DuePiece) => isOfLiveSegment(transfer, one);
  const input = { ...all, due: all.due.filter((one) => one.window.kind !== "prefetch" && !isLive(one)) };
  for (const fetch of transfer.origin.active) extendCommitment(input, fetch);
  const needs = originNeeds(input);
  const live = planLiveSegments({ ...all, due: all.due.filter(isLive) });
  const cancel = uselessFetches(
    transfer,
    (piece) => needs.cancellable.has(piece) || live.cancellable.has(piece),
  );
  const ended = cancel.flatMap((fetch) => transfer.origin.end(fetch) ?? []);
  // A stream has covered all pieces, so its gaps were not considered yet.
  const open = ended.some((fetch) => isStream(transfer, fetch)) ? originNeeds(input) : needs;
  return {
    runs: [...live.runs, ...originRuns(input, open)],
    cancel,
    wakeAt: Math.min(open.wakeAt, live.wakeAt),
  };
}

/**
 * Cancelling a response loses what is in flight. Peers do not make up for that in a rest that is due this soon and is no
 * larger than this.
 */
const SHORT_REST_MS = 1 * second;
const SHORT_REST_BYTES = 8 * MIB;

function hasShortRest(
  { transfer, due, context }: OriginPlanInput,
  { first, count, limit, resource }: OriginFetch,
): boolean {
  const restBytes = (limit - first - count) * transfer.geometry.resource(resource).pieceBytes;
  const last = restBytes > 0 && restBytes <= SHORT_REST_BYTES && due.find(({ piece }) => piece === limit - 1);
  return !!last && last.window.isMeasured && last.dueAt < context.now + SHORT_REST_MS;
}

/** Commits to more of a long request while no peer can send those pieces. The request is cancelled where that ends. */
function extendCommitment(input: OriginPlanInput, fetch: OriginFetch): void {
  const { first, count, next, limit, resource } = fetch;
  const ahead = runPieces(input.transfer, resource);
  const span = { from: first + count, limit: Math.min(limit, next + ahead), isRunning: true };
  fetch.count = (hasShortRest(input, fetch) ? limit : endWithoutPeers(input, span)) - first;
}

/** The running requests whose remaining pieces, or a long stretch of the next ones, are not needed. */
function uselessFetches(transfer: TransferState, isCancellable: (piece: number) => boolean): OriginFetchId[] {
  const { geometry, pieces, wants, origin } = transfer;
  const useless = origin.active.filter((fetch) => {
    const { resource, first, count, next } = fetch;
    const status = origin.status(resource);
    const hasRanges = !isWholeOnly(transfer, resource);
    if (hasRanges && isStream(transfer, fetch) && isCheaperByRanges(transfer, fetch)) {
      status.hasLeftStream = true;
      return true;
    }
    // A response that no range can resume continues until the rest has arrived, whatever peers promise.
    const isResumable = hasRanges && !mayBeStream(transfer, fetch);
    const useful = (piece: number): boolean =>
      pieces.missing(piece) &&
      (wants.covers(piece) || resource === wants.ahead) &&
      !(isResumable && isCancellable(piece));
    const end = first + count;
    let skippable = 0;
    let piece = next;
    for (; piece < end && !useful(piece); piece++) skippable += geometry.locate(piece).length;
    return piece >= end || (skippable >= MIN_SKIP_BYTES && isResumable);
  });
  return useless.map(({ fetch }) => fetch);
}
