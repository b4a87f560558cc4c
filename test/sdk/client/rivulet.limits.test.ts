import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { IndexedDbStore } from "#sdk/platform/store/indexeddb.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { bytesOf, PIECE_BYTES } from "#test/support/client/sample.ts";
import { bytesIn, VIDEO, type Visitor } from "#test/support/client/site.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";

/* The engine and the stores have tests of these limits. Here, a page's options must reach them. */

const PATIENT = { patienceMs: 60_000, minBytesPerSecond: 1 };

const load = async ({ rivulet }: Visitor, path = "/video.bin") => bytesIn(await rivulet.fetch(path));

test("the store has the device's sizes, or the site's", async (t) => {
  const { visit } = await openVirtualSite(t);
  const open = t.mock.method(IndexedDbStore, "open", async () => new MemoryStore({ quotaBytes: 0 }));
  const sizesOf = async (options: Partial<RivuletOptions>) => {
    await visit({ options, environment: { store: undefined } as never }).rivulet.ready;
    const { quotaBytes = 0, memoryBytes = 0 } = open.mock.calls.at(-1)?.arguments[0] ?? {};
    return [quotaBytes / MIB, memoryBytes / MIB];
  };
  assert.deepEqual(await sizesOf({}), [512, 96]);
  useNavigator(t, { userAgent: TVS.lg });
  assert.deepEqual(await sizesOf({}), [128, 48]);
  assert.deepEqual(await sizesOf({ quotaBytes: 200 * MIB, memoryBytes: 60 * MIB }), [200, 60]);
});

test("uploads keep to `uploadBytesPerSecond`, also after a pause", async (t) => {
  const { visit } = await openVirtualSite(t);
  await load(visit({ options: { uploadBytesPerSecond: 128 * KIB } }));
  for (const round of ["first", "second"]) {
    const [other, startedAt] = [visit({ options: PATIENT }), performance.now()];
    await load(other);
    const seconds = (performance.now() - startedAt) / second;
    assert.equal(other.rivulet.stats.peerBytes, VIDEO.length);
    assert.ok(seconds > 3.5 && seconds < 6, `${seconds} s for the ${round} 512 KiB`);
    await other.rivulet.destroy();
    await sleep(5 * second);
  }
});

test("a page has no more peers than `maxConnections`", async (t) => {
  const { visit } = await openVirtualSite(t);
  const limited = visit({ options: { maxConnections: 1 } });
  await load(limited);
  const others = [visit(), visit()];
  await Promise.all(others.map((other) => load(other)));
  await sleep(5 * second);
  assert.equal(limited.rivulet.stats.peers.length, 1);
});

test("uploads that have stopped at `maxUploadRatio` resume when the page has loaded more, and stop again", async (t) => {
  const { visit } = await openVirtualSite(t, { "next.bin": bytesOf(4 * PIECE_BYTES, 9) });
  const first = visit({ options: { maxUploadRatio: 1 } });
  for (const path of ["/video.bin", "/next.bin"]) {
    const { length } = await load(first, path);
    await sleep(second);
    assert.deepEqual(first.rivulet.sharing.because, [], path);
    const other = visit({ options: PATIENT });
    await load(other, path);
    assert.deepEqual(
      [other.rivulet.stats.peerBytes, first.rivulet.sharing.because],
      [length, ["maxUploadRatio"]],
    );
    await other.rivulet.destroy();
  }
});
