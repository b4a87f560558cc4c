import { second } from "../../base/time.ts";
import { resultWithin } from "../../platform/timers.ts";
import { setNewest } from "./playlists.ts";

/** A player forgets a URL minutes after its last use. */
const MAX_URLS = 2000;
/** Only a request whose segment or initialization section the page is loading stays undecided for longer. */
const DECIDED_WITHIN_MS = second / 2;

/** Whether the page served a URL. A promise while its request is open. */
export type Served = Promise<boolean> | boolean;

/** The URLs that have to stay with the page, or with the network. */
export class ServedUrls {
  readonly #urls = new Map<string, Served>();

  /** Counts as a use: a live stream needs its initialization section for longer than any segment. */
  get(url: string): Served | undefined {
    const served = this.#urls.get(url);
    if (served !== undefined) this.set(url, served);
    return served;
  }

  set(url: string, served: Served): void {
    setNewest(this.#urls, url, served, MAX_URLS);
  }
}

/** Waits briefly, as a player waits too. */
export async function decided(served: Served | undefined): Promise<boolean | "open" | undefined> {
  return served instanceof Promise ? ((await resultWithin(DECIDED_WITHIN_MS, served)) ?? "open") : served;
}
