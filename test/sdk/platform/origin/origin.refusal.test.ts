import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { assertBytes, assertFailed, FILE, fetchAll } from "../../../contracts/origin.ts";

const PAGE = "https://site.example";
const CDN = "https://cdn.example";

/**
 * A browser's fetch that records its requests. It fails in the same way without a network and where the server does not
 * let the page read its answers.
 */
function browser() {
  const requested: string[] = [];
  const world = { readable: new Set<string>(), isDown: false };
  const fetch = async (marked: string, { mode, method = "GET" }: RequestInit) => {
    const [url = ""] = marked.split("#");
    requested.push(`${method} ${mode} ${url}`);
    if (world.isDown || !world.readable.has(url)) throw new TypeError("Failed to fetch");
    return new Response(FILE);
  };
  let waits = 0;
  const sleep = async () => {
    waits++;
  };
  const origin = new FetchOrigin({ random: seededRandom(1), fetch, sleep, page: PAGE, retries: 3 });
  return { origin, requested, world, waits: () => waits };
}

test("a server without CORS headers gets one request", async () => {
  const { origin, requested, waits } = browser();
  const { cause, message } = assertFailed(await fetchAll(origin, { url: `${CDN}/a.jpg` }), "origin-failed");
  assert.equal(cause, 0);
  assert.match(message, /https:\/\/cdn\.example .*Access-Control-Allow-Origin/);
  assert.deepEqual([requested, waits()], [[`GET cors ${CDN}/a.jpg`], 0]);
});

test("a server that lets the page read only some of its files is given up for the others only", async () => {
  const { origin, requested, world, waits } = browser();
  world.readable.add(`${CDN}/font.woff2`);
  assertBytes(await fetchAll(origin, { url: `${CDN}/font.woff2` }), 0, FILE.length);
  const { cause } = assertFailed(
    await fetchAll(origin, { url: `${CDN}/a.jpg`, mayRetry: false }),
    "origin-failed",
  );
  assert.ok(cause instanceof TypeError);
  assert.deepEqual(requested.slice(1), [`GET cors ${CDN}/a.jpg`]);
  assert.equal(waits(), 0);
});

test("a network failure is tried again: at the page's own server, at a known one, and offline", async (t) => {
  const before = Object.getOwnPropertyDescriptor(globalThis, "navigator");
  t.after(() =>
    before
      ? Object.defineProperty(globalThis, "navigator", before)
      : Reflect.deleteProperty(globalThis, "navigator"),
  );
  const cases: readonly (readonly [url: string, known: string | undefined, onLine: boolean])[] = [
    [`${PAGE}/a.jpg`, undefined, true],
    [`${CDN}/a.jpg`, `${CDN}/a.jpg`, true],
    [`${CDN}/a.jpg`, `${CDN}/b.jpg`, true],
    [`${CDN}/a.jpg`, undefined, false],
  ];
  for (const [url, known, onLine] of cases) {
    const { origin, world, waits } = browser();
    for (const readable of [url, known]) if (readable) world.readable.add(readable);
    if (known) await fetchAll(origin, { url: known });
    Object.defineProperty(globalThis, "navigator", { configurable: true, value: { onLine } });
    world.isDown = true;
    const { cause } = assertFailed(await fetchAll(origin, { url }), "origin-failed");
    assert.ok(cause instanceof TypeError);
    assert.equal(waits(), 3, `${url}, ${known}, ${onLine}`);
  }
});

test("a request that never settles does not keep Node running", () => {
  const timers = () => process.getActiveResourcesInfo().filter((type) => type === "Timeout").length;
  const fetch = () => new Promise<Response>(() => undefined);
  const before = timers();
  void fetchAll(new FetchOrigin({ random: seededRandom(1), fetch }), { url: `${CDN}/a.jpg` });
  assert.equal(timers(), before);
});
