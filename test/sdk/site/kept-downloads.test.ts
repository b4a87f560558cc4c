import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { watchLargeLoads } from "#sdk/page/large-loads.ts";
import { pageShared } from "#sdk/platform/page-shared.ts";
import { KeptDownloads } from "#sdk/site/early/kept-downloads.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

test("a page keeps 24 MiB of all its downloads together, and with more needs its engine", (t) => {
  useVirtualTime(t);
  const forget = () => pageShared("large-loads", []).splice(0);
  forget();
  t.after(forget);
  const reported: string[] = [];
  t.after(watchLargeLoads((url, _, needsEngine) => needsEngine && reported.push(url)));
  const kept = new KeptDownloads();
  const add = (url: string, byteLength: number) =>
    kept.add({
      request: { url },
      hasEnded: true,
      expectedBytes: byteLength,
      copy: { byteLength },
      close() {},
    } as never);
  for (const url of ["a", "b"]) add(url, 12 * MIB);
  assert.deepEqual(reported, []);
  add("c", 1);
  assert.deepEqual(reported, ["c", "b", "a"]);
});
