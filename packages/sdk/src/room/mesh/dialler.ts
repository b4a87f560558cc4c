import { toHex } from "../../base/bytes.ts";
import type { RivuletError } from "../../base/errors.ts";
import { DIAL_ID_BYTES, type DialId, type PeerId, parseDialId } from "../../base/ids.ts";
import { shuffle } from "../../base/random.ts";
import { minute, second } from "../../base/time.ts";
import type { Tracker, TrackerEvents, Transport } from "../../engine/ports.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import { SecureConnection, unreachable, untrusted } from "../../platform/secure/connection.ts";
import type { StartTimer } from "../../platform/tracker/connection.ts";
import { NONCE_BYTES } from "../../protocol/handshake.ts";
import { MAX_PEERS_PER_REPLY } from "../../protocol/signaling/limits.ts";
import type { RoomKeys } from "../keys.ts";
import type { Channel } from "./channel.ts";
import { MAX_NEIGHBOURS } from "./frames.ts";
import type { Roster, Visitor } from "./roster.ts";

/** What a member needs to meet others. */
export interface Network extends Pick<PeerPlatform, "now" | "random" | "randomBytes"> {
  readonly keys: RoomKeys;
  readonly peer: PeerId;
  readonly transport: Transport;
  readonly startTimer: StartTimer;
  openTracker(events: TrackerEvents): Tracker;
}

interface DiallerParts extends Network {
  readonly roster: Roster;
  /** Relays a signaling message through the room, without the server. */
  relay(to: Visitor, message: SignalingMessage): void;
  /** Both ends have proved that they have the invite. The attempt lasts until `settled`. */
  onOpen(connection: SecureConnection): Channel;
  /** False for most while this member waits to be admitted: newcomers would form a room of their own. */
  mayMeet(peer: PeerId): boolean;
  /** `server` or `isDialling` may have changed. */
  onChange(): void;
  onProblem(error: RivuletError): void;
}

export interface SignalingMessage {
  readonly dial: DialId;
  readonly signal: { readonly type?: unknown };
}

/** A connection that is being made. */
interface Attempt {
  readonly connection: SecureConnection;
  readonly dial: DialId;
  readonly initiator: boolean;
  readonly signals: object[];
  /** The other end, where signals go through the room; undefined where they go through the server. */
  inRoom: Visitor | undefined;
  deadline: number;
}

/** Up to this many members all connect to each other. In larger rooms each looks for a few neighbours. */
const FULL_MESH_MEMBERS = 12;
const FEW_NEIGHBOURS = 5;

/** One connection is enough to hear everybody, and is made sooner while the device works on no other. */
const HEAD_START_MS = 250;
const ANSWER_MS = 6 * second;
const ATTEMPT_MS = 30 * second;
/** A newcomer dials the others, so they need not. */
const NEWCOMER_MS = 3 * second;
const ANNOUNCE_MS = 30 * second;
/** The longest pauses between two dials of one peer: when others pass its messages on, and when nobody does. */
const RELAYED_PAUSE_MS = 10 * minute;
const APART_PAUSE_MS = 2 * minute;
/** A neighbour that has missed a ping may be gone, so the server is the safer way for signaling. */
const QUIET_MS = 3 * second;

/** Finds neighbours, through the signaling server and through the room, and replaces those that are lost. */
export class Dialler {
  server: "connecting" | "up" | "down" = "connecting";
  readonly #parts: DiallerParts;
  readonly #tracker: Tracker;
  readonly #attempts = new Map<PeerId, Attempt>();
  /** The dials of each peer that gave no lasting connection, and when the last began or ended. */
  readonly #tries = new Map<PeerId, { count: number; at: number }>();
  /** Failures that are no problem if the peer has just left, or is reached in another way. The server's next list tells. */
  readonly #doubts = new Set<PeerId>();
  #listed = new Set<PeerId>();
  #announcedAt = 0;
  #hasHeadStart = false;
  #isClosed = false;

  constructor(parts: DiallerParts) {
    this.#parts = parts;
    this.#tracker = parts.openTracker({
      onReached: () => undefined,
      // What failed on another network may work on this one.
      onUp: () => this.#tries.clear(),
      onDown: () => {
        this.server = "down";
        parts.onChange();
      },
      onPeers: (_, peers) => {
        if (this.server === "connecting") {
          this.#hasHeadStart = true;
          parts.startTimer(() => {
            this.#hasHeadStart = false;
            this.#dialMore();
          }, HEAD_START_MS);
        }
        this.server = "up";
        this.#listed = new Set(peers.map(({ peer }) => peer));
        const reached = peersOf(parts.roster.routes.keys());
        const doubts = this.#dueDoubts();
        if (doubts.some((peer) => this.#listed.has(peer) && !reached.has(peer)))
          parts.onProblem(unreachable());
        for (const peer of doubts) this.#doubts.delete(peer);
        this.#dialMore();
        parts.onChange();
      },
      onIntroduction: (message) => this.receive(message.from, message),
      onUnknownPeer: (peer, dial) => {
        this.#listed.delete(peer);
        if (this.#attempts.get(peer)?.dial === dial) this.#fail(peer);
      },
      onRefused: parts.onProblem,
    });
    this.#announce();
  }

  /** Whether the first dial of some peer is under way. */
  get isDialling(): boolean {
    return [...this.#attempts].some(
      ([peer, { initiator }]) => initiator && this.#tries.get(peer)?.count === 1,
    );
  }

  receive(peer: PeerId, { dial, signal }: SignalingMessage, inRoom?: Visitor): void {
    const { roster, now } = this.#parts;
    const attempt = this.#attempts.get(peer);
    if (attempt?.dial === dial) {
      if (signal.type === "refuse") return this.#fail(peer);
      if (signal.type === "answer") attempt.deadline = Math.max(attempt.deadline, now() + ATTEMPT_MS);
      return attempt.connection.signal(signal);
    }
    if (this.#isClosed) return;
    // A page that was paused answers offers that were given up long ago, and should dial without waiting.
    if (signal.type === "answer") this.#signal(peer, { dial, inRoom }, { type: "refuse" });
    if (signal.type !== "offer") return;
    if (!this.#parts.mayMeet(peer)) return this.#signal(peer, { dial, inRoom }, { type: "refuse" });
    // On glare, the offer of the lower id wins. It is resent on the path that has just worked.
    if (attempt?.initiator && this.#parts.peer < peer) {
      attempt.inRoom = inRoom;
      for (const signal of attempt.signals) this.#signal(peer, attempt, signal);
      return;
    }
    this.#drop(peer);
    const others = [...roster.neighbours.keys()].filter((one) => one.peer !== peer);
    if (others.length + this.#connecting >= MAX_NEIGHBOURS)
      this.#signal(peer, { dial, inRoom }, { type: "refuse" });
    else this.#connect(peer, { dial, inRoom, initiator: false }).signal(signal);
  }

  /** A connection has given a neighbour, or has ended. False when its attempt was over already, or its slot is taken. */
  settled(connection: SecureConnection): boolean {
    const { peer } = connection;
    const attempt = this.#attempts.get(peer);
    if (attempt?.connection !== connection) return false;
    this.#attempts.delete(peer);
    return !isProlonged(attempt) || this.#parts.roster.neighbours.size < MAX_NEIGHBOURS;
  }

  /** An open connection waits for the `admit` hook, which may ask a person. */
  prolong(connection: SecureConnection): void {
    const attempt = this.#attempts.get(connection.peer);
    if (attempt?.connection === connection) attempt.deadline = Number.POSITIVE_INFINITY;
  }

  /** For a member that must be met directly, however many neighbours there are. */
  dial({ peer }: Visitor): void {
    if (this.#isClosed || this.#attempts.has(peer) || peersOf(this.#parts.roster.neighbours.keys()).has(peer))
      return;
    // Not a first try, whose failure would be reported.
    this.#tries.set(peer, { count: 2, at: this.#parts.now() });
    this.#dial(peer, undefined);
  }

  isListed(peer: PeerId): boolean {
    return this.#listed.has(peer);
  }

  /** The server lists a peer for a moment after its `bye`. */
  unlist(peer: PeerId): void {
    this.#listed.delete(peer);
  }

  /** The network may have changed, or this device has slept. */
  check(): void {
    this.#tracker.check?.();
    if (this.#parts.roster.neighbours.size === 0) this.#announce();
  }

  tick(): void {
    const { roster, now } = this.#parts;
    for (const [peer, { deadline }] of this.#attempts) if (now() > deadline) this.#fail(peer);
    const connected = peersOf(roster.neighbours.keys());
    for (const [peer, { at }] of this.#tries)
      if (now() - at > (connected.has(peer) ? ATTEMPT_MS : 2 * RELAYED_PAUSE_MS)) this.#tries.delete(peer);
    if (this.#dueDoubts().length > 0 || now() - this.#announcedAt > ANNOUNCE_MS) this.#announce();
    this.#dialMore();
  }

  close(): void {
    this.#isClosed = true;
    this.#tracker.close();
    for (const peer of this.#attempts.keys()) this.#drop(peer);
  }

  /** Those that wait for the `admit` hook do not count, or they would keep everybody else out. */
  get #connecting(): number {
    return [...this.#attempts.values()].filter((attempt) => !isProlonged(attempt)).length;
  }

  /** A member whose route has just broken is likely to get another, so its case waits until it has one or has left. */
  #dueDoubts(): PeerId[] {
    if (this.#doubts.size === 0) return [];
    const { present, routes } = this.#parts.roster;
    const rerouting = peersOf([...present].filter((member) => !routes.has(member)));
    return [...this.#doubts].filter((peer) => !rerouting.has(peer));
  }

  #announce(): void {
    this.#announcedAt = this.#parts.now();
    this.#tracker.announce(this.#parts.keys.content, { want: MAX_PEERS_PER_REPLY, complete: false });
  }

  #dialMore(): void {
    if (this.#isClosed) return;
    const { roster, now, random } = this.#parts;
    const connected = peersOf(roster.neighbours.keys());
    const reached = peersOf(roster.routes.keys());
    const known = [...roster.present].filter(({ joinedAt, bye }) => !bye && now() - joinedAt > NEWCOMER_MS);
    const candidates = new Set([...this.#listed, ...peersOf(known).keys()]);
    for (const { peer, isBanned } of roster.visitors.values()) if (isBanned) candidates.delete(peer);
    const others = new Set([...candidates, ...reached.keys()]).size;
    const wanted = this.#hasHeadStart ? 1 : others < FULL_MESH_MEMBERS ? others : FEW_NEIGHBOURS;
    const untriedFirst = (one: PeerId, other: PeerId) => +this.#tries.has(one) - +this.#tries.has(other);
    for (const peer of shuffle([...candidates], random).sort(untriedFirst)) {
      const member = reached.get(peer);
      const connecting = this.#connecting;
      const busy = connected.size + connecting;
      // Somebody whom no path reaches may be in the other half of a room that has split.
      const isApart = !member && connecting === 0 && now() - this.#announcedAt > NEWCOMER_MS;
      if (connected.has(peer) || this.#attempts.has(peer) || busy >= (isApart ? MAX_NEIGHBOURS : wanted))
        continue;
      const { count, at } = this.#tries.get(peer) ?? { count: 0, at: now() };
      const pauseMs = Math.min((2 ** count - 1) * second, member ? RELAYED_PAUSE_MS : APART_PAUSE_MS);
      // Either way may be broken without notice, so they take turns.
      const route = member && roster.present.has(member) && roster.routes.get(member);
      const inRoom =
        route && (this.server !== "up" || (count % 2 === 0 && now() - route.heardAt < QUIET_MS))
          ? member
          : undefined;
      if (now() < at + pauseMs || !this.#parts.mayMeet(peer) || (!inRoom && this.server !== "up")) continue;
      this.#tries.set(peer, { count: count + 1, at: now() });
      this.#dial(peer, inRoom);
    }
  }

  #dial(peer: PeerId, inRoom: Visitor | undefined): void {
    const dial = parseDialId(toHex(this.#parts.randomBytes(DIAL_ID_BYTES)));
    this.#connect(peer, { dial, inRoom, initiator: true });
  }

  #connect(peer: PeerId, how: Pick<Attempt, "dial" | "inRoom" | "initiator">): SecureConnection {
    const { keys, transport, now, randomBytes, startTimer, onOpen, onProblem } = this.#parts;
    const { initiator } = how;
    const isCurrent = () => this.#attempts.get(peer) === attempt;
    const doubt = () => isCurrent() && (this.#tries.get(peer)?.count ?? 0) < 2 && this.#doubts.add(peer);
    let channel: Channel | undefined;
    const connection: SecureConnection = new SecureConnection({
      transport,
      self: this.#parts.peer,
      peer,
      initiator,
      content: keys.content,
      nonce: randomBytes(NONCE_BYTES),
      prove: keys.prove,
      startTimer,
      // An honest peer falls silent too, when it leaves or sleeps.
      onUntrusted: (reason) => (reason === "silent" ? doubt() : onProblem(untrusted(reason))),
      onUnreachable: doubt,
      events: {
        onSignal: (_, signal) => {
          attempt.signals.push(signal);
          this.#signal(peer, attempt, signal);
        },
        onOpen: () => {
          channel = onOpen(connection);
        },
        onFrame: (_, bytes) => channel?.receive(bytes),
        onWritable: () => channel?.resume(),
        onClose: () => (channel ? channel.lost() : isCurrent() && this.#fail(peer)),
      },
    });
    const attempt: Attempt = {
      ...how,
      connection,
      signals: [],
      deadline: now() + (initiator ? ANSWER_MS : ATTEMPT_MS),
    };
    this.#attempts.set(peer, attempt);
    return connection;
  }

  #signal(to: PeerId, { dial, inRoom }: Pick<Attempt, "dial" | "inRoom">, signal: object): void {
    if (inRoom) this.#parts.relay(inRoom, { dial, signal });
    else this.#tracker.introduce({ to, content: this.#parts.keys.content, dial, signal });
  }

  #fail(peer: PeerId): void {
    this.#drop(peer);
    const tried = this.#tries.get(peer);
    if (tried) tried.at = this.#parts.now();
    this.#dialMore();
    this.#parts.onChange();
  }

  #drop(peer: PeerId): void {
    const attempt = this.#attempts.get(peer);
    this.#attempts.delete(peer);
    attempt?.connection.close();
  }
}

function isProlonged({ deadline }: Attempt): boolean {
  return deadline === Number.POSITIVE_INFINITY;
}

function peersOf(visitors: Iterable<Visitor>): Map<PeerId, Visitor> {
  return new Map(Array.from(visitors, (visitor) => [visitor.peer, visitor]));
}
