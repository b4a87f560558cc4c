import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { planResponse } from "#sdk/client/response.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { PlayerResponder } from "#sdk/site/service-worker/player-responder.ts";
import { MAX_KEPT_BYTES, MAX_UNREAD_BYTES } from "#sdk/site/service-worker/read-ahead.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { bytesOf, resourceOf } from "../../../support/client/sample.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, openWorker, VIDEO } from "../../../support/site/worker-stage.ts";

const PIECE = 256 * KIB;
const FILM = bytesOf(12 * MIB);
const NEVER = new Promise(() => undefined);
const IDENTITY = {
  credentials: "include",
  referrer: "https://site.example/watch.html",
  referrerPolicy: "unsafe-url",
} as const;
const refusal = (status: number) => async () => new Response(null, { status });

/** A `<video>` on a page whose leader has peers. They have nothing until the test says so. */
async function openPlayer(t: TestContext, { film = FILM, url = VIDEO } = {}) {
  const { path: _, ...resource } = await resourceOf("video.bin", film, "video/mp4", PIECE);
  const listed = { ...(await listedOf(new Uint8Array(1))), ...resource };
  const { leaders, lead } = openWorker(t);
  const network = fakeNetwork(t, film);
  const planOf = (range: string | null) => planResponse(listed, range) ?? assert.fail();
  const fromPeers = async (_url: string, { headers }: RequestInit) => {
    const plan = planOf(new Headers(headers).get("range"));
    return new Response(film.slice(plan.range.start, plan.range.end), plan);
  };
  const page = lead("a", fromPeers, { availability: "none" });
  const heads = new OriginHeads();
  const origin = { bytes: 0 };
  const onRead = (bytes: number) => {
    origin.bytes += bytes;
  };
  const request = async (from = 0) => {
    const range = `bytes=${from}-`;
    const { response } = await new PlayerResponder({
      ...{ listed, leaders, heads, pageId: "a", isPlayer: true },
      request: new Request(url, { ...IDENTITY, headers: { range } }),
      range: planOf(range).range,
      keepAlive: { begin: () => () => undefined, passedThrough: () => undefined },
      loads: { meter: () => onRead },
    }).get();
    const reader = response.body?.getReader() ?? assert.fail();
    let at = from;
    /** Reads up to this byte, and compares. */
    const playTo = async (end = film.length, expected = film) => {
      while (at < end) {
        const { value = assert.fail(`It ends at ${at}.`) } = await reader.read();
        assert.ok(Buffer.from(value).equals(expected.subarray(at, at + value.length)), `at ${at}`);
        at += value.length;
      }
    };
    return { response, playTo, cancel: () => reader.cancel() };
  };
  /** A player whose first response was cancelled, far ahead of it. */
  const paused = async () => {
    const player = await request();
    await player.playTo(PIECE);
    await sleep(1000);
    return player;
  };
  return {
    ...{ network, page, origin, request, paused },
    fromOrigin: () => network.requests.map(({ range }) => range),
    identities: () => network.requests.map(({ identity }) => identity),
    isListed: () => heads.get(listed)?.isListed,
  };
}

for (const from of [0, 2 * PIECE + 1000])
  test(`if no peer has the file, a request from byte ${from} goes to the origin as it was made, and is seeded`, async (t) => {
    const { request, fromOrigin, page } = await openPlayer(t, { film: FILM.subarray(0, 6 * MIB) });
    const { response, playTo } = await request(from);
    await playTo();
    await page.flush();
    assert.equal(response.headers.get("content-range"), `bytes ${from}-${6 * MIB - 1}/${6 * MIB}`);
    assert.deepEqual(fromOrigin(), [`bytes=${from}-`]);
    const adopted = page.received.reduce(
      (sum, one) => sum + (one.type === "adopt" ? one.bytes.length : 0),
      0,
    );
    assert.equal(adopted, 6 * MIB - from);
  });

test("the origin gets no more than 8 MiB ahead of a paused player, and continues when that reads on", async (t) => {
  const { paused, origin, network, fromOrigin, identities } = await openPlayer(t);
  const { playTo } = await paused();
  const { bytes } = origin;
  assert.ok(bytes >= MAX_UNREAD_BYTES && bytes < MAX_UNREAD_BYTES + 3 * PIECE, `${bytes}`);
  assert.ok(network.requests[0]?.cancelled);
  await playTo();
  assert.deepEqual(fromOrigin(), ["bytes=0-", `bytes=${bytes - (bytes % PIECE)}-${FILM.length - 1}`]);
  assert.deepEqual(identities(), [IDENTITY, IDENTITY]);
});

test("a response for a URL that may expire is not cancelled for being ahead", async (t) => {
  const { paused, network } = await openPlayer(t, { url: `${VIDEO}?signature=a` });
  const { playTo } = await paused();
  network.answer = refusal(403);
  await playTo();
  assert.equal(network.requests.length, 1);
});

test("but no more than 64 MiB of it are kept in memory", async (t) => {
  const film = new Uint8Array(MAX_KEPT_BYTES + 4 * MIB);
  const { paused, origin } = await openPlayer(t, { film, url: `${VIDEO}?signature=a` });
  await paused();
  assert.ok(origin.bytes >= MAX_KEPT_BYTES && origin.bytes < MAX_KEPT_BYTES + 3 * PIECE, `${origin.bytes}`);
});

test("a player that cancels its request cancels the origin's", async (t) => {
  const { request, network } = await openPlayer(t);
  Object.assign(network, { waitsAt: MIB, resume: NEVER });
  const { playTo, cancel } = await request();
  await playTo(PIECE);
  await cancel();
  await sleep(5000);
  assert.deepEqual([network.requests.length, network.requests[0]?.cancelled], [1, true]);
});

test("a 503 for the continuation is retried", async (t) => {
  const { paused, network } = await openPlayer(t);
  const { playTo } = await paused();
  network.answer = refusal(503);
  setTimeout(() => (network.answer = undefined), 10_000);
  await playTo();
  assert.equal(network.requests.length, 6);
});

test("an origin that keeps refusing ends the response after 31 s", async (t) => {
  const { paused, network } = await openPlayer(t);
  const { playTo } = await paused();
  network.answer = refusal(503);
  const since = performance.now();
  await assert.rejects(playTo(), TypeError);
  assert.equal(Math.round((performance.now() - since) / 1000), 31);
});

test("peers that connect later finish what the origin refuses", async (t) => {
  const { paused, network, page } = await openPlayer(t);
  const { playTo } = await paused();
  network.answer = refusal(403);
  setTimeout(() => (page.availability = "all"), 2000);
  await playTo();
});

test("the origin sends the first MiB, and peers the rest, as it is played", async (t) => {
  const { request, network, page, fromOrigin } = await openPlayer(t);
  page.availability = "all";
  Object.assign(network, { waitsAt: MIB, resume: NEVER });
  const { playTo } = await request();
  await playTo(2 * MIB);
  await sleep(1000);
  assert.equal(page.asked.length, 1);
  await playTo();
  assert.deepEqual([fromOrigin(), network.requests[0]?.cancelled], [["bytes=0-"], true]);
});

test("after a seek to what peers have, the origin is asked for the first MiB alone, with the player's referrer and credentials", async (t) => {
  const { paused, request, page, fromOrigin, identities } = await openPlayer(t);
  await (await paused()).cancel();
  page.availability = "all";
  await (await request(5 * MIB + 1000)).playTo();
  assert.deepEqual(fromOrigin().slice(1), [`bytes=${5 * MIB + 1000}-${6 * MIB + PIECE - 1}`]);
  assert.deepEqual(identities(), [IDENTITY, IDENTITY]);
});

test("when the peers leave, one request gets the rest", async (t) => {
  const { request, network, page, fromOrigin } = await openPlayer(t);
  page.availability = "all";
  Object.assign(network, { waitsAt: MIB, resume: NEVER });
  const { playTo } = await request();
  await playTo(4 * MIB);
  page.reportPeers(false);
  network.waitsAt = Number.POSITIVE_INFINITY;
  await page.flush();
  await playTo();
  assert.deepEqual(fromOrigin(), ["bytes=0-", `bytes=${5 * MIB + PIECE}-${FILM.length - 1}`]);
});

test("another file of the same length is the origin's to its end, whatever peers have", async (t) => {
  const { request, network, page, isListed } = await openPlayer(t);
  const other = bytesOf(FILM.length, 9);
  Object.assign(network, { bytes: other, waitsAt: 2 * MIB, resume: sleep(1000) });
  page.availability = "all";
  await (await request()).playTo(FILM.length, other);
  assert.deepEqual([network.requests.length, page.asked, isListed()], [1, [], false]);
});

test("no byte of a file that was replaced follows those of the listed one", async (t) => {
  const { paused, network } = await openPlayer(t);
  const { playTo } = await paused();
  network.bytes = bytesOf(FILM.length, 9);
  await assert.rejects(playTo(), { name: "TypeError", message: /does not match/ });
});
