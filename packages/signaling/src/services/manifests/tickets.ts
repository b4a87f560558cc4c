import { createHmac, timingSafeEqual } from "node:crypto";
import type { ManifestSigner } from "./signer.ts";

/** Lets a page's WebSocket follow one live track. */
export interface Ticket {
  /** See `PushedSegment.track`. */
  readonly track: string;
  /** A connection follows one track in each. */
  readonly slot: string;
  /** In ms since the epoch. */
  readonly expiresAt: number;
}

/** The process that admits a viewer need not have its WebSocket. All processes with one manifest key accept the same tickets. */
export class Tickets {
  readonly #secret: Uint8Array;

  constructor(signer: ManifestSigner) {
    this.#secret = signer.secretFor("tickets");
  }

  write({ track, slot, expiresAt }: Ticket): string {
    return this.#sealed(`${track}.${slot}.${Math.floor(expiresAt)}`);
  }

  /** Undefined unless it is genuine. It may have expired. */
  read(text: string): Ticket | undefined {
    const [track = "", slot = "", expiresAt = ""] = text.split(".");
    const [given, expected] = [Buffer.from(text), Buffer.from(this.#sealed(`${track}.${slot}.${expiresAt}`))];
    const isGenuine = given.length === expected.length && timingSafeEqual(given, expected);
    return isGenuine ? { track, slot, expiresAt: Number(expiresAt) } : undefined;
  }

  #sealed(fields: string): string {
    return `${fields}.${createHmac("sha256", this.#secret).update(fields).digest("base64url")}`;
  }
}
