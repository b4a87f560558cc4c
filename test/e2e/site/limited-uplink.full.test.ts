import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { openStage, type Stage } from "../../support/pages/stage.ts";
import { limitUplink } from "../../support/pages/uplink.ts";

const THRESHOLD_BYTES = 32_768;
/** A chunk, then small frames that are due less than a millisecond after it. */
const SIZES = Array.from({ length: 40 }, (_, i) => (i % 10 === 0 ? 65_536 : 10) + i);

/** Sends messages of these sizes in a burst between two connections of the page. It runs in the page. */
async function sendBurst(sizes: number[], threshold: number) {
  const [near, far] = [new RTCPeerConnection(), new RTCPeerConnection()];
  near.onicecandidate = ({ candidate }) => candidate && far.addIceCandidate(candidate);
  far.onicecandidate = ({ candidate }) => candidate && near.addIceCandidate(candidate);
  const sender = near.createDataChannel("", { negotiated: true, id: 0 });
  const receiver = far.createDataChannel("", { negotiated: true, id: 0 });
  const opened = [sender, receiver].map((end) => new Promise((done) => end.addEventListener("open", done)));
  await near.setLocalDescription();
  await far.setRemoteDescription(near.localDescription as RTCSessionDescription);
  await far.setLocalDescription();
  await near.setRemoteDescription(far.localDescription as RTCSessionDescription);
  await Promise.all(opened);

  const amountsWhenLow: number[] = [];
  const received: number[] = [];
  sender.bufferedAmountLowThreshold = threshold;
  sender.onbufferedamountlow = () => amountsWhenLow.push(sender.bufferedAmount);
  receiver.binaryType = "arraybuffer";
  for (const size of sizes) sender.send(new Uint8Array(size));
  const buffered = sender.bufferedAmount;
  await new Promise<void>((done) => {
    receiver.onmessage = ({ data }) => received.push(data.byteLength) === sizes.length && done();
  });
  return { buffered, amountsWhenLow, received };
}

// The engine estimates its uplink from these readings, so wrong ones make a peer slower than its bandwidth allows.
describe("a data channel behind the limited uplink of tests", { timeout: 120_000 }, () => {
  let stage: Stage;
  let burst: Awaited<ReturnType<typeof sendBurst>>;
  before(async () => {
    stage = await openStage({ sizes: { "a.bin": 1 }, signaling: false });
    const { page } = await stage.open("/blank.html", (page) => limitUplink(page, 1_000_000));
    burst = await page.evaluate(sendBurst, SIZES, THRESHOLD_BYTES);
  });
  after(() => stage.close());

  it("shows what waits, and delivers it in order", () => {
    const bytes = SIZES.reduce((sum, size) => sum + size);
    assert.equal(burst.buffered, bytes);
    assert.deepEqual(burst.received, SIZES);
  });

  it("says once that its buffer is low, and only when it is", () => {
    const isLow = burst.amountsWhenLow.map((bytes) => bytes <= THRESHOLD_BYTES);
    assert.deepEqual(isLow, [true], `bufferedAmount at each event: ${burst.amountsWhenLow}`);
  });
});
