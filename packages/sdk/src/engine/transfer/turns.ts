import { type Random, shuffle } from "../../base/random.ts";

/* Which viewer fetches a live segment from the origin: the first whose turn comes, and who then promises it to the others. */

/**
 * From 0 to 1, and short for only a few of so many viewers: one does not wait, and their number then grows exponentially. As in
 * multicast feedback suppression (Nonnenmacher and Biersack 1999).
 */
export function suppressionDelay(viewers: number, random: Random): number {
  return Math.max(0, 1 + Math.log(random.next()) / Math.log(viewers));
}

export interface TurnFacts {
  readonly blocks: number;
  /** Into how many parts the segment may be split: no more than there are viewers to fetch them, and one without ranges. */
  readonly maxParts: number;
  readonly durationMs: number;
  /** How long this viewer needs to upload the segment once; 0 if no peer would share the work. */
  readonly uploadMs: number;
  /** The time until its fallback. */
  readonly spareMs: number;
  /** The longest wait that keeps viewers from starting together. */
  readonly spreadMs: number;
  /** In a large audience: how many viewers draw their turns within that time. */
  readonly rivals: number | undefined;
  /** In a small one: this viewer's own wait. */
  readonly backoffMs: number;
}

/**
 * A viewer fetches as much in one request as it can upload in this share of the segment's duration. In a small audience that is
 * usually all of it. A large one needs the rest of the time for its hops.
 */
const PART_SHARE = { small: 1, large: 1 / 16 };
/** A viewer's next turn comes after this share of `uploadMs`. */
const BETWEEN_TURNS = 0.4;
/** Turns come earlier by this share of the spare time, so that a fast uplink does not wait for its first. */
const HEAD_START = 0.15;

/**
 * When a viewer fetches each block, unless another has promised it by then. The slower its uplink, the later its turns come, and the
 * less each takes. One who does not upload waits until its deadline.
 *
 * In a large audience, many would start before an `expecting` frame has reached them, so each first waits for a random time.
 */
export function blockTurnsMs(facts: TurnFacts, random: Random): number[] {
  const { blocks, maxParts, durationMs, uploadMs, spareMs, spreadMs, rivals, backoffMs } = facts;
  const partMs = durationMs * PART_SHARE[rivals ? "large" : "small"];
  const parts = Math.min(blocks, maxParts, Math.ceil(uploadMs / partMs) || 1);
  const drawWaitMs = () =>
    rivals ? spreadMs * suppressionDelay(rivals, random) : Math.min(spreadMs, backoffMs);
  const uplinkWaitMs = (turn: number) =>
    uploadMs * (1 / (2 * (rivals ? parts : 1)) + BETWEEN_TURNS * turn) - HEAD_START * spareMs;
  const turns = Array.from({ length: parts }, drawWaitMs)
    .sort((a, b) => a - b)
    .map((waitMs, turn) => waitMs + Math.max(0, uplinkWaitMs(turn)));
  const order = shuffle(turns, random);
  return Array.from({ length: blocks }, (_, at) => order[Math.floor((at * parts) / blocks)] as number);
}
