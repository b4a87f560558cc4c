import { asWireText, joined, type Outgoing, type WireMessage } from "../outgoing.ts";
import type { Entry, ProcessId } from "../ports.ts";
import type { ProtocolParts } from "../service.ts";
import { type AnnounceMessage, type AnswerMessage, type BinaryId, isBinaryId } from "./messages.ts";
import { idHash } from "./parse.ts";
import type { Identities, Identity } from "./peers.ts";
import type { MemberLocation, Swarm, SwarmMember } from "./swarm.ts";
import type { Swarms } from "./swarms.ts";
import { answerText, idText, offerHead, offerText } from "./write.ts";

interface OfferCarrierParts extends ProtocolParts {
  readonly identities: Identities;
  readonly swarms: Swarms;
}

interface HandingOut {
  readonly identity: Identity;
  readonly swarm: Swarm;
  readonly message: AnnounceMessage;
  readonly receivers: readonly SwarmMember[];
  readonly now: number;
}

interface Answering {
  readonly toPeerId: BinaryId;
  readonly offerId: BinaryId;
  /** The location of the peer that answers. */
  readonly from: MemberLocation;
  readonly text: WireMessage;
  readonly now: number;
}

/** Passes offers on to members, and their answers back, whichever processes the peers are connected to. */
export class OfferCarrier {
  readonly #parts: OfferCarrierParts;

  constructor(parts: OfferCarrierParts) {
    this.#parts = parts;
  }

  /** Sends offer i to receiver i. Appends to `outgoing`: joining lists takes time where the server is busiest. */
  handOut({ identity, swarm, message, receivers, now }: HandingOut, outgoing: Outgoing[]): void {
    const head = offerHead(swarm.text, identity.peerText);
    const about = { now, swarms: identity.memberships.size };
    let n = 0;
    for (const { location } of receivers) {
      const offer = message.offers[n++];
      if (!offer) return;
      const text = offerText(head, offer);
      if (location.kind === "here") {
        const receiver = this.#parts.identities.numbered(location.number);
        if (!receiver) continue;
        outgoing.push({ type: "send", to: receiver.connection, text });
      } else {
        const payload = { kind: "offer", to: location.number, text: joined(text) };
        if (!this.#parts.cluster.carry(location.home, payload)) continue;
      }
      identity.sentOffers.add(offer.idHash, location, about);
      this.#parts.counts.webtorrent.introductions.offer++;
    }
  }

  /** Passes on one answer for each offer, from the peer that received it to the one that made it. Undefined without such an offer. */
  answer(identity: Identity, message: AnswerMessage, now: number): Outgoing[] | undefined {
    const { infoHash, toPeerId, offerId } = message;
    const { swarms, cluster } = this.#parts;
    // Even when the swarm is gone, or the peer has left it, offers that it received can still be answered.
    const swarm = swarms.get(infoHash);
    const text = answerText(swarm?.text ?? idText(infoHash), identity.peerText, message);
    const location = { kind: "here", number: identity.number } as const;
    const delivery = this.#toOfferer({ toPeerId, offerId, from: location, text, now });
    if (delivery) return [delivery];
    const homes = swarm?.homesOf(toPeerId) ?? [];
    const payload = { kind: "answer", from: identity.number, toPeerId, offerId, text: joined(text) };
    const carried = [...homes].filter((home) => cluster.carry(home, payload));
    return carried.length > 0 ? [] : undefined;
  }

  /** A payload from another process (`ClusterPort.carry`). The members that it names may have left. */
  carried(home: ProcessId, payload: Entry, now: number): Outgoing[] {
    const { kind, text } = payload;
    if (typeof text !== "string") return [];
    if (kind === "offer" && typeof payload.to === "number") {
      const receiver = this.#parts.identities.numbered(payload.to);
      return receiver ? [{ type: "send", to: receiver.connection, text: asWireText(text) }] : [];
    }
    const { toPeerId, offerId, from } = payload;
    if (kind !== "answer" || !isBinaryId(toPeerId) || !isBinaryId(offerId) || typeof from !== "number")
      return [];
    const location = { kind: "elsewhere", home, number: from } as const;
    const delivery = this.#toOfferer({ toPeerId, offerId, from: location, text: asWireText(text), now });
    return delivery ? [delivery] : [];
  }

  /** Takes the offer that is answered; undefined when no peer here has sent it to the one that answers. */
  #toOfferer({ toPeerId, offerId, from, text, now }: Answering): Outgoing | undefined {
    const { identities, counts } = this.#parts;
    const hash = idHash(offerId);
    const offerer = identities
      .withPeerId(toPeerId)
      .find(({ sentOffers }) => sentOffers.take(hash, from, now));
    if (!offerer) return undefined;
    counts.webtorrent.introductions.answer++;
    return { type: "send", to: offerer.connection, text };
  }
}
