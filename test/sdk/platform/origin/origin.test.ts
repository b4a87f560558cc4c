import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { minute } from "#sdk/base/time.ts";
import { FetchOrigin, type FetchOriginOptions } from "#sdk/platform/origin/origin.ts";
import { sleepUnlessAborted } from "#sdk/platform/timers.ts";
import {
  assertBytes,
  assertFailed,
  describeOrigin,
  FILE,
  fetchAll,
  PATH,
} from "../../../contracts/origin.ts";
import { startTestOrigin, type TestOrigin } from "../../../support/test-origin.ts";

const random = seededRandom(1);
/** Makes all waits round numbers. */
const noChance = { next: () => 0, below: () => 0 };

/** Longer than any test may take, so that no test passes because of a timeout. */
const patient = { stallTimeoutMs: 60 * minute };

describeOrigin("FetchOrigin", {
  make: () => new FetchOrigin({ random, backoffMs: 1, ...patient }),
  describe,
  it,
});

/** An origin with a server that has one file. Its waits take no time, and are recorded. */
async function withOrigin(
  run: (given: { origin: FetchOrigin; server: TestOrigin; url: string; waitsMs: number[] }) => Promise<void>,
  options: Partial<FetchOriginOptions> = {},
): Promise<void> {
  const server = await startTestOrigin({ files: new Map([[PATH, FILE]]) });
  const waitsMs: number[] = [];
  const sleep = async (ms: number) => void waitsMs.push(ms);
  try {
    const origin = new FetchOrigin({ random: noChance, sleep, ...patient, ...options });
    await run({ origin, server, url: server.url + PATH, waitsMs });
  } finally {
    await server.close();
  }
}

test("after an interruption it requests only the rest", () =>
  withOrigin(async ({ origin, server, url }) => {
    server.faults.set(PATH, { cutAfterBytes: 65_536, times: 1 });
    assertBytes(await fetchAll(origin, { url, start: 1000, end: 150_000 }), 1000, 150_000);
    const [first, second] = server.log.requests();
    assert.equal(first?.range, "bytes=1000-149999");
    const from = Number(/^bytes=(\d+)-149999$/.exec(second?.range ?? "")?.[1]);
    assert.ok(from >= 1000 && from <= 66_536, second?.range);
    // Bytes that were in flight may be lost with the connection.
    assert.equal(second?.bytes, 150_000 - from);
    server.log.reset();
    server.faults.set(PATH, { cutAfterBytes: 65_536, times: 1 });
    assertBytes(await fetchAll(origin, { url }), 0, FILE.length);
    assert.match(server.log.requests()[1]?.range ?? "", /^bytes=\d+-$/);
  }));

test("after a break a server that now ignores ranges sends no byte twice to the caller", () =>
  withOrigin(async ({ origin, server, url }) => {
    const breaking = new FetchOrigin({
      random,
      sleep: async () => void server.faults.set(PATH, { ignoreRange: true }),
    });
    server.faults.set(PATH, { cutAfterBytes: 65_536, times: 1 });
    const found = await fetchAll(breaking, { url, start: 1000, end: 150_000 });
    assertBytes(found, 1000, 150_000);
    assert.deepEqual(found.kinds, ["range"]);
    server.faults.set(PATH, { cutAfterBytes: 65_536, ignoreRange: true, times: 1 });
    const whole = await fetchAll(origin, { url, start: 1000, end: 150_000 });
    assertBytes(whole, 0, FILE.length);
  }));

for (const status of [408, 429, 500, 502, 503, 504]) {
  test(`it tries again after a ${status}`, () =>
    withOrigin(async ({ origin, server, url }) => {
      server.faults.set(PATH, { status, times: 2 });
      assertBytes(await fetchAll(origin, { url, start: 0, end: 10 }), 0, 10);
      assert.deepEqual(
        server.log.requests().map((request) => request.status),
        [status, status, 206],
      );
    }));
}

for (const status of [400, 401, 403, 404, 410, 451, 501, 505]) {
  test(`it does not try again after a ${status}`, () =>
    withOrigin(async ({ origin, server, url }) => {
      server.faults.set(PATH, { status });
      const { cause } = assertFailed(await fetchAll(origin, { url, start: 0, end: 10 }), "origin-failed");
      assert.equal(cause, status);
      assert.equal(server.log.requests().length, 1);
    }));
}

test("its waits double up to their limit, and then it gives up", () =>
  withOrigin(
    async ({ origin, server, url, waitsMs }) => {
      server.faults.set(PATH, { status: 503 });
      const { cause } = assertFailed(await fetchAll(origin, { url }), "origin-failed");
      assert.equal(cause, 503);
      assert.deepEqual(waitsMs, [50, 100, 200, 250, 250]);
      assert.equal(server.log.requests().length, 6);
    },
    { retries: 5, backoffMs: 100, backoffMaxMs: 500 },
  ));

test("its waits are random in their upper half", () =>
  withOrigin(
    async ({ origin, server, url, waitsMs }) => {
      server.faults.set(PATH, { status: 503, times: 1 });
      await fetchAll(origin, { url });
      assert.deepEqual(waitsMs, [75]);
    },
    { backoffMs: 100, random: { next: () => 0.5, below: () => 0 } },
  ));

test("it waits as long as the server asks, in seconds or until a date, and gives up when that is too long", () =>
  withOrigin(
    async ({ origin, server, url, waitsMs }) => {
      const now = Date.parse("2026-01-01T00:00:00Z");
      for (const retryAfter of ["2", new Date(now + 3000).toUTCString(), "soon", "0"]) {
        server.faults.set(PATH, { status: 503, times: 1, retryAfter });
        assertBytes(await fetchAll(origin, { url, start: 0, end: 10 }), 0, 10);
      }
      assert.deepEqual(waitsMs, [2000, 3000, 50, 50]);
      server.faults.set(PATH, { status: 503, times: 1, retryAfter: "3600" });
      assert.equal(assertFailed(await fetchAll(origin, { url }), "origin-failed").cause, 503);
    },
    { backoffMs: 100, now: () => Date.parse("2026-01-01T00:00:00Z") },
  ));

/** On a busy machine healthy requests time out too, and are repeated. */
const IMPATIENT = { stallTimeoutMs: 100, retries: 1000 };

test("a body without a byte for too long counts as a break", () =>
  withOrigin(async ({ origin, server, url }) => {
    server.faults.set(PATH, { stallAfterBytes: 65_536, times: 1 });
    assertBytes(await fetchAll(origin, { url, start: 0, end: 100_000 }), 0, 100_000);
    assert.ok(server.log.requests().length >= 2);
  }, IMPATIENT));

test("a response that does not arrive counts as an interruption", () =>
  withOrigin(async ({ origin, server, url }) => {
    server.faults.set(PATH, { silent: true, times: 1 });
    assertBytes(await fetchAll(origin, { url, start: 0, end: 10 }), 0, 10);
  }, IMPATIENT));

test("it gives up on a server that never responds", () =>
  withOrigin(
    async ({ origin, server, url }) => {
      server.faults.set(PATH, { silent: true });
      assertFailed(await fetchAll(origin, { url, start: 0, end: 10 }), "origin-failed");
    },
    { stallTimeoutMs: 10, retries: 1 },
  ));

test("it stops waiting when it is aborted between two tries", () =>
  withOrigin(async ({ server, url }) => {
    const abort = new AbortController();
    const sleep: typeof sleepUnlessAborted = (ms, signal) => {
      queueMicrotask(() => abort.abort());
      return sleepUnlessAborted(ms, signal);
    };
    const origin = new FetchOrigin({ random, sleep, backoffMs: 1_000_000, backoffMaxMs: 1_000_000 });
    server.faults.set(PATH, { status: 503 });
    assertFailed(await fetchAll(origin, { url, signal: abort.signal }), "aborted");
    assert.equal(server.log.requests().length, 1);
  }));

test("it stops waiting for a response when it is aborted", () =>
  withOrigin(async ({ origin, server, url }) => {
    const abort = new AbortController();
    server.faults.set(PATH, { silent: true });
    server.server.once("request", () => abort.abort());
    assertFailed(await fetchAll(origin, { url, signal: abort.signal }), "aborted");
  }));

test("a request that may not be repeated is sent once, however it fails", () =>
  withOrigin(async ({ origin, server, url }) => {
    for (const fault of [{ status: 503 }, { status: 429 }, { down: true }, { cutAfterBytes: 65_536 }]) {
      server.log.reset();
      server.faults.set(PATH, { ...fault, times: 1 });
      assertFailed(await fetchAll(origin, { url, mayRetry: false }), "origin-failed");
      assert.equal(server.log.requests().length, 1);
    }
  }));

test("a request that may not be repeated has no timeout", () =>
  withOrigin(
    async ({ origin, server, url }) => {
      server.pace.latencyMs = 30;
      assertBytes(await fetchAll(origin, { url, mayRetry: false }), 0, FILE.length);
    },
    { stallTimeoutMs: 1 },
  ));

const OTHER_PAGE = "https://site.example";

for (const [given, isWholeFile, sendsRanges] of [
  [{ page: OTHER_PAGE, preflightsRanges: () => true }, true, false],
  [{ page: OTHER_PAGE, preflightsRanges: () => true }, false, true],
  [{ page: OTHER_PAGE, preflightsRanges: () => false }, true, true],
] as const)
  test(`another origin gets ${sendsRanges ? "ranges" : "no range, even after an interruption,"} if they ${given.preflightsRanges() ? "need a" : "need no"} preflight and the page sent ${isWholeFile ? "none" : "one"}`, () =>
    withOrigin(async ({ origin, server, url }) => {
      server.faults.set(PATH, { cutAfterBytes: 65_536, times: 1 });
      const found = await fetchAll(origin, { url, start: 1000, end: 150_000, isWholeFile });
      assertBytes(found, sendsRanges ? 1000 : 0, sendsRanges ? 150_000 : FILE.length);
      assert.deepEqual(
        server.log.requests().map(({ range }) => range !== undefined),
        [sendsRanges, sendsRanges],
      );
    }, given));

for (const redirects of [true, false])
  test(`where ranges need a preflight, the page's own origin gets ${redirects ? "one that fails if it redirects to a CDN" : "them again after one has failed"}`, () =>
    withOrigin(async ({ server, url }) => {
      const hadRange: boolean[] = [];
      const origin = new FetchOrigin({
        random,
        page: server.url,
        preflightsRanges: () => true,
        async fetch(to, init) {
          hadRange.push(new Headers(init.headers).has("range"));
          if (hadRange.length === 1) throw new TypeError("Failed to fetch");
          return Object.defineProperty(await fetch(to, init), "type", {
            value: redirects ? "cors" : "basic",
          });
        },
      });
      const request = { url, start: 1000, end: 2000, isWholeFile: true, mayRetry: false };
      assertBytes(await fetchAll(origin, request), 0, FILE.length);
      await fetchAll(origin, request);
      assert.deepEqual(hadRange, [true, false, !redirects]);
    }));
