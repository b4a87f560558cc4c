// One machine has no NAT, so the probe's mappings are mocked here. `npm run bench -- nat` has real routers.

import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { Coturn } from "../../support/coturn.ts";
import { freePort } from "../../support/free-port.ts";
import { OWN_HOST } from "../../support/own-host.ts";
import { blankPage, openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";

const NAMES = ["video.bin"];

let coturn: Coturn;
let stage: Stage;
before(async () => {
  coturn = await Coturn.start("a secret");
  stage = await openStage({ sizes: { "video.bin": 100_000 }, signaling: false });
});
after(async () => {
  await stage?.close();
  await coturn?.dispose();
});

/** `cone` and `symmetric` are known from an earlier page. `strict`: a cone whose firewall passes only relayed traffic. */
type Network = "cone" | "symmetric" | "strict" | "unknown";

/** Runs in the page. Only the probe's connection has two STUN URLs in one entry, and it has no peer to send anything to. */
function mockNetwork(network: Network, hasDirectRoute: boolean): void {
  const kind = network === "strict" ? "cone" : network;
  if (kind !== "unknown") localStorage.setItem("rivulet: nat", `${kind} ${Date.now()}`);
  const ports = { cone: [4000], symmetric: [4000, 4001], unknown: [] }[kind];
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration);
      if (configuration?.iceServers?.[0]?.urls.length !== 2) return;
      Object.defineProperty(this, "onicecandidate", {
        set(listener: (event: object) => void) {
          for (const port of ports)
            listener({ candidate: { candidate: `candidate:1 1 udp 1 203.0.113.7 ${port} typ srflx` } });
          listener({ candidate: null });
        },
      });
    }

    /** A browser that connects within milliseconds skips its allocation, so ICE starts when gathering has ended. */
    async gathered(): Promise<void> {
      while (this.iceGatheringState !== "complete")
        await new Promise((resolve) =>
          this.addEventListener("icegatheringstatechange", resolve, { once: true }),
        );
    }

    override async setLocalDescription(description?: RTCLocalSessionDescriptionInit): Promise<void> {
      await super.setLocalDescription(description);
      if (this.localDescription?.type === "answer") await this.gathered();
    }

    override async setRemoteDescription(description: RTCSessionDescriptionInit): Promise<void> {
      if (description.type === "answer") await this.gathered();
      // An answer that has waited for gathering repeats the trickled candidates.
      const sdp = description.sdp?.replace(/^a=candidate.*\r\n/gm, "") ?? "";
      await super.setRemoteDescription({ type: description.type, sdp });
    }

    override async addIceCandidate(candidate?: RTCIceCandidateInit | null): Promise<void> {
      await this.gathered();
      if (hasDirectRoute || / typ relay/.test(candidate?.candidate ?? ""))
        await super.addIceCandidate(candidate);
    }
  };
}

const RELAY_ONLY = 'data-ice-transport-policy="relay"';

// biome-ignore format: one case on a line
const CASES: readonly (readonly [seeder: Network, dialler: Network, allocations: number, attributes?: string])[] = [
  ["cone", "cone", 0],
  ["cone", "cone", 0, 'data-engine-worker="off"'],
  ["symmetric", "cone", 1],
  ["cone", "unknown", 1],
  ["unknown", "unknown", 2],
  ["cone", "strict", 2],
  ["cone", "strict", 2, 'data-engine-worker="off"'],
  ["cone", "cone", 1, RELAY_ONLY],
];

for (const [seeder, dialler, allocations, attributes = ""] of CASES)
  test(`${dialler} ${attributes} reaches ${seeder} with ${allocations} TURN allocations`, async (t) => {
    const stunPort = await freePort();
    const options = {
      ...{ port: 0, stunPort, stunAltPort: 0, stunUrls: [`stun:${OWN_HOST}:${stunPort}`] },
      ...{ turnUrls: [coturn.url()], turnSecret: coturn.secret, turnWithoutTokens: true },
    };
    const server = await startSignalingServer(options, { logger: SILENT_LOGGER });
    t.after(() => server.close());
    const open = (network: Network, given: string) => {
      const html = blankPage(server.url, `${given} data-patience-ms="60000"`);
      stage.origin.files.set("/nat.html", new TextEncoder().encode(html));
      const prepare = (page: Page) => page.evaluateOnNewDocument(mockNetwork, network, dialler !== "strict");
      return stage.open("/nat.html", async (page) => void (await prepare(page)));
    };
    const allocatedBefore = coturn.allocations;
    const a = await open(seeder, attributes === RELAY_ONLY ? "" : attributes);
    assertRight(stage, await fetchAll(a, NAMES));
    const b = await open(dialler, attributes);
    await waitForStats(b, ({ peers }) => peers.length === 1);
    t.after(holdResponses(stage.origin, "/assets/video.bin"));
    assertRight(stage, await fetchAll(b, NAMES));
    assert.equal((await stats(b)).peerBytes, stage.totalBytes);
    assert.equal(coturn.allocations - allocatedBefore, allocations);
    await Promise.all([a.close(), b.close()]);
  });
