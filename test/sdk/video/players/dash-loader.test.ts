import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { DashProgress, DashRequest } from "#sdk/video/players/dash-api.ts";
import { DashSegmentLoad } from "#sdk/video/players/dash-loader.ts";
import { guardedSource } from "#sdk/video/players/guarded-source.ts";
import { Attempt, START } from "../../../support/players/dash-fakes.ts";
import { FakeSource, settled, watchTimers } from "../../../support/players/segment-fakes.ts";

const URL = "https://cdn.example/film/7.m4s";
const PART = new Uint8Array(1000).fill(7);

/** A load whose clock the test controls. */
function load(t: TestContext, more: Partial<DashRequest> = {}, source = new FakeSource()) {
  const clock = { now: 5000 };
  t.mock.method(performance, "now", () => clock.now);
  const attempt = new Attempt(URL, more);
  const { request, response } = attempt;
  let endings = 0;
  const onOver = () => void endings++;
  const init = { playback: { dueInMs: 1500 } };
  const fallBack = () => void attempt.reported.push("taken over");
  const loading = new DashSegmentLoad({
    source: guardedSource(() => source),
    request,
    response,
    init,
    onOver,
    fallBack,
  });
  return { source, clock, attempt, loading, endings: () => endings };
}

test("dash.js receives the bytes, the status, the headers, the final URL and one event at the end", async (t) => {
  const { source, attempt, endings } = load(t);
  assert.deepEqual(source.last.init.playback, { dueInMs: 1500 });
  const head = { status: 206, statusText: "Partial Content", headers: { "Content-Type": "video/mp4" } };
  await source.last.answer(head, "https://edge.example/7");
  await source.last.send(PART, PART);
  assert.deepEqual(attempt.reported, []);
  assert.equal(attempt.response.status, 0, "as an XMLHttpRequest: nothing before the end");
  await source.last.end();
  const { url, status, statusText, headers, data } = attempt.response;
  assert.deepEqual([url, status, statusText], ["https://edge.example/7", 206, "Partial Content"]);
  assert.deepEqual(headers, { "content-type": "video/mp4" });
  assert.deepEqual(new Uint8Array(data ?? new ArrayBuffer(0)), new Uint8Array(2000).fill(7));
  assert.deepEqual(attempt.reported, ["loadend"]);
  assert.equal(endings(), 1);
});

test("the buffer is the player's own: detaching it leaves the source's bytes alone", async (t) => {
  const { source, attempt } = load(t);
  await source.last.respond(PART);
  const { data } = attempt.response;
  structuredClone(data, { transfer: data ? [data] : [] });
  assert.equal(PART.byteLength, 1000);
});

test("progress comes with the first byte, then in steps of at least 50 ms, and at the end", async (t) => {
  const { source, clock, attempt } = load(t);
  await source.last.answer({ headers: { "Content-Length": "4000" } });
  for (const ms of [300, 30, 30, 30]) {
    clock.now += ms;
    await source.last.send(PART);
  }
  await source.last.end();
  assert.deepEqual(attempt.progress, [
    { loaded: 1000, total: 4000, lengthComputable: true, time: 300 },
    { loaded: 3000, total: 4000, lengthComputable: true, time: 60 },
    { loaded: 4000, total: 4000, lengthComputable: true, time: 30 },
  ]);
});

test("an end without new bytes is no progress", async (t) => {
  const { source, attempt } = load(t);
  await source.last.answer({ headers: { "Content-Length": "1000" } });
  await source.last.send(PART);
  await source.last.end();
  assert.equal(attempt.progress.length, 1);
  assert.deepEqual(attempt.reported, ["loadend"]);
});

test("an unknown length is not reported before the end", async (t) => {
  const { source, clock, attempt } = load(t);
  await source.last.answer();
  await source.last.send(PART);
  clock.now += 10;
  await source.last.send(PART);
  await source.last.end();
  assert.deepEqual(
    attempt.progress.map(({ total, lengthComputable }) => [total, lengthComputable]),
    [
      [0, false],
      [2000, true],
    ],
  );
});

test("once the connection was measured, its speed decides the reported times", async (t) => {
  for (const waitMs of [0, 9000]) {
    const source = new FakeSource();
    source.line = { bytesPerSecond: 10_000, firstByteMs: 40 };
    const { clock, attempt } = load(t, {}, source);
    await source.last.answer({ headers: { "Content-Length": "3000" } });
    clock.now += waitMs;
    await source.last.send(PART);
    clock.now += waitMs;
    await source.last.send(PART, PART);
    await source.last.end();
    const { fragment, progress, response } = attempt;
    assert.equal(
      progress.reduce((sum, { time }) => sum + time, 0),
      340,
    );
    assert.equal(fragment.firstByteDate.getTime() - fragment.startDate.getTime(), 40);
    const end = clock.now;
    const timing = {
      startTime: end - 340,
      responseStart: end - 300,
      responseEnd: end,
      duration: 340,
      encodedBodySize: 3000,
    };
    assert.deepEqual(fragment.resourceTimingValues, { ...timing, transferSize: 3000, decodedBodySize: 3000 });
    assert.deepEqual(response.resourceTiming, timing);
    t.mock.restoreAll();
  }
});

test("the origin's own response has its real times, without the wait before it", async (t) => {
  const source = new FakeSource();
  source.line = { bytesPerSecond: 1e6, firstByteMs: 0, hasPeers: true };
  const { clock, attempt } = load(t, {}, source);
  clock.now += 900;
  await source.last.answerFromOrigin(clock.now - 50);
  for (const ms of [200, 300]) {
    clock.now += ms;
    await source.last.send(PART);
  }
  await source.last.end();
  assert.deepEqual(
    [attempt.progress.map(({ time }) => time), attempt.fragment.resourceTimingValues],
    [[250, 300], undefined],
  );
});

test("before the connection was measured, the reported times are the real ones of the whole load", async (t) => {
  const { source, clock, attempt } = load(t);
  clock.now += 100;
  await source.last.answer();
  await source.last.send(PART);
  clock.now += 100;
  await source.last.end();
  const { fragment, response } = attempt;
  assert.equal(fragment.resourceTimingValues, undefined);
  assert.deepEqual([fragment.startDate, fragment.firstByteDate], [START, START]);
  const { now } = clock;
  assert.deepEqual(response.resourceTiming, {
    startTime: now - 200,
    responseStart: now - 100,
    responseEnd: now,
    duration: 200,
    encodedBodySize: 1000,
  });
});

test("a response with an error status is passed to dash.js with its status and body", async (t) => {
  const { source, attempt } = load(t);
  await source.last.respond(PART, { status: 404, statusText: "Not Found" });
  assert.deepEqual([attempt.response.status, attempt.response.statusText], [404, "Not Found"]);
  assert.deepEqual(attempt.reported, ["loadend"]);
});

test("a request that fails, and a body that breaks off, are left to dash.js with an untouched response", async (t) => {
  for (const isAnswered of [false, true]) {
    const { source, attempt, endings } = load(t);
    if (isAnswered) {
      await source.last.answer();
      await source.last.send(PART);
    }
    await source.last.fail(new TypeError("Failed to fetch"));
    assert.deepEqual(attempt.reported, ["taken over"]);
    assert.deepEqual([attempt.response.status, attempt.response.data], [0, null]);
    assert.equal(endings(), 1);
  }
});

test("aborting ends the request immediately and reports only the abort", async (t) => {
  const { source, attempt, endings } = load(t);
  await source.last.answer();
  await source.last.send(PART);
  attempt.abort();
  attempt.abort();
  assert.equal(source.open, 0);
  await settled();
  assert.deepEqual(attempt.reported, ["abort"]);
  assert.equal(attempt.progress.length, 1);
  assert.equal(endings(), 1);
});

test("a load that is aborted by its progress callback ends there, also at the last step", async (t) => {
  for (const bytes of [1000, 2000]) {
    const { source, attempt } = load(t);
    const onprogress = ({ loaded }: DashProgress) => {
      if (loaded === bytes) attempt.abort();
    };
    Object.assign(attempt.request.customData, { onprogress });
    await source.last.answer({ headers: { "Content-Length": "2000" } });
    await source.last.send(PART, PART).catch(() => {});
    await source.last.end().catch(() => {});
    assert.deepEqual(attempt.reported, ["abort"]);
    assert.equal(source.open, 0);
    assert.equal(attempt.response.data, null);
  }
});

for (const comes of ["a part", "the end"]) {
  test(`a dropped load reports nothing more when ${comes} comes, although the source ignored the abort`, async (t) => {
    const source = new FakeSource();
    const deaf = new TransformStream<Uint8Array, Uint8Array>();
    const writer = deaf.writable.getWriter();
    t.mock.method(source, "fetch", async () => new Response(deaf.readable));
    const { attempt, loading, clock } = load(t, {}, source);
    await writer.write(PART);
    await writer.write(PART);
    await settled();
    assert.equal(attempt.progress.length, 1);
    loading.drop();
    clock.now += 500;
    if (comes === "a part") writer.write(PART).catch(() => {});
    writer.close().catch(() => {});
    await settled();
    assert.equal(attempt.progress.length, 1);
    assert.deepEqual(attempt.reported, []);
    assert.equal(attempt.response.data, null);
  });
}

test("a request that takes longer than dash.js allows reports a timeout and its end", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { source, attempt } = load(t, { timeout: 20_000 });
  await source.last.answer({ headers: { "Content-Length": "3000" } });
  await source.last.send(PART);
  t.mock.timers.tick(19_999);
  assert.equal(source.open, 1);
  t.mock.timers.tick(1);
  assert.equal(source.open, 0);
  assert.deepEqual(attempt.reported, ["timeout 1000/3000", "loadend"]);
  assert.equal(attempt.response.status, 0);
});

test("a load that ended in any way leaves no timer and no request", async (t) => {
  const timersOpen = watchTimers(t);
  const done = load(t, { timeout: 20_000 });
  assert.equal(timersOpen(), 1);
  await done.source.last.respond(PART);
  const failed = load(t, { timeout: 20_000 });
  await failed.source.last.fail(new TypeError());
  const aborted = load(t, { timeout: 20_000 });
  aborted.attempt.abort();
  const dropped = load(t, { timeout: 20_000 });
  dropped.loading.drop();
  dropped.loading.drop();
  assert.deepEqual([dropped.endings(), dropped.attempt.reported], [1, []]);
  assert.equal(timersOpen(), 0);
  for (const { source } of [done, failed, aborted, dropped]) assert.equal(source.open, 0);
});
