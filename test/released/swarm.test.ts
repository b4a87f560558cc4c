import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { chainOrigin } from "#test/support/client/chain-origin.ts";
import { sha256 } from "#test/support/client/sample.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { besideEngine } from "#test/support/pages/beside-engine.ts";
import { blankPage, openStage, type Viewer } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type Files, fixture } from "./fixture.ts";

/** Notes the types of the frames that a page sends and gets, in the page or in its engine's worker. */
function tapFrames(): void {
  const [from, to] = [new BroadcastChannel("frames"), new BroadcastChannel("frames")];
  const types = new Set<number>();
  Object.assign(globalThis, { types });
  to.onmessage = ({ data }) => types.add(data);
  const note = (data: ArrayBuffer) => from.postMessage(new Uint8Array(data)[0]);
  const onMessage = ({ data }: MessageEvent) => note(data);
  const { send } = RTCDataChannel.prototype;
  RTCDataChannel.prototype.send = function (this: RTCDataChannel, data: ArrayBuffer) {
    note(data);
    this.addEventListener("message", onMessage);
    return send.call(this, data as never);
  } as typeof send;
}

/** Notes which end of its connections a page is. */
const WIRETAP = `<script>
const roles = (window.roles = new Set());
const { setLocalDescription } = RTCPeerConnection.prototype;
RTCPeerConnection.prototype.setLocalDescription = function (...given) {
  this.addEventListener("connectionstatechange", () => this.connectionState === "connected" && roles.add(this.localDescription.type));
  return setLocalDescription.apply(this, given);
};
</script>`;
const [BYE, CHAIN] = [0x0e, 0x19];

const saw = ({ page }: Viewer, type: number) => page.evaluate(`types.has(${type})`);

/** Three pages come one after the other, so that the released one dials a new one and is dialled by one. */
async function mixedSwarm(t: TestContext, { isLive }: { isLive: boolean }) {
  const stage = await openStage({
    sizes: { "0.bin": 200_000, "1.bin": 200_000, "2.bin": 200_000, "3.bin": 200_000 },
  });
  t.after(() => stage.close());
  const { files } = stage.origin;
  for (const [name, bytes] of Object.entries(fixture<Files>("scripts")))
    files.set(`/released/${name}`, bytes);
  const stream = chainOrigin(stage.origin);
  if (isLive) await stream.publish("first.ts");
  const html = blankPage(stage.signalUrl, 'data-store="memory" data-patience-ms="60000"').replace(
    "<script",
    `${WIRETAP}<script`,
  );
  // A chain that starts late greets every connected peer, so the engine has to hold its frames back.
  const release = holdResponses(stage.origin, "/sdk/rivulet-chain.js");
  const viewers: Viewer[] = [];
  for (const build of ["sdk", "released", "sdk"]) {
    files.set(`/${build}.html`, Buffer.from(html.replace("/sdk/", `/${build}/`)));
    const viewer = await stage.open(`/${build}.html`, (page) => besideEngine(page, tapFrames));
    await fetchAll(viewer, [isLive ? "first.ts" : `${viewers.length}.bin`]);
    await waitForStats(viewer, ({ tracker, peers }) => tracker === "up" && peers.length === viewers.length);
    viewers.push(viewer);
  }
  release();
  const [first, released, last] = viewers as [Viewer, Viewer, Viewer];
  const assertPeaceful = async () => {
    await waitForStats(
      released,
      ({ peers }) => peers.filter((one) => one.uploadedBytes > 0 && one.downloadedBytes > 0).length === 2,
    );
    assert.deepEqual(await released.page.evaluate("[...roles].sort()"), ["answer", "offer"]);
    assert.equal(await saw(released, CHAIN), false);
    for (const viewer of viewers) assert.equal(await saw(viewer, BYE), false);
  };
  return { stage, stream, first, released, last, assertPeaceful };
}

test("released and new pages dial each other, and files go both ways", async (t) => {
  const { stage, first, released, last, assertPeaceful } = await mixedSwarm(t, { isLive: false });
  assertRight(stage, await fetchAll(released, ["0.bin", "2.bin", "3.bin"]));
  assertRight(stage, await fetchAll(first, ["1.bin"]));
  assertRight(stage, await fetchAll(last, ["3.bin"]));
  await assertPeaceful();
  assert.deepEqual(stage.origin.log.requests("/sdk/rivulet-chain.js"), []);
});

test("a released page shares a live stream with new ones that follow its chain", async (t) => {
  const { stream, first, released, last, assertPeaceful } = await mixedSwarm(t, { isLive: true });
  await waitFor(() => saw(last, CHAIN));
  // Not numbered: the third page would prefetch a segment, and could upload it in place of the page that is meant to.
  const pairs = {
    "one.ts": [first, released],
    "two.ts": [released, first],
    "three.ts": [last, released],
    "four.ts": [released, last],
  };
  for (const [name, pair] of Object.entries(pairs)) {
    const hash = toHex(await sha256(await stream.publish(name)));
    for (const { page } of pair) {
      const got =
        await page.evaluate(`Rivulet.current.fetch("/assets/${name}", { playback: { dueInMs: 60000 } })
        .then(async (response) => [...new Uint8Array(await crypto.subtle.digest("SHA-256", await response.arrayBuffer()))])`);
      assert.equal(toHex(Uint8Array.from(got as number[])), hash);
    }
  }
  assert.ok(stream.links().length > 0, "the chain was in use");
  await assertPeaceful();
});
