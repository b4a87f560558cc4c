import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { type CachedPart, readCache } from "#sdk/site/seeding/cache-reader.ts";
import { readThrough, sendParts, sendWhole } from "#sdk/site/seeding/remote-cache.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { waitFor } from "../../../support/wait-for.ts";

const url = "https://site.example/a.wav";

async function all(parts: AsyncIterable<CachedPart>): Promise<CachedPart[]> {
  const read = [];
  for await (const part of parts) read.push(part);
  return read;
}

test("the range that a page of an earlier release wants is a miss, without a request", async (t) => {
  const fetch = t.mock.method(globalThis, "fetch", async () => new Response("abc"));
  assert.deepEqual(await all(readCache({ url, range: { start: 0, end: MIB } })), []);
  assert.equal(fetch.mock.callCount(), 0);
});

for (const [headers, isPrivate] of [
  [{ "cache-control": "private, max-age=60" }, true],
  [{ vary: "Accept-Encoding, Authorization" }, true],
  [{ vary: "Cookie" }, true],
  [{ vary: "Accept, Accept-Encoding, Origin", "cache-control": 'no-cache, private="set-cookie"' }, false],
] as const)
  test(`a response with ${JSON.stringify(headers)} is ${isPrivate ? "private" : "public"}`, async (t) => {
    const fetch = t.mock.method(globalThis, "fetch", async () => new Response("abc", { headers }));
    const [head] = await all(readCache({ url }));
    assert.equal(head?.type === "head" && head.isPrivate, isPrivate);
    assert.equal(fetch.mock.calls[0]?.arguments[1]?.cache, "only-if-cached");
  });

/** A Service Worker that replies with `send`, from a file of three bytes. */
function worker(send: typeof sendParts, isPrivate = false) {
  const state = { readBytes: 0, isOver: false };
  async function* parts(): AsyncGenerator<CachedPart> {
    try {
      yield { type: "head", isPrivate, date: 0, ageMs: 0 };
      while (state.readBytes < 3) yield { type: "bytes", offset: state.readBytes++, bytes: Uint8Array.of(7) };
    } finally {
      state.isOver = true;
    }
  }
  const postMessage = (_: unknown, ports: unknown) => void send(parts(), (ports as [MessagePort])[0]);
  return { state, read: () => readThrough({ postMessage }, { url }) };
}

test("the Service Worker reads no further than the page has asked, and stops with it", async () => {
  const { state, read } = worker(sendParts);
  for await (const { type } of read()) if (type === "bytes") break;
  await waitFor(() => state.isOver);
  assert.equal(state.readBytes, 1);
  assert.equal((await all(worker(sendParts).read())).length, 4);
});

for (const [chunks, messages] of [
  [3, 1],
  [9, 3],
] as const)
  test(`a cached file of ${chunks} chunks reaches the page in ${messages} messages`, async (t) => {
    useVirtualTime(t);
    const sent = Array.from({ length: chunks }, (_, at) => new Uint8Array(MIB / 16).fill(at));
    const unread = [...sent];
    const body = new ReadableStream({ pull: (to) => (unread[0] ? to.enqueue(unread.shift()) : to.close()) });
    t.mock.method(globalThis, "fetch", async () => new Response(body));
    let posted = { callCount: () => 0 };
    const postMessage = ({ inBatches }: { inBatches: boolean }, ports: unknown) => {
      const [port] = ports as [MessagePort];
      posted = t.mock.method(port, "postMessage").mock;
      void sendParts(readCache({ url }), port, inBatches);
    };
    const file = Buffer.alloc((chunks * MIB) / 16);
    for (const part of await all(readThrough({ postMessage }, { url })))
      if (part.type === "bytes") file.set(part.bytes, part.offset);
    assert.ok(file.equals(Buffer.concat(sent)));
    assert.equal(posted.callCount(), messages);
  });

test("earlier releases exchange the whole file, unless it is private", async () => {
  const [, whole] = await all(worker(sendWhole).read());
  assert.deepEqual(whole, { type: "bytes", offset: 0, bytes: Uint8Array.of(7, 7, 7) });
  assert.deepEqual(await all(worker(sendWhole, true).read()), []);
});
