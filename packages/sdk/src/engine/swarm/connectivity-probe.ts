import { second } from "../../base/time.ts";

/** An open page answers an SDP offer within this time, even on a busy machine. */
const ANSWER_TIMEOUT_MS = 1 * second;
/**
 * Connecting takes about 2.5 times as long as the SDP answer did. The answer is two round trips through the signaling
 * server; ICE, DTLS and SCTP take five with the peer itself.
 */
const CONNECT_PER_ANSWER = 3;
const MAX_CONNECT_MS = 1 * second;

/**
 * Finds out whether any peer connection can be made. Behind a strict firewall, dials hang until `dialTimeoutMs`. Files
 * must not wait for them longer than a successful dial takes.
 */
export class ConnectivityProbe {
  /** When dialling started without any connection; `Infinity` while nothing is dialled or a peer is connected. */
  since = Number.POSITIVE_INFINITY;
  /** The discovery timeout for dialled peers. For as long again after it, we fetch our own blocks before theirs. */
  timeoutAt = Number.POSITIVE_INFINITY;
  #isAnswered = false;
  #hasFailed: boolean;
  readonly #minConnectTimeoutMs: number;

  /** `hasFailed`: an earlier page in this browser reached no peer, and none has since. */
  constructor({
    hasFailed,
    minConnectTimeoutMs,
  }: { readonly hasFailed: boolean; readonly minConnectTimeoutMs: number }) {
    this.#minConnectTimeoutMs = minConnectTimeoutMs;
    this.#hasFailed = hasFailed;
    if (hasFailed) this.since = Number.NEGATIVE_INFINITY;
  }

  /** True if peers seem unreachable, so that dialled peers are not waited for. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** When the probe will fail; `Infinity` if it has failed already or is not running. */
  get wakeAt(): number {
    return this.#hasFailed || this.since === Number.POSITIVE_INFINITY
      ? Number.POSITIVE_INFINITY
      : 2 * this.timeoutAt - this.since;
  }

  dialled(now: number): void {
    if (this.since <= now) return;
    this.since = now;
    this.timeoutAt = now + Math.max(this.#minConnectTimeoutMs, ANSWER_TIMEOUT_MS);
  }

  /** A dialled peer sent its SDP answer, so only the connection itself is missing. */
  answered(now: number): void {
    if (this.#isAnswered || this.#hasFailed || this.since > now) return;
    this.#isAnswered = true;
    const connectMs = CONNECT_PER_ANSWER * (now - this.since);
    this.timeoutAt = now + Math.max(this.#minConnectTimeoutMs, Math.min(MAX_CONNECT_MS, connectMs));
  }

  /** A connection was made, or all dialled peers declined. */
  reset(): void {
    this.since = Number.POSITIVE_INFINITY;
    this.timeoutAt = Number.POSITIVE_INFINITY;
    this.#isAnswered = false;
    this.#hasFailed = false;
  }

  /** The dials were ended, which says nothing about the network. */
  pause(): void {
    if (!this.#hasFailed) this.reset();
  }

  /** True once, when the probe fails. `inFlight`: a dial is in progress. */
  fails(now: number, inFlight: boolean): boolean {
    if (this.#hasFailed) return false;
    if (!inFlight) this.reset();
    this.#hasFailed = now >= this.wakeAt;
    return this.#hasFailed;
  }
}
