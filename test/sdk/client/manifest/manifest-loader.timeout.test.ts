import assert from "node:assert/strict";
import { test } from "node:test";
import { downloadUnverified } from "#sdk/client/manifest/manifest-loader.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const url = "https://site.example/rivulet.json";

test("a manifest that stalls for 5 s times out, and is not blamed on its URL", async (t) => {
  useVirtualTime(t);
  const startedAt = performance.now();
  const fetch = (_: string, { signal }: RequestInit) =>
    new Promise<Response>((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)));
  await assert.rejects(downloadUnverified({ url, fetch }), {
    code: "manifest-unreachable",
    message: /timed out\..*HTTP\/2/,
  });
  assert.equal(Math.round(performance.now() - startedAt), 5000);
});

test("one that is unreachable is", async () => {
  const fetch = () => Promise.reject(new TypeError("Failed to fetch"));
  await assert.rejects(downloadUnverified({ url, fetch }), {
    message: /is unreachable\. Check the `manifest`/,
  });
});
