import { dropOldest } from "../../base/drop-oldest.ts";
import type { ContentId, DialId, PeerId } from "../../base/ids.ts";
import { type Random, shuffle } from "../../base/random.ts";
import { second } from "../../base/time.ts";
import type { Candidate } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import type { OfferClaims } from "../signals.ts";

/** A connection attempt in progress. */
interface Dial {
  readonly since: number;
  readonly content: ContentId;
  /** We made the offer, not the peer. */
  readonly ours: boolean;
  /** It uses one of the slots for nearby peers. */
  readonly near: boolean;
  /** The dialler takes the other for a source of the video that it plays. */
  readonly plays: boolean;
  /** The neighbour that relays its signaling; undefined for the tracker, or if not known yet. */
  via: PeerId | undefined;
}

/** A peer that offers us a connection. */
interface OfferSource extends OfferClaims {
  readonly peer: PeerId;
  readonly content: ContentId;
  /** The neighbour that relayed the offer; undefined for the tracker. */
  readonly via?: PeerId | undefined;
}

/** A peer with fewer connections than this is a newcomer. */
const NEWCOMER_DEGREE = 2;

/**
 * Nearby peers are preferred for this share of the connections: three of the eight dialled, and four of all twelve.
 * With more, each network would become a clique, and one whose hosts cannot reach each other would block all dials.
 */
const NEAR_SHARE = 1 / 3;

/** Candidates kept per content for each connection slot (HyParView: 6). */
const PASSIVE_PER_ACTIVE = 6;

/** The first backoff after a working connection was lost. */
const FIRST_BACKOFF_MS = 1 * second;
/** Offers that arrive this soon after a sleep may have waited through it: a machine that wakes is busy. */
const STALE_OFFER_MS = 5 * second;
/** Their dials, and those from before the sleep, get this long. */
const STALE_DIAL_MS = 3 * second;
/** Glare, where two peers dial each other simultaneously, shows within this time. */
export const CROSSING_MS = 5 * second;
/** After a sleep, a network may take this long to come back. */
export const AWAKE_MS = 20 * second;

/**
 * Peer selection: HyParView's active view and, for each content, its passive view. Keeps candidates, dials in progress,
 * backoffs and bans. It never sends anything.
 */
export class Membership {
  readonly bans = new BanList();
  readonly #self: PeerId;
  readonly #options: EngineOptions;
  readonly #random: Random;
  readonly #candidates = new Map<ContentId, PassiveView>();
  readonly #dials = new Map<PeerId, Dial>();
  /** Each connected peer, with the dial that connected it. */
  readonly #connected = new Map<PeerId, Dial | undefined>();
  #backoffs = new BanList();
  /** Each peer's backoff after its next failure, if shorter than `redialAfterMs`. */
  readonly #nextBackoffMs = new Map<PeerId, number>();
  /** The tracker can relay signaling. Assumed until it reports its state. */
  #trackerUp = true;
  #wokeAt = Number.NEGATIVE_INFINITY;
  /** Contents without a peer to dial, and when there may be one again. */
  readonly #nobodyUntil = new Map<ContentId, number>();

  constructor(parts: { readonly self: PeerId; readonly options: EngineOptions; readonly random: Random }) {
    this.#self = parts.self;
    this.#options = parts.options;
    this.#random = parts.random;
  }

  /** Connections and dials together. */
  get usedSlots(): number {
    return this.#connected.size + this.#dials.size;
  }

  tracker(up: boolean): void {
    this.#trackerUp = up;
    this.#nobodyUntil.clear();
  }

  /** The machine has slept. A dial that fails now says nothing about its peer, so it is soon tried again. */
  woke(now: number): void {
    this.#wokeAt = now;
  }

  /** Adds candidates from the tracker or, with `via`, from that neighbour's peer exchange. */
  learn(content: ContentId, candidates: readonly Candidate[], via?: PeerId): void {
    const limit = PASSIVE_PER_ACTIVE * this.#options.maxConnections;
    const known = this.#candidates.get(content) ?? new PassiveView(limit, this.#random);
    this.#candidates.set(content, known);
    for (const candidate of candidates) if (candidate.peer !== this.#self) known.learn(candidate, via);
    this.#nobodyUntil.delete(content);
  }

  /** A neighbour is no longer connected to these peers. */
  dropped(content: ContentId, peers: readonly PeerId[], via: PeerId): void {
    for (const peer of peers) this.#candidates.get(content)?.dropped(peer, via);
  }

  forget(content: ContentId): void {
    this.#candidates.delete(content);
    this.#nobodyUntil.delete(content);
  }

  /**
   * Starts dials, up to `target` connections: some nearby candidates first, then seeders and sources. Ties are random, because in
   * the tracker's order all peers would dial the same few. At most `count` dials start.
   */
  dial(content: ContentId, now: number, target = this.#options.targetConnections, count = target): PeerId[] {
    const freeSlots = Math.min(count, target - this.usedSlots, this.#options.maxDials - this.#dials.size);
    if (freeSlots <= 0 || !this.mayHaveCandidates(content, now)) return [];
    const able = this.dialable(content, now);
    if (able.length === 0) this.#nobodyUntil.set(content, this.#nextBackoffEnd(content, now));
    const byWorth = shuffle(able, this.#random).sort((a, b) => Number(mayServe(b)) - Number(mayServe(a)));
    const near = byWorth.filter((known) => known.near).slice(0, this.#freeNearSlots(target));
    const chosen = [...new Set([...near, ...byWorth])].slice(0, freeSlots);
    return chosen.map((known) => this.#start(known, { content, near: near.includes(known), since: now }));
  }

  /** Starts a dial to a candidate that the tracker listed as a source of our video, if a slot is free. */
  dialSource(content: ContentId, now: number): PeerId | undefined {
    if (this.usedSlots >= this.#options.maxConnections) return undefined;
    const sources = this.sources(content, now);
    const known = sources[sources.length > 0 ? this.#random.below(sources.length) : 0];
    return known && this.#start(known, { content, near: false, since: now });
  }

  /** The candidates that `dialSource` chooses from. */
  sources(content: ContentId, now: number): Candidate[] {
    return this.dialable(content, now).filter(({ plays }) => plays);
  }

  /** Our dials to sources that began after this time. */
  sourceDials(after: number): number {
    let count = 0;
    for (const { ours, plays, since } of this.#dials.values()) if (ours && plays && since > after) count++;
    return count;
  }

  /** `source`: we dialled the peer as one. `follower`: it dialled us as one. */
  role(peer: PeerId): "source" | "follower" | undefined {
    const dial = this.#dials.get(peer) ?? this.#connected.get(peer);
    if (!dial?.plays) return undefined;
    return dial.ours ? "source" : "follower";
  }

  /** We play another track, so the tracker's word on sources no longer holds. */
  forgetSources(content: ContentId): void {
    this.#candidates.get(content)?.forgetSources();
  }

  #start({ peer, plays = false }: Candidate, dial: Pick<Dial, "content" | "near" | "since">): PeerId {
    this.#dials.set(peer, { ...dial, ours: true, plays, via: undefined });
    return peer;
  }

  /** The candidates that `dial` chooses from. */
  dialable(content: ContentId, now: number): Candidate[] {
    return [...(this.#candidates.get(content)?.values() ?? [])].filter((one) => this.#reachable(one, now));
  }

  /** False while it is known that `dial` would find nobody. */
  mayHaveCandidates(content: ContentId, now: number): boolean {
    return now >= (this.#nobodyUntil.get(content) ?? 0);
  }

  /** The peers being dialled in this swarm. */
  dialsFor(swarm: ContentId): PeerId[] {
    return [...this.#dials].flatMap(([peer, { content }]) => (content === swarm ? [peer] : []));
  }

  /** The swarm in which each dial and connection was made. */
  *swarms(): Iterable<[PeerId, ContentId]> {
    for (const dials of [this.#dials, this.#connected])
      for (const [peer, dial] of dials) if (dial) yield [peer, dial.content];
  }

  /** True if the connection or dial has a slot for nearby peers, and is therefore never evicted. */
  isNear(peer: PeerId): boolean {
    return (this.#dials.get(peer) ?? this.#connected.get(peer))?.near ?? false;
  }

  /** The peers being dialled that may have this content, whichever content they are dialled for. */
  dialling(content: ContentId): PeerId[] {
    const candidates = this.#candidates.get(content);
    return [...this.#dials].flatMap(([peer, dial]) =>
      dial.content === content || candidates?.get(peer) ? [peer] : [],
    );
  }

  /** True if a connection was made in this swarm, or its peer is a candidate there. */
  wasMetIn(swarm: ContentId, peer: PeerId): boolean {
    return this.content(peer) === swarm || this.#candidates.get(swarm)?.get(peer) !== undefined;
  }

  /** The neighbour that can relay signaling to a peer. Undefined: use the tracker. `nobody`: there is no route. */
  signalingRelay(content: ContentId, peer: PeerId): PeerId | "nobody" | undefined {
    const known = this.#candidates.get(content)?.get(peer);
    const via = this.#connectedVia(known);
    if (this.#trackerUp && (known?.tracked !== false || !via)) return undefined;
    return via ?? "nobody";
  }

  /** Records the relay of one of our dials. */
  dialsVia(peer: PeerId, via: PeerId | undefined): void {
    const dial = this.#dials.get(peer);
    if (dial?.ours) dial.via = via;
  }

  /** Decides on a peer's offer. `full`: accept it only if another connection is evicted. */
  offered(offer: OfferSource, now: number): "yes" | "no" | "full" {
    const { peer, content, via, degree, plays = false } = offer;
    if (this.#banned(peer, via, now) || this.#connected.has(peer)) return "no";
    const dial = this.#dials.get(peer);
    // Glare: when two peers dial each other, both must drop the same dial. The offer of the lower id wins.
    // An older dial of ours is no glare: its offer or answer was lost, as while the peer slept.
    if (dial?.ours && this.#self < peer && now < dial.since + CROSSING_MS) return "no";
    const { maxConnections } = this.#options;
    const near = dial?.near || (this.#comesFromNear(offer) && this.#freeNearSlots(maxConnections) > 0);
    const mayEvict = near || (plays && !via) || (degree !== undefined && degree < NEWCOMER_DEGREE);
    if (!dial && this.usedSlots >= maxConnections) return mayEvict ? "full" : "no";
    this.#dials.set(peer, { since: now, content, ours: false, near, plays, via });
    return "yes";
  }

  connected(peer: PeerId): void {
    this.#connected.set(peer, this.#dials.get(peer));
    this.#dials.delete(peer);
    this.#nobodyUntil.clear();
  }

  /** The content that a connection was made for. */
  content(peer: PeerId): ContentId | undefined {
    return this.#connected.get(peer)?.content;
  }

  /**
   * A connection ended, or a dial failed. The backoff counts from `since`; for a connection that is its start, so that
   * a long-lived one is redialled immediately. `lost`: it worked, and neither side closed it.
   */
  disconnected(
    peer: PeerId,
    { since, lost = false }: { readonly since: number; readonly lost?: boolean },
  ): void {
    const mayBeSleep = this.#dials.delete(peer) && since < this.#wokeAt + AWAKE_MS;
    this.#backoffs.add(peer, since + this.#backoffMs(peer, lost || mayBeSleep));
    for (const candidates of this.#candidates.values()) candidates.delete(peer);
    this.#nobodyUntil.clear();
    this.#connected.delete(peer);
  }

  /** Forgets all candidates and backoffs. Bans stay. */
  startOver(): void {
    this.#candidates.clear();
    this.#backoffs = new BanList();
    this.#nextBackoffMs.clear();
    this.#nobodyUntil.clear();
  }

  ban(peer: PeerId, until: number): void {
    // The relay may have spoofed the peer's id. So the ban applies only to that id through that relay, and nobody can
    // get another peer banned by impersonating it.
    const via = this.#connected.get(peer)?.via;
    this.bans.add(via ? `${via}>${peer}` : peer, until);
  }

  /** Ends the dials that have timed out, and returns their peers. */
  overdue(now: number): PeerId[] {
    const late: PeerId[] = [];
    for (const [peer, dial] of this.#dials) if (now >= this.#timeoutAt(dial)) late.push(peer);
    for (const peer of late) this.disconnected(peer, { since: now });
    return late;
  }

  /** Ends our oldest dial if it began before this time, and returns its peer. */
  abandonDial(before: number, now: number): PeerId | undefined {
    const [peer] = [...this.#dials].find(([, { ours, since }]) => ours && since < before) ?? [];
    if (peer) this.disconnected(peer, { since: now });
    return peer;
  }

  /** When the next dial times out. */
  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const dial of this.#dials.values()) at = Math.min(at, this.#timeoutAt(dial));
    return at;
  }

  /** When the next backoff ends in a swarm that has nobody else to dial. */
  redialAt(now: number): number {
    let at = Number.POSITIVE_INFINITY;
    for (const until of this.#nobodyUntil.values()) if (until > now) at = Math.min(at, until);
    return at;
  }

  #timeoutAt({ since, ours }: Dial): number {
    const timeoutAt = since + this.#options.dialTimeoutMs;
    const mayBeStale = since < this.#wokeAt + (ours ? 0 : STALE_OFFER_MS);
    return mayBeStale ? Math.min(timeoutAt, Math.max(since, this.#wokeAt) + STALE_DIAL_MS) : timeoutAt;
  }

  /** How many slots for nearby peers are free, out of this many connections. */
  #freeNearSlots(connections: number): number {
    const near = [...this.#dials.values(), ...this.#connected.values()].filter((dial) => dial?.near);
    return Math.max(0, Math.ceil(connections * NEAR_SHARE) - near.length);
  }

  /**
   * A seeder requests no candidates, so it trusts the offer's claim. A false claim gains no more than posing as a
   * newcomer. A relayed offer never counts, because its relay can invent any number of ids.
   */
  #comesFromNear({ peer, content, via, near }: OfferSource): boolean {
    return !via && !!(near || this.#candidates.get(content)?.get(peer)?.near);
  }

  /** A peer whose connection was lost is redialled soon; each further failure doubles the backoff. */
  #backoffMs(peer: PeerId, lost: boolean): number {
    const { redialAfterMs } = this.#options;
    const backoffMs = this.#nextBackoffMs.get(peer) ?? (lost ? FIRST_BACKOFF_MS : redialAfterMs);
    this.#nextBackoffMs.delete(peer);
    if (2 * backoffMs < redialAfterMs) this.#nextBackoffMs.set(peer, 2 * backoffMs);
    dropOldest(this.#nextBackoffMs, BanList.limit);
    return Math.min(backoffMs, redialAfterMs);
  }

  #nextBackoffEnd(content: ContentId, now: number): number {
    let at = Number.POSITIVE_INFINITY;
    for (const { peer } of this.#candidates.get(content)?.values() ?? []) {
      const until = this.#backoffs.until(peer);
      if (until > now) at = Math.min(at, until);
    }
    return at;
  }

  #reachable(known: Known, now: number): boolean {
    const { peer, tracked } = known;
    if (this.#connected.has(peer) || this.#dials.has(peer)) return false;
    const via = this.#connectedVia(known);
    if (!via && !(tracked && this.#trackerUp)) return false;
    return !this.#banned(peer, via, now) && !this.#backoffs.has(peer, now);
  }

  #connectedVia(known: Known | undefined): PeerId | undefined {
    return [...(known?.vias ?? [])].find((neighbour) => this.#connected.has(neighbour));
  }

  #banned(peer: PeerId, via: PeerId | undefined, now: number): boolean {
    return this.bans.has(peer, now) || (via !== undefined && this.bans.has(`${via}>${peer}`, now));
  }
}

function mayServe({ complete, plays = false }: Candidate): boolean {
  return complete || plays;
}

/** A peer that may be dialled. */
interface Known extends Candidate {
  /** The tracker listed it. */
  readonly tracked: boolean;
  /** The neighbours that report a connection to it. Any of them can relay signaling. */
  readonly vias: ReadonlySet<PeerId>;
}

/** Relays remembered per candidate: one is used, and the others are fallbacks. */
const MAX_VIAS = 4;

/**
 * The passive view of one content (HyParView, Leitão, Pereira and Rodrigues 2007): the candidates that replace failed
 * neighbours. It is bounded, with random replacement. A neighbour can invent ids, so those that only it reports fill at
 * most a third of the view. A flood of them costs some dials, but never the whole view.
 */
class PassiveView {
  readonly #limit: number;
  readonly #random: Random;
  readonly #known = new Map<PeerId, Known>();

  constructor(limit: number, random: Random) {
    this.#limit = limit;
    this.#random = random;
  }

  get(peer: PeerId): Known | undefined {
    return this.#known.get(peer);
  }

  values(): Iterable<Known> {
    return this.#known.values();
  }

  /** `via` is the neighbour that reports the peer; undefined for the tracker. */
  learn({ peer, complete, near, plays }: Candidate, via: PeerId | undefined): void {
    const before = this.#known.get(peer);
    const vias = new Set(before?.vias);
    if (via) vias.add(via);
    dropOldest(vias, MAX_VIAS);
    if (!before) this.#evictIfFull(via);
    const tracked = !via || (before?.tracked ?? false);
    this.#known.set(peer, {
      peer,
      // A neighbour may add that a peer is complete, but not deny it when the tracker says so.
      complete: complete || (tracked && !!via && !!before?.complete),
      near: !!(via ? before?.near : near),
      plays: !!(via ? before?.plays : plays),
      tracked,
      vias,
    });
  }

  /** A neighbour is no longer connected to the peer. It stays known if anybody else reports it. */
  dropped(peer: PeerId, via: PeerId): void {
    const known = this.#known.get(peer);
    if (!known?.vias.has(via)) return;
    const vias = new Set(known.vias);
    vias.delete(via);
    if (vias.size > 0 || known.tracked) this.#known.set(peer, { ...known, vias });
    else this.#known.delete(peer);
  }

  forgetSources(): void {
    for (const known of this.#known.values())
      if (known.plays) this.#known.set(known.peer, { ...known, plays: false });
  }

  delete(peer: PeerId): void {
    this.#known.delete(peer);
  }

  #evictIfFull(via: PeerId | undefined): void {
    const own = via
      ? [...this.#known.values()].filter(({ tracked, vias }) => !tracked && vias.size === 1 && vias.has(via))
      : [];
    const hasItsShare = own.length >= Math.floor(this.#limit / 3);
    if (!hasItsShare && this.#known.size < this.#limit) return;
    const some = hasItsShare ? own : [...this.#known.values()];
    const victim = some[this.#random.below(some.length)];
    if (victim) this.#known.delete(victim.peer);
  }
}

/**
 * Peers to avoid for a while, because they were malicious or unreachable. A name is a peer's id, or the ids of its
 * relay and the peer. The list is bounded: a dropped entry costs one more corrupt piece or dial.
 */
export class BanList {
  static readonly limit = 1024;
  readonly #until = new Map<string, number>();

  add(name: string, until: number): void {
    this.#until.delete(name);
    this.#until.set(name, until);
    dropOldest(this.#until, BanList.limit);
  }

  until(name: string): number {
    return this.#until.get(name) ?? 0;
  }

  has(name: string, now: number): boolean {
    return this.until(name) > now;
  }
}

/** The route of a dial's signals, and its offer's claims. */
interface Route extends OfferClaims {
  /** The neighbour that relays them; undefined for the tracker. */
  readonly via: PeerId | undefined;
}

const MAX_ROUTES = 256;

/**
 * The route of each dial. Keys are peer and dial id, so that nobody can redirect another peer's dial. The list is
 * bounded: a dropped entry costs one dial.
 */
export class Routes {
  readonly #routes = new Map<string, Route>();

  /** Sets the route, unless the dial has one: its later signals take the same. */
  set(peer: PeerId, dial: DialId, route: Route): void {
    if (!this.get(peer, dial)) dropOldest(this.#routes.set(peer + dial, route), MAX_ROUTES);
  }

  get(peer: PeerId, dial: DialId): Route | undefined {
    return this.#routes.get(peer + dial);
  }
}
