import assert from "node:assert/strict";
import { test } from "node:test";
import { openPage, PAGES, type PageKind } from "./support/missing-apis.ts";

// What Rivulet uses of the APIs that came after Chromium 53, and those that a browser's maker or user can turn off.

/** The engine fails while it runs, and the constructor does. Each way into Rivulet must survive both. */
const ON_EVERY_PAGE = ["queueMicrotask", "AbortController"];

/** Rivulet looks for each of these and runs on without it, so none hides the use of another. */
const OPTIONAL = [
  "CompressionStream",
  "HTMLVideoElement.getVideoPlaybackQuality",
  "HTMLVideoElement.requestVideoFrameCallback",
  "Navigator.connection",
  "Navigator.getBattery",
  "Navigator.storage",
  "requestIdleCallback",
];

const FOR_BOTH = ["Crypto.subtle", "indexedDB", "RTCPeerConnection", "WeakRef", "WritableStream"];

/** Also those of the engine, which both pages run. */
const FOR_VIDEO = [
  "Array.flat",
  "Array.flatMap",
  "BigInt",
  "BroadcastChannel",
  "globalThis",
  "IDBTransaction.commit",
  "localStorage",
  "Navigator.locks",
  "Object.fromEntries",
  "PerformanceObserver",
  "PerformanceObserver.takeRecords",
  "Promise.allSettled",
  "Promise.finally",
  "reportError",
  "RTCPeerConnection.createDataChannel",
  "String.matchAll",
  "String.padStart",
  "String.replaceAll",
  "WebSocket",
];

const FOR_FILES = [
  "Blob.arrayBuffer",
  "FinalizationRegistry",
  "Navigator.serviceWorker",
  "Object.getOwnPropertyDescriptors",
];

const each = (apis: readonly string[]) => apis.map((api) => [api]);

const FURTHER: Partial<Record<PageKind, readonly string[][]>> = {
  tags: [OPTIONAL, ...each([...FOR_BOTH, ...FOR_VIDEO])],
  "prepared site": [OPTIONAL, ...each([...FOR_BOTH, ...FOR_FILES])],
};

for (const kind of PAGES)
  test(`${kind}: whichever API is missing, the page gets its video or its file, and no exception`, async (t) => {
    const visitWithout = await openPage(t, kind);
    for (const apis of [...each(ON_EVERY_PAGE), ...(FURTHER[kind] ?? [])])
      await t.test(`without ${apis.join(", ")}`, async () => assert.deepEqual(await visitWithout(apis), []));
  });
