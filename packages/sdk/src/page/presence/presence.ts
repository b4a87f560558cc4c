import { attempt } from "../../base/attempt.ts";
import { Emitter } from "../../base/emitter.ts";
import type { ContentId } from "../../base/ids.ts";
import { minute, second } from "../../base/time.ts";
import { BusyTime } from "../../client/bandwidth/busy-time.ts";
import { Headroom, type MeasuredSegment } from "../../client/bandwidth/headroom.ts";
import { SendingRate } from "../../client/bandwidth/sending-rate.ts";
import { mayStore } from "../../client/may-store.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageStorage } from "../../client/page-storage.ts";
import { isVideoSegment } from "../../client/playback.ts";
import { CohortAssignment } from "../../client/policy/cohort.ts";
import { uploadLimits } from "../../client/policy/upload-limits.ts";
import { isOffer, REFUSE } from "../../engine/signals.ts";
import { browserConditions, type Conditions } from "../../platform/conditions.ts";
import { createIdentity, type Identity, randomBytes, sha256 } from "../../platform/crypto.ts";
import { isTv } from "../../platform/device.ts";
import { FINAL_ERRORS, socketUrl } from "../../platform/tracker/connection.ts";
import type { CauseName } from "../../protocol/advice/causes.ts";
import type {
  ClientMessage,
  ErrorMessage,
  ServerMessage,
  WelcomeMessage,
} from "../../protocol/signaling/index.ts";
import { type IntroducedMessage, PROBE } from "../../protocol/signaling/introduce.ts";
import { SIGNAL_VERSION } from "../../protocol/signaling/limits.ts";
import type { PeersMessage } from "../../protocol/signaling/peers.ts";
import { OPEN_POLICY } from "../../protocol/signaling/policy.ts";
import type { VisitGroup } from "../../protocol/signaling/report.ts";
import type { BlockingCause } from "../blocking-cause.ts";
import { isFastEnough } from "./tv-speed.ts";

const OPEN: typeof WebSocket.OPEN = 1;
const WANTED_PEERS = 16;
const MAX_SWARMS = 24;
/** As many as an engine has for the files that it uses. */
const MAX_FILE_SWARMS = 4;
const MAX_QUEUED = 256;
/** Repeated announces show a dead socket, and find peers for a page that the server lists to nobody. */
const ANNOUNCE_EVERY_MS = minute;
const MIN_RECONNECT_MS = second / 2;
const MAX_RECONNECT_MS = 20 * second;

/** After a refusal that would only be repeated. */
const REFUSED_RECONNECT_MS = 2 * minute;

/** What a waiting page tells its visit. */
export interface WaitingEvents {
  /** There is a peer, another tab has an engine, or only an engine can keep a file. */
  wake(): void;
  /** The player has nothing to spare, so an earlier `wake` no longer holds. */
  rest?(): void;
  explain(cause: BlockingCause): void;
  /** The page wants no peer, but wakes for one that wants it. */
  isIdle?(): boolean;
  /** It has a download that peers could take over. */
  needPeers?(): void;
}

/** For a page that cannot use peers, and connects only to report. */
export interface OriginOnly {
  readonly cause: CauseName;
  /** See `HelloMessage`. The page needs no peer id. */
  readonly secret: string;
}

interface PresenceEvents {
  /** What the page offers may have changed: with a welcome, a policy, the device's conditions, a switch or `stopSeeding`, and once a minute. */
  offer: undefined;
  /** Any of the getters may have changed. */
  change: undefined;
  /** The last chance to send on this socket. */
  closing: undefined;
}

/** Keeps a page without an engine in its swarms at the signaling server, until another visitor comes. */
export class Presence extends Emitter<PresenceEvents> {
  /** The number of members of each; 0 before the server's response. */
  readonly swarms = new Map<ContentId, number>();
  /** Those that a plugin has announced for `seedWatched`. The page wants no peers there, and can do without them. */
  declare offered: ReadonlySet<ContentId> | undefined;
  /** Signals of other peers, for the engine. */
  readonly queued: IntroducedMessage[] = [];
  /** Undefined while the server is not connected. */
  declare welcome: WelcomeMessage | undefined;
  state: "connecting" | "up" | "down" | "off" = "connecting";
  /** Another tab of this browser is in one of its swarms. */
  declare hasOwnTab: boolean;
  policy = OPEN_POLICY;
  readonly headroom = new Headroom();
  /** True from a TV's first segment until it has proved fast enough. */
  declare isSlowTv: boolean | undefined;
  /** Undefined for a page that cannot use peers. */
  declare readonly identity: Promise<Identity> | undefined;
  /** Why the page cannot use peers. */
  declare readonly cause: CauseName | undefined;
  declare readonly cohort: CohortAssignment;
  /** In place of an identity. */
  readonly #secret: string;
  readonly #options: GivenOptions;
  readonly #events: WaitingEvents;
  readonly #device: Conditions;
  readonly #expiries: Record<ContentId, ReturnType<typeof setTimeout>> = {};
  /** The title that each swarm was last joined for. */
  readonly #playlists: Record<ContentId, string | undefined> = {};
  /** Also those that were left, since a refusal may arrive after that. */
  readonly #fileSwarms = new Set<ContentId>();
  readonly #originRate = new SendingRate();
  readonly #busy = new BusyTime();
  #unwatch: (() => void) | undefined;
  #refusesFiles = false;
  #socket: WebSocket | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #reconnectMs = MIN_RECONNECT_MS;
  #isAlive = false;

  constructor(options: GivenOptions, events: WaitingEvents, originOnly?: OriginOnly) {
    super();
    this.identity = originOnly ? undefined : createIdentity(sha256, randomBytes);
    this.#secret = originOnly?.secret ?? "";
    this.cause = originOnly?.cause;
    this.#options = options;
    this.#events = events;
    this.#device = browserConditions(options);
    this.cohort = new CohortAssignment({ next: Math.random }, mayStore(options) ? pageStorage : undefined);
  }

  /** `off` announces nothing, and is compared with no other group. */
  get group(): VisitGroup {
    return this.cause || this.#options.peers === false ? "off" : this.cohort.groupUnder(this.policy);
  }

  /** Whether the page would upload to a peer. */
  get seeds(): boolean {
    const facts = { device: this.#device, isBandwidthLow: this.#isLow };
    return this.#connects && this.policy.uploads && uploadLimits(this.#options, facts).length === 0;
  }

  /** The server has not said yet who is in the page's swarms. */
  get isPending(): boolean {
    return (
      this.state === "connecting" ||
      (this.#connects && this.state === "up" && [...this.swarms.values()].includes(0))
    );
  }

  async connect(): Promise<void> {
    const { signal = "", token = "" } = this.#options;
    this.release()?.close();
    if (this.#device.sharingLimit === "no-peers") return this.#setState("off");
    this.#unwatch = this.#device.onChange(() => this.announceAll());
    this.#expectMessage();
    const timer = this.#timer;
    try {
      const text = typeof token === "function" ? await token() : token;
      if (timer !== this.#timer) return;
      const socket = new WebSocket(socketUrl(signal, text));
      this.#socket = socket;
      socket.onopen = async () =>
        this.send({
          type: "hello",
          version: SIGNAL_VERSION,
          secret: this.#secret,
          ...(await this.identity),
          policy: true,
        });
      socket.onmessage = ({ data }) => this.#receive(data).catch(this.#events.wake);
      socket.onclose = () => this.#reconnect();
    } catch (cause) {
      if (timer !== this.#timer) return;
      this.#events.explain({ is: "cannot-connect", error: cause });
      this.#reconnect();
    }
  }

  /** Stops, and leaves the socket open for the caller. */
  release(): WebSocket | undefined {
    const socket = this.#socket;
    this.emit("closing", undefined);
    clearTimeout(this.#timer);
    this.#unwatch?.();
    if (socket) socket.onopen = socket.onmessage = socket.onclose = null;
    this.#socket = this.#timer = this.welcome = undefined;
    return socket;
  }

  /** Beyond the limit, the swarm that was joined least recently is left. So is one that is not joined again within `forMs`. */
  join(swarm: ContentId, forMs?: number | false, playlist?: string): void {
    const { swarms } = this;
    this.#playlists[swarm] = playlist;
    const members = swarms.get(swarm);
    swarms.delete(swarm);
    swarms.set(swarm, members ?? 0);
    if (members === undefined && this.welcome) this.#announce(swarm);
    for (const content of [...swarms.keys()].slice(0, -MAX_SWARMS)) this.#leave(content);
    clearTimeout(this.#expiries[swarm]);
    if (forMs) this.#expiries[swarm] = setTimeout(() => this.#leave(swarm), forMs);
  }

  /** As `join`, for a file swarm. Those have a limit of their own. */
  joinFile(swarm: ContentId): void {
    if (this.#refusesFiles) return;
    this.#fileSwarms.add(swarm);
    this.join(swarm);
    const joined = [...this.swarms.keys()].filter((one) => this.#fileSwarms.has(one));
    for (const content of joined.slice(0, -MAX_FILE_SWARMS)) this.#leave(content);
  }

  leaveTitle(playlist: string): void {
    for (const swarm of this.swarms.keys()) if (this.#playlists[swarm] === playlist) this.#leave(swarm);
    this.emit("offer", undefined);
  }

  #leave(content: ContentId): void {
    this.swarms.delete(content);
    if (this.welcome) this.send({ type: "leave", content });
  }

  send(message: ClientMessage): void {
    if (this.#socket?.readyState === OPEN) this.#socket.send(JSON.stringify(message));
  }

  get #connects(): boolean {
    return this.group === "peers" || this.group === "treatment";
  }

  /** The player needs all the bandwidth, or all the CPU time. */
  get #isLow(): boolean {
    return this.headroom.isLow || this.isSlowTv === true;
  }

  /** A player has loaded a segment from the origin. */
  measured(segment: MeasuredSegment, bodyMs: number): void {
    if (!isVideoSegment(segment)) return;
    const now = performance.now();
    this.#originRate.add(segment.lengthBytes, this.#busy.add(bodyMs, now));
    this.#originRate.endSample();
    const origin = this.#originRate.bytesPerSecond;
    const wasLow = this.#isLow;
    if (this.isSlowTv === undefined && isTv(navigator)) void this.#timeTv();
    const isAnnounceDue = origin > 0 && this.headroom.measured(segment, now, origin);
    if (isAnnounceDue || wasLow !== this.#isLow) this.#applyHeadroom();
  }

  async #timeTv(): Promise<void> {
    this.isSlowTv = true;
    this.isSlowTv = !(await isFastEnough());
    this.#applyHeadroom();
  }

  #applyHeadroom(): void {
    this.announceAll();
    if (!this.#isLow) return;
    this.#events.rest?.();
    for (const message of this.queued.splice(0)) this.#refuse(message);
  }

  /** That spares the other side a timeout, which it would blame on its network. */
  #refuse({ from: to, content, dial, signal }: IntroducedMessage): void {
    if (isOffer(signal)) this.send({ type: "introduce", to, content, dial, signal: REFUSE });
  }

  #announce(content: ContentId): void {
    const want = this.#connects ? WANTED_PEERS : 0;
    // The server lists a peer without free slots to nobody.
    if (want > 0 || this.group === "dry-run")
      this.send({
        type: "announce",
        content,
        want,
        complete: false,
        slowOrigin: this.headroom.blamesOrigin,
        ...(!this.seeds && { free: 0 }),
        ...(this.#fileSwarms.has(content) && { file: true }),
      });
    else if (this.swarms.get(content)) this.send({ type: "leave", content });
  }

  announceAll(): void {
    if (this.welcome) for (const swarm of this.swarms.keys()) this.#announce(swarm);
    this.emit("offer", undefined);
  }

  /** Nothing in a message reaches the page, and the engine validates what is queued. */
  async #receive(text: string): Promise<void> {
    const message: ServerMessage = JSON.parse(text);
    const { type } = message;
    this.#isAlive = true;
    if (type === "welcome") {
      this.welcome = message;
      this.#refusesFiles = false;
      this.#reconnectMs = MIN_RECONNECT_MS;
    }
    if (type === "welcome" || type === "policy") {
      this.policy = message.policy ?? OPEN_POLICY;
      this.announceAll();
      this.#setState("up");
    } else if (type === "peers") await this.#onPeers(message);
    else if (type === "introduce" && this.#connects) {
      if (this.#isLow) return this.#refuse(message);
      if (this.queued.length < MAX_QUEUED) this.queued.push(message);
      this.#events.wake();
    } else if (type === "error" && message.code !== "draining" && !message.about?.to) this.#onError(message);
  }

  #onError(message: ErrorMessage): void {
    const content = message.about?.content;
    if (content && this.offered?.has(content)) return;
    // A page can do without file swarms, which a token's `contents` and the server's limits refuse first.
    if (content && this.#fileSwarms.has(content)) {
      this.#refusesFiles = true;
      this.swarms.delete(content);
      return this.emit("change", undefined);
    }
    // The next connection requests a fresh token.
    if (this.welcome && message.code === "token-expired") return;
    if (!this.welcome && FINAL_ERRORS.has(message.code)) this.#reconnectMs = REFUSED_RECONNECT_MS;
    this.#events.explain({ is: "refused", message });
  }

  async #onPeers({ content, peers, members, originFull }: PeersMessage): Promise<void> {
    const wasLow = this.#isLow;
    this.headroom.isOriginFull = originFull;
    if (this.#isLow !== wasLow) this.#applyHeadroom();
    // This browser's other tabs are no reason to start an engine.
    const own = await heldLocks();
    if (!this.swarms.has(content)) return;
    for (const { peer: to } of peers) {
      this.hasOwnTab ||= own.includes(to);
      if (own.includes(to) || !this.#connects || this.#isLow || this.#events.isIdle?.()) continue;
      // The other page may be waiting too, and then loads its engine in parallel.
      this.send({ type: "introduce", to, content, ...PROBE });
      this.#events.wake();
    }
    this.swarms.set(content, members || 1);
    // Peers were switched off while the announce was in flight.
    if (this.group === "off") this.send({ type: "leave", content });
    this.emit("change", undefined);
  }

  #expectMessage(): void {
    this.#isAlive = false;
    this.#timer = setTimeout(() => {
      if (!this.#isAlive) return this.#reconnect();
      this.send({ type: "ping" });
      this.announceAll();
      this.#expectMessage();
    }, ANNOUNCE_EVERY_MS);
  }

  /** With jitter, so that the pages of a server that restarts do not all return simultaneously. */
  #reconnect(): void {
    this.release()?.close();
    this.#timer = setTimeout(() => this.connect(), this.#reconnectMs * (0.5 + Math.random()));
    this.#reconnectMs = Math.min(MAX_RECONNECT_MS, 1.5 * this.#reconnectMs);
    this.#setState("down");
  }

  #setState(state: Presence["state"]): void {
    this.state = state;
    this.emit("change", undefined);
  }
}

export async function heldLocks(): Promise<unknown[]> {
  const locks = await attempt(() => navigator.locks.query().catch(() => undefined));
  return locks?.held?.map(({ name }) => name) ?? [];
}
