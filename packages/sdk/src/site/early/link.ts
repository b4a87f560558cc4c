import type { LeaderTab } from "../../page/tabs/leader-tab.ts";
import type { ServiceWorkerClient } from "../service-worker-client.ts";
import type { Download } from "./download.ts";

/* How `rivulet-site.js` reaches `rivulet-early.js`. They may be of different releases: names and members must stay,
 * also those of `Download`. */

export const EARLY_SCRIPT: unique symbol = Symbol.for("rivulet.early");

/** A tab whose engine runs. */
export interface Leading {
  readonly tab: Pick<LeaderTab, "engine" | "report">;
  readonly worker: Pick<ServiceWorkerClient, "isControlled" | "cached">;
  /** The size limit of the store. */
  readonly storeBytes: number;
  /** See takeover.ts, which only a page with an engine needs. The early script of 0.5.0 has its own, and that site script none. */
  readonly takeOver?: (download: Download) => Promise<void>;
}

export interface EarlyScript {
  /** The Service Worker serves this page from now on, or will not. */
  readonly started: () => void;
  lead(leading: Leading): void;
  /** Its tag's `data-files`. */
  readonly files?: string | undefined;
  /**
   * For a player with `data-rivulet`, which gets its source once this settles. Undefined for a file that the tag does not name.
   * `hasPeers` waits for the signaling server.
   */
  awaitPlayer?(
    player: HTMLMediaElement,
    url: string,
    hasPeers: () => Promise<boolean>,
  ): Promise<void> | undefined;
}

export function earlyScript(): EarlyScript | undefined {
  return (globalThis as { readonly [EARLY_SCRIPT]?: EarlyScript })[EARLY_SCRIPT];
}
