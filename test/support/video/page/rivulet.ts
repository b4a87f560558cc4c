import type { Rivulet } from "@rivulet/sdk";
import { rivuletHls } from "@rivulet/sdk/hls";
import { play } from "./play.ts";

// As docs/players.md has it for the soonest first frame.
let rivulet: Rivulet | undefined;
const load = async () => {
  ({ rivulet } = await import("./rivulet-start.ts"));
  return rivulet;
};

play({
  create: (Hls) => new Hls({ ...rivuletHls(load) }),
  traffic: () => {
    if (!rivulet) return { peers: 0, peerBytes: 0, originBytes: 0, uploadedBytes: 0, wastedBytes: 0 };
    const { peers, peerBytes, originBytes, uploadedBytes, wastedBytes } = rivulet.stats;
    return { peers: peers.length, peerBytes, originBytes, uploadedBytes, wastedBytes };
  },
});
