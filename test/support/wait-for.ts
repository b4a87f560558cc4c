export interface WaitOptions<Seen> {
  /** When to stop waiting; by default as soon as something truthy is seen. */
  readonly until?: (seen: Seen) => boolean;
  readonly seconds?: number;
  /** What the error begins with. */
  readonly otherwise?: string;
}

const USUAL_PAUSE_MS = 50;
/** A look into a page costs 3 ms of CPU time, so a long wait pauses for an eighth of its length, up to this. */
const LONGEST_PAUSE_MS = 200;

/**
 * Polls until the condition holds, and returns the value. After `seconds` it fails with the last value; only the
 * pauses between polls count, so that a busy machine fails no test.
 */
export async function waitFor<Seen>(
  look: () => Seen | Promise<Seen>,
  { until = Boolean, seconds = 20, otherwise = `Not true: ${look}` }: WaitOptions<Seen> = {},
): Promise<Seen> {
  let pausedMs = 0;
  for (let pauseMs = 5; ; pauseMs = nextPauseMs(pauseMs, pausedMs)) {
    const seen = await look();
    if (until(seen)) return seen;
    if (pausedMs >= seconds * 1000)
      throw new Error(`${otherwise} after ${seconds} s: ${JSON.stringify(seen)}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    pausedMs += pauseMs;
  }
}

function nextPauseMs(lastMs: number, pausedMs: number): number {
  const usualMs = Math.min(2 * lastMs, USUAL_PAUSE_MS);
  return Math.max(usualMs, Math.min(pausedMs / 8, LONGEST_PAUSE_MS));
}
