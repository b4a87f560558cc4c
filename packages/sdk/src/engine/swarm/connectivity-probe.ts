import { second } from "../../base/time.ts";

/** A page that is still open answers an offer within this time, even on a busy machine. */
const ANSWER_MS = 1 * second;
/**
 * After the answer, connecting takes about 2.5 times as long as the answer took: an answer is two round trips by way of
 * the signaling server; ICE, DTLS and SCTP take five with the peer itself.
 */
const CONNECT_PER_ANSWER = 3;
const MOST_CONNECT_MS = 1 * second;

/**
 * Finds out whether connections can be made at all. Behind a strict firewall dials stay in progress until they time
 * out. Files must not wait for them longer than a successful dial takes.
 */
export class ConnectivityProbe {
  /**
   * Since when peers have been dialled without any connection; `Infinity`: none is being dialled, or one is connected.
   */
  since = Number.POSITIVE_INFINITY;
  /**
   * Until when files wait for the peers being dialled. For as long again, we fetch our own share from the origin before
   * theirs.
   */
  timeoutAt = Number.POSITIVE_INFINITY;
  #isAnswered = false;
  #hasFailed: boolean;
  readonly #minConnectTimeoutMs: number;

  /** `hasFailed`: an earlier engine in this browser could not connect to anybody, and nobody has connected since. */
  constructor({
    hasFailed,
    minConnectTimeoutMs,
  }: { readonly hasFailed: boolean; readonly minConnectTimeoutMs: number }) {
    this.#minConnectTimeoutMs = minConnectTimeoutMs;
    this.#hasFailed = hasFailed;
    if (hasFailed) this.since = Number.NEGATIVE_INFINITY;
  }

  /** No connection can be made, as far as we know: peers that are being dialled no longer count. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** When the trial will fail; `Infinity` when it has failed already or none is under way. */
  get wakeAt(): number {
    return this.#hasFailed || this.since === Number.POSITIVE_INFINITY
      ? Number.POSITIVE_INFINITY
      : 2 * this.timeoutAt - this.since;
  }

  dialled(now: number): void {
    if (this.since <= now) return;
    this.since = now;
    this.timeoutAt = now + ANSWER_MS;
  }

  /** A dialled peer has answered, so it exists. Only the connection itself is still missing. */
  answered(now: number): void {
    if (this.#isAnswered || this.#hasFailed || this.since > now) return;
    this.#isAnswered = true;
    const connectMs = CONNECT_PER_ANSWER * (now - this.since);
    this.timeoutAt = now + Math.max(this.#minConnectTimeoutMs, Math.min(MOST_CONNECT_MS, connectMs));
  }

  /** A connection was made, or all dialled peers declined. */
  reset(): void {
    this.since = Number.POSITIVE_INFINITY;
    this.timeoutAt = Number.POSITIVE_INFINITY;
    this.#isAnswered = false;
    this.#hasFailed = false;
  }

  /** True once, when the trial fails. `underWay`: a peer is being dialled. */
  fails(now: number, underWay: boolean): boolean {
    if (this.#hasFailed) return false;
    if (!underWay) this.reset();
    this.#hasFailed = now >= this.wakeAt;
    return this.#hasFailed;
  }
}
