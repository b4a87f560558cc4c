import assert from "node:assert/strict";
import { networkInterfaces } from "node:os";
import { after, before, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { RivuletError } from "#sdk/base/errors.ts";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { transportContract } from "#test/contracts/transport.ts";
import { type Chromium, launchChromium } from "#test/support/chromium.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { bundleForBrowser } from "../../../../scripts/build/browser.mjs";
import { labInThisProcess } from "../../../support/platform/node-lab.ts";
import { makePair } from "../../../support/platform/transport-driver.ts";
import type {} from "../../../support/platform/transport-lab.ts";

let webRtc: NodeWebRtc;
const nodePage = (): Promise<Page> => labInThisProcess(webRtc);
let chromium: Chromium;
let script: string;
let page: Page;

before(async () => {
  webRtc = await loadWebRtc();
  script = await bundleForBrowser({ entry: "test/support/platform/transport-lab.ts" });
  // Node cannot look up the mDNS names that Chromium uses in place of addresses.
  chromium = await launchChromium({ args: ["--disable-features=WebRtcHideLocalIpsWithMdns"] });
  // In a context of its own, so that closing the context ends the page's process.
  page = await (await chromium.browser.createBrowserContext()).newPage();
});
after(async () => {
  await chromium?.close();
  await webRtc?.close();
  endSoon();
});

const twoInOneNode = async () => {
  const node = await nodePage();
  return makePair({ dialerPage: node, answererPage: node, script, dispose: closeNodeConnections });
};
transportContract("two connections in one Node", twoInOneNode, { stalls: true });

const aBrowserDials = async () =>
  makePair({ dialerPage: page, answererPage: await nodePage(), script, dispose: closeNodeConnections });
transportContract("a browser dials Node", aBrowserDials, { further: true, stalls: true });

const nodeDials = async () =>
  makePair({
    dialerPage: await nodePage(),
    answererPage: page,
    script,
    vanish: () => page.browserContext().close(),
    dispose: closeNodeConnections,
  });
transportContract("Node dials a browser", nodeDials, { further: true, vanishes: true, stalls: true });

/** Blocks this thread, while the connections' own threads continue. */
const doNothing = (ms: number) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test("two connections in one Node: frames sent before the other side's close is reported are lost without an error", async () => {
  const { dialer, answerer, dispose } = await twoInOneNode();
  await Promise.all([dialer.connect(), answerer.connect()]);
  await Promise.all([dialer.until("open"), answerer.until("open")]);
  await dialer.close();
  await setImmediate();
  doNothing(300);
  await answerer.send({ first: 0, count: 3, bytes: 16 });
  assert.deepEqual(await answerer.until("close"), [{ type: "open" }, { type: "close", code: null }]);
  await dispose();
});

test("two connections in one Node: a connection that closed before this thread ran still reports that it opened", async (t) => {
  const { dialer, answerer, dispose } = await twoInOneNode();
  const { mock } = t.mock.method(webRtc.wrtc.RTCPeerConnection.prototype, "dispatchEvent");
  await Promise.all([dialer.connect(), answerer.connect()]);
  await dialer.until("open");
  // The binding drops the messages of a channel that closes before it is handed over.
  while (!mock.calls.some((call) => call.arguments[0].type === "datachannel")) await setImmediate();
  await dialer.send({ first: 0, count: 1, bytes: 16 });
  await dialer.close();
  await setImmediate();
  doNothing(300);
  assert.deepEqual(await answerer.until("close"), [
    { type: "open" },
    { type: "frame", number: 0, bytes: 16, intact: true },
    { type: "close", code: null },
  ]);
  await dispose();
});

test("connections end immediately when this machine leaves their network, and not when it leaves another", async () => {
  const { dialer, answerer, dispose } = await twoInOneNode();
  await Promise.all([dialer.connect(), answerer.connect()]);
  await Promise.all([dialer.until("open"), answerer.until("open")]);
  const checked = new Set<string>();
  const leaveAnother = (address: string) => !checked.add(address);
  await waitFor(() => {
    webRtc.drop(leaveAnother);
    return checked.size > 0;
  });
  await dialer.send({ first: 0, count: 1, bytes: 16 });
  await answerer.until("frame");
  const own = Object.values(networkInterfaces()).flatMap((infos) => infos?.map(({ address }) => address));
  await waitFor(() => {
    webRtc.drop((address) => own.includes(address));
    return dialer.events().then((events) => events.length > 1);
  });
  assert.deepEqual(await dialer.until("close"), [
    { type: "open" },
    { type: "close", code: "connection-failed" },
  ]);
  await dispose();
});

/** Open connections would keep this process running. */
async function closeNodeConnections(): Promise<void> {
  for (const name of ["dialer", "answerer"]) {
    try {
      globalThis.lab.close(name);
    } catch {
      // There was none.
    }
  }
}

test("where WebRTC is not installed, the message says what to install", async () => {
  const missing = () => Promise.reject(new Error("Cannot find package 'node-datachannel'\nand a long story"));
  await assert.rejects(loadWebRtc(missing), (error) => {
    assert.ok(error instanceof RivuletError && error.code === "unsupported-browser");
    assert.match(error.message, /npm install node-datachannel/);
    assert.ok(!error.message.includes("\n"));
    return true;
  });
});
