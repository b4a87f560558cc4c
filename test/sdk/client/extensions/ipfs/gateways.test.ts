import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { rawCid } from "#sdk/client/extensions/ipfs/blocks.ts";
import { checkGateways, type GatewayParts, Gateways } from "#sdk/client/extensions/ipfs/gateways.ts";
import { sha256 } from "#sdk/platform/node/peer-platform.ts";

const BLOCK = Uint8Array.of(1, 2, 3);

/** The gateway `first` answers as given, and `good` with the block. */
function stage(first: GatewayParts["fetch"], urls = ["first", "good"]) {
  const problems: string[] = [];
  const gateways = new Gateways({
    urls,
    fetch: async (url, init) => (url.startsWith("first") ? first(url, init) : new Response(BLOCK)),
    hasher: sha256,
    problem: ({ message }) => problems.push(message),
  });
  return { problems, block: async () => gateways.block(rawCid(await sha256(BLOCK))) };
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
