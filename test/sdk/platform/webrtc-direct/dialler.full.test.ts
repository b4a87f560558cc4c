import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { after, before, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import type { NodeId, SuperPeerAddress } from "#sdk/overlay/ports.ts";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { makeCertificate } from "#sdk/platform/webrtc-direct/certificate.ts";
import type { UdpListener } from "#sdk/platform/webrtc-direct/listener.ts";
import { type Chromium, launchChromium } from "#test/support/chromium.ts";
import { Coturn } from "#test/support/coturn.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { launchFirefox } from "#test/support/firefox.ts";
import type * as Lab from "#test/support/platform/direct-lab.ts";
import { echoing, forwardedListener, fromOutside } from "#test/support/platform/direct-stage.ts";
import { startTestOrigin, type TestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { bundleForBrowser } from "../../../../scripts/build/browser.ts";

declare const directLab: typeof Lab;

const STRANGER = "ab".repeat(16) as NodeId;
const BROWSERS = {
  "Chromium that forbids changed ICE names": () =>
    launchChromium({ args: ["--force-fieldtrials=WebRTC-NoSdpMangleUfrag/Enabled/"] }),
  Firefox: launchFirefox,
};

let webRtc: NodeWebRtc;
let origin: TestOrigin;
before(async () => {
  webRtc = await loadWebRtc();
  const script = await bundleForBrowser({
    entry: "test/support/platform/direct-lab.ts",
    globalName: "directLab",
  });
  origin = await startTestOrigin({
    files: new Map([["/lab.html", Buffer.from(`<script>${script}</script>`)]]),
  });
});
after(async () => {
  await origin?.close();
  await webRtc?.close();
  endSoon();
});

for (const [name, launch] of Object.entries(BROWSERS))
  describe(`${name}, and a listener behind a forwarded port`, { timeout: 600_000 }, () => {
    let running: Chromium;
    let page: Page;
    let nodeId: NodeId;
    before(async () => {
      running = await launch();
      page = await running.browser.newPage();
      await page.goto(`${origin.url}/lab.html`);
      nodeId = await page.evaluate(() => directLab.open());
    });
    after(() => running?.close());

    const dial = (address: SuperPeerAddress) => page.evaluate((address) => directLab.dial(address), address);

    /** Carries signals until the page has its outcome or the listener refuses. With no place for the page it is the swarm's. */
    async function carry(
      listener: UdpListener,
      expected: { page?: NodeId; listener: NodeId },
      initiator: boolean,
    ) {
      const { log, signals, events } = echoing();
      await page.evaluate((peer, offers) => directLab.connect(peer, offers), expected.listener, !initiator);
      const transport = expected.page ? listener : listener.swarm;
      const connection = transport.connect({ peer: expected.page ?? STRANGER, initiator, events });
      const outcome = await waitFor(async () => {
        const news = await page.evaluate(
          (ours) => directLab.exchange(ours),
          fromOutside(signals.splice(0), listener),
        );
        for (const signal of news.signals) connection.signal(signal);
        return news.outcome ?? (log[0] === "peer-untrusted" && "the listener refuses");
      });
      connection.close();
      return String(outcome);
    }

    it("a dial proves the page's node id, and carries the largest frame both ways", async (context) => {
      const { listener, log } = await forwardedListener(context, webRtc);
      assert.equal(await dial(listener.address), "echoed");
      await waitFor(() => log.length === 3);
      assert.deepEqual(log, [`open ${nodeId}`, "frame", "closed"]);
    });

    it("a dial whose DTLS handshake the listener never finishes begins again", async (context) => {
      const { listener, router, log } = await forwardedListener(context, webRtc);
      const isStun = ([first = 0]: Uint8Array) => first < 2;
      router.drops = (packet, port) => port === router.senders()[0] && !isStun(packet);
      assert.equal(await dial(listener.address), "echoed");
      await waitFor(() => log.length === 3);
      assert.deepEqual(log, [`open ${nodeId}`, "frame", "closed"]);
    });

    it("another certificate at the address gets no frame", async (context) => {
      const { listener, log } = await forwardedListener(context, webRtc);
      const outcome = await dial({ ...listener.address, certificate: makeCertificate().hash });
      assert.match(outcome, /^peer-untrusted: The super peer at [\d.:]+ has another certificate/);
      assert.deepEqual(log, []);
    });

    // Firefox repeats a request only a few times, so on a busy machine it may give up before its turn.
    if (name !== "Firefox")
      it("a crowd behind one address gets in", async (context) => {
        const { listener } = await forwardedListener(context, webRtc);
        const crowd = new Array<SuperPeerAddress>(24).fill(listener.address);
        assert.deepEqual(new Set(await Promise.all(crowd.map(dial))), new Set(["echoed"]));
      });

    for (const initiator of [true, false]) {
      const who = initiator ? "the listener" : "the page";
      it(`${who} offers by signals: the network and the swarm connect through that port`, async (context) => {
        const { listener, router } = await forwardedListener(context, webRtc);
        assert.equal(await carry(listener, { page: nodeId, listener: listener.nodeId }, initiator), "echoed");
        assert.equal(await carry(listener, { listener: listener.nodeId }, initiator), "echoed");
        assert.ok(router.senders().length >= 2);
      });

      it(`${who} offers by signals: each end refuses the certificate of another node id`, async (context) => {
        const { listener } = await forwardedListener(context, webRtc);
        assert.match(
          await carry(listener, { page: nodeId, listener: STRANGER }, initiator),
          /^peer-untrusted/,
        );
        assert.equal(
          await carry(listener, { page: STRANGER, listener: listener.nodeId }, initiator),
          "the listener refuses",
        );
      });
    }

    it("a page that may use relays only is seen at the TURN server's port alone", async (context) => {
      const { listener, router } = await forwardedListener(context, webRtc);
      const coturn = await Coturn.start("secret");
      context.after(() => coturn.dispose());
      const username = `${Math.floor(Date.now() / 1000) + 3600}:page`;
      const credential = createHmac("sha1", coturn.secret).update(username).digest("base64");
      await page.evaluate((relay) => directLab.open([relay]), {
        urls: coturn.url(),
        username,
        credential,
      });
      assert.equal(await dial(listener.address), "echoed");
      for (const port of router.senders())
        await waitFor(() => coturn.output.includes(`Local relay addr: ${coturn.host}:${port}`));
    });

    it("a page that may use relays only sends nothing without one", async (context) => {
      const { listener, router } = await forwardedListener(context, webRtc);
      await page.evaluate(() => directLab.open([]));
      assert.match(await dial(listener.address), /^connection-failed: .* no TURN server relays to it\.$/);
      assert.deepEqual(router.senders(), []);
    });
  });
