import type { RivuletStats } from "#sdk/entries/index.ts";
import type { Viewer } from "../../../support/pages/stage.ts";
import { waitForStats } from "../../../support/pages/visit.ts";

/** What the connected peers have sent. `peerBytes` leaves out what the origin was asked for too, as it is while it holds a response. */
export function receivedBytes({ peers }: Pick<RivuletStats, "peers">): number {
  return peers.reduce((sum, { downloadedBytes }) => sum + downloadedBytes, 0);
}

/** Waits until peers have sent at least this much. */
export function untilReceived(viewer: Pick<Viewer, "page">, bytes = 1): Promise<RivuletStats> {
  return waitForStats(viewer, (stats) => receivedBytes(stats) >= bytes, 60);
}
