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
  /** This viewer and the neighbours who may fetch the segment too. */
  readonly uploaders: number;
  /** The origin gets no `Range` or ignores it. */
  readonly isWholeOnly: boolean;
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
 * A viewer fetches as much in one request as it can upload this often within the segment's duration. In a small audience that is once for
 * every three who upload, and so usually all of it. A large one needs most of the time for its hops.
 */
const UPLOADERS_PER_COPY = 3;
const LARGE_COPIES = 16;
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
  const { blocks, uploaders, isWholeOnly, durationMs, uploadMs, spareMs, spreadMs, rivals, backoffMs } =
    facts;
  const partMs = durationMs / (rivals ? LARGE_COPIES : uploaders / UPLOADERS_PER_COPY);
  const parts = isWholeOnly ? 1 : Math.min(blocks, uploaders, Math.ceil(uploadMs / partMs) || 1);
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
