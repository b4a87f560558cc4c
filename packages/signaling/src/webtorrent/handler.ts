import { minute, second } from "@rivulet/sdk/protocol";
import { allows, type Caller } from "../admission/permissions.ts";
import type { ConnectionId, Outgoing, Refusal, WireText } from "../outgoing.ts";
import type { Incoming, ProtocolHandler } from "../ports.ts";
import type { ProtocolParts } from "../service.ts";
import {
  type AnnounceMessage,
  type AnswerMessage,
  type BinaryId,
  hexOf,
  type ScrapeMessage,
  type TrackerRefusal,
} from "./messages.ts";
import type { OfferCarrier } from "./offers.ts";
import { readTrackerMessage } from "./parse.ts";
import type { Identities, Identity } from "./peers.ts";
import type { Swarms } from "./swarms.ts";
import { announceReply, type Counted, failure, idText, scrapeReply } from "./write.ts";

export interface TrackerParts extends ProtocolParts {
  readonly identities: Identities;
  readonly swarms: Swarms;
  readonly offers: OfferCarrier;
}

/** After how many intervals without an announce a member is removed: it has missed two, and half an interval more. */
const INTERVALS_TO_EXPIRE = 2.5;
/** libtorrent announces every five minutes, however often it is asked to (its `min_announce_interval`). */
const SOONEST_EXPIRY_MS = 6 * minute;
const NOT_ALLOWED: Refusal = {
  code: "content-not-allowed",
  message: "The token does not allow this info hash.",
};

/** The WebTorrent tracker protocol over WebSocket. See contributing/protocol/webtorrent.md. */
export class WebTorrentHandler implements ProtocolHandler {
  readonly #parts: TrackerParts;
  readonly #intervalSeconds: number;
  readonly #expiryMs: number;
  #nextSweepAt = 0;

  constructor(parts: TrackerParts) {
    this.#parts = parts;
    const { webTorrentIntervalMs } = parts.options;
    this.#intervalSeconds = Math.max(1, Math.round(webTorrentIntervalMs / second));
    this.#expiryMs = Math.max(SOONEST_EXPIRY_MS, INTERVALS_TO_EXPIRE * webTorrentIntervalMs);
  }

  /** Rivulet's own clients begin with a hello, which has no action. */
  recognizes({ data }: Incoming): boolean {
    return this.#parts.options.webTorrent && data.includes('"action"');
  }

  open(connection: ConnectionId, caller: Caller): void {
    this.#parts.identities.open(connection, caller);
  }

  receive(connection: ConnectionId, incoming: Incoming, now: number): Outgoing[] {
    const caller = this.#parts.identities.callerOf(connection);
    if (!caller) return [];
    const read = readTrackerMessage(incoming, this.#parts.options);
    if ("refusal" in read) return this.#refuse(connection, read.refusal);
    const { message } = read;
    switch (message.type) {
      case "announce":
        if (!isAllowed(caller, message.infoHash))
          return this.#refuse(connection, { ...NOT_ALLOWED, infoHash: message.infoHash });
        return this.#announce(connection, message, now);
      case "answer":
        return this.#answer(connection, message, now);
      case "scrape":
        return this.#scrape(connection, caller, message);
      default:
        return message satisfies never;
    }
  }

  #announce(connection: ConnectionId, message: AnnounceMessage, now: number): Outgoing[] {
    if (message.event === "stopped") return this.#stop(connection, message);
    const { identities, swarms, offers, counts, runtime } = this.#parts;
    const { infoHash } = message;
    const claim = identities.claim(connection, message.peerId);
    if (claim.outcome === "refused") {
      return this.#refuse(connection, { code: "already-greeted", message: claim.message, infoHash });
    }
    const { identity } = claim;
    if (claim.outcome === "new" && claim.replaced) swarms.forget(claim.replaced);
    const wasSeeder = identity.memberships.get(infoHash)?.isSeeder;
    if (wasSeeder === undefined) this.#leaveElsewhere(identity, infoHash);
    const joined = swarms.join(identity, {
      infoHash,
      isSeeder: message.event === "completed" || (message.isSeeder ?? wasSeeder ?? false),
      held: identities.held(connection),
      now,
    });
    if ("code" in joined) return this.#refuse(connection, { ...joined, infoHash });
    const { swarm, member } = joined;
    if (message.event === "completed" && wasSeeder === false) swarm.downloaded += 1;
    counts.webtorrent.announces += 1;
    const outgoing = [this.#reply(connection, swarm)];
    if (message.offers.length === 0) return outgoing;
    const receivers = swarm.draw(member, message.offers.length, runtime.random);
    offers.handOut({ identity, swarm, message, receivers, now }, outgoing);
    return outgoing;
  }

  /**
   * Ends the memberships that the same peer has on other connections from its address. Such a connection may be dead,
   * or serve the same page's other torrents, as a client has a socket for each announce URL.
   */
  #leaveElsewhere(identity: Identity, infoHash: BinaryId): void {
    for (const other of this.#parts.identities.withPeerId(identity.peerId))
      if (other.address === identity.address) this.#parts.swarms.leave(other, infoHash);
  }

  /** Only the connection that announced a peer can stop it. A peer that was not in the swarm gets the same reply. */
  #stop(connection: ConnectionId, { infoHash, peerId }: AnnounceMessage): Outgoing[] {
    const { identities, swarms } = this.#parts;
    const swarm = swarms.get(infoHash);
    const identity = identities.on(connection, peerId);
    if (identity) swarms.leave(identity, infoHash);
    return [this.#reply(connection, swarm ?? { text: idText(infoHash), complete: 0, incomplete: 0 })];
  }

  #reply(connection: ConnectionId, swarm: Counted): Outgoing {
    return sending(connection, announceReply(swarm, this.#intervalSeconds));
  }

  #answer(connection: ConnectionId, message: AnswerMessage, now: number): Outgoing[] {
    const identity = this.#parts.identities.on(connection, message.peerId);
    const outgoing = identity && this.#parts.offers.answer(identity, message, now);
    if (outgoing) return outgoing;
    const refusal: Refusal = identity
      ? { code: "unknown-peer", message: "No pending offer matches this answer." }
      : { code: "not-a-member", message: "This connection has not announced that peer id." };
    return this.#refuse(connection, { ...refusal, infoHash: message.infoHash });
  }

  #scrape(connection: ConnectionId, caller: Caller, { infoHashes }: ScrapeMessage): Outgoing[] {
    const foreign = infoHashes.find((infoHash) => !isAllowed(caller, infoHash));
    if (foreign !== undefined)
      return this.#refuse(connection, { ...NOT_ALLOWED, action: "scrape", infoHash: foreign });
    const files = infoHashes.map((infoHash) => ({ infoHash, swarm: this.#parts.swarms.get(infoHash) }));
    return [sending(connection, scrapeReply(files, this.#intervalSeconds))];
  }

  /** Always true: clients open their socket when they are created, and may announce much later, after a click. */
  isGreeted(): boolean {
    return true;
  }

  /**
   * Removes members that have not announced for a long time: a page may drop one of its clients without a message,
   * while the socket that all of them share stays open.
   */
  sweep(now: number): Outgoing[] {
    const { identities, swarms, options } = this.#parts;
    if (now < this.#nextSweepAt) return [];
    this.#nextSweepAt = now + options.webTorrentIntervalMs / 2;
    for (const identity of identities.all) swarms.expire(identity, now - this.#expiryMs);
    return [];
  }

  close(connection: ConnectionId): void {
    for (const identity of this.#parts.identities.close(connection)) this.#parts.swarms.forget(identity);
  }

  /** Names any swarm of the connection, as clients ignore errors that are about none of theirs. */
  refuse(connection: ConnectionId, { code, message }: Refusal): Outgoing[] {
    return [sending(connection, failure({ code, message, infoHash: this.#anyInfoHash(connection) }))];
  }

  #anyInfoHash(connection: ConnectionId): BinaryId | undefined {
    for (const { memberships } of this.#parts.identities.of(connection))
      for (const [infoHash] of memberships.entries) return infoHash;
    return undefined;
  }

  /** Refuses a message, and counts it. */
  #refuse(connection: ConnectionId, refusal: TrackerRefusal): Outgoing[] {
    this.#parts.counts.refusals.add(refusal.code);
    return [sending(connection, failure(refusal))];
  }
}

function sending(to: ConnectionId, text: WireText): Outgoing {
  return { type: "send", to, text };
}

/** Writes the info hash in hex only where a token limits what is allowed. */
function isAllowed({ permissions }: Caller, infoHash: BinaryId): boolean {
  return permissions.contents === undefined || allows(permissions, hexOf(infoHash));
}
