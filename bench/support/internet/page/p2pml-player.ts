import { HlsJsP2PEngine } from "p2p-media-loader-hlsjs";
import { play } from "../../../../test/support/video/page/play.ts";
import { logSegments } from "./segment-log.ts";

const core: Record<string, unknown> = JSON.parse(document.getElementById("p2pml")?.textContent ?? "");

play({
  create: (Hls) => logSegments(new (HlsJsP2PEngine.injectMixin(Hls))({ p2p: { core } })),
  traffic: () => undefined,
});
