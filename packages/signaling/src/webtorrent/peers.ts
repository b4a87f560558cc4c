import { second } from "@rivulet/sdk/protocol";
import type { Caller } from "../admission/permissions.ts";
import { ListMap } from "../maps.ts";
import type { ConnectionId, WireText } from "../outgoing.ts";
import type { BinaryId } from "./messages.ts";
import type { MemberLocation, SwarmMember } from "./swarm.ts";
import { idText } from "./write.ts";

/** One peer id on one connection. */
export interface Identity {
  /** Names it within this process, and is never used again. */
  readonly number: number;
  readonly peerId: BinaryId;
  /** The peer id as it is written in a message. */
  readonly peerText: WireText;
  readonly connection: ConnectionId;
  readonly address: string;
  readonly memberships: SmallMap<BinaryId, SwarmMember>;
  readonly sentOffers: SentOffers;
}

/**
 * All clients of a page share a socket, and P2P Media Loader has a peer id for every rendition that it has played. It
 * drops them without a message, so beyond this number the one that has not announced for the longest time is replaced.
 */
const MAX_IDS_PER_CONNECTION = 32;

const NOBODY: readonly Identity[] = [];

type Claim =
  | { readonly outcome: "known"; readonly identity: Identity }
  /** `replaced` was on the same connection. */
  | { readonly outcome: "new"; readonly identity: Identity; readonly replaced: Identity | undefined }
  | { readonly outcome: "refused"; readonly message: string };

/**
 * Which peers are on which connection. Peer ids are public and prove nothing, so only the connection that announced a
 * peer can send messages in its name.
 */
export class Identities {
  readonly #byConnection = new Map<
    ConnectionId,
    { readonly caller: Caller; identities: readonly Identity[] }
  >();
  readonly #byNumber = new Map<number, Identity>();
  readonly #peerIds = new PeerIds<Identity>();
  #lastNumber = 0;

  get size(): number {
    return this.#byNumber.size;
  }

  get all(): Iterable<Identity> {
    return this.#byNumber.values();
  }

  open(connection: ConnectionId, caller: Caller): void {
    this.#byConnection.set(connection, { caller, identities: NOBODY });
  }

  callerOf(connection: ConnectionId): Caller | undefined {
    return this.#byConnection.get(connection)?.caller;
  }

  of(connection: ConnectionId): readonly Identity[] {
    return this.#byConnection.get(connection)?.identities ?? [];
  }

  on(connection: ConnectionId, peerId: BinaryId): Identity | undefined {
    return this.of(connection).find((identity) => identity.peerId === peerId);
  }

  numbered(number: number): Identity | undefined {
    return this.#byNumber.get(number);
  }

  /** All with this peer id, the newest last. */
  withPeerId(peerId: BinaryId): readonly Identity[] {
    return this.#peerIds.of(peerId);
  }

  /** The identity that announces. Its first announce on a connection creates it. */
  claim(connection: ConnectionId, peerId: BinaryId): Claim {
    const known = this.on(connection, peerId);
    if (known) return { outcome: "known", identity: known };
    const open = this.#byConnection.get(connection);
    if (!open) return { outcome: "refused", message: "The connection is closed." };
    const identity: Identity = {
      number: ++this.#lastNumber,
      peerId,
      peerText: idText(peerId),
      connection,
      address: open.caller.address,
      memberships: new SmallMap(),
      sentOffers: new SentOffers(),
    };
    if (!this.#peerIds.claim(peerId, identity))
      return { outcome: "refused", message: "Too many addresses use this peer id; choose another." };
    const isFull = open.identities.length >= MAX_IDS_PER_CONNECTION;
    const replaced = isFull ? longestSilent(open.identities) : undefined;
    if (replaced) this.#forget(replaced);
    open.identities = [...open.identities.filter((other) => other !== replaced), identity];
    this.#byNumber.set(identity.number, identity);
    return { outcome: "new", identity, replaced };
  }

  /** How many memberships the peers of a connection have together. */
  held(connection: ConnectionId): number {
    return this.of(connection).reduce((sum, { memberships }) => sum + memberships.size, 0);
  }

  /** Forgets a connection, and returns the identities that were on it. */
  close(connection: ConnectionId): readonly Identity[] {
    const identities = this.of(connection);
    this.#byConnection.delete(connection);
    for (const identity of identities) this.#forget(identity);
    return identities;
  }

  #forget(identity: Identity): void {
    this.#byNumber.delete(identity.number);
    this.#peerIds.remove(identity.peerId, identity);
  }
}

function longestSilent(identities: readonly Identity[]): Identity | undefined {
  const announcedAt = ({ memberships }: Identity) =>
    Math.max(...memberships.entries.map(([, member]) => member.announcedAt));
  return identities.reduce((first, other) => (announcedAt(other) < announcedAt(first) ? other : first));
}

/** How many addresses may have one peer id. A client that changes its address has two for a while. */
const MAX_ADDRESSES = 4;

export interface Holder {
  /** As `Caller.address`. */
  readonly address: string;
}

/**
 * Which holders have which peer id. A few addresses may have the same one, so that nobody can take it from its peer by
 * claiming it. One address has it on as many connections as its page has announce URLs.
 */
export class PeerIds<H extends Holder> extends ListMap<BinaryId, H> {
  /** False when too many other addresses have the id. */
  claim(peerId: BinaryId, holder: H): boolean {
    const addresses = new Set(this.of(peerId).map(({ address }) => address)).add(holder.address);
    if (addresses.size > MAX_ADDRESSES) return false;
    this.add(peerId, holder);
    return true;
  }
}

/** A map of a few entries, kept as a list. Each peer has one, and a `Map` would take much more memory. */
export class SmallMap<Key extends string, Value> {
  #entries: readonly (readonly [Key, Value])[] = [];

  get size(): number {
    return this.#entries.length;
  }

  get(key: Key): Value | undefined {
    return this.#entries.find((entry) => entry[0] === key)?.[1];
  }

  set(key: Key, value: Value): void {
    this.#entries = [...this.#entries.filter(([known]) => known !== key), [key, value]];
  }

  delete(key: Key): void {
    this.#entries = this.#entries.filter(([known]) => known !== key);
  }

  /** A snapshot: later changes do not appear in it. */
  get entries(): readonly (readonly [Key, Value])[] {
    return this.#entries;
  }
}

/** WebTorrent's clients drop an offer after 50 s without an answer. The rest is for answers that are on their way. */
const OFFER_LIFE_MS = 60 * second;
/** How many offers of a peer are remembered. A client announces all its torrents in a burst, so each swarm adds to it. */
const MIN_OFFERS = 64;
const OFFERS_PER_SWARM = 16;
/** Numbers for each offer in the list: the hash of its id, the receiver's location, and the time in seconds. */
const WIDTH = 3;
/** Replaces the location when an offer is answered; no location has this number. */
const ANSWERED = 0;

/**
 * The offers of one peer that may still be answered. Each takes one answer, and only from the peer that received it,
 * so that nobody can become a man in the middle. They are kept as plain numbers, because a busy server passes on
 * tens of thousands a second, and objects that live for a minute are the slowest to collect.
 */
export class SentOffers {
  #numbers: number[] = [];
  /** Where the next offer is written when the list is full. */
  #next = 0;

  /** `swarms` is the number of swarms that the peer is in. */
  add(
    idHash: number,
    to: MemberLocation,
    { now, swarms }: { readonly now: number; readonly swarms: number },
  ): void {
    const hash = idHash | 0;
    const location = locationNumber(to);
    const at = Math.round(now / second);
    if (this.#numbers.length < Math.max(MIN_OFFERS, swarms * OFFERS_PER_SWARM) * WIDTH) {
      if (this.#next > 0) this.#moveOldestToStart();
      // Not `push`, which would reserve memory for many more.
      this.#numbers = this.#numbers.concat(hash, location, at);
      return;
    }
    this.#numbers[this.#next] = hash;
    this.#numbers[this.#next + 1] = location;
    this.#numbers[this.#next + 2] = at;
    this.#next = (this.#next + WIDTH) % this.#numbers.length;
  }

  #moveOldestToStart(): void {
    this.#numbers = this.#numbers.slice(this.#next).concat(this.#numbers.slice(0, this.#next));
    this.#next = 0;
  }

  /** Takes the offer that was sent to this location; false when there is none, or it was answered or has expired. */
  take(idHash: number, from: MemberLocation, now: number): boolean {
    const location = locationNumber(from);
    for (let at = 0; at < this.#numbers.length; at += WIDTH) {
      if (this.#numbers[at] !== (idHash | 0) || this.#numbers[at + 1] !== location) continue;
      this.#numbers[at + 1] = ANSWERED;
      return now - (this.#numbers[at + 2] ?? 0) * second <= OFFER_LIFE_MS;
    }
    return false;
  }
}

/** Knuth, The Art of Computer Programming, volume 3, 6.4: spreads consecutive numbers over all 32 bits. */
const MULTIPLIER = 0x9e3779b1;

/** The number itself for members of this process; for others, which are few, a negative hash of process and number. */
function locationNumber(location: MemberLocation): number {
  if (location.kind === "here") return location.number;
  const home = Number.parseInt(location.home.slice(0, 8), 16);
  return -1 - ((home ^ Math.imul(location.number, MULTIPLIER)) >>> 1);
}
