import { backoffDelayMs } from "../../base/backoff.ts";
import { RivuletError } from "../../base/errors.ts";
import type { Random } from "../../base/random.ts";
import { minute, second } from "../../base/time.ts";

/** All viewers notice a new stream within one segment, so even the first attempt is delayed, with jitter. */
const BACKOFF = { firstMs: second, maxMs: 5 * minute };
/** After a stream that lasted this long, the backoff is reset. */
const STABLE_MS = minute;
/** This many new streams in quick succession point to several publishers, not to restarts. */
const FLAPPING = 4;

interface RenewalParts {
  /** Loads the manifest again, and uses it in place of the outdated one. */
  readonly replace: () => Promise<void>;
  readonly problem: (error: RivuletError) => void;
  readonly now: () => number;
  readonly random: Random;
}

/** Moves an open page to the stream that a manifest's URL serves now, as after a restart of the publisher. */
export class StreamRenewal {
  readonly #parts: RenewalParts;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #tries = 0;
  #renewals = 0;
  #renewedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(parts: RenewalParts) {
    this.#parts = parts;
  }

  renew(): void {
    const { now, problem } = this.#parts;
    if (now() - this.#renewedAt > STABLE_MS) [this.#tries, this.#renewals] = [0, 0];
    if (++this.#renewals === FLAPPING) {
      const message =
        "The live manifest keeps switching between streams. Publish it from one process, and route all its requests there.";
      problem(new RivuletError("stale-manifest", message));
    }
    this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const { replace, now, random } = this.#parts;
    const attempt = () =>
      replace().then(
        () => {
          this.#renewedAt = now();
        },
        () => this.#schedule(),
      );
    this.#timer = setTimeout(attempt, backoffDelayMs(this.#tries++, BACKOFF, random));
  }
}
