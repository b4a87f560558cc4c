import { second } from "../../base/time.ts";
import type { Deadline } from "../io.ts";
import type { SegmentFacts } from "./segment-facts.ts";

/*
 * How long a video segment waits for peers. The page measures, the engine knows the audience, and `segmentDeadline` decides.
 * The planners only carry that out.
 */

/** What the engine knows. */
export interface Audience {
  /** Of a live stream; `pending` while the tracker has yet to say. Any other counts as small. */
  readonly size: "small" | "large" | "pending";
  /** The time since this viewer's first segment. */
  readonly watchedMs: number;
  /** What it uploads now. */
  readonly uploadBytesPerSecond: number;
}

/** `delay`: this viewer's `suppressionDelay` in a large audience. */
export function segmentDeadline(segment: SegmentFacts, audience: Audience, delay = 0): Deadline {
  const { lengthBytes, bytes = lengthBytes, origin, live } = segment;

  // 1. The budget keeps a reserve of the buffer, the buffer floor and the player's timeout.
  const earlier = { ...segment, dueInMs: Math.max(0, segment.dueInMs - segment.earlyMs) };
  const floorBudgetMs = live && isRush(audience) ? Number.POSITIVE_INFINITY : segment.floorBudgetMs;
  const budgetMs = Math.min(segmentBudgetMs(earlier), floorBudgetMs);

  // 2. The segment waits until the origin can just deliver the rest within the budget. Below 0, its first bytes are overdue.
  const bytesPerSecond =
    origin?.bytesPerSecond ?? segment.assumedBytesPerSecond ?? UNMEASURED_BYTES_PER_SECOND;
  const minBytesPerSecond = bytesPerSecond / (isShort(earlier) ? SHORT_BUFFER_MARGIN : ORIGIN_MARGIN);
  const responseMs = Math.max(0, (origin?.firstByteMs ?? 0) - MAX_LEAD_MS);
  const waitMs = budgetMs - (responseMs + (Math.min(bytes, lengthBytes) * second) / minBytesPerSecond);

  // 3. A viewer who serves others falls back earlier.
  const firstByteMs = waitMs / (1 + partCopies(segment, audience) / 2);

  // 4. A full origin is spared for longer.
  const peersFirst = fullOriginWaits(segment);
  const longestMs = peersFirst.large ?? peersFirst.small;

  return {
    firstByteMs,
    minBytesPerSecond,
    discoveryTimeoutMs: Math.max(0, Math.min(waitMs, segment.discoveryTimeoutMs)),
    // A stream that is played while it loads is needed in order.
    reorderMs: bytes < lengthBytes ? 0 : MAX_WAIT_MS,
    stallMs: STALL_MS,
    peersFirstMs: audience.size === "small" ? peersFirst.small : longestMs,
    ...(isOnSlowLink(segment, minBytesPerSecond) && { stepBytes: lengthBytes / FALLBACK_STEPS }),
    promisesFirstMs: audience.size === "large" ? promisesFirstMs(segment) : undefined,
    takeoverMs: delay * TAKEOVER_SEGMENTS * (segment.durationMs ?? 0),
    turnsMs: Math.min(
      MAX_TURNS_MS,
      Math.max(0, longestMs ?? firstByteMs * turnsShare(segment, audience)) / 2,
    ),
  };
}

// The buffer

/** A segment must arrive while a third of the player's buffer is left: half of a short buffer, and at least this much. */
const MIN_RESERVE_MS = second / 2;
const SHORT_RESERVE_MS = 2.5 * second;
/** Players time out a request after 20 s (dash.js), or after 5 s without progress (Shaka). */
const MAX_WAIT_MS = 10 * second;
const STALL_MS = 4 * second;
/** An origin request that starts within the budget may end this much after it. */
const MAX_OVERRUN_MS = 1 * second;

type PlayerLimits = Pick<SegmentFacts, "dueInMs" | "timeoutMs">;

/** How long a segment may take at most, the origin's part included. The buffer floor may allow less. */
export function segmentBudgetMs({ dueInMs, timeoutMs = Number.POSITIVE_INFINITY }: PlayerLimits): number {
  const reserveMs = Math.max(MIN_RESERVE_MS, Math.min(SHORT_RESERVE_MS, dueInMs / 2), dueInMs / 3);
  const beforeTimeoutMs = Math.max(timeoutMs / 2, timeoutMs - MAX_OVERRUN_MS);
  return Math.max(0, Math.min(MAX_WAIT_MS, dueInMs - reserveMs, beforeTimeoutMs));
}

/** After this time a segment is late, and its player sees its progress, so that it can switch down. */
export function segmentLateMs(limits: PlayerLimits): number {
  const budgetMs = segmentBudgetMs(limits);
  const { dueInMs, timeoutMs = dueInMs } = limits;
  return budgetMs + Math.min(MAX_OVERRUN_MS, (Math.min(dueInMs, timeoutMs) - budgetMs) / 2);
}

// The fallback

/** The origin may be slower than it was measured. A short buffer, as at startup or after a seek, needs a wider margin. */
const ORIGIN_MARGIN = 1.25;
const SHORT_BUFFER_MARGIN = 2.5;
const SHORT_BUFFER_MS = 4.5 * second;
/** The engine sends the origin request earlier by the origin's response time, up to this. */
export const MAX_LEAD_MS = 1 * second;
const UNMEASURED_BYTES_PER_SECOND = 1_000_000;

/** A live stream with short segments never has more than its target. */
function isShort({ dueInMs, live, partMs, targetMs, durationMs = 0 }: SegmentFacts): boolean {
  const isAtTarget = live && !partMs && targetMs && dueInMs > targetMs - durationMs / 2;
  return dueInMs < SHORT_BUFFER_MS && !isAtTarget;
}

/**
 * A live segment that takes the origin this share of its duration falls back early. Peers can still send much of it then, so it does not
 * fall back all at once.
 */
const SLOW_LINK_SHARE = 1 / 3;
const FALLBACK_STEPS = 5;

function isOnSlowLink(
  { live, lengthBytes, durationMs, isOriginFull }: SegmentFacts,
  bytesPerSecond: number,
): boolean {
  if (!live || !durationMs || isOriginFull) return false;
  return (lengthBytes * second) / bytesPerSecond > SLOW_LINK_SHARE * durationMs;
}

// A large live audience

const RUSH_MS = 60 * second;

/**
 * A viewer's first minute in a large live audience, which may be joining all at once. Early fallbacks would then fill the origin,
 * and make segments late for all.
 */
export function isRush({ size, watchedMs }: Audience): boolean {
  return size === "large" && watchedMs < RUSH_MS;
}

// Viewers who serve others

/** An LL-HLS part has little time to spread. The more copies a viewer uploads, the earlier it falls back, and its followers need not. */
function partCopies({ live, partMs, lengthBytes }: SegmentFacts, { uploadBytesPerSecond }: Audience): number {
  return live && partMs ? (uploadBytesPerSecond * partMs) / second / lengthBytes : 0;
}

// Turns

const MAX_TURNS_MS = 1 * second;
/** Takeovers are spread over so many segment durations: the first ones need time to deliver. */
const TAKEOVER_SEGMENTS = 1.5;

/** Players reload a playlist at different times, so few request a segment at the same moment. All request an LL-HLS part together. */
function turnsShare({ partMs }: SegmentFacts, { size }: Audience): number {
  return size === "large" && partMs === undefined ? 1 / 5 : 1;
}

// A full origin

/** An origin that needs longer for a segment is the bottleneck, unless peers are below this share of its rate. */
const SLOW_ORIGIN_MS = 1 * second;
const PEERS_SHARE = 1 / 2;
/** A source keeps up with playback if it sends a segment in this share of its duration. */
const KEEPS_UP_SHARE = 0.9;
/** A live viewer's first segments wait for its connections. */
const JOINING_SEGMENTS = 3;
/** With less buffer, a moment of bad Wi-Fi would stall playback after that wait. */
const MIN_JOINING_BUFFER_MS = 2 * second;

/** A second download of the same bytes would end no sooner than the first, and delay that for all. An LL-HLS player cannot wait. */
function promisesFirstMs({
  live,
  partMs,
  isOriginFull,
  timeoutMs = Number.POSITIVE_INFINITY,
}: SegmentFacts): number | undefined {
  return live && partMs === undefined && isOriginFull
    ? Math.min(MAX_WAIT_MS, timeoutMs - MAX_OVERRUN_MS)
    : undefined;
}

/** How long pieces that are on their way from peers stay with them, even if they are overdue, by the audience's size. */
function fullOriginWaits(segment: SegmentFacts): Partial<Record<"small" | "large", number>> {
  const { lengthBytes, dueInMs, durationMs = 0, live, partMs, origin, aloneMs, peersMs } = segment;
  const { timeoutMs = Number.POSITIVE_INFINITY } = segment;
  const budgetMs = segmentBudgetMs(segment);
  if (!segment.isVideo || budgetMs === 0) return {};
  const originMs = (lengthBytes * second) / (origin?.bytesPerSecond ?? Number.POSITIVE_INFINITY);
  const keepsUp = (ms: number) => ms < KEEPS_UP_SHARE * durationMs;
  const isOriginSlow = originMs > Math.max(SLOW_ORIGIN_MS, PEERS_SHARE * peersMs) && segment.isSharing;
  // Peers send their part meanwhile, so a slow origin has less than the whole segment left to deliver before the timeout.
  const beforeTimeoutMs = Math.max(timeoutMs / 2, timeoutMs - originMs);
  const sparingMs = Math.min(MAX_WAIT_MS, beforeTimeoutMs, Math.max(budgetMs, originMs));

  // The origin barely keeps up with playback. If slower peers make segments late, it is used again, and so measured again.
  const arePeersWorse = peersMs > Math.max(aloneMs, durationMs) && segment.earlyMs > MIN_RESERVE_MS;
  const isOriginBehind = segment.isOriginFull && isOriginSlow && !keepsUp(aloneMs) && !arePeersWorse;
  if (isOriginBehind) return { small: sparingMs };

  // A live viewer has just joined. Peers that are known to be too slow would upload what the origin then sends as well.
  const isNew = segment.count < JOINING_SEGMENTS && live && partMs === undefined;
  const mayPeersHelp = !Number.isFinite(peersMs) || peersMs <= budgetMs;
  const isJoining = isNew && dueInMs > MIN_JOINING_BUFFER_MS && mayPeersHelp;

  // The origin is slow for a live segment. Or this viewer's own link is, unless the audience is large and peers are clearly faster.
  const mayBeFull = live && isOriginSlow;
  const arePeersFaster = originMs > ORIGIN_MARGIN * peersMs;
  // The server has found it full, which this viewer may not have measured yet.
  const isCrowded = live && partMs === undefined && segment.isOriginFull && (isJoining || arePeersFaster);
  if (!isJoining && !mayBeFull && !isCrowded) return {};
  const inTimeMs = Math.min(budgetMs, segmentLateMs(segment) - ORIGIN_MARGIN * originMs);
  return {
    ...(inTimeMs > 0 && (isJoining || (mayBeFull && keepsUp(peersMs))) && { small: inTimeMs }),
    large: mayBeFull && arePeersFaster ? sparingMs : isCrowded ? budgetMs : Math.max(0, inTimeMs),
  };
}
