import { tabsName } from "../../page/site-tabs.ts";
import type { Heartbeat } from "../../page/tabs/election.ts";

/** Has the pages that wait for a peer start their engine. */
export function wakePages(manifest: string): void {
  const tabs = new BroadcastChannel(tabsName({ manifest }));
  tabs.postMessage({ type: "awake?" } satisfies Heartbeat);
  tabs.close();
}
