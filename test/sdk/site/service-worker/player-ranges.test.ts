import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { planResponse } from "#sdk/client/responses/response.ts";
import { PlayerRanges } from "#sdk/site/service-worker/player-ranges.ts";
import { Responder } from "#sdk/site/service-worker/responder.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { bytesOf, deferred, resourceOf } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, openWorker, VIDEO } from "../../../support/site/worker-stage.ts";

const PIECE = 1 * MIB;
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
  const [heads, playerRanges] = [new OriginHeads(), new PlayerRanges()];
  const request = async (from: number) => {
    const range = `bytes=${from}-`;
    const responder = new Responder({
      ...{ listed, leaders, heads, pageId: "a", isPlayer: true, playerRanges },
      request: new Request(VIDEO, { headers: { range } }),
      range: planOf(range).range,
      keepAlive: { begin: () => () => undefined, passedThrough: () => undefined },
      loads: { meter: () => () => undefined },
    });
    const { response } = await responder.get();
    playerRanges.responds(response);
    return response;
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

test("without peers the origin gets a request for each next part, so that it sends no more than is played", async (t) => {
  const { play, fromOrigin } = await openPlayer(t, RANDOM, { company: false });
  await play(1000);
  assert.deepEqual(fromOrigin(), [`bytes=1000-${2 * PIECE - 1}`, `bytes=${2 * PIECE}-${6 * PIECE - 1}`]);
});

function part(
  start: number,
  end: number,
  headers: Record<string, string> = {},
  sizeBytes = 9 * MIB,
): Response {
  const range = { "content-range": `bytes ${start}-${end - 1}/${sizeBytes}` };
  return new Response("", { status: 206, headers: { ...range, ...headers } });
}

test("before the manifest is known, a player gets 1 MiB at the start and after a seek, and else 2 MiB", () => {
  const ranges = new PlayerRanges();
  const next = (start: number) => {
    const { end } = ranges.cut({ start, end: Number.POSITIVE_INFINITY });
    ranges.responds(part(start, end));
    return end;
  };
  assert.deepEqual([0, MIB, 5 * MIB + 1].map(next), [MIB, 3 * MIB, 6 * MIB + 256 * KIB]);
});

test("a player is not given the next part of a file that was replaced since it began", () => {
  const at = (minute: number) => new Date(Date.UTC(2026, 0, 1, 0, minute)).toUTCString();
  const continuing = (response: Response) => () => {
    const ranges = new PlayerRanges();
    ranges.responds(part(0, MIB, { date: at(30), "last-modified": at(10) }));
    ranges.responds(response);
  };
  assert.throws(continuing(part(MIB, 3 * MIB, { "last-modified": at(31) })), TypeError);
  assert.throws(continuing(part(MIB, 3 * MIB, { "last-modified": at(10) }, 8 * MIB)), TypeError);
  assert.doesNotThrow(continuing(part(MIB, 3 * MIB, { "last-modified": at(11) })), "another machine's copy");
  assert.doesNotThrow(continuing(part(0, MIB, { "last-modified": at(31) })), "the player begins again");
});

test("a part may wait until the origin alone would have got to it", (t) => {
  const now = t.mock.method(performance, "now", () => 1000);
  const ranges = new PlayerRanges();
  for (const start of [0, 3 * MIB]) ranges.responds(part(start, start + 3 * MIB));
  now.mock.mockImplementation(() => 3000);
  const leadMs = (start: number, bytesPerSecond: number) =>
    ranges.leadMs({ start, end: 9 * MIB }, bytesPerSecond);
  assert.deepEqual([leadMs(6 * MIB, MIB), leadMs(6 * MIB, 4 * MIB), leadMs(7 * MIB, MIB)], [4000, 0, 0]);
});
