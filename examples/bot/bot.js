// A viewer that never leaves: it fetches all that a site's manifest lists, and passes it on to the site's visitors.
import { Rivulet } from "@rivulet/sdk";
import * as webRtc from "node-datachannel/polyfill";
import { WebSocket } from "ws";

const [manifest = "http://localhost:8080/rivulet.json", signal = "ws://localhost:8787"] =
  process.argv.slice(2);

// What a browser has, and Node lacks.
Object.assign(globalThis, webRtc, { WebSocket });

const rivulet = new Rivulet({ signal, manifest, store: "memory", maxConnections: 64 });
rivulet.on("peer-connected", () => console.log("A viewer came."));
rivulet.on("peer-disconnected", () =>
  console.log(`A viewer left. ${rivulet.stats.uploadedBytes} bytes are sent.`),
);
// Rivulet has printed the reason.
await rivulet.ready.catch(() => process.exit(1));

const { base = ".", resources } = await (await fetch(manifest)).json();
for (const { path } of resources) {
  const response = await rivulet.fetch(new URL(path, new URL(base, manifest)));
  await response.arrayBuffer();
}
console.log(`Offering ${resources.length} file(s). Ctrl-C ends it.`);
