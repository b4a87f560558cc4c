import assert from "node:assert/strict";
import { networkInterfaces } from "node:os";
import { after, before, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { RivuletError } from "#sdk/base/errors.ts";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { transportContract } from "#test/contracts/transport.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { closeNodeConnections, labInThisProcess } from "../../../support/platform/node-lab.ts";
import { makePair } from "../../../support/platform/transport-driver.ts";

let webRtc: NodeWebRtc;
before(async () => {
  webRtc = await loadWebRtc();
});
after(async () => {
  await webRtc?.close();
  endSoon();
});

const twoInOneNode = async () => {
  const node = await labInThisProcess(webRtc);
  return makePair({ dialerPage: node, answererPage: node, script: "", dispose: closeNodeConnections });
};
transportContract("two connections in one Node", twoInOneNode, { stalls: true });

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

test("where WebRTC is not installed, the message says what to install", async () => {
  const missing = () => Promise.reject(new Error("Cannot find package 'node-datachannel'\nand a long story"));
  await assert.rejects(loadWebRtc(missing), (error) => {
    assert.ok(error instanceof RivuletError && error.code === "unsupported-browser");
    assert.match(error.message, /npm install node-datachannel/);
    assert.ok(!error.message.includes("\n"));
    return true;
  });
});
