import assert from "node:assert/strict";
import { describe, test } from "node:test";
import Hls, { type FragmentLoaderContext, type HlsConfig, type LoaderConfiguration } from "hls.js";
import { RivuletError } from "#sdk/base/errors.ts";
import { rivuletHls } from "#sdk/video/players/hls.ts";
import type { SegmentSource } from "#sdk/video/players/segment-source.ts";
import { withGlobals, withUnsentXhr } from "../../../support/players/segment-fakes.ts";

const PARTS = [Uint8Array.of(1, 2, 3), Uint8Array.of(4, 5), Uint8Array.of(6)];

/** A response whose body arrives in parts. The last part waits for `gate`. */
function respond(gate: Promise<void> = Promise.resolve(), init: ResponseInit = {}): Response {
  const queue = [...PARTS];
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      if (queue.length === 1) await gate;
      const part = queue.shift();
      if (part) controller.enqueue(part);
      else controller.close();
    },
  });
  return new Response(body, { headers: { "Content-Length": "6", Age: "12" }, ...init });
}

function contextOf(more: Partial<FragmentLoaderContext> = {}): FragmentLoaderContext {
  return { url: "/segment-00.m4s", responseType: "arraybuffer", ...more } as FragmentLoaderContext;
}

function configOf(more: Partial<LoaderConfiguration> = {}, firstByteMs = 60_000, wholeMs = 60_000) {
  const loadPolicy = {
    maxTimeToFirstByteMs: firstByteMs,
    maxLoadTimeMs: wholeMs,
    timeoutRetry: null,
    errorRetry: null,
  };
  return { loadPolicy, maxRetry: 0, timeout: 0, retryDelay: 0, maxRetryDelay: 0, ...more };
}

type Outcome = {
  readonly kind: "success" | "error" | "timeout" | "abort";
  readonly data?: unknown;
  readonly code?: number | undefined;
};

/** Loads one segment, and records its progress and its end. */
function load(
  fetch: SegmentSource["fetch"],
  { context = contextOf(), config = configOf(), progress = false, progressive = true } = {},
) {
  const loader = new (rivuletHls({ fetch, line: undefined }).fLoader)(playersConfig(progressive));
  const steps: ArrayBuffer[] = [];
  const outcomes: Outcome[] = [];
  const ended = new Promise<Outcome>((resolve) => {
    const end = (outcome: Outcome): void => {
      outcomes.push(outcome);
      resolve(outcome);
    };
    loader.load(context, config, {
      onSuccess: ({ data, code }) => end({ kind: "success", data, code }),
      onError: ({ code }) => end({ kind: "error", code }),
      onTimeout: () => end({ kind: "timeout" }),
      onAbort: () => end({ kind: "abort" }),
      ...(progress ? { onProgress: (_stats, _context, data) => steps.push(data as ArrayBuffer) } : {}),
    });
  });
  return { loader, ended, steps, outcomes };
}

/** The configuration of a player with hls.js's own loader. */
const playersConfig = (progressive = false) => ({ ...Hls.DefaultConfig, progressive }) as HlsConfig;

const bytesOf = (data: unknown): number[] => [...new Uint8Array(data as ArrayBuffer)];
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

describe("hls.js", () => {
  withUnsentXhr();

  test("hls.js receives the whole segment, its status, its age and its times", async () => {
    const { loader, ended } = load(async () => respond());
    const outcome = await ended;
    assert.equal(outcome.kind, "success");
    assert.equal(outcome.code, 200);
    assert.deepEqual(bytesOf(outcome.data), [1, 2, 3, 4, 5, 6]);
    const { stats } = loader;
    assert.equal(stats.loaded, 6);
    assert.equal(stats.total, 6);
    assert.ok(stats.bwEstimate > 0);
    assert.ok(stats.loading.start > 0);
    assert.ok(stats.loading.first >= stats.loading.start);
    assert.ok(stats.loading.end >= stats.loading.first);
    assert.equal(loader.getCacheAge?.(), 12);
  });

  test("the buffer is hls.js's own: detaching it leaves the source's bytes alone", async () => {
    const { ended } = load(async () => respond());
    const { data } = await ended;
    structuredClone(data, { transfer: [data as ArrayBuffer] });
    assert.deepEqual([...(PARTS[0] as Uint8Array)], [1, 2, 3]);
  });

  test("a byte range is requested with an inclusive end, and a whole segment without a range", async () => {
    const requests: (string | null)[] = [];
    const fetch: SegmentSource["fetch"] = async (_url, init) => {
      requests.push(new Headers(init?.headers).get("Range"));
      return respond();
    };
    await load(fetch, { context: contextOf({ rangeStart: 100, rangeEnd: 200 }) }).ended;
    await load(fetch, { context: contextOf({ rangeStart: 0, rangeEnd: 0 }) }).ended;
    assert.deepEqual(requests, ["bytes=100-199", null]);
  });

  test("progress comes in steps of at least the high-water mark, and the end repeats no bytes", async () => {
    const { ended, steps } = load(async () => respond(), {
      config: configOf({ highWaterMark: 4 }),
      progress: true,
    });
    const { data } = await ended;
    assert.deepEqual(steps.map(bytesOf), [[1, 2, 3, 4, 5], [6]]);
    assert.deepEqual(bytesOf(data), []);
  });

  test("a player without progressive loading gets everything at the end, also when it has an onProgress callback", async () => {
    const { ended } = load(async () => respond(), {
      config: configOf({ highWaterMark: 4 }),
      progress: true,
      progressive: false,
    });
    assert.deepEqual(bytesOf((await ended).data), [1, 2, 3, 4, 5, 6]);
  });

  test("without a high-water mark progress is reported once, with a buffer of its own", async () => {
    const { ended, steps } = load(async () => respond(), {
      config: configOf({ highWaterMark: Number.POSITIVE_INFINITY }),
      progress: true,
    });
    const { data } = await ended;
    assert.deepEqual(steps.map(bytesOf), [[1, 2, 3, 4, 5, 6]]);
    assert.notEqual(steps[0], data);
  });

  test("a response with an error status becomes an error of that code", async () => {
    const outcome = await load(async () => respond(undefined, { status: 404 })).ended;
    assert.deepEqual(outcome, { kind: "error", code: 404 });
  });

  test("a failure after hls.js has received a part of the segment is an error that it will retry", async () => {
    const failed = async () =>
      respond(pause(1).then(() => Promise.reject(new RivuletError("origin-failed", "The origin is down."))));
    const { ended, steps } = load(failed, { config: configOf({ highWaterMark: 1 }), progress: true });
    assert.deepEqual(await ended, { kind: "error", code: 503 });
    assert.ok(steps.length > 0);
  });

  test("a failure is an error of code 0 where hls.js's own loader throws too, as for an invalid URL", async (t) => {
    t.mock.method(console, "warn", () => undefined);
    const own = t.mock.method(Hls.DefaultConfig.loader.prototype, "load", () => assert.fail("Invalid URL"));
    assert.deepEqual(await load(() => Promise.reject(new TypeError("Invalid URL"))).ended, {
      kind: "error",
      code: 0,
    });
    assert.equal(own.mock.callCount(), 1);
  });

  test("a first byte that does not come in time is a timeout, even when the headers arrived", async () => {
    let signal: AbortSignal | null | undefined;
    const { ended, loader } = load(
      async (_url, init) => {
        signal = init?.signal;
        return new Response(new ReadableStream({ pull: () => new Promise(() => {}) }));
      },
      { config: configOf({}, 20, 600_000) },
    );
    assert.equal((await ended).kind, "timeout");
    assert.equal(signal?.aborted, true);
    assert.equal(loader.stats.aborted, true);
  });

  test("a segment that starts but does not end in time is a timeout", async () => {
    const { ended } = load(async () => respond(new Promise(() => {})), { config: configOf({}, 600_000, 40) });
    assert.equal((await ended).kind, "timeout");
  });

  test("aborting stops the fetch and calls only onAbort, once", async () => {
    let open = (): void => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    const { loader, outcomes } = load(async () => respond(gate));
    await pause(10);
    loader.abort();
    loader.abort();
    open();
    await pause(20);
    assert.deepEqual(outcomes, [{ kind: "abort" }]);
    assert.equal(loader.stats.aborted, true);
  });

  test("destroying is safe before, during and after a load, and silent", async (t) => {
    withGlobals(t, { self: globalThis });
    const unused = new (rivuletHls({ fetch: async () => respond(), line: undefined }).fLoader)(
      playersConfig(),
    );
    unused.destroy();
    const during = load(async () => respond());
    during.loader.destroy();
    await pause(20);
    assert.deepEqual(during.outcomes, []);
    assert.equal(during.loader.context, null);
    const after = load(async () => respond());
    await after.ended;
    after.loader.destroy();
    after.loader.destroy();
  });
});
