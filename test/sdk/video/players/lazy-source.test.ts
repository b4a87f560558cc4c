import assert from "node:assert/strict";
import { test } from "node:test";
import { lazySource } from "#sdk/video/players/lazy-source.ts";
import type { SegmentSource } from "#sdk/video/players/segment-source.ts";
import { deferred } from "../../../support/client/sample.ts";
import { watchTimers } from "../../../support/players/segment-fakes.ts";
import { waitFor } from "../../../support/wait-for.ts";

const BANDWIDTH = { bytesPerSecond: 1000, firstByteMs: 10 };

function sourceOf(body: string): SegmentSource {
  return { fetch: async () => new Response(body), line: BANDWIDTH };
}

/** Replaces the page's own fetch for one test. */
function withPlainFetch(t: { after(run: () => void): void }): string[] {
  const requests: string[] = [];
  const { fetch } = globalThis;
  globalThis.fetch = async (url) => {
    requests.push(String(url));
    return new Response("plain");
  };
  t.after(() => {
    globalThis.fetch = fetch;
  });
  return requests;
}

test("a source that is not a promise is returned unchanged", () => {
  const source = sourceOf("peers");
  assert.equal(lazySource(source), source);
});

test("a segment waits briefly for a source that is loading, and the next ones use it", async (t) => {
  const requests = withPlainFetch(t);
  let arrive: (source: SegmentSource) => void = () => undefined;
  const late = lazySource(
    new Promise((resolve) => {
      arrive = resolve;
    }),
  );
  assert.equal(late.line, undefined);
  const first = late.fetch("/a", { playback: { dueInMs: 4000 } });
  setTimeout(() => arrive(sourceOf("peers")), 20);
  assert.equal(await (await first).text(), "peers");
  assert.equal(await (await late.fetch("/b")).text(), "peers");
  assert.equal(late.line, BANDWIDTH);
  assert.deepEqual(requests, []);
});

test("a segment that cannot wait comes from the origin, as do all when the script cannot be loaded", async (t) => {
  const requests = withPlainFetch(t);
  const never = lazySource(new Promise(() => undefined));
  assert.equal(await (await never.fetch("/a", { playback: { dueInMs: 0 } })).text(), "plain");
  const broken = lazySource(Promise.reject(new Error("no script")));
  assert.equal(await (await broken.fetch("/b", { playback: { dueInMs: 60_000 } })).text(), "plain");
  assert.deepEqual(requests, ["/a", "/b"]);
});

test("a low-latency part does not wait for a source that is loading", async (t) => {
  const requests = withPlainFetch(t);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const never = lazySource(new Promise(() => undefined));
  void never.fetch("/part", { playback: { dueInMs: 3000, partMs: 500 } });
  void never.fetch("/segment", { playback: { dueInMs: 3000 } });
  t.mock.timers.tick(1);
  await new Promise(setImmediate);
  assert.deepEqual(requests, ["/part"]);
});

test("a segment that waits for a source is aborted immediately, and leaves no timer behind", async (t) => {
  const requests = withPlainFetch(t);
  const timersOpen = watchTimers(t);
  const never = lazySource(new Promise(() => undefined));
  const abort = new AbortController();
  const waiting = never.fetch("/a", { signal: abort.signal, playback: { dueInMs: 60_000 } });
  abort.abort(new Error("not any more"));
  await assert.rejects(waiting, /not any more/);
  assert.equal(timersOpen(), 0);
  assert.deepEqual(requests, []);
});

/** A Rivulet whose script is there, and whose engine starts when it is told to. */
function starting() {
  const { promise: ready, resolve: start } = deferred();
  const adopted: (readonly [url: string, text: string, offset: number])[] = [];
  const keep = (url: string, bytes: Uint8Array, { offset = 0 }) =>
    adopted.push([url, new TextDecoder().decode(bytes), offset]);
  return { late: lazySource(Promise.resolve({ ...sourceOf("peers"), ready, keep })), start, adopted };
}

const AT_ONCE = { playback: { dueInMs: 0 } };

test("a byte range keeps its offset where the CDN hides Content-Range", async (t) => {
  t.mock.method(globalThis, "fetch", async () => new Response("plain", { status: 206 }));
  const { late, start, adopted } = starting();
  await late.fetch("/a", { ...AT_ONCE, headers: { range: "bytes=70-74" } });
  start();
  await waitFor(() => adopted.length > 0);
  assert.deepEqual(adopted, [["/a", "plain", 70]]);
});

test("what playback waits for is requested from the origin immediately while the engine starts, which gets it later", async (t) => {
  const headers = { "content-range": "bytes 70-74/100" };
  const plain = t.mock.method(
    globalThis,
    "fetch",
    async () => new Response("plain", { status: 206, headers }),
  );
  const { late, start, adopted } = starting();
  const first = late.fetch("/a", AT_ONCE);
  assert.equal(plain.mock.callCount(), 1);
  assert.equal(await (await first).text(), "plain");
  const second = late.fetch("/b", { playback: { dueInMs: 4000 } });
  start();
  assert.equal(await (await second).text(), "peers");
  await waitFor(() => adopted.length > 0);
  assert.deepEqual(adopted, [["/a", "plain", 70]]);
  assert.equal(await (await late.fetch("/c", AT_ONCE)).text(), "peers");
});

test("a function is called once, by the first segment that playback does not wait for, which its source brings", async (t) => {
  const requests = withPlainFetch(t);
  let calls = 0;
  const late = lazySource(async () => {
    calls++;
    return sourceOf("peers");
  });
  assert.equal(await (await late.fetch("/first", { playback: { dueInMs: 0 } })).text(), "plain");
  assert.equal(calls, 0);
  for (const url of ["/second", "/third"])
    assert.equal(await (await late.fetch(url, { playback: { dueInMs: 4000 } })).text(), "peers");
  assert.deepEqual([calls, requests], [1, ["/first"]]);
});

test("a function is called eventually when the bandwidth is too low to get ahead of playback", async (t) => {
  withPlainFetch(t);
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const load = t.mock.fn(async () => sourceOf("peers"));
  const late = lazySource(load);
  for (const [at, calls] of [
    [0, 0],
    [9000, 0],
    [11_000, 1],
  ] as const) {
    now = at;
    await late.fetch(`/${at}`, { playback: { dueInMs: 0 } });
    assert.equal(load.mock.callCount(), calls);
  }
});

test("a function that fails leaves the segments to the origin, and says why on the console", async (t) => {
  withPlainFetch(t);
  const warn = t.mock.method(console, "error", () => undefined);
  const broken = lazySource(() => Promise.reject(new Error("no script")));
  assert.equal(await (await broken.fetch("/a", { playback: { dueInMs: 60_000 } })).text(), "plain");
  assert.match(String(warn.mock.calls[0]?.arguments), /no script/);
});

test("a segment that timed out waiting for the engine's start does not wait for it again", async (t) => {
  withPlainFetch(t);
  const starting = lazySource(Promise.resolve({ ...sourceOf("peers"), ready: new Promise(() => undefined) }));
  assert.equal(await (await starting.fetch("/a", { playback: { dueInMs: 400 } })).text(), "plain");
});

test("for ten seconds after a slow start segments are due earlier by the time that it took", async (t) => {
  withPlainFetch(t);
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const { promise: ready, resolve: start } = deferred();
  const fetch: SegmentSource["fetch"] = async (_, init) => new Response(`${init?.playback?.dueInMs}`);
  const late = lazySource(Promise.resolve({ fetch, line: BANDWIDTH, ready }));
  const dueAt = async (at: number) => {
    now = at;
    return (await late.fetch("/a", { playback: { dueInMs: 6000 } })).text();
  };
  const first = dueAt(1000);
  now = 2500;
  start();
  assert.deepEqual([await first, await dueAt(12_500), await dueAt(12_501)], ["3000", "4500", "6000"]);
});

test("a segment waits an eighth of its time for an engine that starts", async (t) => {
  withPlainFetch(t);
  const timer = t.mock.method(globalThis, "setTimeout");
  await lazySource(new Promise(() => undefined)).fetch("/a", { playback: { dueInMs: 2400 } });
  assert.equal(timer.mock.calls[0]?.arguments[1], 300);
});

test("the bandwidth of a segment that came before the engine ran is passed on with the next one", async (t) => {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  t.mock.method(globalThis, "fetch", async () => {
    now += 250;
    return new Response(new Uint8Array(500_000));
  });
  const estimates: unknown[] = [];
  const adopted = deferred<void>();
  const source = {
    line: undefined,
    keep: () => adopted.resolve(),
    fetch: async (_url: string, init?: { playback?: { line?: unknown } }) => {
      estimates.push(init?.playback?.line);
      return new Response("peers");
    },
  };
  const late = lazySource(Promise.resolve(source));
  await late.fetch("/a", AT_ONCE);
  await adopted.promise;
  await late.fetch("/b", { playback: { dueInMs: 4000 } });
  assert.deepEqual(estimates, [{ bytesPerSecond: 2_000_000, firstByteMs: 0 }]);
});

test("a segment with a login that came before Rivulet is seeded only if authHeaders names the header", async (t) => {
  withPlainFetch(t);
  t.mock.method(console, "info", () => undefined);
  const outcomeWith = async (authHeaders: string[] | undefined) => {
    const calls: string[] = [];
    const [keep, bypassed] = [() => calls.push("keep"), () => calls.push("bypassed")];
    const late = lazySource(Promise.resolve({ ...sourceOf("peers"), authHeaders, keep, bypassed }));
    assert.equal(late.authHeaders, "unknown");
    await late.fetch("/1.m4s", { headers: { authorization: "Bearer ann" } });
    await waitFor(() => calls.length > 0);
    assert.equal(late.authHeaders, authHeaders);
    return calls;
  };
  assert.deepEqual(await Promise.all([["Authorization"], undefined].map(outcomeWith)), [
    ["keep"],
    ["bypassed"],
  ]);
});

test("a source gets the segments that came before it ran, with their playlist and any offset", async (t) => {
  t.mock.method(
    globalThis,
    "fetch",
    async (url: string) =>
      new Response(
        "plain",
        url === "/range" ? { status: 206, headers: { "content-range": "bytes 0-4/9" } } : {},
      ),
  );
  const { promise: ready, resolve: start } = deferred();
  const kept: Record<string, unknown> = {};
  const bypassed = t.mock.fn();
  const keep = (url: string, _bytes: Uint8Array, details: unknown) => Object.assign(kept, { [url]: details });
  const late = lazySource(Promise.resolve({ ...sourceOf("peers"), ready, keep, bypassed }));
  const playback = { dueInMs: 0, playlist: "https://cdn.example/a.m3u8" };
  for (const url of ["/whole", "/range"]) await late.fetch(url, { playback });
  for (const bytes of [3, 4]) late.bypassed?.(bytes);
  start();
  await waitFor(() => Object.keys(kept).length === 2);
  const type = ["content-type", "text/plain;charset=UTF-8"];
  const request = { headers: {}, credentials: undefined };
  assert.deepEqual(kept, {
    "/whole": { playback, offset: undefined, request, headers: [type] },
    "/range": { playback, offset: 0, request, headers: [["content-range", "bytes 0-4/9"], type] },
  });
  assert.deepEqual(
    bypassed.mock.calls.map((call) => call.arguments),
    [[7]],
  );
});

test("six segments are held for a late Rivulet, and the others are counted", async (t) => {
  withPlainFetch(t);
  const arrived = deferred<SegmentSource>();
  const late = lazySource(arrived.promise);
  for (let n = 0; n < 9; n++) await (await late.fetch(`/${n}`, { playback: { dueInMs: 0 } })).text();
  const counted = { kept: 0, bypassed: 0 };
  const keeper = {
    keep: (_url: string, { length }: Uint8Array) => (counted.kept += length),
    bypassed: (bytes: number) => (counted.bypassed += bytes),
  };
  arrived.resolve({ ...sourceOf("peers"), ...keeper });
  await waitFor(() => counted.kept === 6 * "plain".length);
  assert.equal(counted.bypassed, 3 * "plain".length);
});

test("a Rivulet that would load its engine when `ready` is read gets its segments without that", async (t) => {
  withPlainFetch(t);
  const ready = t.mock.fn(() => new Promise(() => undefined));
  const late = lazySource(async () => Object.defineProperty(sourceOf("peers"), "ready", { get: ready }));
  assert.equal(await (await late.fetch("/a", { playback: { dueInMs: 4000 } })).text(), "peers");
  assert.equal(ready.mock.callCount(), 0);
});
