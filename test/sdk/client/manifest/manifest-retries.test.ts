import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type ErrorCode, RivuletError } from "#sdk/base/errors.ts";
import { ManifestRetries } from "#sdk/client/manifest/manifest-retries.ts";

function failure(
  status?: number,
  headers: HeadersInit = {},
  code: ErrorCode = "manifest-unreachable",
): RivuletError {
  return new RivuletError(code, "", { cause: status && new Response(null, { status, headers }) });
}

/** Each retry fails with `error`. `jitter`: what the random source gives. */
function failing(t: TestContext, error: RivuletError, jitter = 0) {
  t.mock.timers.reset();
  t.mock.timers.enable({ apis: ["setTimeout"] });
  let now = 0;
  const times: number[] = [];
  const caches: RequestCache[] = [];
  const retries: ManifestRetries = new ManifestRetries({
    now: () => now,
    random: { next: () => jitter, below: () => 0 },
    retry: (cache) => {
      times.push(now);
      caches.push(cache);
      retries.failed(error);
    },
  });
  retries.failed(error);
  const pass = (ms: number, { isBusy }: { isBusy: boolean }) => {
    for (const end = now + ms; now < end;) {
      if (isBusy) retries.needed();
      now += 250;
      t.mock.timers.tick(250);
    }
  };
  return { retries, times, caches, pass };
}

test("an idle page never retries, and one request causes one retry", (t) => {
  const { retries, times, pass } = failing(t, failure(404));
  pass(600_000, { isBusy: false });
  assert.deepEqual(times, []);
  retries.needed();
  pass(600_000, { isBusy: false });
  assert.deepEqual(times, [600_250]);
});

test("a busy page backs off exponentially, up to a limit", (t) => {
  const { times, pass } = failing(t, failure());
  pass(100_000, { isBusy: true });
  assert.deepEqual(times, [500, 1500, 3500, 7500, 15_500, 31_500, 61_500, 91_500]);
});

test("Retry-After is honoured, with jitter on top", (t) => {
  const firstAt = (jitter: number) => {
    const { times, pass } = failing(t, failure(503, { "retry-after": "120" }), jitter);
    pass(130_000, { isBusy: true });
    return times;
  };
  assert.deepEqual([firstAt(0), firstAt(0.5)], [[120_000], [120_250]]);
});

test("only a failure that a cache may hold is revalidated, and one that lasts is not retried", (t) => {
  for (const [error, expected] of [
    [failure(404), ["no-cache"]],
    [failure(undefined, {}, "manifest-malformed"), ["no-cache"]],
    [failure(503), ["default"]],
    [failure(), ["default"]],
    [failure(undefined, {}, "manifest-too-large"), []],
    [failure(undefined, {}, "manifest-untrusted"), []],
    [failure(undefined, {}, "bad-option"), []],
  ] as const) {
    const { caches, pass } = failing(t, error);
    pass(1000, { isBusy: true });
    assert.deepEqual(caches, expected, error.code);
  }
});

test("closing cancels a retry that is due", (t) => {
  const { retries, times, pass } = failing(t, failure(503));
  retries.needed();
  retries.close();
  pass(10_000, { isBusy: true });
  assert.deepEqual(times, []);
});
