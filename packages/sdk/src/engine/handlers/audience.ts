import type { Deadline, PageWant, Want } from "../io.ts";
import { uploadRate } from "../peers/peer.ts";
import type { EngineState, OpenContent } from "../state.ts";
import { type Audience, segmentDeadline } from "../transfer/segment-deadline.ts";
import type { SegmentFacts } from "../transfer/segment-facts.ts";
import { suppressionDelay } from "../transfer/turns.ts";
import { announceTimeoutAt } from "./file-swarms.ts";

/* What the engine knows of a video's audience, and the deadlines that follow from it. */

/** Too large for each viewer to know all others. */
export function isLargeAudience({ options }: EngineState, { members = 0 }: OpenContent): boolean {
  return members > options.maxConnections;
}

/** A site group's audience counts as small, because it shares one link. */
export function liveAudienceSize(state: EngineState, open: OpenContent): Audience["size"] {
  const { geometry, content } = open.transfer;
  if (!geometry.isBroadcast || state.siteGroup.name !== undefined) return "small";
  if (open.members === undefined && state.now < announceTimeoutAt(state, content)) return "pending";
  return isLargeAudience(state, open) ? "large" : "small";
}

export function audienceOf(state: EngineState, open: OpenContent): Audience {
  const { now, peers } = state;
  return {
    size: liveAudienceSize(state, open),
    watchedMs: now - (open.firstSegmentAt ?? now),
    uploadBytesPerSecond: uploadRate(peers.values(), now),
  };
}

function drawDeadline(state: EngineState, open: OpenContent, segment: SegmentFacts): Deadline {
  const audience = audienceOf(state, open);
  const delay = audience.size === "large" ? suppressionDelay(open.members ?? 0, state.random) : 0;
  return segmentDeadline(segment, audience, delay);
}

export function withDeadline(state: EngineState, open: OpenContent, want: PageWant): Want {
  const { deadline } = want;
  if ("firstByteMs" in deadline) return { ...want, deadline };
  return { ...want, segment: deadline, deadline: drawDeadline(state, open, deadline) };
}

/** A joining viewer requests a segment before the tracker has said how large the audience is. */
export function reviewAudience(state: EngineState, open: OpenContent): void {
  const size = liveAudienceSize(state, open);
  if (size === open.audienceSize) return;
  open.audienceSize = size;
  open.transfer.wants.revise((segment) => drawDeadline(state, open, segment).peersFirstMs);
}
