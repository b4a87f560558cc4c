import { rivuletHls } from "@rivulet/sdk/hls";
import { Rivulet } from "@rivulet/sdk/lazy";
import { play } from "./play.ts";
import { readSetup } from "./setup.ts";

// As docs/players.md has it. esbuild does not copy the worker's file.
const { signal, manifest } = readSetup();
const rivulet = new Rivulet({ signal, manifest, engineWorker: false });

play({
  create: (Hls) => new Hls({ ...rivuletHls(rivulet) }),
  traffic: () => {
    const { peers, peerBytes, originBytes, uploadedBytes, wastedBytes } = rivulet.stats;
    return { peers: peers.length, peerBytes, originBytes, uploadedBytes, wastedBytes };
  },
});
