import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "puppeteer-core";
import { transportContract } from "#test/contracts/transport.ts";
import { type Chromium, launchChromium } from "#test/support/chromium.ts";
import { bundleForBrowser } from "../../../../scripts/build/browser.ts";
import { makePair } from "../../../support/platform/transport-driver.ts";
import type {} from "../../../support/platform/transport-lab.ts";

let chromium: Chromium;
let script: string;

let near: Page;
let far: Page;

before(async () => {
  script = await bundleForBrowser({ entry: "test/support/platform/transport-lab.ts" });
  chromium = await launchChromium({ args: ["--js-flags=--expose-gc"] });
  near = await chromium.browser.newPage();
  far = await (await chromium.browser.createBrowserContext()).newPage();
});
after(() => chromium?.close());

const twoContexts = () =>
  makePair({ dialerPage: near, answererPage: far, script, vanish: () => far.browserContext().close() });
transportContract("two browser contexts", twoContexts, { vanishes: true });

test("closed connections do not keep their RTCPeerConnection in memory", async () => {
  const pair = await makePair({ dialerPage: near, answererPage: near, script });
  await Promise.all([pair.dialer.connect(), pair.answerer.connect()]);
  await Promise.all([pair.dialer.until("open"), pair.answerer.until("open")]);
  for (let i = 0; i < 20; i++) await near.evaluate((name) => lab.connect(name, true), `unanswered ${i}`);
  assert.equal(await near.evaluate(() => lab.connectionsInMemory()), 0);
  await pair.dispose();
});

test("the answering side's first message is not lost", { timeout: 60_000 }, async () => {
  const page = await chromium.browser.newPage();
  await page.evaluate(openTooEarly);
  const pair = await makePair({ dialerPage: page, answererPage: page, script, dispose: () => page.close() });
  await Promise.all([pair.dialer.connect(), pair.answerer.connect()]);
  await pair.answerer.until("open");
  await pair.answerer.send({ first: 7, count: 1, bytes: 100 });
  const events = await pair.dialer.until("frame");
  assert.deepEqual(events.at(-1), { type: "frame", number: 7, bytes: 100, intact: true });
  await pair.dispose();
});

test("a connection fails immediately where the browser gathers no ICE candidates", {
  timeout: 60_000,
}, async () => {
  const policy = "disable_non_proxied_udp";
  const args = ["webrtc-ip-handling-policy", "force-webrtc-ip-handling-policy"];
  const careful = await launchChromium({ args: args.map((name) => `--${name}=${policy}`) });
  try {
    const page = await careful.browser.newPage();
    const pair = await makePair({ dialerPage: page, answererPage: page, script });
    await pair.dialer.connect({ connectTimeoutMs: 3_600_000 });
    assert.deepEqual(await pair.dialer.until("close"), [{ type: "close", code: "connection-failed" }]);
    await pair.dispose();
  } finally {
    await careful.close();
  }
});

test("a connection opens without getStats, polling, a separate createOffer or a default STUN server", async () => {
  const page = await chromium.browser.newPage();
  const contents = `import { createSimplePeer } from "#sdk/platform/webrtc/simple-peer.ts";
    globalThis.observe = async () => {
      const calls = [];
      for (const name of ["getStats", "createOffer", "createAnswer"]) {
        const method = RTCPeerConnection.prototype[name];
        RTCPeerConnection.prototype[name] = function () {
          calls.push(name);
          return method.call(this);
        };
      }
      const intervals = new Set();
      globalThis.setInterval = (callback) => intervals.add(callback) && callback;
      globalThis.clearInterval = (callback) => intervals.delete(callback);
      const peers = [true, false].map((initiator) => createSimplePeer({ initiator, config: { iceServers: [] } }));
      peers.forEach((peer, index) => peer.on("signal", (signal) => peers[1 - index].signal(signal)));
      await Promise.all(peers.map((peer) => new Promise((resolve, reject) => {
        peer.on("connect", resolve);
        peer.on("error", reject);
      })));
      return { calls, intervals: intervals.size, iceServers: peers[0]._pc.getConfiguration().iceServers };
    };`;
  await page.evaluate(await bundleForBrowser({ contents }));
  assert.deepEqual(await page.evaluate("observe()"), { calls: [], intervals: 0, iceServers: [] });
  await page.close();
});

test("a rejected mDNS candidate is ignored without a warning, and a rejected IP address ends the connection", async () => {
  const page = await chromium.browser.newPage();
  const contents = `import { createSimplePeer } from "#sdk/platform/webrtc/simple-peer.ts";
    globalThis.reject = async (address) => {
      const events = [];
      console.warn = () => events.push("warning");
      RTCPeerConnection.prototype.addIceCandidate = () => Promise.reject(new Error("Rejected."));
      const [dialler, answerer] = [true, false].map((initiator) => createSimplePeer({ initiator, config: { iceServers: [] } }));
      answerer.signal({ type: "candidate", candidate: { candidate: "candidate:1 1 udp 1 " + address + " 9 typ host", sdpMid: "0" } });
      dialler.on("signal", (signal) => signal.type === "offer" && answerer.signal(signal));
      await new Promise((resolve) => {
        answerer.on("signal", ({ type }) => resolve(events.push(type)));
        answerer.on("error", () => resolve(events.push("error")));
      });
      for (const peer of [dialler, answerer]) peer.destroy();
      return events;
    };`;
  await page.evaluate(await bundleForBrowser({ contents }));
  assert.deepEqual(await page.evaluate(`reject("peer.local")`), ["answer"]);
  assert.deepEqual(await page.evaluate(`reject("127.0.0.1")`), ["error"]);
  await page.close();
});

/**
 * Runs in the page. Makes every channel report that it is open 60 ms before it can send, as Chromium sometimes does.
 */
function openTooEarly(): void {
  const early = new WeakSet<RTCDataChannel>();
  const { send } = RTCDataChannel.prototype;
  RTCDataChannel.prototype.send = function (this: RTCDataChannel, data: ArrayBufferView<ArrayBuffer>) {
    if (!early.has(this)) send.call(this, data);
  } as typeof send;
  const property = Object.getOwnPropertyDescriptor(RTCPeerConnection.prototype, "ondatachannel");
  Object.defineProperty(RTCPeerConnection.prototype, "ondatachannel", {
    ...property,
    set(listener: ((event: RTCDataChannelEvent) => void) | null) {
      property?.set?.call(this, (event: RTCDataChannelEvent) => {
        early.add(event.channel);
        event.channel.addEventListener("open", () => setTimeout(() => early.delete(event.channel), 60));
        event.channel.addEventListener("message", () => early.delete(event.channel));
        listener?.(event);
      });
    },
  });
}

test("a page can make more connections, one after the other, than Chromium lets it have", async () => {
  const page = await (await chromium.browser.createBrowserContext()).newPage();
  const contents = `import { peerFactory } from "#sdk/platform/webrtc/transport.ts";
    const createPeer = peerFactory({ iceServers: () => [], iceTransportPolicy: "all" });
    // These leave less room for a garbage collection that lags.
    globalThis.held = Array.from({ length: 200 }, () => new RTCPeerConnection());
    globalThis.countRefusals = async () => {
      let refused = 0;
      for (let made = 0; made < 700; made++) {
        const peer = createPeer(false, false);
        peer.on("error", () => refused++);
        await new Promise((resolve) => {
          peer.on("close", resolve);
          peer.destroy();
        });
        if (made % 20 === 0) await new Promise((resolve) => setTimeout(resolve));
      }
      return refused;
    };`;
  await page.evaluate(await bundleForBrowser({ contents }));
  assert.equal(await page.evaluate("countRefusals()"), 0);
  await page.browserContext().close();
});
