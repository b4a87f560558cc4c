import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { test } from "node:test";
import { ref } from "@vue/reactivity";
import type shaka from "shaka-player";
import { rivuletShaka } from "#sdk/video/players/shaka.ts";
import type { ShakaPlugin, ShakaRequestFilter } from "#sdk/video/players/shaka-api.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { FakeSource, mediaAt, settled, watchTimers } from "../../../support/players/segment-fakes.ts";
import {
  APPLICATION,
  CODES,
  FakePlayer,
  FakeShaka,
  operation,
  requestOf,
  responseOf,
} from "../../../support/players/shaka-fakes.ts";

const URI = "https://cdn.example/film/7.m4s";
const MEDIA = Uint8Array.of(1, 2, 3, 4, 5, 6);

/** A player that loads through a Rivulet. */
function attached() {
  const library = new FakeShaka();
  const player = new FakePlayer(library);
  const source = new FakeSource();
  const detach = rivuletShaka(player, source, library);
  return { library, player, source, detach };
}

/** Shaka's context for the request of a media segment. */
const segmentAt = (seconds: number, type = "video", isPartial = false) => ({
  segment: { getStartTime: () => seconds, getEndTime: () => seconds + 0.5, isPartial: () => isPartial },
  stream: { type },
});

const RANGED_PART = { context: segmentAt(4, "video", true), more: { headers: { Range: "bytes=0-9" } } };

/** Checks Shaka's own declarations by compiling. */
export const fits = (player: shaka.Player, library: typeof shaka) =>
  rivuletShaka(player, new FakeSource(), library);

test("a segment comes through Rivulet, and everything else through Shaka", async () => {
  const { library, player, source } = attached();
  // Manifest, license, app, timing, certificate and key.
  for (const type of [0, 2, 3, 4, 5, 6])
    await player.request([`https://cdn.example/${type}`], { type }).promise;
  assert.equal(source.requests.length, 0);
  assert.equal(library.plain.length, 6);
  const { promise } = player.request([URI]);
  await settled();
  assert.equal(source.last.url, URI);
  await source.last.respond(MEDIA);
  assert.deepEqual([...new Uint8Array((await promise).data)], [...MEDIA]);
  assert.equal(library.plain.length, 6);
});

test("a request that a filter of the page changed into another method than GET is left to Shaka", async () => {
  const { library, player, source } = attached();
  await player.request([URI], { more: { method: "HEAD" } }).promise;
  await player.request([URI], { more: { body: new ArrayBuffer(1) } }).promise;
  assert.deepEqual(library.plain, [`fetch ${URI}`, `fetch ${URI}`]);
  assert.equal(source.requests.length, 0);
});

test("another player on the same page uses the library's own plugin and its own filters", async () => {
  const { library, source } = attached();
  const other = new FakePlayer(library);
  await other.request([URI]).promise;
  assert.deepEqual(library.plain, [`fetch ${URI}`]);
  assert.equal(source.requests.length, 0);
  assert.equal(other.requestFilters.size + other.responseFilters.size, 0);
});

test("two players use their own Rivulets, and one continues when the other is detached", async () => {
  const { library, player, source, detach } = attached();
  const other = { player: new FakePlayer(library), source: new FakeSource() };
  const detachOther = rivuletShaka(other.player, other.source, library);
  detach();
  other.player.request([URI]);
  await player.request(["https://cdn.example/8.m4s"]).promise;
  assert.deepEqual(library.plain, ["fetch https://cdn.example/8.m4s"]);
  assert.deepEqual([source.requests.length, other.source.requests.length], [0, 1]);
  detachOther();
});

for (const hasFetch of [true, false]) {
  test(`the last detach restores the plugin for ${hasFetch ? "fetch" : "XMLHttpRequest"}, and leaves no filter`, () => {
    const library = new FakeShaka({ hasFetch });
    const { HttpFetchPlugin, HttpXHRPlugin } = library.net;
    const own = hasFetch ? HttpFetchPlugin.parse : HttpXHRPlugin.parse;
    const players = [new FakePlayer(library), new FakePlayer(library)];
    const detaches = players.map((player) => rivuletShaka(player, new FakeSource(), library));
    const plugins = () => [...library.schemes.values()].map(({ plugin }) => plugin);
    detaches[0]?.();
    detaches[0]?.();
    assert.ok(plugins().every((plugin) => plugin !== own));
    detaches[1]?.();
    assert.deepEqual(plugins(), [own, own]);
    assert.ok([...library.schemes.values()].every(({ progressSupport }) => progressSupport));
    for (const { requestFilters, responseFilters } of players)
      assert.equal(requestFilters.size + responseFilters.size, 0);
  });
}

test("a page's own plugin for http stays, and the console reports once that Rivulet is not used", async (t) => {
  forgetSaid();
  const said = t.mock.method(console, "info", () => {});
  const library = new FakeShaka();
  let calls = 0;
  const own: ShakaPlugin = (uri, request) => {
    calls++;
    return operation(Promise.resolve(responseOf(uri, request)));
  };
  library.net.NetworkingEngine.registerScheme("https", own, APPLICATION, true);
  const player = new FakePlayer(library);
  const detach = rivuletShaka(player, new FakeSource(), library);
  await player.request([URI]).promise;
  await player.request([URI]).promise;
  await player.request(["https://cdn.example/film.mpd"], { type: 0 }).promise;
  detach();
  await player.request([URI]).promise;
  assert.equal(calls, 4);
  assert.equal(said.mock.callCount(), 1);
  assert.match(String(said.mock.calls[0]?.arguments[0]), /custom http plugin/);
});

test("Shaka repeats a failed segment through Rivulet, at the next location", async () => {
  const { library, player, source } = attached();
  const { promise } = player.request([URI, "https://other.example/7.m4s"], { attempts: 3 });
  await settled();
  await source.last.answer({ status: 404 });
  await source.last.end();
  assert.equal(source.last.url, "https://other.example/7.m4s");
  await source.last.answer({ status: 503 });
  await source.last.end();
  assert.equal(source.requests.length, 3);
  await source.last.respond(MEDIA);
  const { uri, originalUri } = await promise;
  assert.deepEqual([uri, originalUri], [URI, URI]);
  assert.deepEqual(library.plain, []);
});

test("detaching hands the loads that are under way over to Shaka, and leaves no timer or request", async (t) => {
  const timersOpen = watchTimers(t);
  const { library, player, source, detach } = attached();
  const more = { retryParameters: { timeout: 30_000 } };
  const requests = [player.request([URI], { more }), player.request([URI], { more })];
  await settled();
  await source.last.answer();
  await source.last.send(MEDIA);
  assert.equal(source.open, 2);
  detach();
  assert.equal(source.open, 0);
  assert.equal(timersOpen(), 0);
  assert.deepEqual(library.plain, [`fetch ${URI}`, `fetch ${URI}`]);
  const responses = await Promise.all(requests.map(({ promise }) => promise));
  assert.deepEqual(
    responses.map(({ data }) => data.byteLength),
    [0, 0],
    "what Shaka loaded",
  );
  assert.deepEqual(library.aborted, []);
});

test("a request that was handed over can still be aborted", async () => {
  const { library, player, source, detach } = attached();
  const { operation } = player.request([URI]);
  detach();
  await operation?.abort();
  assert.deepEqual(library.aborted, [URI]);
  assert.equal(source.open, 0);
});

test("detaching lets Shaka repeat a request of which the player has received a part", async () => {
  const { library, player, source, detach } = attached();
  const more = { streamDataCallback: async () => {} };
  const { promise } = player.request([URI], { more, attempts: 2 });
  await source.last.answer();
  await source.last.send(MEDIA);
  detach();
  assert.deepEqual(library.plain, []);
  await promise;
  assert.deepEqual(library.plain, [`fetch ${URI}`]);
  const once = attached();
  const failed = once.player.request([URI], { more });
  await once.source.last.answer();
  await once.source.last.send(MEDIA);
  once.detach();
  await assert.rejects(failed.promise, { code: CODES.HTTP_ERROR, severity: 1 });
});

test("a preloaded stream's copy of the filter does not use a detached Rivulet", async () => {
  const { library, player, source, detach } = attached();
  const [filter] = player.requestFilters as Set<ShakaRequestFilter>;
  const ahead = new FakePlayer(library);
  if (filter) ahead.requestFilters.add(filter);
  ahead.request([URI]);
  assert.equal(source.requests.length, 1);
  detach();
  await ahead.request([URI]).promise;
  assert.equal(source.requests.length, 1);
});

test("a request that was filtered before a detach does not use Rivulet after it", async () => {
  const { library, player, source, detach } = attached();
  const request = requestOf();
  for (const filter of player.requestFilters) filter(1, request);
  const plugin = library.schemes.get("https")?.plugin;
  detach();
  await plugin?.(
    URI,
    request,
    1,
    () => {},
    () => {},
  ).promise;
  assert.equal(source.requests.length, 0);
  assert.deepEqual(library.plain, [`fetch ${URI}`]);
});

test("attaching twice, or to a destroyed player, is refused; attaching again after a detach is not", () => {
  const { library, player, detach } = attached();
  assert.throws(() => rivuletShaka(player, new FakeSource(), library), { code: "bad-option" });
  detach();
  rivuletShaka(player, new FakeSource(), library)();
  player.isDestroyed = true;
  assert.throws(() => rivuletShaka(player, new FakeSource(), library), { code: "bad-option" });
});

test("the library is window.shaka unless it is passed; where there is none, the error says what to do", (t) => {
  const library = new FakeShaka();
  const player = new FakePlayer(library);
  assert.throws(() => rivuletShaka(player, new FakeSource()), {
    code: "bad-option",
    message: /third argument/,
  });
  Object.assign(globalThis, { shaka: library });
  t.after(() => Reflect.deleteProperty(globalThis, "shaka"));
  rivuletShaka(player, new FakeSource())();
});

test("a segment is due when playback reaches its start, as far as its own kind is buffered", async () => {
  const { player, source } = attached();
  const due = (context?: ReturnType<typeof segmentAt>) => {
    player.request([URI], context ? { context } : {});
    return source.last.init.playback?.dueInMs;
  };
  player.media = mediaAt(10);
  player.buffered = { video: [{ start: 8, end: 16 }], audio: [] };
  assert.equal(due(segmentAt(16)), 6000, "video is buffered up to 16 s");
  assert.equal(due(segmentAt(16, "audio")), 0, "audio is not");
  assert.equal(due(segmentAt(16, "text")), 0, "nothing is buffered in the element");
  player.buffered = { video: [], audio: [{ start: 8, end: 16 }] };
  assert.equal(due(segmentAt(16, "audio")), 6000, "audio is buffered up to 16 s");
  player.media = mediaAt(10, [9, 12]);
  assert.equal(due(segmentAt(12, "text")), 2000);
  assert.equal(due(), 0, "the head of a stream");
  player.media = null;
  assert.equal(due(segmentAt(16)), 0, "no element");
});

const referenceAt = (start: number) => ({
  getStartTime: () => start,
  getEndTime: () => start + 2,
  isPartial: () => false,
  getUris: () => [URI],
  getStartByte: () => 0,
  getEndByte: () => null,
});

/** The buffer facts of the segment from 12 to 14 s, at a position of 10 s. The index has three more of that length. */
function bufferFacts(bufferingGoal: number, isLive: boolean) {
  const { player, source } = attached();
  const references = [12, 14, 16, 18].map(referenceAt);
  const segmentIndex = {
    find: (time: number) => Math.floor((time - 12) / 2),
    get: (at: number) => references[at] ?? null,
  };
  Object.assign(player, {
    media: mediaAt(10),
    getConfiguration: () => ({ streaming: { bufferingGoal } }),
    getAssetUri: () => "https://cdn.example/a.mpd",
    getManifestType: () => "DASH",
    isLive: () => isLive,
    seekRange: () => ({ start: 0, end: 18 }),
  });
  player.request([URI], {
    context: { segment: references[0] ?? assert.fail(), stream: { type: "video", segmentIndex } },
  });
  const { durationMs, targetMs, windowMs } = source.last.init.playback ?? assert.fail();
  return { durationMs, targetMs, windowMs };
}

test("a segment has its duration and the player's buffer target", () => {
  assert.deepEqual(bufferFacts(20, false), { durationMs: 2000, targetMs: 20_000, windowMs: undefined });
});

test("a live target ends half a segment after the start of the newest, or at the player's goal", () => {
  assert.deepEqual(bufferFacts(20, true), { durationMs: 2000, targetMs: 9000, windowMs: 14_000 });
  assert.equal(bufferFacts(4, true).targetMs, 4000);
});

/** The sequence numbers that a live request names. The index has segments of 2 s from 12 s on, after 30 that are evicted. */
function sequencesOf(type: string, { start, isPartial = false }: { start: number; isPartial?: boolean }) {
  const { player, source } = attached();
  const references = [12, 14, 16].map((start) => ({
    getStartTime: () => start,
    getUris: () => [URI],
    getStartByte: () => 0,
    getEndByte: () => null,
  }));
  const segmentIndex = {
    find: (time: number) => 30 + Math.floor((time - 12) / 2),
    get: (at: number) => references[at - 30] ?? null,
  };
  Object.assign(player, { getManifestType: () => type, isLive: () => true });
  const { segment } = segmentAt(start, "video", isPartial);
  player.request([URI], { context: { segment, stream: { type: "video", segmentIndex } } });
  return source.last.init.playback?.segments?.map(({ sequence }) => sequence);
}

test("a sequence number is the position in HLS, which a part has of its segment, and the start in DASH", () => {
  assert.deepEqual(sequencesOf("HLS", { start: 14 }), [31, 32]);
  assert.deepEqual(sequencesOf("HLS", { start: 15.5, isPartial: true }), [31]);
  assert.deepEqual(sequencesOf("DASH", { start: 14 }), [14, 16]);
});

test("Shaka loads what only the origin can serve, judged by the request after all filters", async () => {
  const { library, player, source } = attached();
  const late: ShakaRequestFilter = (_type, { headers }) => {
    headers.Authorization = "visitor-1";
  };
  player.request([URI], RANGED_PART);
  player.requestFilters.add(late);
  player.request([URI]);
  assert.equal(source.requests.length, 0);
  assert.equal(library.plain.length, 2, "a part that is a byte range, and what a filter adds a header to");
  player.requestFilters.delete(late);
  player.request([URI], { more: { headers: { Range: "bytes=0-9", "CMCD-Session": "1" } } });
  assert.deepEqual(source.last.init.playback?.report, { "cmcd-session": "1" });
});

test("a segment names the player's current source, unless it is preloaded for a later one", () => {
  const { player, source } = attached();
  const playlist = "https://cdn.example/a.mpd";
  const playback = (type: string | null, isPreload = false) => {
    const state = { getManifestType: () => type, isLive: () => false, isInProgress: () => true };
    Object.assign(player, { getAssetUri: () => playlist, ...state });
    player.request([URI], { context: { isPreload } });
    return source.last.init.playback;
  };
  assert.deepEqual(playback("DASH"), { dueInMs: 0, playlist, live: true, group: "init" });
  assert.deepEqual(playback(null), { dueInMs: 0, playlist, group: "init" });
  assert.deepEqual(playback("DASH", true), { dueInMs: 0 });
});

test("an LL-HLS part comes through Rivulet with its duration", () => {
  const { player, source } = attached();
  player.request([URI], { context: segmentAt(4, "video", true) });
  assert.equal(source.last.init.playback?.partMs, 500);
});

test("a part that is a byte range, and a segment with a header of the page, are counted when Shaka has loaded them", async () => {
  const { player, source } = attached();
  await player.request([URI], RANGED_PART).promise;
  await player.request([URI], { more: { headers: { Authorization: "1" } } }).promise;
  await player.request([URI], { type: 0 }).promise;
  assert.equal(source.bypassedBytes.length, 2);
});

test("behind Vue's proxies a player is attached only once, and its load can be aborted", async () => {
  const { library, player, source } = attached();
  const engine = player.getNetworkingEngine();
  const held = ref({ getNetworkingEngine: () => ref(engine).value }).value;
  assert.throws(() => rivuletShaka(held as never, source, library), /already attached/);
  const { promise, operation } = player.request([URI]);
  await settled();
  await ref(operation).value?.abort();
  await assert.rejects(promise, { code: CODES.OPERATION_ABORTED });
});

test("a segment has the shortest of Shaka's timeouts that a wait for peers can reach", () => {
  const { player, source, detach } = attached();
  const defaults = { timeout: 30_000, connectionTimeout: 10_000, stallTimeout: 5000 };
  const none = { timeout: 0, connectionTimeout: 0, stallTimeout: 0 };
  const timeouts = [{}, { timeout: 3000 }, { stallTimeout: 2000 }, none].map((changes) => {
    player.request([URI], { more: { retryParameters: { ...defaults, ...changes } } });
    return source.last.init.playback?.timeoutMs;
  });
  detach();
  assert.deepEqual(timeouts, [10_000, 3000, 2000, undefined]);
});

test("an unload and a detach end the prefetching of the stream that played", () => {
  const playlist = "https://cdn.example/a.mpd";
  const [library, source, events] = [new FakeShaka(), new FakeSource(), new EventEmitter()];
  const player = Object.assign(new FakePlayer(library), {
    getAssetUri: (): string | null => playlist,
    addEventListener: events.on.bind(events),
    removeEventListener: events.off.bind(events),
  });
  const detach = rivuletShaka(player, source, library);
  player.request([URI]);
  player.request([URI], { context: { isPreload: true } });
  player.getAssetUri = () => null;
  events.emit("unloading");
  detach();
  events.emit("unloading");
  assert.deepEqual(source.paused, [playlist, playlist]);
});
