import { violation } from "../../base/errors.ts";
import { type Random, shuffle } from "../../base/random.ts";
import { second } from "../../base/time.ts";
import type { MemberId } from "../api.ts";
import type { RoomKeys } from "../keys.ts";
import type { Channel } from "./channel.ts";
import { type Feed, Feeds } from "./feeds.ts";
import { type Frame, LAST_SLOT, MAX_CARD_BYTES, NOTHING, signedBytes } from "./frames.ts";
import { MAX_VISITORS, type Roster, type Visitor } from "./roster.ts";

interface BroadcastParts {
  readonly keys: RoomKeys;
  readonly roster: Roster;
  readonly now: () => number;
  readonly random: Random;
  readonly onCard: (author: Visitor, card: Frame<"card">) => void;
  readonly onEntry: (author: Visitor, body: Uint8Array) => void;
  /** No neighbour has some of its entries any more. */
  readonly onGap: (author: Visitor) => void;
}

interface Neighbour {
  /** When it was last sent an entry of this member. */
  movedAt: number;
  /** For each author that it follows here: from which entry, which is sent next, and the last card that it has. */
  readonly cursors: Map<MemberId, { readonly from: number; next: number; version: number }>;
  readonly has: Map<MemberId, Frame<"having">>;
  /** Changes with each `having` that it was sent. */
  readonly told: WeakMap<Feed, number>;
}

/** Where this member gets a feed. */
interface Source {
  channel?: Channel | undefined;
  /** Until then `channel` stays, though it is not on the shortest path. */
  repairUntil: number;
  /** What a neighbour has and this member lacks, and for how many ticks. */
  lacking?: string | false;
  stalls: number;
  /** The last entry that was reported as lost. */
  lost?: number;
}

const FEW_STALLS = 2;
/** Long enough for a slow network to deliver an entry, and for a neighbour with more to connect. */
const MANY_STALLS = 12;
/** Longer than it takes to notice a dead connection, and to find other paths. */
const REPAIR_MS = 15 * second;
/** A sender waits no longer for a neighbour that takes nothing. */
const STALL_TIMEOUT_MS = 10 * second;

/**
 * Broadcast. A member subscribes to each author's feed at the next hop towards that author. That builds one spanning tree
 * per author, in which everybody gets one copy. When the route changes, the feed resumes from the same number.
 */
export class Broadcast {
  readonly feeds = new Feeds();
  readonly own: Feed;
  readonly #parts: BroadcastParts;
  readonly #neighbours = new Map<Channel, Neighbour>();
  readonly #sources = new Map<Visitor, Source>();
  /** Own entries that some neighbour has not been sent. */
  readonly #unsent = new Map<number, { readonly at: number; readonly resolve: () => void }>();
  #signing = Promise.resolve();
  #entries = 0;
  #cards = 0;

  constructor(parts: BroadcastParts) {
    this.#parts = parts;
    this.own = this.feeds.open(parts.keys.self.id, 1);
  }

  /** Resolves when it is on its way to each neighbour. */
  send(body: Uint8Array): Promise<void> {
    const { keys, now } = this.#parts;
    const number = ++this.#entries;
    this.#publish({ type: "entry", signature: NOTHING, author: keys.self.id, number, body });
    return new Promise((resolve) => this.#unsent.set(number, { at: now(), resolve }));
  }

  setCard(slot: number, body: Uint8Array): void {
    const author = this.#parts.keys.self.id;
    this.#publish({ type: "card", signature: NOTHING, author, version: ++this.#cards, slot, body });
  }

  /** Begins to keep an author's feed, from this entry on. */
  open(author: Visitor, start: number): void {
    this.feeds.open(author.id, start);
    this.#sources.set(author, { repairUntil: 0, stalls: 0 });
  }

  forget(author: Visitor): void {
    this.feeds.byAuthor.delete(author.id);
    this.#sources.delete(author);
    for (const { has } of this.#neighbours.values()) has.delete(author.id);
  }

  connect(channel: Channel, visitor: Visitor): void {
    this.#neighbours.set(channel, { movedAt: 0, cursors: new Map(), has: new Map(), told: new WeakMap() });
    const source = this.#sources.get(visitor);
    if (source) {
      source.repairUntil = 0;
      return;
    }
    // A newcomer would ask for just this, a round trip later.
    const author = this.#parts.keys.self.id;
    const from = this.feeds.firstSince(author, visitor.admittedAt ?? visitor.joinedAt);
    this.note(channel, { type: "follow", author, from, version: 0, repair: 0 });
  }

  disconnect(channel: Channel): void {
    this.#neighbours.delete(channel);
    this.#settle();
  }

  /** Takes what a neighbour wants and has. It may know of an author before this member does. */
  note(channel: Channel, frame: Frame<"follow" | "unfollow" | "having">): void {
    const { cursors, has } = this.#neighbours.get(channel) as Neighbour;
    const { author } = frame;
    if (cursors.size + has.size > 4 * MAX_VISITORS) return channel.close();
    if (frame.type === "having") return void has.set(author, frame);
    if (frame.type === "unfollow") return void cursors.delete(author);
    const from = Math.max(frame.from, (frame.repair && this.feeds.byAuthor.get(author)?.first) || 0);
    const cursor = cursors.get(author);
    // What is on its way is not sent again.
    if (cursor && !frame.repair && cursor.from <= from) cursor.next = Math.max(cursor.next, from);
    else cursors.set(author, { from, next: from, version: frame.version });
    this.fill(channel);
  }

  /** @throws RivuletError `protocol-violation` for what its sender should not have passed on. */
  async receive(channel: Channel, frame: Frame<"card" | "entry">): Promise<void> {
    const { roster, now, onCard, onEntry } = this.#parts;
    const author = roster.visitors.get(frame.author);
    const feed = this.feeds.byAuthor.get(frame.author);
    const source = author && this.#sources.get(author);
    if (!author || !feed || !source) return;
    const maySkip = source.channel === channel && now() < source.repairUntil;
    const isNext = () =>
      frame.type === "card"
        ? frame.version > feed.version
        : roster.present.has(author) && (frame.number === feed.next || (maySkip && frame.number > feed.next));
    if (!isNext()) return;
    if (frame.type === "card" && (frame.slot > LAST_SLOT || frame.body.length > MAX_CARD_BYTES))
      throw violation("a card is too large");
    if (!(await author.keys.verify(signedBytes(frame), frame.signature)))
      throw violation("a wrong signature");
    if (!isNext()) return;
    if (frame.type === "entry" && frame.number > feed.next) this.#reportGap(author, source, feed.next);
    this.#add(feed, frame);
    if (frame.type === "card") onCard(author, frame);
    else onEntry(author, frame.body);
  }

  /** Sends a neighbour what it follows, of each author in turn, while its channel has room. */
  fill(channel: Channel): void {
    const neighbour = this.#neighbours.get(channel);
    if (!neighbour) return;
    const { cursors } = neighbour;
    for (const [author, cursor] of cursors) {
      if (!channel.hasRoom) break;
      const feed = this.feeds.byAuthor.get(author);
      const frame =
        feed && feed.version > cursor.version
          ? [...feed.cards.values()].find(({ version }) => version > cursor.version)
          : feed?.entries.get(cursor.next)?.entry;
      if (!frame) continue;
      if (frame.type === "card") cursor.version = frame.version;
      else cursor.next++;
      if (frame.type === "entry" && feed === this.own) neighbour.movedAt = this.#parts.now();
      channel.send(frame);
      // To the end of the queue, where this loop meets it again.
      cursors.delete(author);
      cursors.set(author, cursor);
    }
    this.#settle();
  }

  /** Follows each feed where the roster's routes lead. */
  reroute(): void {
    const { roster, now } = this.#parts;
    for (const [author, source] of this.#sources) {
      const isWanted = roster.isHeard(author);
      const route = isWanted ? roster.routes.get(author) : undefined;
      // Without a route, the last entries of one who is leaving may still be on their way.
      const stays = isWanted && !source.channel?.isClosed && (!route || now() < source.repairUntil);
      if (!stays && route !== source.channel) this.#follow(author, route, 0);
    }
  }

  /** Subscribes again, for what was sent and dropped before the author was admitted. */
  refollow(author: Visitor): void {
    const channel = this.#sources.get(author)?.channel;
    if (!channel) return;
    channel.send({ type: "unfollow", author: author.id });
    this.#follow(author, channel, 0);
  }

  tick(): void {
    this.feeds.evict(this.#parts.now());
    for (const [channel, { told }] of this.#neighbours) {
      for (const [author, feed] of this.feeds.byAuthor) {
        const { first, next, version } = feed;
        // None of the three ever falls.
        const mark = first + next + version;
        if (told.get(feed) !== mark) channel.send({ type: "having", author, first, next, version });
        told.set(feed, mark);
      }
    }
    for (const [author, source] of this.#sources) this.#repair(author, source);
    this.#settle();
  }

  /** A relay may be dead, hold entries back, or have come after them. Then the feed is taken from one who has more. */
  #repair(author: Visitor, source: Source): void {
    const { roster, random } = this.#parts;
    const { next, version } = this.feeds.byAuthor.get(author.id) as Feed;
    const offers: { readonly channel: Channel; readonly from: number }[] = [];
    let lacksEntry = false;
    for (const [channel, { has }] of this.#neighbours) {
      const having = has.get(author.id);
      if (!having) continue;
      const from = Math.max(next, having.first);
      lacksEntry ||= having.next > next;
      if (having.next > from || having.version > version) offers.push({ channel, from });
    }
    const lacking = lacksEntry ? `entry ${next}` : offers.length > 0 && `card ${version}`;
    source.stalls = lacking && lacking === source.lacking ? source.stalls + 1 : 0;
    source.lacking = lacking;
    if (source.stalls < FEW_STALLS || author.isBanned) return;
    const [best] = roster.isHeard(author)
      ? shuffle(offers, random).sort((one, other) => one.from - other.from)
      : [];
    const isComplete = best?.from === next;
    const isDirect = offers.some(
      ({ channel, from }) => channel === roster.neighbours.get(author) && from === best?.from,
    );
    // An author that has the entry is only slow; one that has dropped it knows that it is gone.
    if (isComplete === isDirect && source.stalls < MANY_STALLS) return;
    if (!best) return lacksEntry ? this.#reportGap(author, source, next) : undefined;
    // It is not asked again before it has reported again what it has: it may be dead too.
    this.#neighbours.get(best.channel)?.has.delete(author.id);
    this.#follow(author, best.channel, 1);
  }

  #reportGap(author: Visitor, source: Source, number: number): void {
    if (source.lost !== number) this.#parts.onGap(author);
    source.lost = number;
  }

  #follow(author: Visitor, channel: Channel | undefined, repair: 0 | 1): void {
    const { roster, now } = this.#parts;
    const source = this.#sources.get(author) as Source;
    const { next: from, version } = this.feeds.byAuthor.get(author.id) as Feed;
    // An author keeps sending to its neighbours, since it takes its pace from them.
    if (source.channel !== roster.neighbours.get(author))
      source.channel?.send({ type: "unfollow", author: author.id });
    channel?.send({ type: "follow", author: author.id, from, version, repair });
    Object.assign(source, { channel, stalls: 0, repairUntil: repair && now() + REPAIR_MS });
  }

  #publish(frame: Frame<"card" | "entry">): void {
    const signing = this.#parts.keys.sign(signedBytes(frame));
    this.#signing = this.#signing.then(async () =>
      this.#add(this.own, { ...frame, signature: await signing }),
    );
  }

  #add(feed: Feed, frame: Frame<"card" | "entry">): void {
    if (frame.type === "card") this.feeds.addCard(feed, frame);
    else this.feeds.addEntry(feed, frame, this.#parts.now());
    for (const [channel, { cursors }] of this.#neighbours) if (cursors.has(frame.author)) this.fill(channel);
    this.#settle();
  }

  #settle(): void {
    const { keys, now } = this.#parts;
    for (const [number, { at, resolve }] of this.#unsent) {
      if (number >= this.own.next) return;
      for (const { cursors, movedAt } of this.#neighbours.values())
        if (
          number >= (cursors.get(keys.self.id)?.next ?? 0) &&
          now() - Math.max(at, movedAt) < STALL_TIMEOUT_MS
        )
          return;
      this.#unsent.delete(number);
      resolve();
    }
  }
}
