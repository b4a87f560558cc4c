import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import type { MediaPlayerClass } from "dashjs";
import { rivuletDash } from "#sdk/video/players/dash.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { Attempt, FakeDashPlayer, fragmentOf } from "../../../support/players/dash-fakes.ts";
import { FakeSource, mediaAt, settled, watchTimers } from "../../../support/players/segment-fakes.ts";

const URL = "https://cdn.example/film/7.m4s";
const MEDIA = Uint8Array.of(1, 2, 3, 4, 5, 6);

/** A player that loads through a Rivulet. */
function attached() {
  const player = new FakeDashPlayer();
  const source = new FakeSource();
  const detach = rivuletDash(player, source);
  return { player, source, detach, loader: player.loader() };
}

/** Checks dash.js's own declarations by compiling. */
export const fits = (player: MediaPlayerClass) => rivuletDash(player, new FakeSource());

test("segments, heads and indexes come through Rivulet, and everything else through dash.js", () => {
  const { player, source, loader } = attached();
  const segments = ["MediaSegment", "InitializationSegment", "IndexSegment", "BitstreamSwitchingSegment"];
  for (const type of segments) {
    const { request, response } = new Attempt(URL, {}, fragmentOf({ type }));
    loader.load(request, response);
  }
  assert.equal(source.requests.length, 4);
  const others = [
    "MPD",
    "XLinkExpansion",
    "license",
    "ContentSteering",
    "other",
    "FragmentInfoSegment",
    null,
  ];
  for (const type of others) {
    const { request, response } = new Attempt(`${type}`, {}, fragmentOf({ type }));
    loader.load(request, response);
  }
  assert.deepEqual(player.plain, others.map(String));
  assert.equal(source.requests.length, 4);
});

test("an event's callback, a HEAD and a POST are left to dash.js", () => {
  const { player, source, loader } = attached();
  const { request, response } = new Attempt(URL);
  loader.load({ ...request, customData: {} }, response);
  loader.load({ ...request, method: "HEAD" }, response);
  loader.load({ ...request, method: "POST" }, response);
  loader.load({ ...request, responseType: "" }, response);
  assert.deepEqual(player.plain, [URL, URL, URL, URL]);
  assert.equal(source.requests.length, 0);
});

test("dash.js loads what only the origin can serve, judged by the request after the page's interceptors", () => {
  const { player, source, loader } = attached();
  const part = new Attempt("part", {}, fragmentOf({ isPartialSegmentRequest: true }));
  const personal = new Attempt("personal", { headers: { Authorization: "visitor-1" } });
  for (const { request, response } of [part, personal]) loader.load(request, response);
  assert.deepEqual(player.plain, ["part", "personal"]);
  assert.equal(source.requests.length, 0);
  const headers = { Range: "bytes=0-9", "CMCD-Session": "1", "CMCD-Object": "" };
  const { request, response } = new Attempt(URL, { headers });
  loader.load(request, response);
  assert.deepEqual([...source.last.headers.keys()], ["cmcd-session", "range"], "none without a value");
  assert.deepEqual(source.last.init.playback?.report, { "cmcd-session": "1" });
});

test("another player on the same page bypasses Rivulet", () => {
  const { source } = attached();
  const other = new FakeDashPlayer();
  const { request, response } = new Attempt(URL);
  other.loader().load(request, response);
  assert.deepEqual(other.plain, [URL]);
  assert.equal(source.requests.length, 0);
});

test("detaching hands the loads that are under way over to dash.js, and leaves no timer or request", async (t) => {
  const timersOpen = watchTimers(t);
  const { player, source, detach, loader } = attached();
  const attempts = [new Attempt("a:1", { timeout: 20_000 }), new Attempt("a:2", { timeout: 20_000 })];
  for (const { request, response } of attempts) loader.load(request, response);
  await source.last.answer();
  await source.last.send(MEDIA);
  assert.equal(source.open, 2);
  detach();
  detach();
  assert.equal(source.open, 0);
  assert.equal(timersOpen(), 0);
  assert.deepEqual(player.plain, ["a:1", "a:2"]);
  await settled();
  for (const { reported, response } of attempts) {
    assert.deepEqual(reported, []);
    assert.deepEqual([response.status, response.data], [0, null]);
  }
  const { request, response } = new Attempt(URL);
  loader.load(request, response);
  player.loader().load(request, response);
  loader.abort();
  assert.deepEqual(player.plain.slice(2), [URL, URL]);
  assert.deepEqual(player.reported, ["abort"]);
});

test("attaching twice is refused, and a detached player can be attached again", () => {
  const { player, detach, loader } = attached();
  const source = new FakeSource();
  assert.throws(() => rivuletDash(player, source), { code: "bad-option" });
  detach();
  const detachAnew = rivuletDash(player, source);
  const { request, response } = new Attempt(URL);
  loader.load(request, response);
  assert.equal(source.requests.length, 1);
  detach();
  assert.equal(source.open, 1, "the first detach is spent");
  detachAnew();
  assert.equal(source.open, 0);
});

test("aborting a loader aborts its own requests only, and dash.js's own loader", async () => {
  const { player, source, loader } = attached();
  const [first, second, other] = [new Attempt("a:1"), new Attempt("a:2"), new Attempt("a:3")];
  for (const { request, response } of [first, second]) loader.load(request, response);
  player.loader().load(other.request, other.response);
  loader.abort(first.request);
  assert.deepEqual([first.reported, second.reported, other.reported], [["abort"], [], []]);
  assert.deepEqual(player.reported, []);
  loader.abort(new Attempt("a:4").request);
  assert.deepEqual(player.reported, ["abort a:4"]);
  assert.deepEqual(second.reported, [], "that was another's");
  loader.abort();
  assert.deepEqual([first.reported, second.reported, other.reported], [["abort"], ["abort"], []]);
  assert.deepEqual(player.reported, ["abort a:4", "abort"]);
  assert.equal(source.open, 1);
});

test("a load that has ended is neither aborted nor repeated", async () => {
  const { player, source, loader, detach } = attached();
  const { request, response, reported } = new Attempt(URL);
  loader.load(request, response);
  await source.last.respond(MEDIA);
  loader.abort(request);
  loader.abort();
  assert.deepEqual(reported, ["loadend"]);
  assert.deepEqual(player.reported, [`abort ${URL}`, "abort"], "it is for dash.js to know");
  detach();
  assert.deepEqual(player.plain, []);
});

for (const method of ["reset", "resetInitialSettings"] as const) {
  test(`${method} ends the requests of a loader and of dash.js's own`, async () => {
    const { player, source, loader } = attached();
    const { request, response } = new Attempt(URL);
    loader.load(request, response);
    loader[method]();
    assert.equal(source.open, 0);
    assert.deepEqual(player.reported, [method]);
    await settled();
  });
}

test("a segment is due when playback reaches its start, as far as its own kind is buffered", () => {
  const { player, source, loader } = attached();
  const due = (fragment: Parameters<typeof fragmentOf>[0]) => {
    const { request, response } = new Attempt(URL, {}, fragmentOf(fragment));
    loader.load(request, response);
    return source.last.init.playback?.dueInMs;
  };
  player.media = mediaAt(10);
  player.buffered = { video: 6 };
  assert.equal(due({ startTime: 16 }), 6000, "video is buffered up to 16 s");
  assert.equal(due({ startTime: 16, mediaType: "audio" }), 0, "audio is not");
  player.media = mediaAt(10, [9, 12]);
  assert.equal(due({ startTime: 12, mediaType: "text" }), 2000, "by what is buffered in the element");
  assert.equal(due({ startTime: 12, mediaType: null }), 2000);
  assert.equal(due({ startTime: Number.NaN, type: "InitializationSegment" }), 0, "the head of a stream");
  player.media = undefined;
  assert.equal(due({ startTime: 16 }), 0, "no element");
});

/** The buffer facts of a segment of 2 s, for a player with the representations `low` and `top`. */
function bufferFacts(id: string, liveLatency?: number) {
  const { player, source, loader } = attached();
  Object.assign(player, {
    media: mediaAt(10),
    getSettings: () => ({ streaming: { buffer: { bufferTimeDefault: 18, bufferTimeAtTopQuality: 25 } } }),
    getRepresentationsByType: () => [{ id: "low" }, { id: "top" }],
    isDynamic: () => liveLatency !== undefined,
    getCurrentLiveLatency: () => liveLatency,
    getDvrWindow: () => ({ size: 40 }),
  });
  const { request, response } = new Attempt(URL, {}, fragmentOf({ duration: 2, representation: { id } }));
  loader.load(request, response);
  const { durationMs, targetMs, windowMs } = source.last.init.playback ?? assert.fail();
  return { durationMs, targetMs, windowMs };
}

test("a segment has its duration and the player's buffer target, which is another at the top quality", () => {
  assert.deepEqual(bufferFacts("low"), { durationMs: 2000, targetMs: 18_000, windowMs: undefined });
  assert.equal(bufferFacts("top").targetMs, 25_000);
});

test("a live target is the latency less one segment", () => {
  assert.deepEqual(bufferFacts("top", 10), { durationMs: 2000, targetMs: 8000, windowMs: 40_000 });
});

test("a segment names the player's current source, and what dash.js does not know yet is left out", () => {
  const { player, source, loader } = attached();
  const playback = (getSource: () => unknown, isDynamic: () => boolean) => {
    Object.assign(player, { getSource, isDynamic });
    const { request, response } = new Attempt(URL);
    loader.load(request, response);
    return source.last.init.playback;
  };
  const playlist = "https://cdn.example/a.mpd";
  const named = playback(
    () => playlist,
    () => true,
  );
  const segments = [{ url: "https://cdn.example/film/7.m4s", sequence: 0 }];
  assert.deepEqual(named, { dueInMs: 0, playlist, live: true, group: "video ", segments });
  assert.deepEqual(
    playback(() => ({ parsed: true }), assert.fail),
    { dueInMs: 0, group: "video " },
  );
});

test("segments that dash.js has loaded itself are counted, also in chunks, until it is detached", () => {
  const listeners = new Set<(event: object) => void>();
  const player = Object.assign(new FakeDashPlayer(), {
    on: (_type: string, listener: (event: never) => void) => void listeners.add(listener as never),
    off: (_type: string, listener: (event: never) => void) => void listeners.delete(listener as never),
  });
  const source = new FakeSource();
  const detach = rivuletDash(player, source);
  const shared = new Attempt(URL);
  player.loader().load(shared.request, shared.response);
  const response = new ArrayBuffer(5);
  for (const event of [
    { request: shared.fragment, response },
    { request: { bytesLoaded: 900 }, response },
    { request: { bytesLoaded: Number.NaN }, response },
    { request: { bytesLoaded: 3 }, error: {} },
  ])
    for (const listener of listeners) listener(event);
  detach();
  assert.deepEqual([source.bypassedBytes, listeners.size], [[900, 5], 0]);
});

test("a segment has the shortest of dash.js's timeouts that a wait for peers can reach", () => {
  const { player, source, loader, detach } = attached();
  const timeouts = [-1, 2000, 5000].map((fragmentRequestProgressTimeout) => {
    Object.assign(player, { getSettings: () => ({ streaming: { fragmentRequestProgressTimeout } }) });
    const { request, response } = new Attempt(URL, { timeout: 20_000 });
    loader.load(request, response);
    return source.last.init.playback?.timeoutMs;
  });
  detach();
  assert.deepEqual(timeouts, [20_000, 2000, 20_000]);
});

test("a reset and a detach end the prefetching of the stream that played", () => {
  const playlist = "https://cdn.example/a.mpd";
  const [source, events] = [new FakeSource(), new EventEmitter()];
  const player = Object.assign(new FakeDashPlayer(), {
    getSource: () => playlist,
    on: events.on.bind(events),
    off: events.off.bind(events),
  });
  const detach = rivuletDash(player, source);
  const { request, response } = new Attempt(URL);
  player.loader().load(request, response);
  player.getSource = () => assert.fail("dash.js throws without a source");
  events.emit("streamTeardownComplete");
  detach();
  events.emit("streamTeardownComplete");
  assert.deepEqual(source.paused, [playlist, playlist]);
});

/** As `attached`, with a player that has events. */
function attachedWithEvents() {
  const events = new EventEmitter();
  const player = Object.assign(new FakeDashPlayer(), { on: events.on.bind(events) });
  const source = new FakeSource();
  rivuletDash(player, source);
  return { player, source, events, loader: player.loader() };
}

test("preloaded segments are due as if playback began now, for each new source", () => {
  const { player, source, events, loader } = attachedWithEvents();
  player.media = undefined;
  const due = (startTime: number) => {
    const { request, response } = new Attempt(URL, {}, fragmentOf({ startTime, duration: 2 }));
    loader.load(request, response);
    return source.last.init.playback?.dueInMs;
  };
  assert.deepEqual([10, 12, 14, 16].map(due), [0, 0, 2000, 4000]);
  events.emit("streamTeardownComplete");
  assert.deepEqual([60, 62, 64].map(due), [0, 0, 2000]);
});

test("low-latency video, which dash.js loads itself, is reported once", (t) => {
  forgetSaid();
  const said = t.mock.method(console, "info", () => undefined);
  const { events } = attachedWithEvents();
  const complete = (mediaType: string, availabilityTimeComplete: boolean) =>
    events.emit("fragmentLoadingCompleted", { request: { mediaType, availabilityTimeComplete } });
  complete("video", true);
  complete("text", false);
  assert.equal(said.mock.callCount(), 0);
  complete("video", false);
  complete("video", false);
  assert.equal(said.mock.callCount(), 1);
  assert.match(String(said.mock.calls[0]?.arguments[0]), /low-latency DASH.*availabilityTimeComplete/);
});
