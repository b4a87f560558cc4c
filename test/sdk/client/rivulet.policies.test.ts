import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import type { CheckedOptions } from "#sdk/client/options.ts";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";
import { browserConditions, type ConditionPolicy } from "#sdk/platform/conditions.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { ChangingConditions } from "../../support/client/changing-conditions.ts";
import { PIECE_BYTES } from "../../support/client/sample.ts";
import { bytesIn, FILES, VIDEO, type Visitor } from "../../support/client/site.ts";
import { storeWith } from "../../support/client/store-with.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

const PATIENT = { patienceMs: 60_000, minBytesPerSecond: 1 };

async function fetchVideo({ rivulet }: Visitor): Promise<void> {
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
}

test("a page that may have no peers contacts no tracker, and its store and its origin serve it", async (t) => {
  const { origin, network, visit } = await openVirtualSite(t);
  await fetchVideo(visit());
  const [known] = network.peers;
  const store = new MemoryStore({ quotaBytes: 64 * MIB });
  const environment = {
    conditions: () => new ChangingConditions("no-peers"),
    tracker: () => assert.fail("A tracker was opened."),
    transport: () => ({ connect: () => assert.fail("A peer was dialled.") }),
    store: async () => storeWith({ close: async () => undefined }, store),
  };
  const alone = visit({ options: PATIENT, environment });
  origin.log.reset();
  await fetchVideo(alone);
  const { originBytes, peerBytes, uploadedBytes, tracker, peers } = alone.rivulet.stats;
  assert.deepEqual([originBytes, peerBytes, uploadedBytes], [VIDEO.length, 0, 0]);
  assert.deepEqual([tracker, peers, alone.plain], ["off", [], []]);
  assert.deepEqual([network.peers, alone.of("peer-connected")], [[known], []]);
  await alone.rivulet.destroy();
  const again = visit({ environment });
  await fetchVideo(again);
  assert.deepEqual([again.rivulet.stats.storeBytes, network.peers], [VIDEO.length, [known]]);
});

test("a page that may no longer have peers sends bye, and reconnects when it may", async (t) => {
  const { origin, network, visit } = await openVirtualSite(t);
  const conditions = new ChangingConditions("none");
  const visitor = visit({ environment: { conditions: () => conditions } });
  await fetchVideo(visitor);
  const other = visit({ options: PATIENT });
  await fetchVideo(other);
  assert.equal(visitor.rivulet.stats.peers.length, 1);
  const { peer } = visitor.rivulet.stats;
  conditions.become("no-peers");
  const { tracker, peers } = visitor.rivulet.stats;
  assert.deepEqual([tracker, peers, network.peers.some((one) => one === peer)], ["off", [], false]);
  assert.deepEqual(visitor.of("tracker").at(-1), { state: "off" });
  assert.deepEqual(await other.first("peer-disconnected"), { peer, reason: "the peer said leaving" });
  origin.log.reset();
  await bytesIn(await visitor.rivulet.fetch("/data.json"));
  assert.equal(origin.log.bytes("/data.json"), FILES["data.json"].length);
  conditions.become("none");
  assert.ok(network.peers.some((one) => one === peer));
  const third = visit({ options: PATIENT });
  await fetchVideo(third);
  await waitFor(() => third.of("peer-connected").some((one) => one.peer === peer));
  assert.equal(visitor.rivulet.stats.tracker, "up");
});

test("conditions that change while the manifest loads are obeyed", async (t) => {
  const { origin, network, visit } = await openVirtualSite(t);
  const conditions = new ChangingConditions("none");
  origin.pace.latencyMs = 50;
  const { rivulet } = visit({ environment: { conditions: () => conditions } });
  await waitFor(() => network.peers.length === 1);
  assert.equal(rivulet.state, "starting");
  conditions.become("no-peers");
  await rivulet.ready;
  assert.deepEqual([rivulet.stats.tracker, network.peers], ["off", []]);
});

test("what is excluded, not included or too small is as if it were not listed", async (t) => {
  const { visit } = await openVirtualSite(t);
  const [small, video] = [FILES["data.json"].length, VIDEO.length];
  for (const [options, sizes] of [
    [{}, [video, small]],
    [{ exclude: ["*.json"] }, [video, undefined]],
    [{ include: ["/video.*"] }, [video, undefined]],
    [{ include: ["/**"], exclude: ["/video.bin"] }, [undefined, small]],
    [{ minBytes: small + 1 }, [video, undefined]],
    [{ minBytes: small }, [video, small]],
  ] as const) {
    const { rivulet, plain } = visit({ options });
    await rivulet.ready;
    const names = ["/video.bin", "/data.json"];
    const said = JSON.stringify(options);
    assert.deepEqual(
      names.map((name) => rivulet.sizeOf(name)),
      sizes,
      said,
    );
    assert.deepEqual(
      names.map((name) => rivulet.lists(name)),
      sizes.map((size) => size !== undefined),
    );
    await bytesIn(await rivulet.fetch("/data.json"));
    assert.deepEqual(plain, sizes[1] === undefined ? ["/data.json"] : [], said);
  }
});

test("a page uploads what it may in one visit, and then no more", async (t) => {
  const { visit } = await openVirtualSite(t);
  const first = visit({ options: { maxUploadBytes: 3 * PIECE_BYTES } });
  await fetchVideo(first);
  // It waits for what it is to get from the first for as long as that takes, and for what it is not to get a moment.
  const second = visit({ options: PATIENT });
  await waitFor(() => second.of("peer-connected").length === 1);
  const part = async (from: number, to: number, init?: RivuletRequestInit) => {
    const headers = { range: `bytes=${from}-${to - 1}` };
    const response = await second.rivulet.fetch("/video.bin", { headers, ...init });
    assert.deepEqual(await bytesIn(response), VIDEO.subarray(from, to));
  };
  await part(0, 3 * PIECE_BYTES);
  assert.equal(first.rivulet.stats.uploadedBytes, 3 * PIECE_BYTES);
  await part(3 * PIECE_BYTES, VIDEO.length, { playback: { dueInMs: 1000 } });
  const { peerBytes, originBytes, peers } = second.rivulet.stats;
  assert.deepEqual([peerBytes, originBytes], [3 * PIECE_BYTES, VIDEO.length - 3 * PIECE_BYTES]);
  assert.equal(peers.length, 1, "The connection is there still.");
  const third = visit({ options: { patienceMs: 50, maxConnections: 1 } });
  await fetchVideo(third);
  assert.equal(first.rivulet.stats.uploadedBytes, 3 * PIECE_BYTES);
});

test("by default a page uploads five times what it has loaded, and says why it has stopped", async (t) => {
  const { visit } = await openVirtualSite(t);
  const first = visit();
  await fetchVideo(first);
  const fromPeers: number[] = [];
  for (let count = 0; count < 6; count++) {
    assert.equal(first.rivulet.sharing.uploads, count < 5);
    const next = visit({ options: PATIENT });
    await fetchVideo(next);
    fromPeers.push(next.rivulet.stats.peerBytes / VIDEO.length);
    await next.rivulet.destroy();
  }
  assert.deepEqual(fromPeers, [1, 1, 1, 1, 1, 0]);
  assert.deepEqual(first.rivulet.sharing, { downloads: true, uploads: false, because: ["maxUploadRatio"] });
});

test("peers of a visitor who may only be reached through TURN servers are connected to in that way only", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const made: string[] = [];
  const withRelay = (relayOnly: boolean) => ({
    conditions: () => Object.assign(new ChangingConditions("none"), { relayOnly }),
    transport: ({ iceTransportPolicy }: CheckedOptions) => {
      made.push(iceTransportPolicy);
      return network.transport();
    },
  });
  await visit({ environment: withRelay(true) }).rivulet.ready;
  await visit({ environment: withRelay(false) }).rivulet.ready;
  await visit({ environment: withRelay(false), options: { iceTransportPolicy: "relay" } }).rivulet.ready;
  assert.deepEqual(made, ["relay", "all", "relay"]);
});

test("what keeps a page from sharing can be read, by the names of the policies", async (t) => {
  const { visit } = await openVirtualSite(t);
  const sharingOf = async (device: object, options: Partial<CheckedOptions> = {}) => {
    const environment = { conditions: (policy: ConditionPolicy) => browserConditions(policy, device) };
    const { rivulet } = visit({ options, environment });
    const because = options.upload === false ? ["upload"] : [];
    assert.deepEqual(rivulet.sharing, { downloads: false, uploads: false, because });
    await rivulet.ready;
    return rivulet.sharing;
  };
  assert.deepEqual(await sharingOf({}), { downloads: true, uploads: true, because: [] });
  assert.deepEqual(await sharingOf({ globalPrivacyControl: true }), {
    downloads: false,
    uploads: false,
    because: ["globalPrivacyControl"],
  });
  const frugal = { upload: false, uploadSlots: 0, maxUploadBytes: 1000 };
  assert.deepEqual(await sharingOf({ connection: { saveData: true } }, frugal), {
    downloads: true,
    uploads: false,
    because: ["saveData", "upload", "uploadSlots", "maxUploadBytes"],
  });
});
