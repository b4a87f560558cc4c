import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { checkGateways, type GatewayParts, Gateways } from "#sdk/ipfs/gateways.ts";
import { sha256 } from "#sdk/platform/node/sha256.ts";
import { Dag } from "#test/support/ipfs-dag.ts";

const BLOCK = Uint8Array.of(1, 2, 3);
const CID = new Dag().raw(BLOCK);

/** The gateway `first` answers as given, and `good` with the block. */
function stage(first: GatewayParts["fetch"], urls = ["first", "good"]) {
  const problems: string[] = [];
  const gateways = new Gateways({
    urls,
    fetch: async (url, init) => (url.startsWith("first") ? first(url, init) : new Response(BLOCK)),
    hasher: sha256,
    problem: ({ message }) => problems.push(message),
  });
  return { problems, gateways, block: () => gateways.block(CID) };
}

test("a gateway that sends a byte a second is left, and is not asked first again", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const bodies: ReadableStreamDefaultController[] = [];
  const { block, problems } = stage(async (_, { signal }) => {
    signal?.addEventListener("abort", () => bodies[0]?.error());
    return new Response(new ReadableStream({ start: (body) => void bodies.push(body) }));
  });
  const asked = block();
  for (let seconds = 0; seconds < 5; seconds++) {
    bodies[0]?.enqueue(Uint8Array.of(0));
    await setImmediate();
    t.mock.timers.tick(1000);
  }
  assert.deepEqual([await asked, await block(), bodies.length], [BLOCK, BLOCK, 1]);
  assert.deepEqual(problems, ["The gateway first is too slow, so good is used instead."]);
});

test("a response is not read beyond the largest block", async () => {
  let sent = 0;
  const pull = (body: ReadableStreamDefaultController) =>
    ++sent > 50 ? body.close() : body.enqueue(new Uint8Array(MIB));
  assert.deepEqual(await stage(async () => new Response(new ReadableStream({ pull }))).block(), BLOCK);
  assert.ok(sent < 8, `${sent} MiB`);
});

test("the only gateway gets a second chance, and six concurrent requests", async () => {
  let [requests, running, most] = [0, 0, 0];
  const { block, problems } = stage(async () => {
    most = Math.max(most, ++running);
    await setImmediate();
    running--;
    return new Response(BLOCK, { status: requests++ === 0 ? 503 : 200 });
  }, ["first"]);
  await Promise.all(Array.from({ length: 20 }, block));
  assert.deepEqual([requests, most, problems], [21, 6, []]);
});

/** Moves a mocked clock by seconds until the promise settles. */
async function passTime<Result>(t: TestContext, promise: Promise<Result>): Promise<Result> {
  let isSettled = false;
  void promise.catch(Boolean).then(() => {
    isSettled = true;
  });
  for (let seconds = 0; seconds < 600; seconds++) {
    await setImmediate();
    if (isSettled) return promise;
    t.mock.timers.tick(1000);
  }
  assert.fail("It is still waiting.");
}

/** The gateway `first` gives this response for `seconds`. `times`: when it was asked, s. */
function limited(t: TestContext, seconds: number, response: ResponseInit, urls = ["first"]) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: 0 });
  const times: number[] = [];
  const fetch = async () => {
    times.push(Date.now() / 1000);
    return new Response(BLOCK, Date.now() < seconds * 1000 ? response : {});
  };
  return { times, ...stage(fetch, urls) };
}

const dateAt = (seconds: number): string => new Date(seconds * 1000).toUTCString();

for (const [name, response, expected] of [
  ["429 with seconds", { status: 429, headers: { "retry-after": "7" } }, [0, 7]],
  ["503 with a date", { status: 503, headers: { "retry-after": dateAt(8) } }, [0, 8]],
  [
    "a date by another clock",
    { status: 429, headers: { date: dateAt(9000), "retry-after": dateAt(9007) } },
    [0, 7],
  ],
  ["waits that are too short", { status: 429, headers: { "retry-after": "3" } }, [0, 3, 6, 9]],
  ["a wait of 0", { status: 429, headers: { "retry-after": "0" } }, [0, 1, 2, 3, 4, 5, 6, 7]],
  ["429 whose header CORS hides", { status: 429 }, [0, 1, 3, 7]],
] satisfies [string, ResponseInit, number[]][])
  test(`after ${name}, a gateway is asked again when the time is over`, async (t) => {
    const { block, times, problems } = limited(t, 7, response);
    assert.deepEqual([await passTime(t, block()), times, problems], [BLOCK, expected, []]);
  });

test("a gateway's wait holds for all blocks, and an abort ends it", async (t) => {
  const { block, gateways, times } = limited(t, 5, { status: 429, headers: { "retry-after": "5" } });
  const abort = new AbortController();
  const aborted = gateways.block(CID, { signal: abort.signal });
  await setImmediate();
  abort.abort();
  await assert.rejects(aborted, { code: "aborted" });
  await passTime(t, Promise.all([block(), block()]));
  assert.deepEqual(times, [0, 5, 5]);
});

test("another gateway is used instead of waiting", async (t) => {
  const { block, times } = limited(t, 9, { status: 429, headers: { "retry-after": "9" } }, ["first", "good"]);
  assert.deepEqual([await passTime(t, block()), times, Date.now()], [BLOCK, [0], 0]);
});

test("a wait of an hour fails each request immediately, and says so", async (t) => {
  const { block, times } = limited(t, 3600, { status: 429, headers: { "retry-after": "3600" } });
  for (const _ of [1, 2])
    await assert.rejects(passTime(t, block()), { code: "origin-failed", message: /asks to wait 3600 s/ });
  assert.deepEqual([times, Date.now()], [[0], 0]);
});

for (const headers of [{ "retry-after": "50" }, {}])
  test(`a gateway that never lifts its limit is given up: ${JSON.stringify(headers)}`, async (t) => {
    const { block } = limited(t, 3600, { status: 429, headers });
    await assert.rejects(passTime(t, block()), { code: "origin-failed", message: /HTTP 429/ });
    assert.ok(Date.now() <= 120_000);
  });

test("gateways are URLs, with or without /ipfs/", () => {
  const check = (given: unknown) => checkGateways(given, "gateways", "https://site.example/a/");
  assert.deepEqual(check(["https://g.example/ipfs/", "/g/", "http://ipfs"]), [
    "https://g.example",
    "https://site.example/g",
    "http://ipfs",
  ]);
  const wrong = ["g.example", "ftp://g.example", "https://g.example/?a", "https://a:b@g.example", "", 7];
  for (const given of [undefined, "https://g.example", [], Array(9).fill("/"), ...wrong.map((one) => [one])])
    assert.throws(() => check(given), { code: "bad-option" });
});
