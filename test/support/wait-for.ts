export interface WaitOptions<Seen> {
  /** When to stop waiting; by default as soon as something truthy is seen. */
  readonly until?: (seen: Seen) => boolean;
  readonly seconds?: number;
  /** What the error begins with. */
  readonly otherwise?: string;
}

const LONGEST_PAUSE_MS = 50;

/**
 * Polls until the condition holds, and returns the value. After `seconds` it fails with the last value; only the
 * pauses between polls count, so that a busy machine fails no test.
 */
export async function waitFor<Seen>(
  look: () => Seen | Promise<Seen>,
  { until = Boolean, seconds = 20, otherwise = `Not true: ${look}` }: WaitOptions<Seen> = {},
): Promise<Seen> {
  let pausedMs = 0;
  for (let pauseMs = 5; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
    const seen = await look();
    if (until(seen)) return seen;
    if (pausedMs >= seconds * 1000)
      throw new Error(`${otherwise} after ${seconds} s: ${JSON.stringify(seen)}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    pausedMs += pauseMs;
  }
}
