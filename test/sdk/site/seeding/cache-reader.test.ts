import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { minute } from "#sdk/base/time.ts";
import { type CachedPart, PART_BYTES, readCache } from "#sdk/site/seeding/cache-reader.ts";
import { readThrough, sendParts, sendWhole } from "#sdk/site/seeding/remote-cache.ts";
import { nextMessage } from "#sdk/site/service-worker-call.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { waitFor } from "../../../support/wait-for.ts";

const url = "https://site.example/a.wav";

async function all(parts: AsyncIterable<CachedPart>): Promise<CachedPart[]> {
  const read = [];
  for await (const part of parts) read.push(part);
  return read;
}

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

async function* threeParts(
  state: { readParts: number; isOver: boolean },
  isPrivate = false,
): AsyncGenerator<CachedPart> {
  try {
    yield { type: "head", isPrivate, date: 0, ageMs: 0 };
    while (state.readParts < 3)
      yield {
        type: "bytes",
        offset: state.readParts++ * PART_BYTES,
        bytes: new Uint8Array(PART_BYTES).fill(7),
      };
  } finally {
    state.isOver = true;
  }
}

/** A Service Worker with a file of three parts. */
function worker() {
  const state = { readParts: 0, isOver: false };
  const postMessage = (_: unknown, ports: unknown) =>
    void sendParts(threeParts(state), (ports as [MessagePort])[0]);
  return { state, read: () => readThrough({ postMessage }, { url }) };
}

test("the Service Worker reads no further than the page has asked, and stops with it", async () => {
  const { state, read } = worker();
  for await (const { type } of read()) if (type === "bytes") break;
  await waitFor(() => state.isOver);
  assert.equal(state.readParts, 1);
  assert.equal((await all(worker().read())).length, 4);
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
    const postMessage = (_: unknown, ports: unknown) => {
      const [port] = ports as [MessagePort];
      posted = t.mock.method(port, "postMessage").mock;
      void sendParts(readCache({ url }), port);
    };
    const file = Buffer.alloc((chunks * MIB) / 16);
    for (const part of await all(readThrough({ postMessage }, { url })))
      if (part.type === "bytes") file.set(part.bytes, part.offset);
    assert.ok(file.equals(Buffer.concat(sent)));
    assert.equal(posted.callCount(), messages);
  });

test("prefetching gets the whole file, unless it is private", async () => {
  const read = async (isPrivate: boolean) => {
    const { port1, port2 } = new MessageChannel();
    await sendWhole(threeParts({ readParts: 0, isOver: false }, isPrivate), port2);
    const whole = await nextMessage<ArrayBuffer | null>(port1, minute);
    port1.close();
    return whole && new Uint8Array(whole);
  };
  assert.deepEqual([await read(false), await read(true)], [new Uint8Array(3 * PART_BYTES).fill(7), null]);
});
