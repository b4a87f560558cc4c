import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { rivuletShaka } from "#sdk/video/players/shaka.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { FakeSource, settled, watchTimers } from "../../../support/players/segment-fakes.ts";
import { CODES, FakePlayer, FakeShaka, ShakaError } from "../../../support/players/shaka-fakes.ts";

const URI = "https://cdn.example/film/7.m4s";
const PART = new Uint8Array(1000).fill(7);

/** A player that loads through a Rivulet, with a clock that the test controls. */
function attached(t: TestContext) {
  const clock = { now: 5000 };
  t.mock.method(performance, "now", () => clock.now);
  const library = new FakeShaka();
  const player = new FakePlayer(library);
  const source = new FakeSource();
  t.after(rivuletShaka(player, source, library));
  return { library, player, source, clock };
}

async function fault(promise: Promise<unknown>): Promise<ShakaError> {
  const error = await promise.then(
    () => undefined,
    (error: unknown) => error,
  );
  assert.ok(error instanceof ShakaError, `no Shaka error but ${error}`);
  assert.equal(error.severity, ShakaError.Severity.RECOVERABLE);
  assert.equal(error.category, ShakaError.Category.NETWORK);
  return error;
}

test("Shaka receives the bytes, the status, the headers and the final URL", async (t) => {
  const { player, source } = attached(t);
  const { promise, headers, request } = player.request([URI]);
  await source.last.answer(
    { status: 206, headers: { "Content-Type": "video/mp4", Age: "3" } },
    "https://edge.example/7",
  );
  assert.deepEqual(headers, [{ "content-type": "video/mp4", age: "3" }], "told before the body");
  await source.last.send(PART, PART);
  await source.last.end();
  const response = await promise;
  assert.equal(response.uri, "https://edge.example/7");
  assert.equal(response.originalUri, URI);
  assert.equal(response.status, 206);
  assert.deepEqual(response.headers, headers[0]);
  assert.equal(response.data.byteLength, 2000);
  assert.equal(response.fromCache, false);
  assert.equal(response.originalRequest, request);
});

test("the buffer is the player's own: detaching it leaves the source's bytes alone", async (t) => {
  const { player, source } = attached(t);
  const { promise } = player.request([URI]);
  await source.last.respond(PART);
  const { data } = await promise;
  structuredClone(data, { transfer: [data] });
  assert.equal(PART.byteLength, 1000);
});

test("progress comes in steps of over 100 ms that add up to the segment", async (t) => {
  const { player, source, clock } = attached(t);
  const { promise, progress } = player.request([URI], { leastStepBytes: 1500 });
  await source.last.answer({ headers: { "Content-Length": "4000" } });
  for (const ms of [101, 101, 50, 50]) {
    clock.now += ms;
    await source.last.send(PART);
  }
  await source.last.end();
  const { timeMs } = await promise;
  assert.deepEqual(progress, [
    { ms: 202, bytes: 2000, left: 2000 },
    { ms: 100, bytes: 2000, left: 0 },
  ]);
  assert.equal(timeMs, 302);
});

test("once the connection was measured, its speed decides the reported times", async (t) => {
  for (const waitMs of [0, 9000]) {
    const { player, source, clock } = attached(t);
    source.line = { bytesPerSecond: 10_000, firstByteMs: 40 };
    const { promise, progress } = player.request([URI]);
    await source.last.answer({ headers: { "Content-Length": "3000" } });
    clock.now += waitMs;
    await source.last.send(PART);
    clock.now += waitMs;
    await source.last.send(PART, PART);
    await source.last.end();
    const { timeMs } = await promise;
    assert.equal(timeMs, 340);
    assert.equal(
      progress.reduce((sum, { ms }) => sum + ms, 0),
      340,
    );
    assert.equal(
      progress.reduce((sum, { bytes }) => sum + bytes, 0),
      3000,
    );
    assert.equal(progress.length, waitMs === 0 ? 1 : 3);
    t.mock.restoreAll();
  }
});

test("the origin's own response has its real times, without the wait before it", async (t) => {
  const { player, source, clock } = attached(t);
  source.line = { bytesPerSecond: 1e6, firstByteMs: 0, hasPeers: true };
  const { progress } = player.request([URI]);
  clock.now += 900;
  await source.last.answerFromOrigin(clock.now - 50);
  for (const ms of [200, 300]) {
    clock.now += ms;
    await source.last.send(PART);
  }
  assert.deepEqual(
    progress.map(({ ms }) => ms),
    [250, 300],
  );
  await source.last.end();
});

test("a response with an error status is reported with its text and headers, and without progress", async (t) => {
  const { player, source, clock } = attached(t);
  for (const status of [202, 404, 503]) {
    const { promise, progress } = player.request([URI]);
    await source.last.answer({ status, headers: { "X-Why": "gone" } });
    clock.now += 500;
    await source.last.send(new TextEncoder().encode("not here"));
    await source.last.end();
    const { code, data } = await fault(promise);
    assert.equal(code, CODES.BAD_HTTP_STATUS);
    assert.deepEqual(data, [URI, status, "not here", { "x-why": "gone" }, 1, URI]);
    assert.deepEqual(progress, []);
  }
});

test("a request that fails, and a body that breaks off, are left to Shaka's own plugin", async (t) => {
  forgetSaid();
  const warn = t.mock.method(console, "warn", () => undefined);
  const { library, player, source } = attached(t);
  const refused = player.request([URI]);
  await source.last.fail(new TypeError("Failed to fetch"));
  const broken = player.request([URI]);
  await source.last.answer();
  await source.last.send(PART);
  await source.last.fail(new TypeError("Failed to fetch"));
  await Promise.all([refused.promise, broken.promise]);
  assert.deepEqual([library.plain, warn.mock.callCount()], [[`fetch ${URI}`, `fetch ${URI}`], 1]);
});

test("a body that breaks off after the player has received a part of it is an error of the network", async (t) => {
  const { library, player, source } = attached(t);
  const { promise } = player.request([URI], { more: { streamDataCallback: async () => undefined } });
  const failure = fault(promise);
  const cause = new TypeError("Failed to fetch");
  await source.last.answer();
  await source.last.send(PART);
  await source.last.fail(cause);
  const { code, data } = await failure;
  assert.deepEqual([code, data, library.plain], [CODES.HTTP_ERROR, [URI, cause, 1], []]);
});

test("aborting ends the request immediately, and nothing is reported afterwards", async (t) => {
  const { player, source, clock } = attached(t);
  const { promise, operation, progress, headers } = player.request([URI]);
  await source.last.answer();
  await operation?.abort();
  await operation?.abort();
  assert.equal(source.open, 0);
  clock.now += 500;
  await settled();
  const { code, data } = await fault(promise);
  assert.equal(code, CODES.OPERATION_ABORTED);
  assert.deepEqual(data, [URI, 1]);
  assert.deepEqual(progress, []);
  assert.equal(headers.length, 1);
});

test("after an abort no headers are reported, even if the source ignores the abort", async (t) => {
  const { player, source } = attached(t);
  const deaf = t.mock.method(source, "fetch", async () => {
    await settled();
    return new Response(PART);
  });
  const { promise, operation, headers, progress } = player.request([URI]);
  await operation?.abort();
  assert.equal((await fault(promise)).code, CODES.OPERATION_ABORTED);
  await settled();
  await settled();
  assert.equal(deaf.mock.callCount(), 1);
  assert.deepEqual([headers, progress], [[], []]);
});

for (const comes of ["a part", "the end"]) {
  test(`an abort reports and streams nothing more when ${comes} comes, although the source ignored the abort`, async (t) => {
    const { player, source, clock } = attached(t);
    const deaf = new TransformStream<Uint8Array, Uint8Array>();
    const writer = deaf.writable.getWriter();
    t.mock.method(source, "fetch", async () => new Response(deaf.readable));
    let taken = 0;
    const streamDataCallback = async () => void taken++;
    const { promise, operation, progress } = player.request([URI], { more: { streamDataCallback } });
    await writer.write(PART);
    await settled();
    await operation?.abort();
    clock.now += 500;
    if (comes === "a part") writer.write(PART).catch(() => {});
    writer.close().catch(() => {});
    await settled();
    assert.deepEqual([taken, progress.length], [1, 0]);
    assert.equal((await fault(promise)).code, CODES.OPERATION_ABORTED);
  });
}

test("an abort while the player takes a part ends the load after that part", async (t) => {
  const { player, source, clock } = attached(t);
  let take = (): void => {};
  const taken = new Promise<void>((resolve) => {
    take = resolve;
  });
  const more = { streamDataCallback: () => taken };
  const { promise, operation, progress } = player.request([URI], { more });
  await source.last.answer();
  await source.last.send(PART);
  await operation?.abort();
  clock.now += 500;
  take();
  await settled();
  assert.deepEqual(progress, []);
  assert.equal((await fault(promise)).code, CODES.OPERATION_ABORTED);
});

test("a request that takes longer than Shaka allows is ended as a timeout", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { player, source } = attached(t);
  const { promise } = player.request([URI], { more: { retryParameters: { timeout: 30_000 } } });
  await source.last.answer();
  t.mock.timers.tick(29_999);
  assert.equal(source.open, 1);
  t.mock.timers.tick(1);
  assert.equal(source.open, 0);
  const { code, data } = await fault(promise);
  assert.equal(code, CODES.TIMEOUT);
  assert.deepEqual(data, [URI, 1]);
});

test("a load that ended in any way leaves no timer", async (t) => {
  const timersOpen = watchTimers(t);
  const { player, source } = attached(t);
  const more = { retryParameters: { timeout: 30_000 } };
  const done = player.request([URI], { more });
  assert.equal(timersOpen(), 1);
  await source.last.respond(PART);
  await done.promise;
  const failed = player.request([URI], { more });
  await source.last.fail(new TypeError());
  await failed.promise;
  const aborted = player.request([URI], { more });
  await aborted.operation?.abort();
  assert.equal(timersOpen(), 0);
  assert.equal(source.open, 0);
});

test("a player that streams gets copies of the parts in order, and none of an error page", async (t) => {
  const { player, source } = attached(t);
  const taken: number[] = [];
  const streamDataCallback = async (data: ArrayBuffer) => {
    taken.push(data.byteLength);
    structuredClone(data, { transfer: [data] });
    await settled();
  };
  const more = { streamDataCallback };
  const { promise } = player.request([URI], { more });
  await source.last.answer();
  await source.last.send(PART, PART.slice(0, 10));
  await source.last.end();
  assert.equal((await promise).data.byteLength, 1010);
  assert.deepEqual(taken, [1000, 10]);
  const refused = player.request([URI], { more });
  await source.last.answer({ status: 404 });
  await source.last.send(PART);
  await source.last.end();
  await fault(refused.promise);
  assert.equal(taken.length, 2);
});
