import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { parseContentId, parseDialId, parsePeerId } from "#sdk/base/ids.ts";
import { readNetworkFrame, writeNetworkFrame } from "#sdk/protocol/network-frame.ts";
import { contentKeys, SEAL_BYTES } from "#sdk/serverless/content-keys.ts";
import { trackerContract } from "#test/contracts/tracker.ts";
import { MemoryNetwork } from "#test/support/client/memory-network.ts";
import { MemorySuperPeer } from "#test/support/client/memory-super-peer.ts";
import { waitFor } from "#test/support/wait-for.ts";

trackerContract("the overlay", async () => {
  const world = new MemorySuperPeer();
  return {
    join: async () => world.join(),
    breakLinks: () => world.breakLinks(),
    dispose: async () => world.close(),
  };
});

const content = parseContentId("f1".repeat(32));
const dial = parseDialId("d1".repeat(8));
const otherDial = parseDialId("d2".repeat(8));
const signal = { type: "offer", sdp: "a=candidate 192.0.2.1" };

function stage(t: TestContext) {
  const world = new MemorySuperPeer();
  t.after(() => world.close());
  const frames: Buffer[] = [];
  world.wires.tamper = (frame) => {
    frames.push(Buffer.from(frame));
    return frame;
  };
  const join = async (parts?: Parameters<MemorySuperPeer["join"]>[0], free = 1) => {
    const page = world.join(parts);
    page.tracker.announce(content, { want: 20, complete: false, free });
    await page.tracker.settled;
    return { ...page, named: (await page.log.until("peers")).peers };
  };
  return { world, join, frames, carried: () => frames.filter(([type]) => type === 0x28).length };
}

test("those who carry an introduction see neither the content's id nor the addresses", async (t) => {
  const { join, frames, carried } = stage(t);
  const [far, near] = [await join(), await join()];
  near.tracker.introduce({ to: far.peer, content, dial, signal });
  assert.deepEqual((await far.log.until("introduction")).signal, signal);
  assert.equal(carried(), 2);
  const seen = Buffer.concat(frames);
  for (const secret of ["192.0.2.1", content.slice(0, 16), Buffer.from(content.slice(0, 16), "hex")])
    assert.ok(!seen.includes(secret));
});

test("a super peer of another protocol version is reported", async (t) => {
  const { world } = stage(t);
  world.wires.tamper = (bytes) => {
    const frame = readNetworkFrame(bytes);
    return frame.type === "hello"
      ? writeNetworkFrame({ ...frame, version: frame.version - 1 }).slice()
      : bytes;
  };
  assert.equal((await world.join().log.until("refused")).code, "protocol-version");
});

test("a sealed signal opens only unchanged, for its content, addressee and dial", async () => {
  const [from, to] = [parsePeerId("01".repeat(16)), parsePeerId("02".repeat(16))];
  const { keys, seal, open } = await contentKeys(content);
  const sealed = await seal({ to, dial }, { from, signal });
  assert.equal(sealed.length, JSON.stringify(signal).length + SEAL_BYTES);
  assert.deepEqual(await open({ to, dial }, sealed), { from, signal });
  const other = await contentKeys(parseContentId("50".repeat(32)));
  const changed = sealed.map((byte, at) => (at === 40 ? byte ^ 1 : byte));
  for (const opening of [
    other.open({ to, dial }, sealed),
    open({ to: from, dial }, sealed),
    open({ to, dial: otherDial }, sealed),
    open({ to, dial }, changed),
    open({ to, dial }, sealed.subarray(0, 3)),
  ])
    assert.equal(await opening, undefined);
  const hash = (index: number) => createHash("sha256").update(`rivulet network 1 key ${index}\n${content}`);
  assert.deepEqual(
    keys,
    [0, 1, 2].map((index) => hash(index).digest("hex").slice(0, 32)),
  );
});

test("an offer in the name of a connected peer is refused, and the engine does not hear of it", async (t) => {
  const { join } = stage(t);
  const [far, near] = [await join({ isConnected: () => true }), await join()];
  near.tracker.introduce({ to: far.peer, content, dial, signal });
  await near.log.until("unknown-peer");
  assert.ok(!far.log.names.includes("introduction"));
});

test("who claims a known peer's id later does not get its offers", async (t) => {
  const { join } = stage(t);
  const [far, near] = [await join(), await join()];
  const liar = await join({ peer: far.peer });
  near.tracker.announce(content, { want: 20, complete: false });
  assert.deepEqual((await near.log.until("peers", 2)).peers, [far.peer]);
  near.tracker.introduce({ to: far.peer, content, dial, signal });
  await far.log.until("introduction");
  assert.ok(!liar.log.names.includes("introduction"));
});

test("a page that takes no connections is named to nobody", async (t) => {
  const { join } = stage(t);
  await join({}, 0);
  assert.deepEqual((await join()).named, []);
});

test("the server relays signaling while it is up, and the overlay when it is gone, without a pause", async (t) => {
  const { join, carried } = stage(t);
  const signaling = new MemoryNetwork();
  const far = await join({ signaling });
  await waitFor(async () => (await join()).named.includes(far.peer));
  const near = await join({ signaling });
  await waitFor(() => near.tracker.overlay?.knows(far.peer));
  near.tracker.introduce({ to: far.peer, content, dial, signal });
  await far.log.until("introduction");
  assert.equal(carried(), 0);
  signaling.vanish();
  near.tracker.introduce({ to: far.peer, content, dial: otherDial, signal });
  await far.log.until("introduction", 2);
  assert.equal(carried(), 2);
  assert.ok(!near.log.names.includes("down"));
});

test("a page without the server meets one that has it, and the answer takes the offer's way", async (t) => {
  const { join } = stage(t);
  const near = await join();
  const far = await join({ signaling: new MemoryNetwork() });
  await waitFor(() => far.tracker.overlay?.knows(near.peer));
  far.tracker.introduce({ to: near.peer, content, dial, signal });
  await near.log.until("introduction");
  near.tracker.introduce({ to: far.peer, content, dial, signal: { type: "answer" } });
  assert.deepEqual((await far.log.until("introduction")).signal, { type: "answer" });
});

test("a browser that makes no certificate says so, and the server does alone", async (t) => {
  const { world } = stage(t);
  const { log } = world.join({
    signaling: new MemoryNetwork(),
    endpoint: () => Promise.reject(new Error("no")),
  });
  await log.until("up");
  assert.deepEqual(log.received, [{ on: "refused", code: "unsupported-browser" }, { on: "up" }]);
});

test("beside a server the overlay names two peers, none as complete, and all when the server is gone", async (t) => {
  const { world } = stage(t);
  for (let count = 0; count < 5; count++) {
    const { tracker, log } = world.join();
    tracker.announce(content, { want: 1, complete: true });
    await log.until("peers");
  }
  const signaling = new MemoryNetwork();
  const { tracker, log } = world.join({ signaling });
  const named = new Map<string, boolean>();
  log.onPeers = (_, candidates) => {
    for (const { peer, complete } of candidates) named.set(peer, complete);
  };
  tracker.announce(content, { want: 20, complete: false });
  await waitFor(() => named.size);
  assert.deepEqual([...named.values()], [false, false]);
  signaling.vanish();
  await waitFor(() => named.size === 5);
});

test("an offer that is not answered ends its dial, and its holder is forgotten", async (t) => {
  const { world, join } = stage(t);
  let skippedMs = 0;
  const [far, near] = [await join(), await join({ now: () => world.now() + skippedMs })];
  near.tracker.introduce({ to: far.peer, content, dial, signal });
  await far.log.until("introduction");
  skippedMs = 5000;
  await near.log.until("unknown-peer");
  assert.ok(!near.tracker.overlay?.knows(far.peer));
});

test("beside a silent server files wait for the super peer, and no longer than for its response", async (t) => {
  const signaling = new MemoryNetwork();
  signaling.trackerAnswers = false;
  const { log, named } = await stage(t).join({ signaling });
  assert.deepEqual([log.reached, log.names, named], [1, ["up", "peers"], []]);
});

test("the overlay carries no file swarm, and responds to its announce immediately", async (t) => {
  const { join } = stage(t);
  const file = parseContentId("f2".repeat(32));
  const pages = [await join(), await join()];
  for (const { tracker, log } of pages) {
    tracker.announce(file, { want: 4, complete: false, free: 1, file: true });
    assert.deepEqual(log.received.at(-1), { on: "peers", content: file, peers: [] });
  }
});
