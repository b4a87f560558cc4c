import { concatBytes, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import type { FileStream } from "../format/file-stream.ts";
import { MAX_LISTING_PART_BYTES, type ManifestMessage } from "../format/messages.ts";
import { restoreManifest, type ShareManifest } from "./share-manifest.ts";

/** A trusted connection, as far as an exchange uses it. */
export interface ExchangePeer<Message = ManifestMessage> {
  readonly peer: PeerId;
  /** Everything that waits to be sent, frames included. */
  readonly bufferedBytes: number;
  sendMessage(message: Message): void;
  /** Closes the connection because of what the peer sent. */
  disconnect(error: unknown): void;
}

interface ExchangeEvents {
  /** The list of files is known. */
  onListing?(stream: FileStream): void;
  /** More hashes are known, or more lost files. */
  onHashes?(): void;
  /** A peer passed on something that the sender did not sign, and was disconnected. */
  onForged(error: RivuletError): void;
}

/**
 * A peer that asks for more while this much waits for it is not receiving anything. An honest one never has more waiting than
 * the responses to two requests, about 500 kB.
 */
export const MAX_UNSENT_BYTES = 2 * MIB;

/** How many hashes are sent beyond the one that a peer asked from. It has to ask again for more. */
const HASHES_PER_REQUEST = 8192;

interface HashPeer {
  /** The piece from which the peer wants hashes, including those that become known later; undefined until it asks. */
  askedFrom: number | undefined;
  /** It was sent the hashes before this piece. */
  sentTo: number;
  /** How many messages about lost files it was sent. */
  sentLosses: number;
  /** The piece from which we last asked it. */
  weAskedFrom: number;
}

/**
 * Sends what is known of a share's manifest to the peers, and gets the rest from them. Hashes are sent before the engine
 * announces the pieces, so a peer that requests a piece already has its hash. This is not up to the engine: checking signatures
 * takes promises, which the engine does not have.
 */
export class ManifestExchange {
  readonly #manifest: ShareManifest;
  readonly #events: ExchangeEvents;
  readonly #listing: ListingExchange;
  readonly #peers = new Map<ExchangePeer, HashPeer>();
  /** Signatures are checked one at a time, in the order in which they arrived. */
  #checking: Promise<void> = Promise.resolve();

  constructor(manifest: ShareManifest, events: ExchangeEvents) {
    this.#manifest = manifest;
    this.#events = events;
    this.#listing = new ListingExchange(manifest, (peer, listing) =>
      this.#check(peer, async () => {
        if (!manifest.stream) this.#onListing(await manifest.acceptListing(listing));
      }),
    );
  }

  /** Settles when everything that has arrived so far is checked. */
  get checked(): Promise<void> {
    return this.#checking;
  }

  join(peer: ExchangePeer): void {
    const state = { askedFrom: undefined, sentTo: 0, sentLosses: 0, weAskedFrom: 0 };
    this.#peers.set(peer, state);
    this.#listing.join(peer);
    if (this.#manifest.stream) this.#requestHashes(peer, state);
  }

  leave(peer: ExchangePeer): void {
    this.#peers.delete(peer);
    this.#listing.leave(peer);
  }

  receive(peer: ExchangePeer, message: ManifestMessage): void {
    const state = this.#peers.get(peer);
    if (!state) return;
    switch (message.type) {
      case "ask":
        if (peer.bufferedBytes > MAX_UNSENT_BYTES)
          return peer.disconnect(
            new RivuletError("protocol-violation", "The peer keeps requesting data without reading it."),
          );
        if (message.listingFrom !== undefined) return this.#listing.respond(peer, message.listingFrom);
        state.askedFrom = message.hashesFrom;
        state.sentTo = Math.max(state.sentTo, message.hashesFrom);
        return this.#sendHashes(peer, state);
      case "listing":
        return this.#listing.receivePart(peer, message);
      case "hashes":
        return this.#check(peer, async () => {
          if (!this.#manifest.stream || !(await this.#manifest.acceptHashes(message.signed))) return;
          this.sendNewHashes();
          this.#events.onHashes?.();
        });
      default:
        return message satisfies never;
    }
  }

  /** The peer was sent the whole listing, or has asked for hashes, which it does once it knows the listing. */
  hasListing(id: PeerId): boolean {
    return [...this.#peers].some(
      ([peer, { askedFrom }]) =>
        peer.peer === id && (askedFrom !== undefined || this.#listing.isSentTo(peer)),
    );
  }

  /** To be called when the manifest has more hashes or lost files. */
  sendNewHashes(): void {
    for (const [peer, state] of this.#peers) {
      this.#sendHashes(peer, state);
      const isHalfUsed = this.#manifest.hashedPieces - state.weAskedFrom >= HASHES_PER_REQUEST / 2;
      if (isHalfUsed && !this.#manifest.isComplete) this.#requestHashes(peer, state);
    }
  }

  /** Reads the manifest that an earlier visit stored, as far as it is undamaged. */
  restore(stored: Uint8Array | undefined): Promise<void> {
    this.#checking = this.#checking.then(async () => {
      const before = this.#manifest.stream;
      if (stored) await restoreManifest(this.#manifest, stored);
      // Peers may have asked meanwhile, and need the hashes before the engine announces any piece.
      this.sendNewHashes();
      const { stream } = this.#manifest;
      if (stream && !before) this.#onListing(stream);
    });
    return this.#checking;
  }

  stop(): void {
    this.#listing.stop();
    this.#peers.clear();
  }

  #onListing(stream: FileStream): void {
    this.#listing.onKnown();
    for (const [peer, state] of this.#peers) this.#requestHashes(peer, state);
    this.#events.onListing?.(stream);
  }

  /** Also when all hashes are known: the response includes files that are lost later. */
  #requestHashes(peer: ExchangePeer, state: HashPeer): void {
    state.weAskedFrom = this.#manifest.hashedPieces;
    peer.sendMessage({ type: "ask", listingFrom: undefined, hashesFrom: state.weAskedFrom });
  }

  #sendHashes(peer: ExchangePeer, state: HashPeer): void {
    if (state.askedFrom === undefined) return;
    const { signedHashes, signedLosses } = this.#manifest;
    for (const signed of signedHashes) {
      const end = signed.first + signed.hashes.byteLength / HASH_BYTES;
      if (end <= state.sentTo) continue;
      if (signed.first >= state.askedFrom + HASHES_PER_REQUEST) break;
      peer.sendMessage({ type: "hashes", signed });
      state.sentTo = end;
    }
    for (const signed of signedLosses.slice(state.sentLosses)) peer.sendMessage({ type: "hashes", signed });
    state.sentLosses = signedLosses.length;
  }

  #check(peer: ExchangePeer, accept: () => Promise<void>): void {
    this.#checking = this.#checking
      // Nothing more is checked of a peer that was disconnected for a forgery: each check delays those of the others.
      .then(() => (this.#peers.has(peer) ? accept() : undefined))
      .catch((error: unknown) => {
        if (error instanceof RivuletError) this.#events.onForged(error);
        peer.disconnect(error);
      });
  }
}

/** How many parts of the listing are sent per request. This bounds what waits in a channel. */
const PARTS_PER_REQUEST = 4;
/** How often the download of the listing is checked. When it is too slow, another peer is asked as well. */
const CHECK_INTERVAL_MS = 5 * second;
const MAX_REMAINING_MS = 60 * second;

interface ListingPeer {
  /** It asked before we knew the listing, and gets it as soon as we do. */
  isWaiting: boolean;
  /** It was sent the listing up to this byte. */
  sentTo: number;
  /** We have asked it. Each peer is asked once. */
  isAsked: boolean;
  /** Checks since then. */
  checks: number;
  /** It responded that it does not know the listing yet. It sends it once it does. */
  lacksListing: boolean;
  parts: Uint8Array[];
  receivedBytes: number;
  /** Length of the listing, as the peer says. */
  length: number | undefined;
}

/** Gets the listing from one peer, or from several when that is slow, and sends it to the peers that ask. */
export class ListingExchange {
  readonly #manifest: Pick<ShareManifest, "listing">;
  readonly #onReceived: (peer: ExchangePeer, listing: Uint8Array) => void;
  readonly #peers = new Map<ExchangePeer, ListingPeer>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** A part has arrived since the last check. */
  #hasProgress = false;

  /** @param onReceived is given each received listing, unchecked, at most one of each peer */
  constructor(
    manifest: Pick<ShareManifest, "listing">,
    onReceived: (peer: ExchangePeer, listing: Uint8Array) => void,
  ) {
    this.#manifest = manifest;
    this.#onReceived = onReceived;
  }

  join(peer: ExchangePeer): void {
    this.#peers.set(peer, {
      isWaiting: false,
      sentTo: 0,
      isAsked: false,
      checks: 0,
      lacksListing: false,
      parts: [],
      receivedBytes: 0,
      length: undefined,
    });
    this.#askUnlessAsked();
  }

  leave(peer: ExchangePeer): void {
    if (this.#peers.delete(peer)) this.#askUnlessAsked();
  }

  /** To be called when the listing is known. */
  onKnown(): void {
    clearTimeout(this.#timer);
    for (const [peer, state] of this.#peers) {
      state.parts = [];
      if (state.isWaiting) this.respond(peer, 0);
    }
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#peers.clear();
  }

  /** The peer wants the listing from this byte on. No part is sent to it twice. */
  respond(peer: ExchangePeer, from: number): void {
    const { listing } = this.#manifest;
    const state = this.#peers.get(peer);
    if (!state) return;
    state.isWaiting = !listing;
    if (!listing)
      return peer.sendMessage({ type: "listing", length: 0, offset: 0, bytes: new Uint8Array(0) });
    const length = listing.byteLength;
    const end = Math.min(length, from + PARTS_PER_REQUEST * MAX_LISTING_PART_BYTES);
    for (let at = Math.max(from, state.sentTo); at < end; at = state.sentTo) {
      state.sentTo = Math.min(length, at + MAX_LISTING_PART_BYTES);
      peer.sendMessage({ type: "listing", length, offset: at, bytes: listing.subarray(at, state.sentTo) });
    }
  }

  isSentTo(peer: ExchangePeer): boolean {
    return this.#peers.get(peer)?.sentTo === this.#manifest.listing?.byteLength;
  }

  receivePart(
    peer: ExchangePeer,
    { length, offset, bytes }: Extract<ManifestMessage, { readonly type: "listing" }>,
  ): void {
    const state = this.#peers.get(peer);
    if (!state?.isAsked || this.#manifest.listing) return;
    state.lacksListing = length === 0;
    if (state.lacksListing) return this.#askUnlessAsked();
    state.length ??= length;
    const expectedBytes = Math.min(MAX_LISTING_PART_BYTES, length - state.receivedBytes);
    if (
      length !== state.length ||
      offset !== state.receivedBytes ||
      bytes.byteLength !== expectedBytes ||
      expectedBytes === 0
    )
      return peer.disconnect(
        new RivuletError("protocol-violation", "A part of the file list arrived out of order."),
      );
    state.parts.push(bytes);
    state.receivedBytes += bytes.byteLength;
    this.#hasProgress = true;
    if (state.receivedBytes === length) this.#onReceived(peer, concatBytes(state.parts.splice(0)));
    else if (state.parts.length % PARTS_PER_REQUEST === 0)
      peer.sendMessage({ type: "ask", listingFrom: state.receivedBytes, hashesFrom: 0 });
  }

  #askUnlessAsked(): void {
    for (const { isAsked, lacksListing } of this.#peers.values()) if (isAsked && !lacksListing) return;
    this.#askNext();
  }

  #askNext(): void {
    if (this.#manifest.listing) return;
    for (const [peer, state] of this.#peers) {
      if (state.isAsked) continue;
      state.isAsked = true;
      this.#scheduleCheck();
      return peer.sendMessage({ type: "ask", listingFrom: 0, hashesFrom: 0 });
    }
  }

  /** Slow downloads continue while another peer is asked: it may be no faster. */
  #scheduleCheck(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#scheduleCheck();
      const asked = [...this.#peers.values()].filter(({ isAsked }) => isAsked);
      for (const state of asked) state.checks++;
      if (!this.#hasProgress || !asked.some(isFastEnough)) this.#askNext();
      this.#hasProgress = false;
    }, CHECK_INTERVAL_MS);
  }
}

/** At its average speed, the peer sends the rest of the listing within a minute. */
function isFastEnough({ receivedBytes, length = 0, checks }: ListingPeer): boolean {
  if (receivedBytes === 0) return false;
  const remainingMs = ((length - receivedBytes) / receivedBytes) * checks * CHECK_INTERVAL_MS;
  return remainingMs <= MAX_REMAINING_MS;
}
