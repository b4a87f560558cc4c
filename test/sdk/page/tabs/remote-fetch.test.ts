import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import type { RemoteFetchRequest } from "#sdk/page/tabs/messages.ts";
import { type FetchListed, RemoteFetchClient, RemoteFetchServer } from "#sdk/page/tabs/remote-fetch.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { deferred, settled } from "../../../support/client/sample.ts";
import {
  bodyOfChunks,
  bytesOfResponse,
  callRelay,
  channelRelay,
  PATIENT_MS,
  REQUEST,
  responseOf,
  URL_A,
} from "../../../support/site/relay.ts";

const chunk = (...bytes: number[]) => Uint8Array.from(bytes);
const answer = (body: ReadableStream<Uint8Array> | null, init?: ResponseInit) => async () =>
  new Response(body, init);

/** Endless chunks of this size. */
function* endless(bytes: number): Generator<Uint8Array> {
  for (;;) yield new Uint8Array(bytes);
}

for (const [what, relayOf] of [
  ["direct calls", (_t, fetch) => callRelay(fetch)],
  ["a MessageChannel", channelRelay],
] as const satisfies readonly [string, typeof channelRelay][]) {
  test(`over ${what} a response has its status, its headers and its bytes in order`, async (t) => {
    const { body } = bodyOfChunks([chunk(1, 2), chunk(3), chunk(4, 5)]);
    const headers = { "content-range": "bytes 10-14/20", etag: '"x"' };
    const { client, sent } = relayOf(t, answer(body, { status: 206, headers }));
    const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
    assert.equal(got.status, 206);
    assert.deepEqual(Object.fromEntries(got.headers), headers);
    assert.deepEqual(await bytesOfResponse(got), [1, 2, 3, 4, 5]);
    assert.equal(await got.read(), undefined);
    assert.deepEqual(
      sent.map(({ type }) => type),
      ["taken", "head", "bytes", "bytes", "bytes", "end"],
    );
    assert.equal(client.pendingCount, 0);
  });

  test(`over ${what} no more than there is room for is on its way, and reading makes room`, async (t) => {
    const { client, asked, sentBytes } = relayOf(t, answer(bodyOfChunks(endless(64 * KIB)).body));
    const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
    // By then everything is sent that can be.
    for (let turn = 0; turn < 40; turn++) await settled();
    assert.equal(sentBytes(), 2 * MIB);
    for (let read = 0; read < 3; read++) await got.read();
    for (let turn = 0; turn < 10; turn++) await settled();
    assert.equal(sentBytes(), 2 * MIB, "less than a portion was read");
    await got.read();
    for (let turn = 0; turn < 10; turn++) await settled();
    assert.equal(sentBytes(), 2 * MIB + 256 * KIB);
    assert.deepEqual(asked.at(-1), { type: "more", id: 1, bytes: 256 * KIB });
    got.cancel();
  });

  test(`over ${what} a cancelled response is read no further`, async (t) => {
    const source = bodyOfChunks(endless(512 * KIB));
    const { client, sentBytes } = relayOf(t, answer(source.body));
    const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
    for (let turn = 0; turn < 10; turn++) await settled();
    got.cancel();
    for (let turn = 0; turn < 10; turn++) await settled();
    assert.equal(source.cancelled, true);
    assert.equal(sentBytes(), 2 * MIB);
    assert.equal(client.pendingCount, 0);
    got.cancel();
  });
}

test("an empty body is a response too", async () => {
  const { client } = callRelay(answer(null, { status: 416 }));
  const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
  assert.equal(got.status, 416);
  assert.equal(await got.read(), undefined);
});

test("the leader is asked for the URL, the range and what the player knows, and can be told to stop", async () => {
  const asked: Parameters<FetchListed>[] = [];
  const { client } = callRelay(async (...question) => {
    asked.push(question);
    return new Response(bodyOfChunks(endless(MIB)).body);
  });
  const playback = { dueInMs: 700 };
  const got = await responseOf(client.fetch({ url: URL_A, range: "bytes=5-", playback }, PATIENT_MS));
  await responseOf(client.fetch(REQUEST, PATIENT_MS));
  const [[url, init], [, plain]] = asked as [Parameters<FetchListed>, Parameters<FetchListed>];
  assert.equal(url, URL_A);
  assert.deepEqual(new Headers(init.headers).get("range"), "bytes=5-");
  assert.deepEqual(init.playback, playback);
  assert.deepEqual([new Headers(plain.headers).get("range"), plain.playback], [null, undefined]);
  assert.equal(init.signal?.aborted, false);
  got.cancel();
  assert.deepEqual([init.signal?.aborted, plain.signal?.aborted], [true, false]);
  client.close();
});

test("a view of a larger buffer is sent as a copy, and a buffer of its own is given away", async (t) => {
  const larger = Uint8Array.from({ length: 8 }, (_, at) => at);
  const own = chunk(9);
  const { client } = channelRelay(t, answer(bodyOfChunks([larger.subarray(2, 4), own]).body));
  assert.deepEqual(await bytesOfResponse(await responseOf(client.fetch(REQUEST, PATIENT_MS))), [2, 3, 9]);
  assert.deepEqual([larger.byteLength, own.byteLength], [8, 0]);
});

test("what the leader refuses, or cannot fetch, has no response", async () => {
  const refusing = callRelay(async () => undefined);
  assert.equal(await refusing.client.fetch(REQUEST, PATIENT_MS), undefined);
  const failing = callRelay(() => Promise.reject(new TypeError("The line is down.")));
  assert.equal(await failing.client.fetch(REQUEST, PATIENT_MS), undefined);
  assert.deepEqual([refusing.client.pendingCount, failing.client.pendingCount], [0, 0]);
});

test("a leader that does not take the question in time is asked no more", async () => {
  const asked: RemoteFetchRequest[] = [];
  const client = new RemoteFetchClient({ post: (message) => void asked.push(message) });
  assert.equal(await client.fetch(REQUEST, 1), undefined);
  assert.deepEqual(
    asked.map(({ type, id }) => [type, id]),
    [
      ["ask", 1],
      ["cancel", 1],
    ],
  );
  // The leader gets to it in the end.
  client.receive({ type: "taken", id: 1 });
  client.receive({ type: "head", id: 1, status: 200, headers: [] });
  assert.equal(client.pendingCount, 0);
});

test("a leader that has taken the question may take its time for as long as it is awake", async (t) => {
  useVirtualTime(t);
  const late = deferred<Response>();
  const { client, server, asked } = callRelay(() => late.promise);
  const asking = client.fetch(REQUEST, 5);
  while (asked.length < 5) await new Promise((resolve) => setTimeout(resolve, 1));
  late.resolve(new Response(bodyOfChunks(endless(MIB)).body));
  const got = await responseOf(asking);
  assert.equal(got.status, 200);
  got.cancel();
  server.close();
});

test("a leader that freezes before the headers gives no response, and one that freezes mid-body fails it", async (t) => {
  useVirtualTime(t);
  let isAwake = true;
  const server = new RemoteFetchServer(
    { post: (message) => (isAwake ? client.receive(message) : undefined) },
    async (url) =>
      url === URL_A ? new Promise(() => undefined) : new Response(bodyOfChunks(endless(MIB)).body),
  );
  const silent: number[] = [];
  const client: RemoteFetchClient = new RemoteFetchClient(
    { post: (message) => server.receive(message) },
    () => silent.push(client.pendingCount),
  );
  const asking = client.fetch(REQUEST, 20);
  const got = await responseOf(client.fetch({ url: `${URL_A}?b`, range: null }, 20));
  isAwake = false;
  assert.equal(await asking, undefined);
  const reading = async () => {
    while (await got.read());
  };
  await assert.rejects(reading(), /stopped responding/);
  assert.deepEqual(silent, [0]);
  server.close();
});

test("when the leader closes before it responds, it is reported as gone", async () => {
  const { client } = callRelay(() => new Promise(() => undefined));
  const asking = client.fetch(REQUEST, PATIENT_MS);
  client.close();
  assert.equal(await asking, "gone");
});

test("when the leader closes mid-body, the received bytes can be read, and then the response fails", async () => {
  const { body } = bodyOfChunks(endless(MIB));
  const { client } = callRelay(answer(body));
  const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
  await settled();
  const waiting = (async () => {
    await got.read();
    await got.read();
    return got.read();
  })();
  client.close();
  await assert.rejects(waiting, /The leader tab is gone/);
});

test("a response that fails mid-body carries the error", async () => {
  const { body } = bodyOfChunks([chunk(1, 2)], new TypeError("The line broke."));
  const { client } = callRelay(answer(body));
  const got = await responseOf(client.fetch(REQUEST, PATIENT_MS));
  assert.deepEqual(await got.read(), chunk(1, 2));
  await assert.rejects(got.read(), /TypeError: The line broke\./);
});

test("a closing leader aborts all its responses, and sends nothing more for them", async () => {
  const sources = [bodyOfChunks(endless(MIB)), bodyOfChunks(endless(MIB))];
  const late = deferred<Response>();
  const bodies = sources.values();
  const { client, server, sent } = callRelay(() => {
    const { value } = bodies.next();
    return value ? Promise.resolve(new Response(value.body)) : late.promise;
  });
  for (let i = 0; i < 3; i++) void client.fetch(REQUEST, PATIENT_MS);
  await settled();
  server.close();
  late.resolve(new Response(bodyOfChunks([chunk(1)]).body));
  await settled();
  assert.deepEqual(
    sources.map(({ cancelled }) => cancelled),
    [true, true],
  );
  assert.ok(sent.every(({ type }) => type !== "end" && type !== "failed"));
  client.close();
});

test("interleaved responses do not mix", async (t) => {
  const { client } = channelRelay(t, async (url) => {
    const digit = Number(url.at(-1));
    return new Response(bodyOfChunks([chunk(digit), chunk(digit, digit)]).body);
  });
  const all = [1, 2, 3].map(async (digit) =>
    bytesOfResponse(await responseOf(client.fetch({ url: `${URL_A}?${digit}`, range: null }, PATIENT_MS))),
  );
  assert.deepEqual(await Promise.all(all), [
    [1, 1, 1],
    [2, 2, 2],
    [3, 3, 3],
  ]);
});
