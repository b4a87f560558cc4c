import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Availability } from "#sdk/client/responses/adoption.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { Download } from "#sdk/site/early/download.ts";
import type { Leading } from "#sdk/site/early/link.ts";
import { transfer } from "#sdk/site/early/transfer.ts";
import { bytesOf, deferred, PIECE_BYTES } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { useVirtualTime } from "../../../support/client/virtual-time.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, OTHER_BYTES, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

/** A download whose origin waits after the first piece, beside an engine that fails. Peers have the bytes before `peersEnd`. */
async function stage(t: TestContext, bytes: Uint8Array, peersEnd = bytes.length) {
  const { sizeBytes, pieceBytes, root, hashes } = await listedOf(bytes);
  useVirtualTime(t);
  const network = fakeNetwork(t, bytes);
  const resumed = deferred();
  Object.assign(network, {
    waitsAt: PIECE_BYTES,
    resume: resumed.promise,
    headers: { "accept-ranges": "bytes" },
  });
  const download = new Download(new Request(VIDEO), await fetch(VIDEO), new AbortController());
  const engine = {
    lookUp: async () => undefined,
    catalogue: () => ({ content: "", entries: [[VIDEO, sizeBytes, pieceBytes, "video/mp4", root, hashes]] }),
    isCurrent: async () => true,
    availability: async (_url: string, _start: number, end: number): Promise<Availability> =>
      end <= peersEnd ? "all" : "some",
    adopt: async () => 0,
    prefetchFromEnd: () => undefined,
    fetchListed: async () => undefined,
  };
  const tab = { engine, report: () => undefined };
  const downloaded: string[] = [];
  const worker = {
    isControlled: true,
    cached: () => undefined,
    downloaded: (url: string) => downloaded.push(url),
  };
  const decided = transfer(download, { tab, worker, storeBytes: sizeBytes } as unknown as Leading);
  return { network, download, decided, downloaded, resume: resumed.resolve };
}

test("a slow response is not cancelled for peers that lack its last byte", async (t) => {
  const bytes = bytesOf(140 * PIECE_BYTES);
  const { network, download, decided, downloaded, resume } = await stage(t, bytes, bytes.length - 1);
  await sleep(10_000);
  resume();
  assert.ok(Buffer.from(await bytesIn(download.response)).equals(bytes));
  await decided;
  assert.deepEqual([download.isTransferred, network.requests.length], [false, 1]);
  assert.deepEqual(downloaded, [VIDEO], "all of it has matched the hashes, which confirms its headers");
});

test("if the engine fails after a takeover, the origin continues the file", async (t) => {
  const { network, download, decided, downloaded, resume } = await stage(t, VIDEO_BYTES);
  await decided;
  resume();
  assert.deepEqual(await bytesIn(download.response), VIDEO_BYTES);
  assert.equal(network.requests[1]?.range, `bytes=${download.receivedBytes}-`);
  assert.deepEqual(downloaded, [], "nothing has verified that rest");
});

test("if the engine fails after a takeover, the origin continues no other version", async (t) => {
  const { network, download, decided, resume } = await stage(t, VIDEO_BYTES);
  await decided;
  resume();
  Object.assign(network, { bytes: OTHER_BYTES, headers: { etag: '"deployed"' } });
  await assert.rejects(bytesIn(download.response), TypeError);
});
