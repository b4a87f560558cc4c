import { second } from "../../base/time.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { Want } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import type { EngineState, OpenContent } from "../state.ts";
import { blocksOf } from "../transfer/expected-blocks.ts";
import { blockTurnsMs } from "../transfer/turns.ts";
import { liveAudienceSize } from "./audience.ts";
import { isFollower, isSource, SOURCE_MS } from "./sources.ts";

/* When we fetch a live segment from the origin for the audience, unless another viewer has by then. */

/** See `TurnFacts`. `maxBackoffMs`: in a small audience. */
type Timing = Readonly<Record<"spareMs" | "spreadMs" | "maxBackoffMs" | "rivals", number>>;

/** Several times what a `fetching` frame takes to reach a peer. */
const MAX_BACKOFF_MS = second / 4;
/** How many viewers of a large audience request a segment before an `expecting` frame has reached them. */
const RIVALS = 16;

export function onLiveSegmentWanted(state: EngineState, open: OpenContent, want: Want): void {
  const { firstByteMs, turnsMs = 0 } = want.deadline;
  if (want.segment?.isVideo) open.lastSegment = want;
  const spareMs = Math.max(0, firstByteMs);
  drawTurns(state, open, want, { spareMs, spreadMs: turnsMs, maxBackoffMs: MAX_BACKOFF_MS, rivals: RIVALS });
}

/** All viewers learn of a new segment at once, and none needs it yet. Their turns are spread over this share of its duration. */
const PUBLICATION_SPREAD = 1 / 4;
/** ABR often switches within a player's first segments. */
const SETTLED_SEGMENTS = 2;

/**
 * The page knows how its player will request the next segment, so the turns begin at once. The origin's bytes are wasted if the player
 * switches or leaves, unless a peer uses them. A full origin has none to waste.
 */
export function onSegmentPublished(
  state: EngineState,
  open: OpenContent,
  resource: number | undefined,
): void {
  const { geometry, wants } = open.transfer;
  const last = open.lastSegment;
  if (resource === wants.ahead) return;
  wants.ahead = undefined;
  open.replanOrigin = true;
  if (resource === undefined || !geometry.hasResource(resource) || !last?.segment) return;
  const { durationMs = 0, partMs, count, isOriginFull } = last.segment;
  // All players request an LL-HLS part as soon as it is published anyway.
  if (partMs !== undefined || count < SETTLED_SEGMENTS || isOriginFull) return;
  const shares = (peer: Peer) => peer.sent.total + peer.pipeline.meter.total > 0 && playsAlong(state, peer);
  if (!state.uploadAllowed || ![...state.peers.values()].some(shares)) return;
  wants.ahead = resource;
  const want = { ...last, resource, start: 0, end: geometry.resource(resource).sizeBytes };
  const spreadMs = PUBLICATION_SPREAD * durationMs;
  const rivals = open.members ?? RIVALS;
  drawTurns(state, open, want, { spareMs: durationMs, spreadMs, maxBackoffMs: spreadMs, rivals });
}

const MIN_BACKOFF = 1 / 8;
const LAST_SEGMENTS = 1.5;

/**
 * From 0 to 1. Viewers with equal uplinks would all fetch each segment at the same moment, so each delays its turn at random, except the
 * one who fetched the last segment. A faster uplink still comes first sooner or later. Among far peers, whose connections carry less than
 * their uplinks, that gains nothing, and whoever has fetched stays ready to.
 */
function drawBackoff(state: EngineState, { fetchedAt }: OpenContent, durationMs: number): number {
  if (fetchedAt !== undefined && (arePeersFar(state) || state.now < fetchedAt + LAST_SEGMENTS * durationMs))
    return 0;
  return MIN_BACKOFF + (1 - MIN_BACKOFF) * state.random.next();
}

function drawTurns(state: EngineState, open: OpenContent, want: Want, timing: Timing): void {
  const { random, options, peers, now } = state;
  const { geometry, expected, origin } = open.transfer;
  const run = geometry.piecesIn(want.resource, want.start, want.end);
  const isLarge = liveAudienceSize(state, open) === "large";
  const mayFetchToo = (peer: Peer) => playsAlong(state, peer) && !peer.choked && peer.mayPromise(now);
  const others = [...peers.values()].filter(mayFetchToo).length;
  if (options.seedsLive || expected.hasTurn(run.first) || !(isLarge || others > 0)) return;
  const blocks = blocksOf(geometry, run);
  const backoff = drawBackoff(state, open, durationOf(want));
  const turnsMs = blockTurnsMs(
    {
      ...timing,
      blocks: blocks.length,
      uploaders: 1 + others,
      isWholeOnly: want.isWholeOnly || origin.ignoresRanges,
      durationMs: durationOf(want),
      uploadMs: others > 0 ? uploadMs(state, want, isLarge) : 0,
      rivals: isLarge ? timing.rivals : undefined,
      backoffMs: backoff * timing.maxBackoffMs,
    },
    random,
  );
  for (const [at, block] of blocks.entries()) expected.setTurn(block, now + (turnsMs[at] as number));
}

/** An uplink that has shown no queue counts as carrying this many copies of the stream. Otherwise idle viewers would wait for each other. */
const MIN_COPIES = 2;
/** From this round trip on, a little packet loss keeps one connection from passing on a segment in time. */
const FAR_MS = 60;

function arePeersFar({ peers }: EngineState): boolean {
  const nearestMs = Math.min(...Array.from(peers.values(), (peer) => peer.baseRoundTripMs));
  return Number.isFinite(nearestMs) && nearestMs > FAR_MS;
}

/** How long we need to upload a segment once. */
function uploadMs(state: EngineState, want: Want, isLarge: boolean): number {
  const { uploadAllowed, uploadBytesPerSecond, uplink } = state;
  const bytes = want.end - want.start;
  // To near peers, a low rate without a queue shows only a connection's slow start. Late turns would never correct it.
  const provenBytesPerSecond = Math.max(
    uplink.provenBytesPerSecond((MIN_COPIES * bytes * second) / durationOf(want)),
    arePeersFar(state) || isLarge ? 0 : uplink.bytesPerSecond,
  );
  return (bytes * second) / (uploadAllowed ? Math.min(provenBytesPerSecond, uploadBytesPerSecond) : 0);
}

function durationOf({ segment }: Want): number {
  return segment?.durationMs || Number.POSITIVE_INFINITY;
}

/** Of two viewers who have fetched the same segment, the one with the higher id backs off. */
export function onSegmentFetching(
  state: EngineState,
  open: OpenContent,
  peer: Peer,
  runs: readonly PieceRun[],
): void {
  if (peer.id < state.self && runs.some(({ first }) => open.transfer.expected.isOurs(first)))
    open.fetchedAt = undefined;
}

/** True for a peer that has lately played what we play. */
function playsAlong(state: EngineState, peer: Peer): boolean {
  return state.now < peer.playedAt + SOURCE_MS || isSource(peer, state.now) || isFollower(state, peer);
}
