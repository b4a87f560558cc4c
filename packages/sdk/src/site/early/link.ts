import type { LeaderTab } from "../../page/tabs/leader-tab.ts";
import { SHARED } from "../../platform/page-shared.ts";
import type { ServiceWorkerClient } from "../service-worker-client.ts";
import type { Download } from "./download.ts";

/* How `rivulet-site.js` reaches `rivulet-early.js`. */

export const EARLY_SCRIPT: unique symbol = Symbol.for(`${SHARED}early`);

/** A tab whose engine runs. */
export interface LeadingTab {
  readonly tab: Pick<LeaderTab, "engine" | "report">;
  readonly worker: Pick<ServiceWorkerClient, "isControlled" | "cached" | "downloaded">;
  /** The size limit of the store. */
  readonly storeBytes: number;
}

export interface Leading extends LeadingTab {
  /** See transfer.ts, which only a page with an engine needs. */
  readonly transfer: (download: Download) => Promise<void>;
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
