import { KIB } from "../../base/bytes.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { limiter, type TokenBucket, tryTake } from "../../base/rates.ts";
import { minute, second } from "../../base/time.ts";
import type { ExchangedPeer, PeersFrame } from "../../protocol/frames/peers.ts";
import { MAX_EXCHANGED_PEERS } from "../../protocol/limits.ts";
import type { EngineOptions } from "../options.ts";

/** The minimum interval between two evictions, so that an attacker cannot replace all our connections. */
const EVICT_EVERY_MS = 2 * second;

/** The schedule of outgoing gossip, and the rate limits of incoming gossip. It never sends anything itself. */
export class Gossip {
  readonly #options: EngineOptions;
  readonly #neighbours = new Map<PeerId, GossipPeer>();
  #evictedAt = Number.NEGATIVE_INFINITY;
  /** When the first `peers` frames are due, and when the next one may be. */
  settledAt = 0;
  exchangeAt = Number.POSITIVE_INFINITY;
  /** When the whole roster is sent next. */
  rosterAt = 0;
  /** When new roster members are next sent, and when they or the whole roster were last sent. */
  deltaAt = Number.POSITIVE_INFINITY;
  deltaSentAt = Number.NEGATIVE_INFINITY;

  constructor(options: EngineOptions) {
    this.#options = options;
  }

  of(peer: PeerId, now: number): GossipPeer {
    const one = this.#neighbours.get(peer) ?? new GossipPeer(this.#options, now);
    this.#neighbours.set(peer, one);
    return one;
  }

  /** How many other peers this neighbour says it is connected to. */
  degree(peer: PeerId): number {
    return this.#neighbours.get(peer)?.degree ?? 0;
  }

  /** True if a connection may be evicted for a newcomer now. */
  mayEvict(now: number): boolean {
    if (now < this.#evictedAt + EVICT_EVERY_MS) return false;
    this.#evictedAt = now;
    return true;
  }

  /** A neighbour opened a content, so its peer exchange is due immediately. */
  opened(): void {
    this.exchangeAt = Number.NEGATIVE_INFINITY;
  }

  forget(content: ContentId): void {
    for (const neighbour of this.#neighbours.values()) neighbour.forget(content);
  }

  ended(peer: PeerId): void {
    this.#neighbours.delete(peer);
  }
}

/** Whether a message is within its rate limit. Excess is ignored, and only a flood is an offence. */
type RateLimitResult = "yes" | "no" | "flood";

/** A peer with this many connections has enough, so further ones are not counted. */
const MAX_DEGREE = 50;

/** The peer exchange state of one neighbour and one content. */
interface Exchange {
  /** The peers that we sent, and whether each was complete. */
  readonly sent: Map<PeerId, boolean>;
  sentAt: number;
  /** The peers that it says it is connected to. */
  readonly others: Set<PeerId>;
  readonly limit: TokenBucket;
}

/** One neighbour: what we sent it, and its rate limits. */
class GossipPeer {
  readonly #everyMs: number;
  readonly #exchanges = new Map<ContentId, Exchange>();
  readonly #messages: TokenBucket;
  readonly #bytes: TokenBucket;
  readonly #rosters: TokenBucket;
  readonly #floods: TokenBucket;

  constructor(options: { readonly exchangeEveryMs: number }, now: number) {
    this.#everyMs = options.exchangeEveryMs;
    // A dial takes about a dozen messages of 200 bytes and an offer of 2,000. A newcomer makes six dials concurrently.
    this.#messages = limiter(200, second / 20, now);
    this.#bytes = limiter(256 * KIB, second / (16 * KIB), now);
    this.#rosters = limiter(20, second / 4, now);
    this.#floods = limiter(200, second / 20, now);
  }

  get degree(): number {
    let most = 0;
    for (const { others } of this.#exchanges.values()) most = Math.max(most, others.size);
    return most;
  }

  mayIntroduce(bytes: number, now: number): RateLimitResult {
    return tryTake(this.#messages, 1, now) && tryTake(this.#bytes, bytes, now) ? "yes" : this.#excess(now);
  }

  mayRoster(now: number): RateLimitResult {
    return tryTake(this.#rosters, 1, now) ? "yes" : this.#excess(now);
  }

  mayExchange(content: ContentId, now: number): boolean {
    return tryTake(this.#exchange(content, now).limit, 1, now);
  }

  /** The neighbour reported which peers it is and is no longer connected to. */
  receive(content: ContentId, { added, dropped }: Pick<PeersFrame, "added" | "dropped">): void {
    const others = this.#exchanges.get(content)?.others;
    for (const { peer } of added) if (others && others.size < MAX_DEGREE) others.add(peer);
    for (const peer of dropped) others?.delete(peer);
  }

  exchangeDueAt(content: ContentId): number {
    const exchange = this.#exchanges.get(content);
    return exchange ? exchange.sentAt + this.#everyMs : Number.NEGATIVE_INFINITY;
  }

  /** What changed since the last call. The caller sends it. */
  changes(
    content: ContentId,
    live: readonly ExchangedPeer[],
    now: number,
  ): { readonly added: ExchangedPeer[]; readonly dropped: PeerId[] } {
    const exchange = this.#exchange(content, now);
    exchange.sentAt = now;
    const { sent } = exchange;
    const added = live
      .filter(({ peer, complete }) => sent.get(peer) !== complete)
      .slice(0, MAX_EXCHANGED_PEERS);
    const here = new Set(live.map(({ peer }) => peer));
    const dropped = [...sent.keys()].filter((peer) => !here.has(peer)).slice(0, MAX_EXCHANGED_PEERS);
    for (const { peer, complete } of added) sent.set(peer, complete);
    for (const peer of dropped) sent.delete(peer);
    return { added, dropped };
  }

  forget(content: ContentId): void {
    this.#exchanges.delete(content);
  }

  #exchange(content: ContentId, now: number): Exchange {
    let exchange = this.#exchanges.get(content);
    if (!exchange) {
      // Two may arrive together after congestion. The clocks of honest peers differ by less than a fifth.
      const limit = limiter(2, Math.min(this.#everyMs, minute) * 0.8, now);
      exchange = { sent: new Map(), sentAt: Number.NEGATIVE_INFINITY, others: new Set(), limit };
      this.#exchanges.set(content, exchange);
    }
    return exchange;
  }

  #excess(now: number): RateLimitResult {
    return tryTake(this.#floods, 1, now) ? "no" : "flood";
  }
}
