import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { adoptFromHttpCache } from "#sdk/site/http-cache.ts";
import { bytesOf, deferred, settled } from "../../support/client/sample.ts";

const ORIGIN = "https://site.example";
const PICTURE = `${ORIGIN}/a.png`;
const BYTES = bytesOf(500);

interface Loaded {
  readonly name: string;
  readonly transferSize: number;
  readonly initiatorType: string;
  /** 0 when no worker saw the request. */
  readonly workerStart: number;
}

/** `transferSize`: 0 for a file from a cache or a worker. */
const loaded = (name: string, transferSize = 800, initiatorType = "img", workerStart = 0): Loaded => ({
  name,
  transferSize,
  initiatorType,
  workerStart,
});

/** A page whose browser has loaded files, and an engine that lists some of them, by size. */
function pageWith(
  t: TestContext,
  listed: Readonly<Record<string, number>> = { [PICTURE]: BYTES.length },
  worker?: Parameters<typeof adoptFromHttpCache>[1],
) {
  let observe: ((entries: readonly Loaded[]) => void) | undefined;
  const requests: (readonly [url: string, cache: string | undefined])[] = [];
  const answers = new Map<string, () => Response | Promise<Response>>();
  const adopted: (readonly [url: string, bytes: Uint8Array])[] = [];
  const used: (readonly [url: string, bytes: number, from: string | undefined])[] = [];
  const had = new Set<string>();
  const ready = deferred();
  const globals = {
    location: { origin: ORIGIN },
    PerformanceObserver: class {
      constructor(onEntries: (list: { getEntries(): readonly Loaded[] }) => void) {
        observe = (entries) => onEntries({ getEntries: () => entries });
      }
      observe(options: object) {
        assert.deepEqual(options, { type: "resource", buffered: true });
      }
      disconnect() {
        observe = undefined;
      }
    },
    fetch: async (url: string, init: RequestInit) => {
      requests.push([url, init.cache]);
      return (await answers.get(url)?.()) ?? new Response(BYTES.slice());
    },
  };
  const before = Object.getOwnPropertyDescriptors(globalThis);
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
  t.after(() => {
    Reflect.deleteProperty(globalThis, "location");
    for (const name of ["PerformanceObserver", "fetch"] as const)
      Object.defineProperty(globalThis, name, before[name] ?? {});
  });
  const engine = {
    ready: ready.promise,
    sizeOf: (url: string) => listed[url],
    has: (url: string) => had.has(url),
    adopt: async (url: string, bytes: Uint8Array) => {
      adopted.push([url, bytes]);
      return bytes.byteLength;
    },
    used: (url: string, start: number, end: number, from?: string) =>
      void used.push([url, end - start, from]),
  };
  const stop = adoptFromHttpCache(engine, worker);
  const isWatched = () => observe !== undefined;
  const load = async (...entries: readonly Loaded[]) => {
    observe?.(entries);
    await settled();
  };
  return { load, isWatched, requests, answers, adopted, used, had, stop, start: ready.resolve };
}

test("what the page loaded past the engine is taken over from the browser's cache, and never from the network", async (t) => {
  const { load, requests, adopted, start } = pageWith(t);
  start();
  await load(loaded(PICTURE));
  assert.deepEqual(requests, [[PICTURE, "only-if-cached"]]);
  assert.deepEqual(adopted, [[PICTURE, BYTES]]);
});

test("before the engine runs it waits", async (t) => {
  const { load, requests, adopted, start } = pageWith(t);
  await load(loaded(PICTURE));
  assert.deepEqual(requests, []);
  start();
  await settled();
  assert.equal(adopted.length, 1);
});

test("what the engine has, and what is another site's or not listed, is left alone", async (t) => {
  const { load, requests, had, start } = pageWith(t, { [PICTURE]: 500, "https://other.example/a.png": 500 });
  start();
  had.add(PICTURE);
  await load(loaded(PICTURE), loaded("https://other.example/a.png"), loaded(`${ORIGIN}/other.png`));
  assert.deepEqual(requests, []);
});

test("what came from the network is counted as that, and what came from the browser's cache is not", async (t) => {
  const other = `${ORIGIN}/b.png`;
  const { load, used, adopted, start } = pageWith(t, { [PICTURE]: 500, [other]: 500 });
  start();
  await load(loaded(PICTURE), loaded(other, 0));
  await settled();
  assert.deepEqual([adopted.length, used], [2, [[PICTURE, 500, "origin"]]]);
});

test("a Service Worker that controls the page reads the cache, and is told what is in it", async (t) => {
  const cached: [string, boolean][] = [];
  const missing = `${ORIGIN}/missing`;
  const { load, requests, adopted, start } = pageWith(
    t,
    { [missing]: 500, [PICTURE]: 500 },
    {
      isControlled: true,
      read: async (url) => (url === PICTURE ? BYTES.slice().buffer : undefined),
      cached: (url, isCached) => void cached.push([url, isCached]),
    },
  );
  start();
  await load(loaded(missing), loaded(PICTURE));
  await settled();
  assert.deepEqual(adopted, [[PICTURE, BYTES]]);
  assert.deepEqual(cached, [
    [missing, false],
    [PICTURE, true],
  ]);
  assert.deepEqual(requests, []);
});

test("nothing is taken over twice", async (t) => {
  const { load, requests, start } = pageWith(t);
  start();
  await load(loaded(PICTURE), loaded(PICTURE));
  await load(loaded(PICTURE));
  assert.equal(requests.length, 1);
});

test("a cache miss, a partial response or a wrong size is not adopted, and the next file is", async (t) => {
  const urls = ["/missing", "/part", "/short"].map((path) => ORIGIN + path);
  const { load, answers, adopted, start } = pageWith(
    t,
    Object.fromEntries([...urls, PICTURE].map((url) => [url, BYTES.length])),
  );
  const [missing, part, short] = urls as [string, string, string];
  answers.set(missing, () => Promise.reject(new TypeError("Not in the cache.")));
  answers.set(part, () => new Response(BYTES.slice(), { status: 206 }));
  answers.set(short, () => new Response(BYTES.slice(1)));
  start();
  await load(...urls.map((url) => loaded(url)), loaded(PICTURE));
  await settled();
  assert.deepEqual(
    adopted.map(([url]) => url),
    [PICTURE],
  );
});

test("64 MiB are taken over in one visit at most", async (t) => {
  const [big, small] = [`${ORIGIN}/big`, `${ORIGIN}/small`];
  const { load, requests, start } = pageWith(t, { [big]: 64 * 2 ** 20 + 1, [small]: 500 });
  start();
  await load(loaded(big), loaded(small));
  assert.deepEqual(requests, [[small, "only-if-cached"]]);
});

test("once it is stopped nothing is taken over, also of what was waiting", async (t) => {
  const { load, requests, start, stop, isWatched } = pageWith(t);
  await load(loaded(PICTURE));
  stop();
  start();
  await settled();
  assert.deepEqual([requests.length, isWatched()], [0, false]);
});

test("a script's request may be personal, and is not adopted unless a Service Worker saw it", async (t) => {
  const { load, requests, start } = pageWith(t);
  start();
  await load(loaded(PICTURE, 800, "xmlhttprequest"), loaded(PICTURE, 800, "fetch"));
  assert.deepEqual(requests, []);
  await load(loaded(PICTURE, 800, "fetch", 5));
  assert.equal(requests.length, 1);
});
