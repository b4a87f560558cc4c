import { RivuletError } from "../../base/errors.ts";
import { limiter, type TokenBucket } from "../../base/rates.ts";
import { second } from "../../base/time.ts";
import { utf8 } from "../../platform/secure/keys.ts";
import { isRecord } from "../../protocol/signaling/fields.ts";
import { Admission, type AdmissionOptions, notAdmitted, roomFull } from "./admission.ts";
import { Broadcast } from "./broadcast.ts";
import type { Channel } from "./channel.ts";
import { Dialler, type Network, type SignalingMessage } from "./dialler.ts";
import { type Arrival, Entrance } from "./entrance.ts";
import { type Frame, NOTHING, readInnerFrame, readJson, writeFrame } from "./frames.ts";
import { Records } from "./records.ts";
import { Roster, type Visitor } from "./roster.ts";
import { Unicast } from "./unicast.ts";

export interface MeshParts extends Network, AdmissionOptions {
  /** This member's. */
  state(): Uint8Array;
  /** Until `ready`. */
  isJoining(): boolean;
  /** Whether the page still has a connection of its own to a member that does not respond, such as a call. */
  isAlive(visitor: Visitor): boolean;
  /** With the visitor's cards so far, its state among them. */
  onJoin(visitor: Visitor, cards: ReadonlyMap<number, Frame<"card">>): void;
  onLeave(visitor: Visitor): void;
  onCard(author: Visitor, card: Frame<"card">): void;
  onPart(author: Visitor, part: Frame<"part">, isPrivate: boolean): void;
  /** Neighbours, routes or the server's state may have changed. Comes at least once a second. */
  onChange(): void;
  onProblem(error: RivuletError): void;
  /** A member has turned this one away, which had asked it at that time. */
  onRefusal(error: RivuletError, askedAt: number): void;
}

const TICK_MS = 1 * second;
const TICKS_PER_PING = 2;
/** A connection ends after this much silence. */
const SILENCE_MS = 10 * second;
/** A member to whom no path leads has this long to come back before it is seen to leave. */
const GRACE_MS = 5 * second;
/** A path to one who has left must last this long: the old record of a member that wakes up still names the dead. */
const RETURN_MS = 2.5 * second;
/** Changes of this time are passed on together. */
const GOSSIP_MS = 150;

/** What a member sends at most. One that sustains twice this rate is banned. */
export const PARTS_PER_SECOND = 1000;
/** More than the feeds keep, all of which may arrive in a burst after a pause. */
const FLOOD_BURST = 30_000;

/** One member among the others: hands its neighbours' frames to its parts, and decides who is present. */
export class Mesh {
  readonly roster = new Roster((visitor) => this.broadcast.forget(visitor));
  readonly broadcast: Broadcast;
  readonly unicast: Unicast;
  readonly dialler: Dialler;
  readonly admission: Admission;
  readonly #entrance: Entrance;
  readonly #records: Records;
  readonly #parts: MeshParts;
  readonly #allowances = new WeakMap<Visitor, TokenBucket>();
  /** Earlier members whose `admit` hook is deciding on this one. */
  readonly #deciding = new Set<Visitor>();
  #stopTicks: () => void;
  #stopGossip: (() => void) | undefined;
  #ticks = 0;
  #hasNewNeighbours = false;
  #isClosed = false;

  constructor(parts: MeshParts) {
    const { roster } = this;
    this.#parts = parts;
    this.broadcast = new Broadcast({
      ...parts,
      roster,
      onCard: (author, card) => {
        if (!this.#allows(author)) return;
        if (roster.present.has(author)) parts.onCard(author, card);
        else this.#update();
      },
      onEntry: (author, body) => this.#deliver(author, body, false),
      onGap: ({ id }) =>
        parts.onProblem(
          new RivuletError(
            "messages-lost",
            `Messages from ${id} were lost: the connection was down or slow for too long. Request them again.`,
          ),
        ),
    });
    const onPacket = (from: Visitor, body: Uint8Array) => this.#deliver(from, body, true);
    this.unicast = new Unicast({ self: parts.keys.self.id, now: parts.now, roster, onPacket });
    this.#records = new Records({ ...parts, roster, broadcast: this.broadcast });
    this.dialler = new Dialler({
      ...parts,
      roster,
      mayMeet: (peer) => !this.isWaiting || [...this.#deciding].some((one) => one.peer === peer),
      onOpen: (connection) => this.#entrance.open(connection),
      relay: (to, message) => {
        const frame = writeFrame({ type: "introduction", body: utf8(JSON.stringify(message)) });
        // The dial has its own time limit.
        this.unicast.send(to.id, frame).catch(() => undefined);
      },
    });
    this.admission = new Admission({
      ...parts,
      roster,
      onDecided: (visitor) => this.#takeVerdict(visitor),
      onReplaced: (visitor) => this.#dismiss(visitor),
    });
    this.#entrance = new Entrance({
      ...parts,
      roster,
      admission: this.admission,
      dialler: this.dialler,
      signed: () => this.#records.signed,
      onNeighbour: ({ visitor, channel }) => this.#connect(visitor, channel),
      onFrame: (arrival, frame) => this.#receive(arrival, frame),
      onWaited: (visitor) => this.#catchUp(visitor),
      onDrain: (channel) => this.broadcast.fill(channel),
      onEnd: (channel, visitor, fault) => this.#disconnect(channel, visitor, fault),
    });
    this.#stopTicks = parts.startTimer(() => this.#tick(), TICK_MS);
  }

  /** Whether this newcomer waits to be admitted. A dialog in the hook silences a member, so the server's list counts too. */
  get isWaiting(): boolean {
    const isThere = (one: Visitor) => this.roster.neighbours.has(one) || this.dialler.isListed(one.peer);
    return this.#parts.isJoining() && [...this.#deciding].some((one) => !one.isBanned && isThere(one));
  }

  /**
   * Settles when the neighbours, or all others, have confirmed an empty packet. Then neighbours have all that was sent
   * before it, and the others have seen this member, without which its entries would not reach them.
   */
  async confirm({ direct }: { readonly direct: boolean }): Promise<void> {
    const { present, neighbours } = this.roster;
    if (this.broadcast.own.entries.size === 0) return;
    const asked = [...present].filter((visitor) => neighbours.has(visitor) === direct);
    await Promise.allSettled(asked.map(({ id }) => this.unicast.send(id, NOTHING)));
  }

  /** Ends all connections with `bye`. Unless it is closed, the member comes back with the next tick. */
  sayBye(): void {
    const author = this.#parts.keys.self.id;
    for (const channel of this.roster.neighbours.values()) {
      channel.send({ type: "bye", author, version: this.#records.version, next: this.broadcast.own.next });
      channel.close();
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#stopTicks();
    this.#stopGossip?.();
    this.dialler.close();
    this.sayBye();
    this.roster.present.clear();
    this.broadcast.feeds.evict(Number.POSITIVE_INFINITY);
  }

  #connect(visitor: Visitor, channel: Channel): void {
    const before = this.roster.neighbours.get(visitor);
    this.roster.connect(visitor, channel);
    before?.close();
    // Before the visitor is told of the earlier visit that it replaces.
    this.admission.seat(visitor);
    this.#records.tell(visitor, channel);
    this.broadcast.connect(channel, visitor);
    this.#neighboursChanged();
    if (this.roster.neighbours.size === 1) void this.#gossip();
  }

  #disconnect(channel: Channel, visitor: Visitor | undefined, fault: boolean): void {
    this.broadcast.disconnect(channel);
    if (!visitor || this.roster.neighbours.get(visitor) !== channel) return;
    if (fault) this.roster.ban(visitor);
    this.roster.disconnect(visitor);
    this.#neighboursChanged();
  }

  /** Ends a visit as its own `bye` would. If it is alive, it comes back. */
  #dismiss(visitor: Visitor): void {
    this.roster.dismiss(visitor);
    this.dialler.unlist(visitor.peer);
    this.roster.neighbours.get(visitor)?.close();
    this.#update();
  }

  #takeVerdict(visitor: Visitor): void {
    const channel = this.#entrance.channelOf(visitor);
    // A refusal needs a connection, which a dialog in the hook may have outlasted.
    if (visitor.isBanned && (!channel || this.#parts.now() - channel.heardAt > SILENCE_MS / 2)) {
      channel?.close();
      this.dialler.dial(visitor);
    }
    this.#entrance.resume(visitor);
    this.#catchUp(visitor);
  }

  #catchUp(visitor: Visitor): void {
    this.#update();
    this.broadcast.refollow(visitor);
  }

  async #receive(arrival: Arrival, frame: Frame): Promise<void> {
    const { visitor: neighbour, channel } = arrival;
    switch (frame.type) {
      case "card":
      case "entry":
        return this.broadcast.receive(channel, frame);
      case "follow":
      case "unfollow":
      case "having":
        return this.broadcast.note(channel, frame);
      case "sealed":
        return this.unicast.receive(frame);
      case "wait":
        if (neighbour.joinedAt < this.#parts.joinedAt) this.#deciding.add(neighbour);
        return;
      case "record": {
        this.#deciding.delete(neighbour);
        const author = await this.#records.receive(channel, frame);
        if (!author || !this.#allows(author)) return;
        // One with a single neighbour is new or back, and waits to be heard. Other changes can be passed on together.
        const isUrgent = author.neighbours.size === 1;
        if (isUrgent && author === neighbour) return void this.#gossip();
        if (isUrgent) this.#update();
        return this.#gossipSoon();
      }
      case "bye":
        return this.#takeBye(neighbour, channel, frame);
      case "full":
        return this.#takeRefusal(arrival, frame);
      default:
      // A ping has done its work by arriving.
    }
  }

  #takeRefusal({ visitor, channel }: Arrival, { reason }: Frame<"full">): void {
    const { joinedAt, onProblem, onRefusal } = this.#parts;
    const askedAt = this.#entrance.askedAt(visitor);
    if (reason.length === 0) return onRefusal(roomFull(), askedAt);
    // A newcomer cannot send away those who were here.
    if (visitor.joinedAt < joinedAt) onRefusal(notAdmitted(), askedAt);
    else onProblem(notAdmitted());
    // It would refuse again.
    this.roster.ban(visitor);
    channel.close();
  }

  #takeBye(neighbour: Visitor, channel: Channel, bye: Frame<"bye">): void {
    const visitor = this.roster.visitors.get(bye.author);
    const isOwn = visitor === neighbour;
    if (!visitor || (!isOwn && (visitor.bye || bye.version < (visitor.record?.version ?? 0)))) return;
    visitor.bye = { ...bye, isOwn };
    this.dialler.unlist(visitor.peer);
    if (isOwn) channel.close();
    for (const other of this.roster.neighbours.values()) if (other !== channel) other.send(bye);
    this.#gossipSoon();
  }

  #deliver(author: Visitor, body: Uint8Array, isPrivate: boolean): void {
    const frame = this.#allows(author) ? readInnerFrame(body) : undefined;
    if (frame?.type === "part") this.#parts.onPart(author, frame, isPrivate);
    const message = frame?.type === "introduction" && isPrivate && readJson(frame.body);
    if (isSignalingMessage(message)) this.dialler.receive(author.peer, message, author);
  }

  /** Counts something that a visitor has said. False for one that floods the room, which is banned. */
  #allows(author: Visitor): boolean {
    const now = this.#parts.now();
    const allowance =
      this.#allowances.get(author) ?? limiter(FLOOD_BURST, second / (2 * PARTS_PER_SECOND), now);
    this.#allowances.set(author, allowance);
    allowance.take(1, now);
    if (allowance.waitMs(1, now) > 0) {
      this.roster.ban(author);
      this.roster.neighbours.get(author)?.close();
      this.#update();
    }
    return !author.isBanned;
  }

  #neighboursChanged(): void {
    this.#hasNewNeighbours = true;
    this.#gossipSoon();
    this.#update();
  }

  #gossipSoon(): void {
    if (!this.#isClosed) this.#stopGossip ??= this.#parts.startTimer(() => void this.#gossip(), GOSSIP_MS);
  }

  async #gossip(): Promise<void> {
    this.#stopGossip?.();
    this.#stopGossip = undefined;
    if (this.#hasNewNeighbours) this.#records.sign();
    this.#hasNewNeighbours = false;
    await this.#records.signed;
    for (const [neighbour, channel] of this.roster.neighbours) this.#records.tell(neighbour, channel);
    this.#update();
  }

  #tick(): void {
    const { now, startTimer } = this.#parts;
    this.#stopTicks = startTimer(() => this.#tick(), TICK_MS);
    const isPingDue = ++this.#ticks % TICKS_PER_PING === 0;
    const channels = [...this.roster.neighbours.values(), ...this.#entrance.channels];
    const silent = channels.filter(({ heardAt }) => now() - heardAt > SILENCE_MS);
    for (const channel of silent) channel.close();
    if (silent.length > 0) this.dialler.check();
    if (isPingDue) for (const channel of channels) channel.send({ type: "ping" });
    this.broadcast.tick();
    this.dialler.tick();
    this.#update();
  }

  /** A visitor is present from when a path leads to it and it is admitted, until there has been no path for a while. */
  #update(): void {
    if (this.#isClosed) return;
    const { keys, joinedAt, now, isAlive, onJoin, onLeave, onChange } = this.#parts;
    const { visitors, present, neighbours, routes } = this.roster;
    for (const visitor of visitors.values()) {
      const feed = this.broadcast.feeds.byAuthor.get(visitor.id);
      if (!present.has(visitor) && visitor.lostAt !== undefined && !neighbours.has(visitor)) {
        if (!routes.has(visitor)) visitor.lostAt = now();
        if (now() - visitor.lostAt < RETURN_MS) continue;
      }
      if (routes.has(visitor)) {
        visitor.lostAt = undefined;
        const state = feed?.cards.get(0);
        if (present.has(visitor) || !feed || !state) continue;
        if (this.admission.verdict(visitor, state.body) !== "admitted") continue;
        present.add(visitor);
        // Two visits with one key settle their places directly.
        if (visitor.keys.print === keys.self.print && visitor.joinedAt > joinedAt) this.dialler.dial(visitor);
        onJoin(visitor, feed.cards);
        this.unicast.joined();
      } else if (present.has(visitor)) {
        if (visitor.lostAt === undefined || (!visitor.bye && isAlive(visitor))) visitor.lostAt = now();
        const hasSaidAll = visitor.bye && feed && feed.next >= visitor.bye.next;
        if (!hasSaidAll && !visitor.isBanned && now() - visitor.lostAt < GRACE_MS) continue;
        present.delete(visitor);
        this.unicast.left(visitor);
        onLeave(visitor);
      }
    }
    this.broadcast.reroute();
    this.unicast.resend();
    onChange();
  }
}

function isSignalingMessage(value: unknown): value is SignalingMessage {
  return (
    isRecord(value) && typeof value.dial === "string" && value.dial.length <= 16 && isRecord(value.signal)
  );
}
