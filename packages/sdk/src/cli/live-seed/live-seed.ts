import type { EngineOptions } from "../../engine/options.ts";
import { fetchThrough, openProxies } from "../../platform/node/proxy.ts";
import type { Output } from "../output.ts";
import { withPlatform } from "../peer-lifetime.ts";
import { listen, reportAddress } from "../seed-listening.ts";
import { openSeedPeer, type SeedNetwork } from "../seed-peer.ts";
import type { StreamUrl } from "./stream-finder.ts";
import { StreamFollower } from "./stream-follower.ts";

const MAX_VIEWERS = 250;

/** Viewers may be able to reach nobody else, and one that is choked or not connected fetches its own copy. */
const LIVE_ENGINE_OPTIONS: Partial<EngineOptions> = {
  maxConnections: MAX_VIEWERS,
  targetConnections: MAX_VIEWERS,
  uploadSlots: MAX_VIEWERS,
  maxDials: 16,
  // The seeder fetches every segment itself, so it waits for no assigned peer.
  gossip: false,
  seedsLive: true,
};

/** Seeds a live stream until SIGINT or SIGTERM. @throws RivuletError `bad-option` when the URL is not of a live stream. */
export async function seedLive(stream: StreamUrl, network: SeedNetwork, output: Output): Promise<void> {
  const { signal, listening, swarm } = network;
  const fetch = fetchThrough(await openProxies());
  await withPlatform(async (platform, defer) => {
    const listener = listening && (await listen(platform, listening, undefined));
    defer(() => listener?.close());
    const follower = new StreamFollower({ stream, signal, platform, fetch, output });
    defer(() => follower.close());
    const { session, run } = await openSeedPeer({
      ...network,
      platform,
      output,
      listener,
      options: LIVE_ENGINE_OPTIONS,
      isSource: true,
      // Viewers elsewhere would fill the site's uplink.
      isLocal: swarm.iceServers.length === 0 && swarm.iceTransportPolicy === "all",
      onManifestService: (info) => {
        follower.offer.welcomed(info);
        follower.pollNow();
      },
      pieces: {
        verify: async (piece, parts) => follower.seeded?.pieces.verify(piece, parts),
        keep: (piece, bytes) => follower.seeded?.pieces.keep(piece, bytes),
        read: async (piece) => follower.seeded?.read(piece),
      },
      origin: {
        start: (effect) => follower.seeded?.fetches.start(effect),
        cancel: (fetch) => follower.seeded?.fetches.cancel(fetch),
      },
      onEvent: (event) => follower.onEvent(event),
      onWantFailed: (want) => follower.seeded?.onWantFailed(want),
    });
    const running = run(follower.follow(session));
    if (listener && listening) reportAddress(listener, listening, output);
    output.print("Segments are fetched only while viewers play them. Press Ctrl-C to stop.");
    await running;
  });
}
