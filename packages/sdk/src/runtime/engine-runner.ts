import type { RivuletError } from "../base/errors.ts";
import type { ContentId } from "../base/ids.ts";
import { second } from "../base/time.ts";
import type { Engine } from "../engine/engine.ts";
import type { Effect, EngineEvent, Input, OriginFetchId, WantId } from "../engine/io.ts";
import type { Tracker } from "../engine/ports.ts";
import type { TrackerListener, TrackerStatus } from "../platform/tracker/discovery.ts";
import { GzipCache } from "./gzip-cache.ts";
import type { PeerConnections } from "./peer-connections.ts";
import type { VerifiedPieces } from "./verified-pieces.ts";

/** Browsers fire longer timers immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * A timer later than this shows that the page was busy. Messages that arrived meanwhile, such as the tracker's welcome,
 * may still be queued behind it, and must not miss a timeout. So the tick is postponed once by the timer's lateness, up
 * to `MAX_DELAY_MS`.
 */
const LATE_MS = 10;
const MAX_DELAY_MS = 50;
/** A timer this late was throttled by the browser, as in hidden pages. Another one would be too. */
const THROTTLED_MS = 500;
/** How long a page counts as busy after a late timer. */
const BUSY_MS = second;
/** A hidden page's timers fire once a second, and a busy page's fire late. Only a sleep takes longer. */
const SLEPT_MS = 3 * second;

/** For an engine in a worker: calls back after a round trip to the page, so that a busy page delays the timer too. */
export type AfterPage = (then: () => void) => void;

/** Runs an engine: one input at a time, then its effects in order, and a tick whenever the engine asks for one. */
export class EngineRunner {
  readonly #engine: Engine;
  readonly #perform: (effect: Effect) => void;
  readonly #now: () => number;
  readonly #afterPage: AfterPage;
  readonly #onCrash: ((error: unknown) => void) | undefined;
  readonly #queue: Input[] = [];
  readonly #onOnline = (): void => this.input({ type: "woke" });
  #isRunning = false;
  #isStopped = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  #busyUntil = 0;
  /** The last check for a sleep, by `now` and by the wall clock. */
  #checked: { readonly at: number; readonly date: number };

  constructor(parts: {
    readonly engine: Engine;
    readonly perform: (effect: Effect) => void;
    readonly now: () => number;
    readonly afterPage?: AfterPage | undefined;
    /** Gets the exception of a step or an effect, after which the runner is stopped. Without it, `input` throws. */
    readonly onCrash?: ((error: unknown) => void) | undefined;
  }) {
    this.#onCrash = parts.onCrash;
    this.#afterPage = parts.afterPage ?? ((then) => then());
    this.#engine = parts.engine;
    this.#perform = parts.perform;
    this.#now = parts.now;
    this.#checked = { at: parts.now(), date: Date.now() };
    globalThis.addEventListener?.("online", this.#onOnline);
  }

  /**
   * Steps the engine with an input. An input caused by an effect waits for the remaining effects of the current step.
   */
  readonly input = (input: Input): void => {
    if (this.#isStopped) return;
    // The engine must learn of a sleep first, or it would time out its peers.
    if (!this.#isRunning && this.#hasSlept() && input.type !== "woke") this.#queue.push({ type: "woke" });
    this.#queue.push(input);
    if (this.#isRunning) return;
    this.#isRunning = true;
    try {
      for (let next = this.#queue.shift(); next && !this.#isStopped; next = this.#queue.shift()) {
        for (const effect of this.#engine.step(next, this.#now())) {
          // An event's listener may have called `destroy`.
          if (this.#isStopped) break;
          this.#perform(effect);
        }
        if (this.#hasSlept(0)) this.#queue.unshift({ type: "woke" });
      }
    } catch (error) {
      if (!this.#onCrash) throw error;
      this.stop();
      this.#onCrash(error);
    } finally {
      this.#isRunning = false;
    }
    this.#schedule();
  };

  /** True while the page's CPU is saturated, as late timers show. */
  get isBusy(): boolean {
    return this.#now() < this.#busyUntil;
  }

  stop(): void {
    this.#isStopped = true;
    globalThis.removeEventListener?.("online", this.#onOnline);
    clearTimeout(this.#timer);
  }

  /**
   * True once after the machine has slept or the browser has frozen the page. Either the timer is overdue then, or `now`
   * has stopped while the wall clock ran. `idleUntil` is 0 after a step, which waits for no timer.
   */
  #hasSlept(idleUntil = this.#timerAt): boolean {
    const { at, date } = this.#checked;
    this.#checked = { at: this.#now(), date: Date.now() };
    const awakeMs = Math.max(0, Math.min(this.#checked.at, idleUntil) - at);
    return this.#checked.date - date - awakeMs > SLEPT_MS;
  }

  /** An earlier timer is kept, and sets the next one when it fires. A new timer for each input would cost too much. */
  #schedule(): void {
    const { wakeAt } = this.#engine;
    if (this.#isStopped || wakeAt >= this.#timerAt) return;
    this.#setTimer(Math.min(MAX_TIMER_MS, Math.max(0, Math.ceil(wakeAt - this.#now()))), LATE_MS);
  }

  /** If the timer is later than `toleratedMs`, the tick is postponed. */
  #setTimer(delayMs: number, toleratedMs: number): void {
    clearTimeout(this.#timer);
    this.#timerAt = this.#now() + delayMs;
    const onTime = () => {
      // Stopped or reset during the round trip to the page.
      if (this.#isStopped || timer !== this.#timer) return;
      const lateMs = this.#now() - this.#timerAt;
      if (lateMs > LATE_MS && lateMs < THROTTLED_MS) this.#busyUntil = this.#now() + BUSY_MS;
      if (lateMs > toleratedMs && lateMs < THROTTLED_MS)
        return this.#setTimer(Math.min(lateMs, MAX_DELAY_MS), THROTTLED_MS);
      const hasSlept = this.#hasSlept();
      this.#timerAt = Number.POSITIVE_INFINITY;
      if (hasSlept) this.input({ type: "woke" });
      else if (this.#engine.wakeAt <= this.#now()) this.input({ type: "tick" });
      else this.#schedule();
    };
    const timer = setTimeout(() => this.#afterPage(onTime), delayMs);
    this.#timer = timer;
  }
}

type EffectOf<Type extends Effect["type"]> = Extract<Effect, { readonly type: Type }>;

/** Bytes for a want. `parts` holds them if they were read ahead. */
export type Delivery = EffectOf<"deliver"> & { readonly parts?: readonly Uint8Array[] };

/** The effects that need the page, wherever the engine runs. */
export type PageEffect =
  | Delivery
  | EffectOf<
      | "announce"
      | "leave"
      | "introduce"
      | "check-tracker"
      | "fetch-origin"
      | "cancel-origin"
      | "want-failed"
      | "event"
    >;

/** Only a private content needs `stored`. */
type Pieces = Pick<VerifiedPieces, "verify" | "keep" | "read"> & Partial<Pick<VerifiedPieces, "stored">>;

/** How long requests wait for a busy store to say whether it has their pieces. */
const FIND_STORED_MS = 100;

/** Performs the effects that handle bytes, on the engine's own thread. */
interface BesideEngine {
  readonly input: (input: Input) => void;
  /** Undefined for a content that was removed. */
  readonly piecesOf: (content: ContentId) => Pieces | undefined;
  readonly connections: PeerConnections;
}

/** Performs the other effects, in the page. */
export interface InPage {
  /** Undefined where no content has an origin. */
  readonly origin?: {
    start(effect: EffectOf<"fetch-origin">): void;
    cancel(fetch: OriginFetchId): void;
  };
  readonly tracker: Tracker;
  readonly streams: {
    get(want: WantId): { deliver(ready: Delivery): void; fail(error: unknown): void } | undefined;
  };
  readonly onEvent: (event: EngineEvent) => void;
}

/** Dispatches each effect; results come back as inputs. */
export function performBesideEngine(
  { input, piecesOf, connections }: BesideEngine,
  inPage: (effect: PageEffect) => void,
): (effect: Effect) => void {
  const verify = async ({ content, piece, parts }: EffectOf<"verify">) => {
    const data = await piecesOf(content)?.verify(piece, parts);
    input(data ? { type: "verified", content, piece, data } : { type: "corrupt", content, piece });
  };
  const findStored = async ({ content, run }: EffectOf<"find-stored">) => {
    const report = (pieces: readonly number[] = []) => input({ type: "stored", content, run, pieces });
    const timer = setTimeout(() => report(), FIND_STORED_MS);
    const pieces = await piecesOf(content)
      ?.stored?.(run)
      .catch(() => undefined);
    clearTimeout(timer);
    report(pieces);
  };
  const gzipCache = new GzipCache();
  const read = async ({ read, compress, content, piece, offset, length }: EffectOf<"read">) => {
    const bytes = await piecesOf(content)?.read(piece);
    const data = bytes?.subarray(offset, offset + length);
    const gzipped =
      compress && data && (await gzipCache.get(`${content} ${piece} ${offset} ${length}`, data));
    input({ type: "read", read, data, ...(gzipped && { gzipped }) });
  };
  return (effect) => {
    switch (effect.type) {
      case "introduced":
        return connections.introduced(effect);
      case "dial":
        return connections.dial(effect.peer, effect.content);
      case "accept":
        return connections.accept(effect.peer);
      case "refuse":
        return connections.refuse(effect.peer);
      case "disconnect":
        return connections.disconnect(effect.peer);
      case "send":
        return connections.send(effect.peer, effect.frame);
      case "verify":
        return void verify(effect);
      case "find-stored":
        return void findStored(effect);
      case "store":
        if (effect.data instanceof Uint8Array) piecesOf(effect.content)?.keep(effect.piece, effect.data);
        return;
      case "read":
        return void read(effect);
      default:
        return inPage(effect);
    }
  };
}

export function performInPage({ origin, tracker, streams, onEvent }: InPage): (effect: PageEffect) => void {
  return (effect) => {
    switch (effect.type) {
      case "announce":
        return tracker.announce(effect.content, effect);
      case "leave":
        return tracker.leave(effect.content);
      case "introduce":
        return tracker.introduce(effect);
      case "check-tracker":
        return tracker.check?.();
      case "fetch-origin":
        return origin?.start(effect);
      case "cancel-origin":
        return origin?.cancel(effect.fetch);
      case "deliver":
        return streams.get(effect.want)?.deliver(effect);
      case "want-failed":
        return streams.get(effect.want)?.fail(effect.error);
      case "event":
        return onEvent(effect.event);
    }
  };
}

/** Turns the tracker's events into inputs of the engine. */
export function trackerInputs(parts: {
  readonly input: (input: Input) => void;
  readonly connections: Pick<PeerConnections, "dialFailed">;
  readonly onState: (state: TrackerStatus) => void;
  readonly onRefused: (error: RivuletError) => void;
  /** The discovery timeout for connecting to the tracker. */
  readonly timeoutMs: number;
}): TrackerListener {
  const { input, connections, onState, onRefused, timeoutMs } = parts;
  return {
    onState: (state) => {
      onState(state);
      if (state === "connecting") input({ type: "tracker", tracker: { state, timeoutMs } });
      else input({ type: "tracker", tracker: { state: state === "off" ? "down" : state } });
    },
    // A page that does not wait for the tracker's socket does not wait for its welcome either.
    onReached: () => timeoutMs > 0 && input({ type: "tracker", tracker: { state: "reached" } }),
    onSiteGroup: (name) => input({ type: "site-group", name }),
    onPeers: (content, candidates, intervalMs, members) =>
      input({ type: "candidates", content, candidates, intervalMs, members }),
    onIntroduction: (message) => input({ ...message, type: "introduced" }),
    onUnknownPeer: (peer, dial) => connections.dialFailed(peer, dial),
    onRefused,
  };
}
