import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf } from "#test/support/full.ts";
import { openPages, PAGES } from "./support/missing-apis.ts";

/** What Rivulet uses of the APIs that came after Chromium 53, and those that a browser's maker or user can turn off. */
const APIS = [
  // The constructor fails, and the engine while it runs.
  "AbortController",
  "queueMicrotask",
  "Array.flat",
  "Array.flatMap",
  "BigInt",
  "Blob.arrayBuffer",
  "BroadcastChannel",
  "CompressionStream",
  "Crypto.subtle",
  "FinalizationRegistry",
  "globalThis",
  "HTMLVideoElement.getVideoPlaybackQuality",
  "HTMLVideoElement.requestVideoFrameCallback",
  "IDBTransaction.commit",
  "indexedDB",
  "localStorage",
  "Navigator.connection",
  "Navigator.getBattery",
  "Navigator.locks",
  "Navigator.serviceWorker",
  "Navigator.storage",
  "Object.fromEntries",
  "Object.getOwnPropertyDescriptors",
  "PerformanceObserver",
  "PerformanceObserver.takeRecords",
  "Promise.allSettled",
  "Promise.finally",
  "reportError",
  "requestIdleCallback",
  "RTCPeerConnection",
  "RTCPeerConnection.createDataChannel",
  "String.matchAll",
  "String.padStart",
  "String.replaceAll",
  "WeakRef",
  "WebSocket",
  "WritableStream",
];

test("whichever API is missing, the page gets its video or its file, and no exception", async (t) => {
  const kinds = casesOf(PAGES, 2);
  const visitWithout = await openPages(t, kinds);
  for (const api of casesOf(APIS, 2))
    await t.test(`without ${api}`, async () => {
      for (const kind of kinds) assert.deepEqual(await visitWithout(api, kind), [], kind);
    });
});
