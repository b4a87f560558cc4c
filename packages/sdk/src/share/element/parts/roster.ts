import type { SharePeer } from "../../transfer/share.ts";
import { formatRate, percentOf, sideBySide } from "../format.ts";
import type { Translate } from "../texts.ts";

/** One line of the list of connected people. */
export interface PersonLine {
  readonly id: string;
  /** "Receiver 2". The number stays theirs for the visit. */
  readonly name: string;
  /** Fraction of the files that they have, 0 to 1. */
  readonly complete: number;
  readonly detail: string;
}

/** Lower rates are not shown. */
const MOVING_BYTES_PER_SECOND = 1;

/** Names the connected people, and remembers those who have left. */
export class Roster {
  /** That of this page. */
  readonly side: "sender" | "receiver";
  readonly #text: Translate;
  readonly #senders = new Map<string, number>();
  readonly #receivers = new Map<string, number>();
  /** Whether each peer had everything when it was last seen. */
  readonly #hadAll = new Map<string, boolean>();
  #present: ReadonlySet<string> = new Set();

  constructor(text: Translate, side: "sender" | "receiver") {
    this.#text = text;
    this.side = side;
  }

  lines(peers: readonly SharePeer[]): PersonLine[] {
    this.#present = new Set(peers.map(({ id }) => id));
    // Each visit has a new id, so a newcomer may be one who left: nobody can be called unfinished any more.
    if (peers.some(({ id }) => !this.#hadAll.has(id)))
      for (const [id, hadAll] of this.#hadAll) if (!hadAll && !this.#present.has(id)) this.#hadAll.delete(id);
    return peers.map((peer) => {
      this.#hadAll.set(peer.id, peer.complete >= 1);
      return { id: peer.id, name: this.#nameOf(peer), complete: peer.complete, detail: this.#detailOf(peer) };
    });
  }

  /** How many people have left, with everything or without. */
  get left(): { readonly finished: number; readonly unfinished: number } {
    const left = [...this.#hadAll].filter(([id]) => !this.#present.has(id));
    const finished = left.filter(([, hadAll]) => hadAll).length;
    return { finished, unfinished: left.length - finished };
  }

  /** The protocol does not say who made the link, so a receiver calls "Source" whoever only sends to it. */
  #nameOf({ id, complete, downloadedBytes, uploadedBytes }: SharePeer): string {
    const onlySends = uploadedBytes === 0 && (complete >= 1 || downloadedBytes > 0);
    const isSender = this.side === "receiver" && onlySends;
    const numbers = isSender ? this.#senders : this.#receivers;
    const count = numbers.get(id) ?? numbers.size + 1;
    numbers.set(id, count);
    if (!isSender) return this.#text("people.receiver", { count });
    return count === 1 ? this.#text("people.sender") : this.#text("people.otherSender", { count });
  }

  #detailOf(peer: SharePeer): string {
    const text = this.#text;
    const { complete, downloadBytesPerSecond, uploadBytesPerSecond } = peer;
    if (isUnstarted(peer)) return text("people.unstarted");
    const parts = [
      complete >= 1 ? text("people.all") : text("people.some", { percent: percentOf(complete) }),
    ];
    if (downloadBytesPerSecond >= MOVING_BYTES_PER_SECOND)
      parts.push(text("people.sending", { rate: formatRate(downloadBytesPerSecond) }));
    // A rate is an average, which outlasts the transfer.
    if (complete < 1 && uploadBytesPerSecond >= MOVING_BYTES_PER_SECOND)
      parts.push(text("people.receiving", { rate: formatRate(uploadBytesPerSecond) }));
    return sideBySide(parts);
  }
}

/** It has nothing and has requested nothing, like a receiver who has not accepted yet. */
export function isUnstarted({ complete, uploadedBytes }: SharePeer): boolean {
  return complete === 0 && uploadedBytes === 0;
}
