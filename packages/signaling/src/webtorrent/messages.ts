import type { SignalErrorCode } from "@rivulet/sdk/protocol";

/** 20 bytes as the protocol writes them: a string of 20 characters, each a byte's value. */
export type BinaryId = string;

/** An offer that is passed on as it was written: both texts are the sender's JSON, in the bytes of its message. */
export interface Offer {
  readonly offer: Uint8Array;
  readonly idText: Uint8Array;
  /** `idHash` of the id. */
  readonly idHash: number;
}

/*
 * client -> server, "action": "announce"
 *
 *   { "action": "announce", "info_hash": <20>, "peer_id": <20>, "event"?: "started" | "completed" | "stopped",
 *     "left"?: n, "offers"?: [{ "offer": …, "offer_id": <20> }, …] }
 *
 * Other fields are ignored. So is "numwant", as the number of offers says the same.
 */
export interface AnnounceMessage {
  readonly type: "announce";
  readonly infoHash: BinaryId;
  readonly peerId: BinaryId;
  readonly event: "started" | "completed" | "stopped" | "update";
  /** Undefined when the message does not say. */
  readonly isSeeder: boolean | undefined;
  readonly offers: readonly Offer[];
}

/*
 * client -> server, an announce with an answer in it
 *
 *   { "action": "announce", "info_hash": <20>, "peer_id": <20>, "to_peer_id": <20>, "offer_id": <20>,
 *     "answer": … }
 */
export interface AnswerMessage {
  readonly type: "answer";
  readonly infoHash: BinaryId;
  readonly peerId: BinaryId;
  readonly toPeerId: BinaryId;
  readonly offerId: BinaryId;
  readonly offerIdText: Uint8Array;
  readonly answer: Uint8Array;
}

/*
 * client -> server
 *
 *   { "action": "scrape", "info_hash": <20> | [<20>, …] }
 */
export interface ScrapeMessage {
  readonly type: "scrape";
  readonly infoHashes: readonly BinaryId[];
}

export type TrackerMessage = AnnounceMessage | AnswerMessage | ScrapeMessage;

export interface TrackerRefusal {
  readonly code: SignalErrorCode;
  readonly message: string;
  /** What the message was about, as far as it could be read; see `failure`. */
  readonly action?: "announce" | "scrape";
  readonly infoHash?: BinaryId | undefined;
}

export function isBinaryId(value: unknown): value is BinaryId {
  if (typeof value !== "string" || value.length !== 20) return false;
  for (let n = 0; n < 20; n++) if (value.charCodeAt(n) > 0xff) return false;
  return true;
}

/** An id as it is written in tokens and to other processes. */
export function hexOf(id: BinaryId): string {
  return Buffer.from(id, "latin1").toString("hex");
}

/** The inverse of `hexOf`. Reads up to the first character that is no hex digit. */
export function bytesOfHex(hex: string): string {
  return Buffer.from(hex, "hex").toString("latin1");
}
