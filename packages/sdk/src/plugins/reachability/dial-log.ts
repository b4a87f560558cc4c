import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { SignalingMessage } from "../../engine/io.ts";
import { DEFAULT_LIMITS } from "../../platform/webrtc/peer-connection.ts";
import { gather, nothingGathered } from "./candidates.ts";
import type { FailedDial } from "./diagnosis.ts";

type Side = keyof FailedDial;

interface Dial extends FailedDial {
  readonly peer: PeerId;
  readonly content: ContentId;
  readonly offeredBy: Side;
  /** By the wall clock, which keeps running while the machine sleeps. */
  readonly offeredAt: number;
  state: "offered" | "answered" | "timed-out";
  timer: ReturnType<typeof setTimeout>;
}

interface DialLogEvents {
  /** Finds out whether the peer is still in the swarm; if it is not, `forget` is to be called. */
  probe(peer: PeerId, content: ContentId): void;
  onFailed(dials: readonly FailedDial[]): void;
}

/** A later answer leaves ICE too little of the dial's time: the peer is slow, not unreachable. */
const LATEST_ANSWER_MS = 5 * second;
/** Time for the tracker to say that a peer has left, and for the next dials to connect. */
const CONFIRM_MS = 2 * second;
/** A timer that is later than this shows that the page was frozen or the machine slept. */
const LATE_MS = 3 * second;
/** Anybody can send offers. */
const MAX_DIALS = 64;

/**
 * Follows the signals of each dial until it times out. A dial counts as a network failure only if both sides
 * accepted it and stayed until the timeout.
 */
export class DialLog {
  readonly #events: DialLogEvents;
  readonly #dials = new Map<string, Dial>();

  constructor(events: DialLogEvents) {
    this.#events = events;
  }

  signal(from: Side, peer: PeerId, { content, dial: id, signal }: SignalingMessage): void {
    const key = peer + id;
    const { type } = signal as { type?: unknown };
    if (type === "refuse") return this.#drop(key);
    if (type === "offer" && !this.#dials.has(key) && this.#dials.size < MAX_DIALS) {
      this.#dials.set(key, {
        peer,
        content,
        offeredBy: from,
        offeredAt: Date.now(),
        state: "offered",
        local: nothingGathered(),
        remote: nothingGathered(),
        timer: setTimeout(() => this.#timeOut(key), DEFAULT_LIMITS.connectTimeoutMs),
      });
    }
    const dial = this.#dials.get(key);
    if (!dial) return;
    gather(dial[from], signal);
    if (type === "answer" && from !== dial.offeredBy && Date.now() - dial.offeredAt <= LATEST_ANSWER_MS)
      dial.state = "answered";
  }

  /** Drops the dials of a peer, or all. */
  forget(peer?: PeerId): void {
    for (const [key, dial] of this.#dials) if (!peer || dial.peer === peer) this.#drop(key);
  }

  #timeOut(key: string): void {
    const dial = this.#dials.get(key);
    if (dial?.state !== "answered" || Date.now() - dial.offeredAt > DEFAULT_LIMITS.connectTimeoutMs + LATE_MS)
      return this.#drop(key);
    dial.state = "timed-out";
    dial.timer = setTimeout(
      () => this.#events.onFailed([...this.#dials.values()].filter(({ state }) => state === "timed-out")),
      CONFIRM_MS,
    );
    this.#events.probe(dial.peer, dial.content);
  }

  #drop(key: string): void {
    clearTimeout(this.#dials.get(key)?.timer);
    this.#dials.delete(key);
  }
}
