import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type videojs from "video.js";
import type { Line } from "#sdk/client/playback.ts";
import { installRivuletVideojs, rivuletVideojs } from "#sdk/video/players/videojs.ts";
import type { Vhs, VhsRequest, VhsRequestOptions, VhsSegment } from "#sdk/video/players/videojs-api.ts";
import { FakeSource, mediaAt, withGlobals } from "../../../support/players/segment-fakes.ts";

const PLAYLIST = "https://cdn.example/a.m3u8";
const URI = "https://cdn.example/7.m4s";
const INIT = "https://cdn.example/init.mp4";
const LINE = { bytesPerSecond: 1000, firstByteMs: 100 };

/** Checks the declarations of Video.js by compiling. */
export const fits = (library: typeof videojs) => {
  installRivuletVideojs(library, new FakeSource());
  rivuletVideojs(library("video"), new FakeSource());
};

class FakeXhr extends EventTarget {
  isSent = false;
  withCredentials = false;
  response = new ArrayBuffer(3);
  open(): void {}
  setRequestHeader(): void {}
  abort(): void {}
  send(): void {
    this.isSent = true;
    this.dispatchEvent(new Event("load"));
  }
}

type Options = VhsRequestOptions & { readonly withCredentials?: boolean; readonly method?: string };

/** A player at 0 s whose VHS has buffered up to its pending segment, and sends requests in the order of the real one. */
function playerOf(t: TestContext, segment: Partial<VhsSegment> = {}, hook = (options: Options) => options) {
  const location = new URL("https://www.example/");
  withGlobals(t, { XMLHttpRequest: FakeXhr, ProgressEvent: Event, location });
  t.mock.method(console, "info", () => undefined);
  const map = { resolvedUri: INIT };
  const pendingSegment_ = {
    uri: URI,
    startOfSegment: 30,
    segment: { map },
    playlist: {},
    mediaIndex: 1,
    duration: 4,
    timeline: 0,
    ...segment,
  };
  const timeouts: unknown[] = [];
  const events = new EventTarget();
  const vhs: Vhs = {
    on: (type, listener) => events.addEventListener(type, listener),
    source_: { src: PLAYLIST },
    playlistController_: {
      mainSegmentLoader_: {
        pendingSegment_,
        buffered_: () => mediaAt(0, [0, 30]).buffered,
        goalBufferLength_: () => 30,
      },
    },
    xhr(given, callback) {
      const options = hook(given);
      const xhr: VhsRequest = options.xhr ?? new XMLHttpRequest();
      EventTarget.prototype.addEventListener.call(xhr, "load", () => callback(null, xhr));
      xhr.open(options.method ?? "GET", options.uri);
      xhr.withCredentials = options.withCredentials ?? false;
      timeouts.push(options.timeout);
      options.beforeSend?.();
      xhr.send();
      return xhr;
    },
  };
  const el = () => ({ ...mediaAt(0), clientHeight: 300 });
  const player = { on: () => {}, off: () => {}, tech: () => ({ vhs, el }) };
  const source = new FakeSource();
  const detach = rivuletVideojs(player, source);
  const request = (more: Partial<Options> = {}) =>
    vhs.xhr({ uri: URI, responseType: "arraybuffer", ...more }, () => {}) as VhsRequest & FakeXhr;
  return { player, source, detach, request, timeouts, events };
}

test("a segment and its init segment come through Rivulet, and a key or a playlist does not", (t) => {
  const { source, request } = playerOf(t);
  const requests = [{}, { uri: INIT }, { uri: "https://cdn.example/key" }, { responseType: "" }].map(request);
  assert.deepEqual(
    requests.map(({ isSent }) => isSent),
    [false, false, true, true],
  );
  assert.deepEqual(source.last.init.playback, {
    dueInMs: 30_000,
    playlist: PLAYLIST,
    live: true,
    group: "init",
  });
  assert.deepEqual(source.bypassedBytes, []);
});

test("a segment names its group and the next segments of its playlist", (t) => {
  const segments = [
    { resolvedUri: "0.ts" },
    { resolvedUri: URI },
    { resolvedUri: "2.ts", byterange: { offset: 5n, length: 7n } },
  ];
  const { source, request } = playerOf(t, { playlist: { segments, mediaSequence: 40 }, timeline: 3 });
  request({});
  assert.equal(source.last.init.playback?.group, "main 3");
  assert.deepEqual(source.last.init.playback?.segments, [
    { url: URI, range: undefined, sequence: 41 },
    { url: "2.ts", range: { offset: 5, sizeBytes: 7 }, sequence: 42 },
  ]);
});

test("a segment has its duration and the player's buffer target", (t) => {
  const { source, request } = playerOf(t, { playlist: { endList: true } });
  request({});
  const { durationMs, targetMs, windowMs } = source.last.init.playback ?? assert.fail();
  assert.deepEqual([durationMs, targetMs, windowMs], [4000, 30_000, undefined]);
});

test("a live target is the buffer at the playlist's last change", (t) => {
  t.mock.method(Date, "now", () => 51_500);
  const playlist = { segments: [{ resolvedUri: "0.ts" }, { resolvedUri: URI }], lastRequest: 50_000 };
  const { source, request } = playerOf(t, { playlist, startOfSegment: 6 });
  request({});
  assert.equal(source.last.init.playback?.targetMs, 7500);
});

test("an LL-HLS part comes through Rivulet with its duration, and its init segment is no part", (t) => {
  const { source, request } = playerOf(t, { part: { duration: 0.5 } });
  for (const uri of [URI, INIT]) assert.ok(!request({ uri }).isSent);
  assert.deepEqual(
    source.requests.map(({ init }) => init.playback?.partMs),
    [500, undefined],
  );
});

for (const [what, segment, options] of [
  ["a request with cookies to another site", {}, { withCredentials: true }],
  ["a request with another method", {}, { method: "POST" }],
] as const)
  test(`${what} is loaded by the player, and counted`, (t) => {
    const { source, request } = playerOf(t, segment);
    assert.ok(request(options).isSent);
    assert.deepEqual([source.requests, source.bypassedBytes], [[], [3]]);
  });

test("the timeout grows by the wait for peers, as far as the buffer allows", (t) => {
  const timeoutAt = (startOfSegment: number, timeout: number, line: Line | null = LINE) => {
    const { source, request, timeouts } = playerOf(t, { startOfSegment });
    source.line = line ?? undefined;
    request({ timeout });
    return timeouts[0];
  };
  assert.deepEqual(
    [timeoutAt(30, 3000), timeoutAt(6, 3000), timeoutAt(0, 3000), timeoutAt(30, 0)],
    [13_000, 4750, 3000, 0],
  );
  assert.deepEqual(
    [timeoutAt(30, 3000, null), timeoutAt(30, 3000, { ...LINE, isDirect: true })],
    [3000, 3000],
    "not without an engine, or without bandwidth to spare",
  );
});

test("a segment has the extended timeout, or the one that a hook sets", (t) => {
  const timeouts = [{}, { timeout: 5000 }, { timeout: 0 }].map((changes) => {
    const { source, request } = playerOf(t, {}, (options) => ({ ...options, ...changes }));
    source.line = LINE;
    request({ timeout: 3000 });
    return source.last.init.playback?.timeoutMs;
  });
  assert.deepEqual(timeouts, [13_000, 5000, undefined]);
});

test("a timeout that a hook sets on the request itself ends the load", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { source, request } = playerOf(t, {}, (options) => ({
    ...options,
    beforeSend: () => void Object.assign(options.xhr ?? {}, { timeout: 1500 }),
  }));
  const onTimeout = t.mock.fn();
  request().addEventListener("timeout", onTimeout);
  assert.equal(source.last.init.playback?.timeoutMs, 1500);
  t.mock.timers.tick(1500);
  assert.deepEqual([onTimeout.mock.callCount(), source.open], [1, 0]);
});

test("VHS gets no progress while a segment may wait for peers, and then Rivulet's bandwidth", async (t) => {
  t.mock.method(performance, "now", () => 0);
  for (const [startOfSegment, steps] of [
    [30, 0],
    [0, 1],
  ] as const) {
    const { source, request } = playerOf(t, { startOfSegment });
    source.line = LINE;
    const xhr = request();
    const onProgress = t.mock.fn();
    xhr.addEventListener("progress", onProgress);
    await source.last.respond(new Uint8Array(900));
    assert.deepEqual(
      [onProgress.mock.callCount(), xhr.bandwidth, xhr.response.byteLength],
      [steps, 7200, 900],
    );
  }
});

test("the origin's own response has its real progress and bandwidth, without the wait before it", async (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const { source, request } = playerOf(t, { startOfSegment: 30 });
  source.line = LINE;
  const xhr = request();
  const onProgress = t.mock.fn();
  xhr.addEventListener("progress", onProgress);
  now = 3000;
  await source.last.answerFromOrigin(1000);
  await source.last.send(new Uint8Array(900));
  await source.last.end();
  assert.deepEqual([onProgress.mock.callCount(), xhr.bandwidth], [1, 3600]);
});

test("in a page without an engine, VHS gets progress from the first byte", async (t) => {
  const { source, request } = playerOf(t);
  const onProgress = t.mock.fn();
  request().addEventListener("progress", onProgress);
  await source.last.respond(new Uint8Array(900));
  assert.equal(onProgress.mock.callCount(), 1);
});

test("a player is attached once, and loads its segments itself after a detach", (t) => {
  const { player, source, detach, request } = playerOf(t);
  assert.throws(() => rivuletVideojs(player, source), { code: "bad-option" });
  assert.throws(() => rivuletVideojs({} as never, source), { code: "bad-option" });
  detach();
  assert.ok(request().isSent);
  installRivuletVideojs({ hook: () => {}, getAllPlayers: () => [player, player] }, source);
  assert.equal(request().isSent, false);
  assert.deepEqual([source.requests.length, source.bypassedBytes], [1, []]);
});

test("the end of a source and a detach end the prefetching of the stream that played", (t) => {
  const { source, detach, request, events } = playerOf(t);
  request();
  events.dispatchEvent(new Event("dispose"));
  detach();
  events.dispatchEvent(new Event("dispose"));
  assert.deepEqual(source.paused, [PLAYLIST, PLAYLIST]);
});
