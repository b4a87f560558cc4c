import { second } from "../base/time.ts";
import type { TrackerStatus } from "../platform/tracker/discovery.ts";
import { pageStorage } from "./page-storage.ts";

/** What was unreachable. `tracker`: the signaling server. `peers`: every dial failed. */
export type Party = "tracker" | "peers";

/** Remembers what earlier pages of this browser failed to reach, so that the next page does not wait for it. */
export interface Unreachable {
  has(party: Party): boolean;
  set(party: Party, isUnreachable: boolean): void;
}

/** Kept in `localStorage` for the whole site, until a connection succeeds. Where that is forbidden, nothing is kept. */
export const storedUnreachable: Unreachable = {
  has: (party) => pageStorage.read(`${party} out of reach`) !== undefined,
  set(party, isUnreachable) {
    // Each write is an event in the site's other tabs.
    if (isUnreachable === storedUnreachable.has(party)) return;
    pageStorage.write(`${party} out of reach`, isUnreachable ? "1" : undefined);
  },
};

/** The server's `welcome` arrives within this time, even on a busy machine. */
const TIMEOUT_MS = 1 * second;

/**
 * Records whether the signaling server times out. A server that is down refuses the connection immediately and causes no
 * wait, but a firewall may drop the packets, or accept the connection and never respond.
 */
export class SignalingTimeoutWatch {
  readonly #unreachable: Unreachable | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(unreachable: Unreachable | undefined) {
    this.#unreachable = unreachable;
  }

  onState(state: TrackerStatus): void {
    clearTimeout(this.#timer);
    if (state === "connecting")
      this.#timer = setTimeout(() => this.#unreachable?.set("tracker", true), TIMEOUT_MS);
    else if (state === "up") this.#unreachable?.set("tracker", false);
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}
