import { second } from "../base/time.ts";
import type { TrackerStatus } from "../platform/tracker/pausable.ts";

/** Who may be out of reach: the signaling server, all peers, or everybody else, since the visitor is alone. */
export type Party = "tracker" | "peers" | "others";

/** Remembers for whom earlier pages of this browser waited in vain, so that the next one does not. */
export interface Unreachable {
  has(party: Party): boolean;
  set(party: Party, isUnreachable: boolean): void;
}

export const PARTIES: readonly Party[] = ["tracker", "peers", "others"];

const keyOf = (party: Party): string => `rivulet: ${party} out of reach`;

/** Kept in `localStorage` for the whole site, until somebody is reached. Where that is forbidden, nothing is kept. */
export const storedUnreachable: Unreachable = {
  has(party) {
    try {
      return localStorage.getItem(keyOf(party)) !== null;
    } catch {
      return false;
    }
  },
  set(party, isUnreachable) {
    // Each write is an event in the site's other tabs.
    if (isUnreachable === storedUnreachable.has(party)) return;
    try {
      if (isUnreachable) localStorage.setItem(keyOf(party), "1");
      else localStorage.removeItem(keyOf(party));
    } catch {
      // Where the storage is full or forbidden, the next page waits again, for a short time.
    }
  },
};

/** The server's welcome comes within this time, also on a busy machine. */
const SILENT_MS = 1 * second;

/**
 * Remembers whether the signaling server is silent. One that is down refuses the connection at once and costs nobody a
 * wait, but a firewall may also swallow the connection, or accept it and never answer.
 */
export class SilenceWatch {
  readonly #unreachable: Unreachable | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(unreachable: Unreachable | undefined) {
    this.#unreachable = unreachable;
  }

  onState(state: TrackerStatus): void {
    clearTimeout(this.#timer);
    if (state === "connecting")
      this.#timer = setTimeout(() => this.#unreachable?.set("tracker", true), SILENT_MS);
    else if (state === "up") this.#unreachable?.set("tracker", false);
  }

  close(): void {
    clearTimeout(this.#timer);
  }
}
