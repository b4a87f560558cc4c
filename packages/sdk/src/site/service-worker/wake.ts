import type { Heartbeat } from "../../page/tabs/election.ts";
import { tabsName } from "../../page/tabs/site-tabs.ts";

/** Has the pages that wait for a peer start their engine. */
export function wakePages(manifest: string): void {
  const tabs = new BroadcastChannel(tabsName({ manifest }));
  tabs.postMessage({ type: "awake?" } satisfies Heartbeat);
  tabs.close();
}
