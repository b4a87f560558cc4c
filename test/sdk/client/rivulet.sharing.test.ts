import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { ChangingConditions } from "../../support/client/changing-conditions.ts";
import { deferred } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { storeWith } from "../../support/client/store-with.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

const PATIENT = { options: { patienceMs: 60_000, minBytesPerSecond: 1 } };

/** The first byte of a chunk frame; see contributing/protocol/peers.md. */
const CHUNK_CODE = 0x0a;

test("the second visitor gets from the first what the first got from the origin", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const first = visit();
  assert.deepEqual(await bytesIn(await first.rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length);
  const second = visit(PATIENT);
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(origin.log.bytes("/video.bin"), VIDEO.length, "The origin sent something twice.");
  assert.deepEqual([...first.plain, ...second.plain], []);
  const { peerBytes, originBytes, offloadRatio, resources, peer, tracker } = second.rivulet.stats;
  assert.deepEqual([peerBytes, originBytes, offloadRatio, tracker], [VIDEO.length, 0, 1, "up"]);
  const { peer: seeder, uploadedBytes } = first.rivulet.stats;
  assert.equal(uploadedBytes, VIDEO.length);
  assert.deepEqual(resources[0]?.peers, { [seeder]: VIDEO.length });
  assert.deepEqual(
    second.rivulet.stats.peers.map((one) => [one.peer, one.downloadedBytes]),
    [[seeder, VIDEO.length]],
  );
  assert.deepEqual(first.of("peer-connected"), [{ peer }]);
  assert.deepEqual(second.of("peer-connected"), [{ peer: seeder }]);
  assert.equal(second.of("piece").length, 9);
  for (const piece of second.of("piece")) {
    assert.equal(piece.path, "video.bin");
    assert.deepEqual(piece.source, { from: "peer", peer: seeder });
  }
});

test("three visitors who come together share what each of them gets", async (t) => {
  const { visit } = await openVirtualSite(t);
  const visitors = [visit(), visit(), visit()];
  const bodies = await Promise.all(
    visitors.map(async ({ rivulet }) => bytesIn(await rivulet.fetch("/video.bin"))),
  );
  for (const body of bodies) assert.deepEqual(body, VIDEO);
});

test("when the first visitor leaves during the download, the second one gets the rest from the origin", async (t) => {
  const { visit } = await openVirtualSite(t);
  const first = visit();
  await bytesIn(await first.rivulet.fetch("/video.bin"));
  const second = visit(PATIENT);
  const left: Promise<void>[] = [];
  second.rivulet.on("piece", () => {
    if (left.length === 0) left.push(first.rivulet.destroy());
  });
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  await Promise.all(left);
  const gone = await second.first("peer-disconnected");
  assert.equal(gone.peer, second.of("peer-connected")[0]?.peer);
  assert.ok(gone.reason.length > 0);
});

test("a wire that changes bytes gets its peer banned, and the page the right bytes", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const first = visit();
  await bytesIn(await first.rivulet.fetch("/video.bin"));
  network.tamper = (frame) => {
    // Every chunk, the file's short last one too.
    if (frame[0] === CHUNK_CODE) frame[frame.length - 1] = (frame[frame.length - 1] ?? 0) ^ 1;
    return frame;
  };
  const second = visit(PATIENT);
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  const banned = await second.first("peer-banned");
  assert.equal(banned.peer, first.rivulet.stats.peer);
  assert.ok(banned.reason.length > 0);
  const { wastedBytes, peerBytes } = second.rivulet.stats;
  assert.ok(wastedBytes > 0);
  assert.equal(peerBytes, 0);
});

test("what an earlier visit stored is read from there, and not requested again", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const store = storeWith({ close: async () => undefined });
  const keeping = { store: async () => store };
  const first = visit({ environment: keeping });
  await bytesIn(await first.rivulet.fetch("/video.bin"));
  await first.rivulet.destroy();
  origin.log.reset();
  const { rivulet } = visit({ environment: keeping });
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(origin.log.bytes("/video.bin"), 0);
  assert.equal(rivulet.stats.storeBytes, VIDEO.length);
});

test("a page that may not upload does not", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const conditions = () => new ChangingConditions("no-uploads");
  const byOption = visit({ options: { upload: false } });
  const byConditions = visit({ options: { patienceMs: 0 }, environment: { conditions } });
  for (const { rivulet } of [byOption, byConditions]) await bytesIn(await rivulet.fetch("/video.bin"));
  origin.log.reset();
  const second = visit({ options: { patienceMs: 100 } });
  assert.deepEqual(await bytesIn(await second.rivulet.fetch("/video.bin")), VIDEO);
  assert.equal(second.rivulet.stats.peerBytes, 0);
  assert.equal(byOption.rivulet.stats.uploadedBytes + byConditions.rivulet.stats.uploadedBytes, 0);
});

test("without a response from the tracker everything comes from the origin, verified", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  network.trackerAnswers = false;
  const { rivulet, plain } = visit();
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
  assert.deepEqual(plain, []);
  assert.deepEqual([rivulet.stats.tracker, rivulet.stats.originBytes], ["connecting", VIDEO.length]);
});

for (const [patienceMs, reachedAt, welcomedAt] of [
  [2500, 300, 750],
  [60_000, 2400, 4800],
] as const)
  test(`a tracker that is reached in time has as long to welcome as to respond to an announce, with a patience of ${patienceMs} ms`, async (t) => {
    const { origin, network, visit } = await openVirtualSite(t);
    await bytesIn(await visit().rivulet.fetch("/video.bin"));
    origin.log.reset();
    const [reached, welcomed] = [deferred(), deferred()];
    network.handshake = { reached: reached.promise, welcomed: welcomed.promise };
    const { rivulet } = visit({ options: { patienceMs } });
    setTimeout(reached.resolve, reachedAt);
    setTimeout(welcomed.resolve, welcomedAt);
    await rivulet.ready;
    const response = rivulet.fetch("/video.bin");
    assert.deepEqual(await bytesIn(await response), VIDEO);
    assert.deepEqual(origin.log.downloads("/video.bin"), []);
  });

test("a visitor who knows one other is introduced to the third by it, with the tracker gone", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const [first, second] = [visit(), visit()];
  for (const { rivulet } of [first, second]) await bytesIn(await rivulet.fetch("/video.bin"));
  await second.first("peer-connected");
  const middle = second.rivulet.stats.peer;
  network.handsOut = (peer) => peer === middle;
  const third = visit();
  await third.first("peer-connected");
  network.vanish();
  // A new peer gossips only after five seconds.
  await sleep(5_000);
  await waitFor(() => third.of("peer-connected").length === 2, { seconds: 10 });
  assert.deepEqual(
    third.of("peer-connected").map(({ peer }) => peer),
    [middle, first.rivulet.stats.peer],
  );
});
