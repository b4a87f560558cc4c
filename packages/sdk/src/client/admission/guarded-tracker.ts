import { toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { type ContentId, parseContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import type { Announcement } from "../../engine/io.ts";
import type { Hasher, Tracker, TrackerEvents } from "../../engine/ports.ts";
import type { Token } from "../../platform/tracker/connection.ts";
import type { ErrorMessage, UnreachableCause } from "../../protocol/signaling/index.ts";
import { MAX_TITLE_URL_LENGTH } from "../../protocol/signaling/limits.ts";
import { guardedSwarmName, type Title } from "../../protocol/signaling/vouch.ts";
import { Admissions, type AdmissionsPorts } from "./admissions.ts";
import { Expiry } from "./expiry.ts";
import type { Tokens } from "./tokens.ts";

export type OpenWithToken = (events: TrackerEvents, token: Token) => Tracker;

/** What one of the engine's swarms stands for. */
export interface SwarmTitle {
  /** The canonical URL that a token has to allow. */
  readonly url: string;
  /** The contents that such a token admits a peer to. None for a track, which many titles may have, as they do an advert. */
  readonly admits: readonly ContentId[];
}

export interface GuardedTrackerPorts extends Pick<AdmissionsPorts, "isConnected" | "admit"> {
  readonly open: OpenWithToken;
  readonly tokens: Tokens;
  readonly sha256: Hasher;
  /** Undefined for a swarm that is not to be joined, such as a file swarm. */
  readonly titleOf: (swarm: ContentId) => SwarmTitle | undefined;
}

interface Guarded {
  /** The id at the server. */
  readonly id: ContentId;
  readonly title: Title;
  isJoined: boolean;
  /** What the next refusal leads to. A title that was allowed before is one that the viewer has left, or has lost. */
  onRefusal: "renew" | "report" | "renew-if-played" | "ignore";
}

const UNJOINED_INTERVAL_MS = 10 * minute;
/** The peer reconnects with its next token this early, so that neighbours can extend its admission in time. */
const RENEW_AHEAD_MS = minute;

/**
 * The tracker of a peer that shares only with admitted viewers. It joins the guarded twin of each of the engine's swarms,
 * and has the server vouch for each peer. It joins nothing on a server that checks no tokens.
 */
export class GuardedTracker implements Tracker {
  readonly #ports: GuardedTrackerPorts;
  readonly #events: TrackerEvents;
  readonly #admissions: Admissions;
  /** Both by the engine's ids. */
  readonly #announced = new Map<ContentId, Announcement>();
  readonly #guarded = new Map<ContentId, Guarded>();
  #server: Tracker;
  #token: string | undefined;
  #renewal: ReturnType<typeof setTimeout> | undefined;
  /** The connection that has been given all announces. */
  #informed: Tracker | undefined;
  #isUp = false;
  #isClosed = false;

  constructor(ports: GuardedTrackerPorts, events: TrackerEvents) {
    this.#ports = ports;
    this.#events = events;
    this.#admissions = new Admissions({
      ...ports,
      vouch: (peer) => this.#informed?.vouch?.(peer),
      contents: () =>
        [...this.#guarded.values()].flatMap((guarded) => (guarded.isJoined ? this.#admitsOf(guarded) : [])),
    });
    this.#server = this.#connect();
  }

  announce(swarm: ContentId, announcement: Announcement): void {
    this.#announced.set(swarm, announcement);
    // A canonical URL depends on the server's welcome.
    if (!this.#informed) return;
    const guarded = this.#guarded.get(swarm);
    if (guarded) this.#informed.announce(guarded.id, { ...announcement, title: guarded.title });
    else void this.#guard(swarm);
  }

  leave(swarm: ContentId): void {
    const guarded = this.#guarded.get(swarm);
    this.#announced.delete(swarm);
    this.#guarded.delete(swarm);
    if (guarded) this.#informed?.leave(guarded.id);
  }

  introduce(message: Parameters<Tracker["introduce"]>[0]): void {
    const guarded = this.#guarded.get(message.content);
    if (!guarded || !this.#informed) return;
    const { signal, to } = message;
    this.#informed.introduce({ ...message, content: guarded.id });
    if ("type" in signal && (signal.type === "offer" || signal.type === "answer"))
      this.#admissions.dialling(to);
  }

  /** Call when a swarm that is joined already admits to another content. */
  review(): void {
    this.#admissions.reviewAll();
  }

  /** A player has requested a segment of a content. With a token for each title, one that it returns to needs its own again. */
  played(content: ContentId): void {
    for (const [swarm, guarded] of this.#guarded) {
      if (guarded.isJoined || guarded.onRefusal !== "renew-if-played") continue;
      const announcement = this.#announced.get(swarm);
      if (!announcement || !this.#admitsOf(guarded).includes(content)) continue;
      guarded.onRefusal = "renew";
      this.announce(swarm, announcement);
    }
  }

  check(): void {
    this.#admissions.reviewAll();
    this.#server.check?.();
  }

  reportUnreachable(cause: UnreachableCause): void {
    this.#informed?.reportUnreachable?.(cause);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#renewal);
    this.#informed = undefined;
    this.#server.close();
    this.#admissions.close();
  }

  /** `first`: a token that was just fetched. Each reconnect gets a fresh one. */
  #connect(first?: string): Tracker {
    const events = this.#events;
    const listener: TrackerEvents = {
      ...events,
      onGuard: (guard) => (guard ? this.#renewBefore(new Expiry(guard.expiresInMs)) : this.#giveUp()),
      onUp: () => this.#onUp(),
      onDown: () => {
        this.#isUp = false;
        events.onDown();
      },
      onPeers: (id, ...response) => {
        const guarded = this.#find(id);
        if (!guarded) return;
        const isNew = !guarded.isJoined;
        guarded.isJoined = true;
        guarded.onRefusal = "renew-if-played";
        if (isNew && this.#admitsOf(guarded).length > 0) this.#admissions.reviewAll();
        events.onPeers(guarded.title.content, ...response);
      },
      onIntroduction: (message) => {
        const guarded = this.#find(message.content);
        if (guarded) events.onIntroduction({ ...message, content: guarded.title.content });
      },
      onVouched: ({ peer, swarms, expiresInMs }) =>
        this.#admissions.vouched(
          peer,
          swarms.flatMap((id) => this.#admitsOf(this.#find(id))),
          expiresInMs,
        ),
      onRefused: (error) => void this.#onRefused(error),
    };
    return this.#ports.open(listener, async () => {
      const token = first ?? this.#ports.tokens.fresh();
      first = undefined;
      this.#token = await token;
      return this.#token;
    });
  }

  /** Connects again if the page has another token. Resolves with whether it has. */
  async #renew(): Promise<boolean> {
    const token = await this.#ports.tokens.fresh().catch(() => undefined);
    if (!token || token === this.#token || this.#isClosed) return false;
    clearTimeout(this.#renewal);
    this.#token = token;
    this.#server.close();
    this.#server = this.#connect(token);
    return true;
  }

  #renewBefore(expiry: Expiry): void {
    clearTimeout(this.#renewal);
    const timer = setTimeout(async () => {
      const isRenewed = await this.#renew();
      if (!isRenewed && !this.#isClosed && this.#renewal === timer && expiry.leftMs > 0)
        this.#renewBefore(expiry);
    }, expiry.retryInMs(RENEW_AHEAD_MS));
    this.#renewal = timer;
  }

  /** A renewed connection knows no announces, and comes up without an `onDown`. */
  #onUp(): void {
    if (this.#informed !== this.#server) {
      this.#informed = this.#server;
      for (const [swarm, announcement] of [...this.#announced]) this.announce(swarm, announcement);
    }
    this.#admissions.reviewAll();
    if (this.#isUp) return;
    this.#isUp = true;
    this.#events.onUp();
  }

  #giveUp(): void {
    this.close();
    const message =
      "Nothing is shared: video behind a login needs a signaling server that checks tokens. " +
      "Start it with --token-secret-file or --token-jwks.";
    this.#events.onRefused(new RivuletError("guard-unavailable", message));
    this.#events.onDown();
  }

  /** A site that issues a token for each title has another one after a change of source. */
  async #onRefused(error: RivuletError): Promise<void> {
    const { code, about } = (error.cause ?? {}) as Partial<ErrorMessage>;
    const guarded = code === "content-not-allowed" && about?.content && this.#find(about.content);
    if (!guarded) return this.#events.onRefused(error);
    guarded.isJoined = false;
    this.#events.onPeers(guarded.title.content, [], UNJOINED_INTERVAL_MS);
    const renews = guarded.onRefusal === "renew";
    if (this.#admitsOf(guarded).length === 0 || !(renews || guarded.onRefusal === "report")) return;
    // Further announces under the old token may be on their way.
    guarded.onRefusal = "ignore";
    if (renews && (await this.#renew())) guarded.onRefusal = "report";
    else this.#events.onRefused(error);
  }

  async #guard(content: ContentId): Promise<void> {
    const { url } = this.#ports.titleOf(content) ?? {};
    if (url === undefined || url.length > MAX_TITLE_URL_LENGTH)
      return this.#events.onPeers(content, [], UNJOINED_INTERVAL_MS);
    const title = { content, url };
    const digest = await this.#ports.sha256(new TextEncoder().encode(guardedSwarmName(title)));
    // The swarm may have been left, or announced again, meanwhile.
    const announcement = this.#announced.get(content);
    if (!announcement || this.#guarded.has(content)) return;
    const id = parseContentId(toHex(digest));
    this.#guarded.set(content, { id, title, isJoined: false, onRefusal: "renew" });
    this.announce(content, announcement);
  }

  #admitsOf(guarded: Guarded | undefined): readonly ContentId[] {
    return (guarded && this.#ports.titleOf(guarded.title.content)?.admits) ?? [];
  }

  #find(id: ContentId): Guarded | undefined {
    return [...this.#guarded.values()].find((guarded) => guarded.id === id);
  }
}
