import { backoffDelayMs } from "../base/backoff.ts";
import { RivuletError } from "../base/errors.ts";
import type { Random } from "../base/random.ts";
import { minute, second } from "../base/time.ts";

/** All viewers notice a new stream within one segment, so even the first attempt is delayed, with jitter. */
const BACKOFF = { firstMs: second, maxMs: 5 * minute };
/** After a session that lasted this long, the backoff is reset. */
const STABLE_MS = minute;
/** This many new streams in quick succession point to several publishers, not to restarts. */
const FLAPPING = 4;
/** How long responses that are under way may continue. */
const LINGER_MS = 30 * second;

interface Renewable {
  /** Stops uploading; responses continue. */
  retire(): void;
  close(): Promise<void>;
}

interface RenewalParts<Session> {
  readonly start: (earlier: Session) => Promise<Session>;
  /** Requests go to this session from now on. */
  readonly use: (session: Session) => void;
  readonly problem: (error: RivuletError) => void;
  readonly now: () => number;
  readonly random: Random;
}

/** Moves an open page to the stream that its manifest's URL serves now, as after a restart of the publisher. */
export class SessionRenewal<Session extends Renewable> {
  readonly #parts: RenewalParts<Session>;
  readonly #lingering = new Map<Session, ReturnType<typeof setTimeout>>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #tries = 0;
  #renewals = 0;
  #renewedAt = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(parts: RenewalParts<Session>) {
    this.#parts = parts;
  }

  renew(outdated: Session): void {
    const { now, problem } = this.#parts;
    if (now() - this.#renewedAt > STABLE_MS) [this.#tries, this.#renewals] = [0, 0];
    if (++this.#renewals === FLAPPING) {
      const message =
        "The live manifest keeps switching between streams. Publish it from one process, and route all its requests there.";
      problem(new RivuletError("stale-manifest", message));
    }
    this.#schedule(outdated);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await Promise.all(Array.from(this.#lingering.keys(), (session) => this.#end(session)));
  }

  #schedule(outdated: Session): void {
    if (this.#isClosed) return;
    const delayMs = backoffDelayMs(this.#tries++, BACKOFF, this.#parts.random);
    this.#timer = setTimeout(() => void this.#replace(outdated), delayMs);
  }

  async #replace(outdated: Session): Promise<void> {
    const session = await this.#parts.start(outdated).catch(() => undefined);
    if (!session) return this.#schedule(outdated);
    if (this.#isClosed) return session.close();
    this.#renewedAt = this.#parts.now();
    this.#parts.use(session);
    outdated.retire();
    this.#lingering.set(
      outdated,
      setTimeout(() => void this.#end(outdated), LINGER_MS),
    );
  }

  #end(session: Session): Promise<void> {
    clearTimeout(this.#lingering.get(session));
    this.#lingering.delete(session);
    return session.close();
  }
}
