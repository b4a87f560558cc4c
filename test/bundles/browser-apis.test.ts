import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { before, test } from "node:test";
import { transform } from "esbuild";
import { browserOptions } from "../../scripts/build/browser.ts";
import { root } from "../../scripts/root.ts";
import { builtForBrowsers, findBrokenOptionalCalls, findTooNew, sourcesOf } from "./browser-apis.ts";

/** Uses of APIs that one of the oldest browsers lacks, and why each does no harm. See docs/browsers.md. */
const GUARDED: readonly (readonly [use: RegExp, reason: string])[] = [
  [/^Abort(Controller\.abort\(reason\)|Signal\.reason) in platform\/abort/, "its functions fill the gap"],
  [/^reportError in platform\/console/, "falls back to the console"],
  [/^\w+\.focus\(preventScroll\) in /, "without it the page scrolls to the element"],
  [/^Worker\.Worker\(type\) in /, "the main thread takes over from a worker that does not start"],
  [/^(Dec|C)ompressionStream(\.\w+)? in platform\/gzip/, "only after `hasGzip`, or in a caught promise"],
  [
    /^PerformanceResourceTiming\.\w+Size in platform\/origin\/transfer-size/,
    "without them the estimate stays",
  ],
  [/^\?\.addRoutes in site\/service-worker\//, "called with ?."],
  [/resultingClientId in site\/service-worker\//, "without it, the missing manifest alone shows a removal"],
  [/^\?\.(getBattery|charging) in platform\/conditions/, "called with ?."],
  [/^\?\.deviceMemory in platform\/device/, "only compared: undefined is not small"],
  [/roundRect in platform\/origin\/range-preflight/, "a feature test"],
  [/^\?\.(trustedTypes|createPolicy) in platform\/trusted-url/, "called with ?."],
  [
    /^\?\.(rangeStart|rangeEnd|audioTracks|streaming|presentationTime|maxHeight) in video\/players\//,
    "members of a player's objects, not of the browser",
  ],
  [
    /^PerformanceResourceTiming\.\w+Size in (site\/(site|http-cache)|page\/tag\/tag-visit|client\/bandwidth-history)/,
    "only compared: undefined is not above 0",
  ],
  [
    /^(CSSStyleSheet\.replaceSync|ShadowRoot\.adoptedStyleSheets) in panel\//,
    "the panel has its own stated versions",
  ],
  [
    /^(StorageManager\.getDirectory|FileSystem\w+\.\w+|\?\.getSize) in share\/browser\/opfs/,
    "without OPFS a share is received in memory",
  ],
  [
    /^FileSystem\w+\.\w+ in share\/(browser\/(save-into|selected-files)|element\/receiver\/save-view)/,
    "only on handles that this browser made",
  ],
  [
    /^(CSSStyleSheet\.replaceSync|ShadowRoot\.adoptedStyleSheets) in share\/element\//,
    "falls back to a style element",
  ],
  [/^\?\.showDirectoryPicker in share\/element\/sender\/picked-files/, "called with ?."],
  [/^Intl\.Segmenter in share\/element\/files\/file-name/, "behind a feature test"],
  [/^Navigator\.share in share\/element\/sender\/link-view/, "behind a feature test"],
  [/^StorageManager\.getDirectory in share\/element\/receiver\/has-disk/, "in a try"],
  [/^(StorageManager|FileSystem\w+)\.\w+ in share\/browser\/discard-all/, "in a caught promise"],
  [/^\?\.getAsFileSystemHandle in share\/browser\/selected-files/, "called with ?."],
  [/^StorageManager\.estimate in platform\/store\//, "in a try; `quotaBytes` alone then limits the store"],
  [/^\?\.(storageBuckets|indexedDB) in platform\/store\/quota-probe/, "behind a feature test"],
  [/^StorageManager\.estimate in share\/browser\/opfs-sink/, "in a try; the free space is then unknown"],
  [
    /^ReadableStreamBYOBReader\.read in share\/browser\/file-source/,
    "falls back when there is no such reader",
  ],
  [/^(Navigator\.wakeLock|WakeLock\w*\.\w+) in share\/browser\/screen-lock/, "behind a feature test"],
  [/^Document\.pictureInPictureElement in room\/call\/playback/, "only compared with an element"],
  [/^MediaDevices\.getDisplayMedia in room\/call\/capture/, "behind a feature test"],
  [/^MediaStreamTrack\.contentHint in room\/call\/capture/, "only assigned"],
  [/^RTCRtpSender\.setStreams in room\/call\/connection/, "called with ?."],
  [
    /^RTCPeerConnection\.(on)?connectionState(change)? in room\/call\/connection/i,
    "calls have their own stated versions",
  ],
  [
    /^RTCPeerConnection\.(on)?connectionState(change)? in (platform\/webrtc-direct\/dialler|node_modules\/simple-peer)/i,
    "only compared with failed; the ICE state and a timeout end the connection too",
  ],
  [/^RTCIceCandidate\.address in platform\/webrtc\/simple-peer/, "without it a refused candidate is ignored"],
  [/^\?\.(deliveryType|responseStatus) in platform\/loads/, "undefined counts as unknown"],
  [/^Window\.requestIdleCallback in site\/link-watcher/, "called with ?."],
  [/^(Navigator\.userActivation|UserActivation\.hasBeenActive) in client\/quality\//, "read with ?."],
  [/^\?\.(activationStart|prerendering) in client\/quality\//, "undefined: the page is not prerendered"],
  [/^Uint8Array\.(from|to)Hex in node_modules\/@noble/, "only in a feature test"],
  [/^(scheduler|Scheduler\.yield) in node_modules\/@noble/, "falls back to a timer"],
  [/^\?\.truncate in node_modules\/multiformats/, "an option of its hashers, not the browser's method"],
  [/^PerformanceResourceTiming\.transferSize in client\/bandwidth\//, "without it there is no estimate"],
  [/\.contentType in page\/advice\/inspection/, "without it, the URL alone shows a stream"],
  [/\.responseStatus in page\/advice\//, "without it, only the browser names a CORS error"],
  [
    /^Response\.json in (page\/advice\/probes|share\/element\/settings)/,
    "the method of a response, not the static one",
  ],
  [
    /^Readable(ByteStreamController|StreamBYOBRequest)\.\w+ in site\/early\/download/,
    "falls back to a default stream",
  ],
  [/^ReadableStreamBYOBReader\.\w+ in site\/early\//, "falls back when there is no such reader"],
  [/requestVideoFrameCallback in page\/first-frames/, "behind a feature test"],
];

const SAMPLE = `
URL.canParse("a:");
new Set([1]).union(new Set([2]));
new Uint8Array(1).toSorted();
new Map().keys().toArray();
const { any } = AbortSignal;
globalThis.requestIdleCallback(() => {});
new CompressionStream("gzip");
Promise.withResolvers();
for await (const part of new ReadableStream()) part;
(navigator as unknown as { userAgentData: object }).userAgentData;
[1].includes(0);
const options = { once: true, signal: new AbortController().signal };
document.body.addEventListener("click", () => {}, options);
addEventListener("click", () => {}, { once: true });
new AbortController().abort("why");
new AbortController().abort();
new Error("", { cause: 1 });
document.querySelector("a:is([href]):not([rel])");
document.body.matches("a:not([href], [rel])");
({ union: () => 1 }).union();
export {};
`;

let uses: string[];
let usesOfSample: string[];
before(() => {
  const all = findTooNew(sourcesOf(builtForBrowsers()).set(join(root, "sample.ts"), SAMPLE));
  const isOfSample = (use: string) => use.endsWith(" in sample.ts");
  uses = all.filter((use) => !isOfSample(use));
  usesOfSample = all.filter(isOfSample).map((use) => use.replace(" in sample.ts", ""));
});

test("the built scripts use no API that one of the oldest browsers lacks, unless it is guarded", () => {
  assert.deepEqual(
    uses.filter((use) => !GUARDED.some(([pattern]) => pattern.test(use))),
    [],
  );
});

test("each guarded use still exists", () => {
  assert.deepEqual(
    GUARDED.filter(([pattern]) => !uses.some((use) => pattern.test(use))),
    [],
  );
});

test("the check finds globals, members, options and selectors, and passes over old APIs and own names", () => {
  assert.deepEqual(usesOfSample, [
    "?.userAgentData",
    "AbortController.abort(reason)",
    "AbortSignal.any",
    "CompressionStream",
    "Error.Error(cause)",
    "EventTarget.addEventListener(signal)",
    "Iterator.toArray",
    "Promise.withResolvers",
    "ReadableStream.@@asyncIterator",
    "Set.union",
    "TypedArray.toSorted",
    "URL.canParse",
    "Window.requestIdleCallback",
    "selector :is",
    "selector :not(list)",
  ]);
  assert.deepEqual(findBrokenOptionalCalls(["a?.(...b); a(...b, c); a?.b(...c, d)"]), ["a?.b(...c, d)"]);
});

test("the built scripts have no syntax that one of the oldest browsers lacks", async () => {
  const { target = [], supported = {} } = browserOptions();
  for (const file of builtForBrowsers()) {
    const code = readFileSync(file, "utf8");
    const [lowered, unchanged] = await Promise.all([transform(code, { target, supported }), transform(code)]);
    assert.ok(lowered.code === unchanged.code, `${basename(file)} has syntax that esbuild would lower`);
    // esbuild turns such a literal into a call of RegExp, which throws in Safari before 16.4.
    assert.ok(!/\(\?<[=!]/.test(code), `${basename(file)} has a lookbehind assertion`);
  }
  assert.deepEqual(findBrokenOptionalCalls(builtForBrowsers().map((file) => readFileSync(file, "utf8"))), []);
});
