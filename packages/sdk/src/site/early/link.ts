import type { LeaderTab } from "../../page/tabs/leader-tab.ts";
import type { ServiceWorkerClient } from "../service-worker-client.ts";

/* How `rivulet-site.js` reaches `rivulet-early.js`. They may be of different releases: names and members must stay. */

export const EARLY_SCRIPT: unique symbol = Symbol.for("rivulet.early");

/** A tab whose engine runs. */
export interface Leading {
  readonly tab: Pick<LeaderTab, "engine" | "report">;
  readonly worker: Pick<ServiceWorkerClient, "isControlled" | "cached">;
  /** The size limit of the store. */
  readonly storeBytes: number;
}

export interface EarlyScript {
  /** The Service Worker serves this page from now on, or will not. */
  readonly started: () => void;
  lead(leading: Leading): void;
  /** True for a player that looks as if it were loading, and has sent no request. */
  holds?(player: HTMLMediaElement): boolean;
}

export function earlyScript(): EarlyScript | undefined {
  return (globalThis as { readonly [EARLY_SCRIPT]?: EarlyScript })[EARLY_SCRIPT];
}
