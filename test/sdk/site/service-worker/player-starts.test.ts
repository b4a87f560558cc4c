import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { planResponse } from "#sdk/client/responses/response.ts";
import { PlayerStarts } from "#sdk/site/service-worker/player-starts.ts";
import { Responder } from "#sdk/site/service-worker/responder.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { bytesOf, deferred, resourceOf } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, openWorker, VIDEO } from "../../../support/site/worker-stage.ts";

const PIECE = 256 * KIB;
const RANDOM = bytesOf(6 * PIECE);

/** An MP4 whose second box is this one. */
function mp4(box: string, size: number): Uint8Array {
  const bytes = Buffer.from(RANDOM);
  bytes.writeUInt32BE(24, 0);
  bytes.write("ftyp", 4);
  bytes.writeUInt32BE(size, 24);
  bytes.write(box, 28);
  return new Uint8Array(bytes);
}

/** A `<video>` on a page whose leader has peers with the whole file. */
async function openPlayer(t: TestContext, film: Uint8Array, { company = true } = {}) {
  const { path: _, ...resource } = await resourceOf("video.bin", film, "video/mp4", PIECE);
  const listed = { ...(await listedOf(new Uint8Array(1))), ...resource };
  const { leaders, lead } = openWorker(t);
  const network = fakeNetwork(t, film);
  const planOf = (range: string | null) => planResponse(listed, range) ?? assert.fail();
  const page = lead(
    "a",
    async (_url, { headers }) => {
      const plan = planOf(new Headers(headers).get("range"));
      return new Response(film.slice(plan.range.start, plan.range.end), plan);
    },
    { company },
  );
  const [heads, starts] = [new OriginHeads(), new PlayerStarts()];
  const request = async (from: number) => {
    const range = `bytes=${from}-`;
    const responder = new Responder({
      ...{ listed, leaders, heads, pageId: "a", isPlayer: true, start: starts.of("a", listed) },
      request: new Request(VIDEO, { headers: { range } }),
      range: planOf(range).range,
      keepAlive: { begin: () => () => undefined, passedThrough: () => undefined },
      loads: { meter: () => () => undefined },
    });
    return (await responder.get()).response;
  };
  /** Reads to the end of the file, as a player does. */
  const play = async (from: number) => {
    for (let at = from; at < film.length; ) {
      const bytes = await bytesIn(await request(at));
      assert.ok(Buffer.from(bytes).equals(film.subarray(at, at + bytes.length)));
      at += bytes.length;
    }
  };
  const adopted = async () => {
    await page.flush();
    return page.received.flatMap((one) => (one.type === "adopt" ? [[one.offset, one.bytes.length]] : []));
  };
  return {
    ...{ network, request, play, adopted },
    fromOrigin: () => network.requests.flatMap(({ range, etag }) => (etag ? [] : range)),
    isListed: () => heads.get(listed)?.isListed,
    fromPeers: () => page.asked.map(([, range]) => range),
  };
}

for (const from of [0, 2 * PIECE + 1000])
  test(`a player gets byte ${from} of a file with large pieces before the origin has sent a piece`, async (t) => {
    const { network, request } = await openPlayer(t, RANDOM);
    Object.assign(network, { waitsAt: 1, resume: deferred().promise });
    const reader = (await request(from)).body?.getReader() ?? assert.fail();
    assert.deepEqual((await reader.read()).value, RANDOM.slice(from, from + 10_000));
    assert.equal(network.requests.length, 1);
    await reader.cancel();
  });

/** A beginning that matches does not prove the rest. */
const PROBE = "bytes=0-0";

test("the origin sends an index in front and the first frames, and peers the rest", async (t) => {
  const { play, fromOrigin, fromPeers, adopted } = await openPlayer(t, mp4("moov", 1.75 * PIECE));
  await play(0);
  assert.deepEqual(fromOrigin(), [`bytes=0-${PIECE - 1}`, `bytes=${PIECE}-${3 * PIECE - 1}`, PROBE]);
  assert.deepEqual(fromPeers(), [`bytes=${3 * PIECE}-${6 * PIECE - 1}`]);
  assert.deepEqual(
    await adopted(),
    [0, 1, 2].map((piece) => [piece * PIECE, PIECE]),
  );
});

test("without an index in front, the origin sends one piece", async (t) => {
  const { play, fromOrigin } = await openPlayer(t, mp4("mdat", 5 * PIECE));
  await play(0);
  assert.deepEqual(fromOrigin(), [`bytes=0-${PIECE - 1}`, PROBE]);
});

test("after a seek the origin sends from the player's byte on, and the leader gets the part of that piece", async (t) => {
  const { play, fromOrigin, fromPeers, adopted } = await openPlayer(t, RANDOM);
  await play(PIECE + 1000);
  assert.deepEqual(fromOrigin(), [`bytes=${PIECE + 1000}-${3 * PIECE - 1}`, PROBE]);
  assert.deepEqual(fromPeers(), [`bytes=${3 * PIECE}-${6 * PIECE - 1}`]);
  assert.deepEqual(await adopted(), [
    [PIECE + 1000, PIECE - 1000],
    [2 * PIECE, PIECE],
  ]);
});

test("the leader gets what a player has read of a piece before it cancelled", async (t) => {
  const { request, adopted } = await openPlayer(t, RANDOM);
  const reader = (await request(0)).body?.getReader() ?? assert.fail();
  await reader.read();
  await reader.cancel();
  assert.deepEqual(await adopted(), [[0, 10_000]]);
});

test("a changed file's beginning is not continued with the listed one", async (t) => {
  const { network, request, fromPeers, isListed } = await openPlayer(t, RANDOM);
  network.bytes = RANDOM.map((byte) => byte ^ 1);
  const bytes = await bytesIn(await request(1000));
  assert.ok(Buffer.from(bytes).equals(network.bytes.subarray(1000, 2 * PIECE)));
  assert.deepEqual(fromPeers(), []);
  assert.equal(isListed(), false, "the router leaves its next requests to the origin");
});

test("without peers the origin gets the player's own request", async (t) => {
  const { play, fromOrigin } = await openPlayer(t, RANDOM, { company: false });
  await play(1000);
  assert.deepEqual(fromOrigin(), ["bytes=1000-"]);
});
