import { KIB } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import type { Random } from "../../base/random.ts";
import { minute, second } from "../../base/time.ts";
import type { Announcement } from "../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";
import {
  type IceServer,
  MAX_PEERS_PER_REPLY,
  type ManifestServiceInfo,
  type PongMessage,
  type ReportMessage,
  type SegmentsMessage,
  type ServerMessage,
  type UnreachableCause,
  type WelcomeMessage,
} from "../../protocol/signaling/index.ts";
import { OPEN_POLICY } from "../../protocol/signaling/policy.ts";
import {
  type OpenSocket,
  refusal,
  type StartTimer,
  startTimer,
  TrackerConnection,
  type TrackerTarget,
} from "./connection.ts";
import { iceServersOf, natProbeUrls } from "./ice-servers.ts";

export interface TrackerClientOptions extends TrackerTarget {
  readonly events: TrackerEvents;
  /** Receives the STUN and TURN servers that the signaling server sends. They replace the previous ones. */
  readonly onIceServers: (servers: readonly IceServer[]) => void;
  /** Called with `onIceServers`. Undefined: the server's STUN has no second port. */
  readonly onNatProbeUrls?: (urls: readonly string[] | undefined) => void;
  /** Called with each welcome, before `onUp`. Undefined: the server has no manifest service. */
  readonly onManifestService?: (
    manifests: ManifestServiceInfo | undefined,
    follow: (ticket: string, stop?: boolean) => void,
  ) => void;
  readonly onSegments?: (message: SegmentsMessage) => void;
  /** Called with each welcome of a server that takes reports, before `onUp`. */
  readonly onReportChannel?: (channel: ReportChannel) => void;
  readonly random: Random;
  /** Default: the browser's own. */
  readonly WebSocket?: OpenSocket;
  readonly startTimer?: StartTimer;
  /** The source of `online` events. Default: the page, if there is one. */
  readonly online?: EventTarget;
  /** The longest delay before the first reconnect, ms. It doubles with each failed attempt. */
  readonly minDelayMs?: number;
}

/** One connection's way for reports. */
export interface ReportChannel {
  readonly everyMs: number;
  readonly isOpen: boolean;
  send(report: ReportMessage): void;
}

const DEFAULTS = { startTimer, minDelayMs: 0.5 * second };

const MAX_DELAY_MS = 15 * second;
/** After a refusal that would only be repeated, the next attempt waits between half of this and all of it. */
const REFUSED_DELAY_MS = 2 * minute;
const CONNECT_TIMEOUT_MS = 10 * second;
/** Signaling exchanges are dropped while more than this waits to be sent. */
const MAX_QUEUED_BYTES = 256 * KIB;
/** The first attempts wait no longer than this: at half of it on average they last as long as a server's restart. */
const QUICK_ATTEMPTS = 20;
const QUICK_DELAY_MS = 2 * second;

/** When the engine may announce a refused file swarm again. It reaches the server only on a new connection. */
const REFUSED_FILE_INTERVAL_MS = 2 * minute;

const MAX_LEFT = 64;

type State =
  | { readonly state: "waiting"; readonly stopTimer: () => void }
  | { readonly state: "connecting" | "up"; readonly connection: TrackerConnection }
  | { readonly state: "closed" };

/** Keeps a connection to the signaling server, and reconnects for ever. No event comes during the constructor. */
export class TrackerClient implements Tracker {
  readonly #options: TrackerClientOptions & typeof DEFAULTS & { readonly WebSocket: OpenSocket };
  readonly #online: EventTarget | undefined;
  readonly #announced = new Map<ContentId, Announcement>();
  /** The swarms that were left last. */
  readonly #left = new Set<ContentId>();
  #state: State;
  /** The server has refused a file swarm on this connection, so no further one is tried. */
  #refusesFiles = false;
  /** `onDown` was called, and `onUp` not since. */
  #isReportedDown = false;
  /** The longest that the next attempt after a loss may wait, ms. */
  #maxDelayMs: number;
  #quickAttemptsLeft = QUICK_ATTEMPTS;

  /** @throws RivuletError `unsupported-browser` where there is no WebSocket and none was given. */
  constructor(options: TrackerClientOptions) {
    const WebSocket = options.WebSocket ?? globalThis.WebSocket;
    if (!WebSocket)
      throw new RivuletError("unsupported-browser", "WebSocket is not available in this environment.");
    this.#options = { ...DEFAULTS, ...options, WebSocket };
    this.#online = options.online ?? (typeof addEventListener === "function" ? globalThis : undefined);
    this.#online?.addEventListener("online", this.check);
    this.#maxDelayMs = this.#options.minDelayMs;
    this.#state = this.#connectIn(0);
  }

  announce(content: ContentId, { isMeeting: _, ...announcement }: Announcement): void {
    const capped = { ...announcement, want: Math.min(announcement.want, MAX_PEERS_PER_REPLY) };
    if (announcement.file && this.#refusesFiles && !this.#announced.has(content))
      return this.#options.events.onPeers(content, [], REFUSED_FILE_INTERVAL_MS);
    this.#announced.set(content, capped);
    if (this.#state.state === "up") this.#state.connection.send({ ...capped, type: "announce", content });
  }

  leave(content: ContentId): void {
    const wasAnnounced = this.#announced.delete(content);
    if (wasAnnounced) dropOldest(this.#left.add(content), MAX_LEFT);
    if (wasAnnounced && this.#state.state === "up") this.#state.connection.send({ type: "leave", content });
  }

  introduce({ to, content, dial, signal }: Parameters<Tracker["introduce"]>[0]): void {
    if (this.#state.state !== "up" || this.#state.connection.queuedBytes > MAX_QUEUED_BYTES) return;
    try {
      this.#state.connection.send({ type: "introduce", to, content, dial, signal: { ...signal } });
    } catch (error) {
      if (!(error instanceof RivuletError)) throw error;
      this.#options.events.onRefused(error);
    }
  }

  vouch(peer: PeerId): void {
    if (this.#state.state === "up") this.#state.connection.send({ type: "vouch", peer });
  }

  reportUnreachable(unreachable: UnreachableCause): void {
    if (this.#state.state === "up") this.#state.connection.send({ type: "ping", unreachable });
  }

  /** Runs also when the browser is online again: that may be another network, on which the old connection is dead. */
  readonly check = (): void => {
    if (this.#state.state === "up") this.#state.connection.check();
    if (this.#state.state !== "waiting") return;
    this.#state.stopTimer();
    this.#connect();
  };

  close(): void {
    const before = this.#state;
    this.#state = { state: "closed" };
    this.#online?.removeEventListener("online", this.check);
    this.#announced.clear();
    if (before.state === "waiting") before.stopTimer();
    else if (before.state !== "closed") before.connection.close();
  }

  #connectIn(delayMs: number): State {
    return { state: "waiting", stopTimer: this.#options.startTimer(() => this.#connect(), delayMs) };
  }

  #connect(): void {
    const { events } = this.#options;
    const connection = new TrackerConnection({
      ...this.#options,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      followsPolicy: events.onPolicy !== undefined,
      events: {
        onReached: () => events.onReached(),
        onWelcome: ({ manifests, guard, policy = OPEN_POLICY, reportMs }) => {
          this.#options.onManifestService?.(manifests, (ticket, stop) => {
            if (connection.isUp) connection.send({ type: "follow", ticket, stop });
          });
          events.onGuard?.(guard);
          events.onPolicy?.(policy);
          if (reportMs) this.#options.onReportChannel?.(reportChannel(connection, reportMs));
          // The callbacks may have closed this client.
          if (this.#state.state !== "closed") this.#up(connection);
        },
        onMessage: (message) => this.#receive(message),
        onMalformed: (error) => events.onRefused(error),
        onEnd: (refused) => this.#down(refused),
      },
    });
    this.#state = { state: "connecting", connection };
  }

  #up(connection: TrackerConnection): void {
    this.#state = { state: "up", connection };
    this.#isReportedDown = false;
    this.#maxDelayMs = this.#options.minDelayMs;
    this.#quickAttemptsLeft = QUICK_ATTEMPTS;
    this.#refusesFiles = false;
    // File swarms come last, so that they cannot use up the server's limits.
    const announced = [...this.#announced].sort(([, a], [, b]) => Number(!!a.file) - Number(!!b.file));
    // It holds for all swarms, and the first announce without it would put the peer back in the group that it left.
    const alone = announced.some(([, announcement]) => announcement.alone);
    for (const [content, announcement] of announced)
      connection.send({ ...announcement, ...(alone && { alone }), type: "announce", content });
    this.#options.events.onUp();
  }

  /**
   * Exponential back-off with full jitter ("Exponential Backoff and Jitter", AWS Architecture Blog, 2015), so that the
   * clients of a server that comes back do not all reconnect simultaneously. The first attempts stay quick, because a restart
   * takes seconds and newcomers wait for it.
   */
  #down(refused: RivuletError | undefined): void {
    const { events, random } = this.#options;
    const jitter = random.next();
    this.#state = this.#connectIn(refused ? REFUSED_DELAY_MS * (1 - jitter / 2) : this.#maxDelayMs * jitter);
    if (refused) events.onRefused(refused);
    else {
      const limitMs = --this.#quickAttemptsLeft > 0 ? QUICK_DELAY_MS : MAX_DELAY_MS;
      this.#maxDelayMs = Math.min(limitMs, 2 * this.#maxDelayMs);
    }
    if (this.#isReportedDown) return;
    this.#isReportedDown = true;
    // `onRefused` may have closed this client.
    if (this.#state.state !== "closed") events.onDown();
  }

  #receive(message: Exclude<ServerMessage, WelcomeMessage | PongMessage>): void {
    const { events, onIceServers, url } = this.#options;
    if (message.type === "ice") {
      onIceServers(iceServersOf(message.ice, url));
      return this.#options.onNatProbeUrls?.(natProbeUrls(message.ice, url));
    }
    if (message.type === "introduce") return events.onIntroduction(message);
    if (message.type === "policy") return events.onPolicy?.(message.policy);
    if (message.type === "vouched") return events.onVouched?.(message);
    if (message.type === "segments") return this.#options.onSegments?.(message);
    if (message.type === "peers") {
      const { content, peers, intervalMs, members, siteGroup } = message;
      events.onSiteGroup?.(siteGroup);
      events.onOriginFull?.(message.originFull === true);
      // The response to an announce may arrive after a leave was sent.
      if (this.#announced.has(content)) events.onPeers(content, peers, intervalMs, members);
      return;
    }
    const { content, to, dial } = message.about ?? {};
    // A refusal, too, may arrive after a leave was sent.
    const hasLeft = content !== undefined && this.#left.has(content) && !this.#announced.has(content);
    // A token allows guarded swarms one by one, so such a refusal says nothing about other file swarms.
    const isOfTitle =
      content && this.#announced.get(content)?.title && message.code === "content-not-allowed";
    if (to && dial && (message.code === "unknown-peer" || hasLeft)) events.onUnknownPeer(to, dial);
    else if (content && this.#announced.get(content)?.file && !isOfTitle) {
      // Watched titles have limits of their own.
      this.#refusesFiles ||= !this.#announced.get(content)?.watched;
      this.#announced.delete(content);
      events.onPeers(content, [], REFUSED_FILE_INTERVAL_MS);
    } else if (!hasLeft) events.onRefused(refusal(message));
  }
}

function reportChannel(connection: TrackerConnection, everyMs: number): ReportChannel {
  return {
    everyMs,
    get isOpen() {
      return connection.isUp;
    },
    send: (report) => connection.send(report),
  };
}
