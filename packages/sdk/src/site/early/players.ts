import { second } from "../../base/time.ts";
import { reportLargeLoad } from "../../page/large-loads.ts";
import { within } from "../../platform/timers.ts";
import { pageUrl } from "../../platform/urls.ts";
import { announcePlayer } from "../elements/marked-players.ts";
import { type LargeFiles, ownServiceWorker } from "./large-files.ts";
import type { EarlyScript } from "./link.ts";
import { startServiceWorker } from "./service-worker-start.ts";

/** The Service Worker takes a round trip and about 60 ms to install. A player waits no longer than this for it. */
const MAX_WAIT_MS = second;

/**
 * A player that has begun to load without the Service Worker stays with the origin to its end. So if there is a peer, one with
 * `data-rivulet` waits until that controls the page. `worker`: the URL of `rivulet-sw.js`.
 */
export function playerStarter(files: LargeFiles, worker: string): Required<EarlyScript>["awaitPlayer"] {
  let controlled: Promise<void> | undefined;
  const start = async (player: HTMLMediaElement, url: string, hasPeers: boolean) => {
    reportLargeLoad(url);
    if (hasPeers) {
      controlled ??= startServiceWorker(new URL(worker, pageUrl()).href);
      await within(MAX_WAIT_MS, controlled);
    }
    // Without peers, the store may have the file.
    const controller = ownServiceWorker();
    if (controller) await announcePlayer(player, { url, hasPeers, ...files.named }, controller);
  };
  return (player, source, findPeers) => {
    if (!files.has(source)) return undefined;
    const { href } = new URL(source, pageUrl());
    return findPeers()
      .then((hasPeers) => start(player, href, hasPeers))
      .catch(() => undefined);
  };
}
