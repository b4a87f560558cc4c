import { asWireText, type WireMessage, type WireText, wireBytes, wireText } from "../outgoing.ts";
import type { AnswerMessage, BinaryId, Offer, TrackerRefusal } from "./messages.ts";
import type { Swarm } from "./swarm.ts";

/** An id as it is written in a message. */
export function idText(id: BinaryId): WireText {
  return wireText(JSON.stringify(id));
}

/** What a reply says about a swarm. */
export type Counted = Pick<Swarm, "text" | "complete" | "incomplete">;

/** server -> client: the reply to an announce. */
export function announceReply(swarm: Counted, intervalSeconds: number): WireText {
  const { text, complete, incomplete } = swarm;
  return asWireText(
    `{"action":"announce","info_hash":${text},"complete":${complete},"incomplete":${incomplete},"interval":${intervalSeconds}}`,
  );
}

const OFFER_ID = wireBytes(`,"offer_id":`);
const END = wireBytes("}");

/** The part that all offers of one announce have in common. */
export function offerHead(infoHash: WireText, peerId: WireText): Uint8Array {
  return wireBytes(`{"action":"announce","info_hash":${infoHash},"peer_id":${peerId},"offer":`);
}

/** server -> client: an offer of another peer. */
export function offerText(head: Uint8Array, { offer, idText }: Pick<Offer, "offer" | "idText">): WireMessage {
  return [head, offer, OFFER_ID, idText, END];
}

/** server -> client: the answer to an offer. */
export function answerText(infoHash: WireText, peerId: WireText, message: AnswerMessage): WireMessage {
  const head = asWireText(`{"action":"announce","info_hash":${infoHash},"peer_id":${peerId},"answer":`);
  return [head, message.answer, OFFER_ID, message.offerIdText, END];
}

/** server -> client: the reply to a scrape. All counts of an unknown swarm are 0. */
export function scrapeReply(
  files: readonly { readonly infoHash: BinaryId; readonly swarm: Swarm | undefined }[],
  intervalSeconds: number,
): WireText {
  const members = files.map(({ infoHash, swarm }) => {
    const { complete = 0, incomplete = 0, downloaded = 0 } = swarm ?? {};
    return `${idText(infoHash)}:{"complete":${complete},"incomplete":${incomplete},"downloaded":${downloaded}}`;
  });
  return asWireText(
    `{"action":"scrape","files":{${members.join(",")}},"flags":{"min_request_interval":${intervalSeconds}}}`,
  );
}

/**
 * server -> client: an error. The client of bittorrent-tracker finds the announce that it belongs to by `info_hash`,
 * and throws when there is none. An unknown action makes it close the connection with a warning that names the action,
 * so that is the code then.
 */
export function failure({ action = "announce", infoHash, code, message }: TrackerRefusal): WireText {
  const reason = wireText(JSON.stringify(`${message} (${code})`));
  if (infoHash === undefined) {
    const known = action === "scrape" ? action : code;
    return asWireText(`{"action":"${known}","failure reason":${reason}}`);
  }
  return asWireText(`{"action":"${action}","info_hash":${idText(infoHash)},"failure reason":${reason}}`);
}
