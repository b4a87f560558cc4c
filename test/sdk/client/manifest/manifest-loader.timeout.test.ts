import assert from "node:assert/strict";
import { test } from "node:test";
import { downloadUnverified } from "#sdk/client/manifest/manifest-loader.ts";

const url = "https://site.example/rivulet.json";

test("a manifest that times out is not blamed on its URL", async () => {
  const fetch = (_: string, { signal }: RequestInit) =>
    new Promise<Response>((_, reject) => signal?.addEventListener("abort", () => reject(signal.reason)));
  await assert.rejects(downloadUnverified({ url, fetch, idleTimeoutMs: 1 }), {
    code: "manifest-unreachable",
    message: /timed out\..*HTTP\/2/,
  });
});

test("one that is unreachable is", async () => {
  const fetch = () => Promise.reject(new TypeError("Failed to fetch"));
  await assert.rejects(downloadUnverified({ url, fetch }), {
    message: /is unreachable\. Check the `manifest`/,
  });
});
