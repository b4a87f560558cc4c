import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { BandwidthEstimator } from "#sdk/client/bandwidth/bandwidth-estimator.ts";
import { OriginDownloads } from "#sdk/client/responses/origin-downloads.ts";
import { type PageRequest, PageRequests } from "#sdk/client/responses/page-request.ts";
import type { Effect, Input } from "#sdk/engine/io.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import type { Origin } from "#sdk/platform/origin/port.ts";
import { bytesOf, CONTENT, manifestIndexOf, PIECE_BYTES, settled } from "../../../support/client/sample.ts";
import { startTestOrigin, type TestOrigin } from "../../../support/test-origin.ts";

const BYTES = bytesOf(4 * PIECE_BYTES + 100);
const PATH = "/files/a.bin";

type Fetch = Extract<Effect, { type: "fetch-origin" }>;

interface Stage {
  readonly server: TestOrigin;
  readonly downloads: OriginDownloads;
  readonly requests: PageRequests;
  readonly inputs: Input[];
  /** Starts a fetch and waits for this many inputs. */
  run(range: Partial<Fetch>, inputs: number): Promise<void>;
  until(count: number): Promise<void>;
}

const MADE_UP: Fetch = {
  type: "fetch-origin",
  fetch: 1,
  content: CONTENT,
  resource: 0,
  first: 0,
  count: 5,
  whole: true,
  reason: "no-peers",
};

/** A page's request for the first resource, which keeps no response for itself. */
function waitingFor(url: string): PageRequests {
  const requests = new PageRequests();
  const end = Number.POSITIVE_INFINITY;
  const request = { resource: 0, request: { url }, plan: { range: { start: 0, end } }, position: end };
  requests.add({
    ...request,
    attachFallback: () => undefined,
    noteSource: () => undefined,
  } as unknown as PageRequest);
  return requests;
}

async function withStage(run: (stage: Stage) => Promise<void>, make?: () => Origin): Promise<void> {
  const server = await startTestOrigin({ files: new Map([[PATH, BYTES]]) });
  const manifest = await manifestIndexOf({ "a.bin": BYTES }, `${server.url}/files/`);
  const inputs: Input[] = [];
  let wake = () => {};
  const origin = make?.() ?? new FetchOrigin({ random: seededRandom(1), retries: 1, backoffMs: 1 });
  const input = (one: Input) => {
    inputs.push(one);
    wake();
  };
  const requests = waitingFor(manifest.listedUrl(0));
  const downloads = new OriginDownloads({
    origin,
    manifest,
    requests,
    has: () => false,
    read: async () => undefined,
    statistics: {
      originRequest: () => undefined,
      originCompressed: () => undefined,
      racesPeers: () => () => undefined,
      resumes: () => undefined,
    },
    input,
    bandwidth: new BandwidthEstimator(() => 0),
    now: () => 0,
  });
  const until = async (count: number) => {
    while (inputs.length < count) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  };
  const begin = (range: Partial<Fetch>, count: number) => {
    downloads.start({ ...MADE_UP, ...range });
    return until(count);
  };
  try {
    await run({ server, downloads, requests, inputs, run: begin, until });
  } finally {
    downloads.close();
    await server.close();
  }
}

function pieces(inputs: readonly Input[]): number[] {
  return inputs.flatMap((input) => {
    if (input.type !== "origin-piece") return [];
    const at = input.piece * PIECE_BYTES;
    assert.deepEqual(input.data, BYTES.slice(at, at + PIECE_BYTES));
    return [input.piece];
  });
}

const types = (inputs: readonly Input[]) => inputs.map(({ type }) => type);

function failureOf(inputs: readonly Input[]) {
  const [last] = inputs.slice(-1);
  assert.ok(last?.type === "origin-failed", last?.type);
  return { kind: last.failure.kind, code: last.failure.error.code };
}

test("a whole resource is requested without a range, and comes piece by piece", () =>
  withStage(async ({ server, inputs, run }) => {
    await run({}, 6);
    assert.deepEqual(pieces(inputs), [0, 1, 2, 3, 4]);
    assert.equal(inputs[5]?.type, "origin-done");
    assert.deepEqual(
      server.log.requests().map(({ range }) => range),
      [undefined],
    );
  }));

test("a fetch whose page request has ended meanwhile is not sent", () =>
  withStage(async ({ server, inputs, run, requests }) => {
    for (const request of requests.of(0)) requests.delete(request);
    await run({}, 1);
    assert.deepEqual([types(inputs), server.log.requests()], [["origin-done"], []]);
  }));

test("a run of pieces is requested as their range, the last one as long as it is", () =>
  withStage(async ({ server, inputs, run }) => {
    await run({ first: 3, count: 2, whole: false }, 3);
    assert.deepEqual(pieces(inputs), [3, 4]);
    assert.deepEqual(types(inputs).slice(2), ["origin-done"]);
    assert.equal(server.log.requests()[0]?.range, `bytes=${3 * PIECE_BYTES}-${BYTES.length - 1}`);
  }));

test("a full response to a range request is split from the first byte, and the engine learns of it first", () =>
  withStage(async ({ server, inputs, run }) => {
    server.faults.set(PATH, { ignoreRange: true });
    await run({ first: 3, count: 1, whole: false }, 7);
    assert.deepEqual(types(inputs), ["origin-whole", ...Array(5).fill("origin-piece"), "origin-done"]);
    assert.deepEqual(pieces(inputs), [0, 1, 2, 3, 4]);
  }));

test("an origin that stays away, or says to wait, is unreachable", () =>
  withStage(async ({ server, inputs, run }) => {
    let count = 0;
    for (const fault of [{ down: true }, { status: 503 }, { status: 429 }, { status: 408 }]) {
      server.faults.set(PATH, fault);
      await run({}, ++count);
      assert.deepEqual(failureOf(inputs), { kind: "unreachable", code: "origin-failed" });
    }
  }));

test("a final no is a missing resource", () =>
  withStage(async ({ server, inputs, run }) => {
    let count = 0;
    for (const status of [404, 403, 410]) {
      server.faults.set(PATH, { status });
      await run({}, ++count);
      assert.deepEqual(failureOf(inputs), { kind: "missing", code: "origin-failed" });
    }
  }));

test("a resource that is shorter than the manifest says has changed", () =>
  withStage(async ({ server, inputs, run }) => {
    server.files.set(PATH, BYTES.subarray(0, PIECE_BYTES + 10));
    await run({}, 1);
    assert.deepEqual(failureOf(inputs), { kind: "changed", code: "stale-manifest" });
  }));

test("any other error is wrapped in a RivuletError", () =>
  withStage(
    async ({ inputs, run }) => {
      await run({}, 1);
      assert.deepEqual(failureOf(inputs), { kind: "unreachable", code: "origin-failed" });
    },
    () => ({ fetch: () => Promise.reject(new TypeError("foreign")) }),
  ));

test("a cancelled fetch says nothing more, and leaves the origin", () =>
  withStage(async ({ server, downloads, inputs, run }) => {
    server.faults.set(PATH, { stallAfterBytes: PIECE_BYTES + 5 });
    await run({}, 1);
    downloads.cancel(1);
    downloads.cancel(1);
    downloads.cancel(99);
    while (!server.log.requests()[0]?.closed) await settled();
    assert.deepEqual(pieces(inputs), [0]);
    assert.equal(inputs.length, 1);
  }));

test("bytes that come although a fetch was cancelled are dropped", async () => {
  let late = (): void => assert.fail();
  const origin: Origin = {
    fetch: ({ onAnswer, onBytes }) =>
      new Promise((_, reject) => {
        late = () => {
          onAnswer({ kind: "whole" });
          void onBytes(BYTES.slice());
          reject(new Error("too late"));
        };
      }),
  };
  await withStage(
    async ({ downloads, inputs, run }) => {
      await run({}, 0);
      downloads.cancel(1);
      late();
      await settled();
      assert.deepEqual(inputs, []);
    },
    () => origin,
  );
});

test("closing ends all fetches", () =>
  withStage(async ({ server, downloads, inputs, run }) => {
    server.faults.set(PATH, { stallAfterBytes: 0 });
    await run({ fetch: 1 }, 0);
    await run({ fetch: 2, first: 1, count: 1, whole: false }, 0);
    while (server.log.requests().length < 2) await settled();
    downloads.close();
    while (!server.log.requests().every(({ closed }) => closed)) await settled();
    assert.deepEqual(inputs, []);
  }));

test("each response is measured from its request to its end, however it ends, and a request without one is not", async () => {
  const manifest = await manifestIndexOf({ "a.bin": BYTES });
  for (const ends of ["done", "broken", "cancelled", "no-response"]) {
    let now = 1000;
    const reported: string[] = [];
    class Noted extends BandwidthEstimator {
      override originResponded(requestedAt: number): void {
        reported.push(`responded after ${now - requestedAt}`);
      }
      override originSent(bytes: number): void {
        reported.push(`${bytes} bytes`);
      }
      override originEnded(): void {
        reported.push("ended");
      }
    }
    const origin: Origin = {
      fetch: async ({ onAnswer, onBytes, signal }) => {
        now += 80;
        if (ends !== "no-response") {
          onAnswer({ kind: "whole" });
          void onBytes(BYTES.slice());
        }
        if (ends === "cancelled")
          await new Promise((_, reject) => signal.addEventListener("abort", reject, { once: true }));
        if (ends !== "done") throw new TypeError(ends);
      },
    };
    const bandwidth = new Noted(() => now);
    const downloads = new OriginDownloads({
      origin,
      manifest,
      requests: waitingFor(manifest.listedUrl(0)),
      has: () => false,
      read: async () => undefined,
      statistics: {
        originRequest: () => undefined,
        originCompressed: () => undefined,
        racesPeers: () => () => undefined,
        resumes: () => undefined,
      },
      input: () => undefined,
      bandwidth,
      now: () => now,
    });
    downloads.start(MADE_UP);
    await settled();
    downloads.cancel(1);
    await settled();
    const whole = ["responded after 80", `${BYTES.length} bytes`, "ended"];
    assert.deepEqual(reported, ends === "no-response" ? [] : whole, ends);
  }
});
