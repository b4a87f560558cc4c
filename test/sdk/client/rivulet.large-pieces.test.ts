import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import type { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { bytesOf, resourceOf } from "../../support/client/sample.ts";
import { bytesIn, peersHave } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

/* A player with byte ranges of one file whose pieces have 1 MiB, as those of a file above 1 GiB. */

const FILM = bytesOf(3 * MIB + 5);
const MANIFEST = formatManifest({
  base: undefined,
  resources: [await resourceOf("film.mp4", FILM, "video/mp4", MIB)],
});
const LATER_MS = 60_000;

async function openFilm(t: TestContext) {
  const { origin, visit } = await openVirtualSite(t);
  origin.files.set("/film.mp4", FILM);
  origin.files.set("/rivulet.json", new TextEncoder().encode(MANIFEST));
  const viewer = async () => {
    const { rivulet } = visit({ options: { patienceMs: 0 } });
    await rivulet.ready;
    return rivulet;
  };
  return { origin, viewer, ranges: () => origin.log.downloads("/film.mp4").map(({ range }) => range) };
}

async function load(
  rivulet: TestRivulet,
  [start, end]: readonly [number, number],
  dueInMs = 0,
): Promise<Uint8Array> {
  const headers = { range: `bytes=${start}-${end - 1}` };
  return bytesIn(await rivulet.fetch("/film.mp4", { headers, playback: { dueInMs } }));
}

async function plays(rivulet: TestRivulet, range: readonly [number, number], dueInMs = 0): Promise<void> {
  assert.ok(Buffer.from(await load(rivulet, range, dueInMs)).equals(FILM.subarray(...range)));
}

const hasPiece = (rivulet: TestRivulet, piece: number) =>
  peersHave(rivulet, "/film.mp4", piece * MIB, piece * MIB + 1);

test("at startup the origin sends only the initialization section, the index and the first segment", async (t) => {
  const { origin, viewer, ranges } = await openFilm(t);
  const rivulet = await viewer();
  for (const range of [
    [0, 800],
    [800, 9000],
    [9000, 300_000],
  ] as const)
    await plays(rivulet, range);
  assert.deepEqual(ranges(), ["bytes=0-799", "bytes=800-8999", "bytes=9000-299999"]);

  await plays(rivulet, [300_000, 600_000], LATER_MS);
  await hasPiece(rivulet, 0);
  await waitFor(() => origin.log.requests("/film.mp4").every(({ closed }) => closed));
  assert.equal(origin.log.bytes("/film.mp4"), MIB, "the piece is complete, and no byte of it came twice");
  await plays(rivulet, [0, 800]);
  assert.equal(ranges().length, 4, "what the store has is not requested again");
});

test("a peer that has the pieces does not delay the start, and serves what is due later", async (t) => {
  const { origin, viewer, ranges } = await openFilm(t);
  await bytesIn(await (await viewer()).fetch("/film.mp4"));
  const second = await viewer();
  await hasPiece(second, 2);
  origin.log.reset();
  await plays(second, [0, 800]);
  await plays(second, [MIB + 5, MIB + 300_000], LATER_MS);
  assert.deepEqual(
    [ranges(), second.stats.peerBytes > 0],
    [["bytes=0-799", `bytes=${MIB + 5}-${MIB + 5}`], true],
  );
});

test("after a seek the origin begins at the player's byte, and sends no byte twice", async (t) => {
  const { viewer, ranges } = await openFilm(t);
  const rivulet = await viewer();
  const [a, b, c, d] = [MIB + 500_000, MIB + 800_000, 2 * MIB + 50_000, 2 * MIB + 350_000];
  await plays(rivulet, [a, b]);
  await plays(rivulet, [b, c], LATER_MS);
  await plays(rivulet, [c, d], LATER_MS);
  assert.deepEqual(ranges(), [`bytes=${a}-${b - 1}`, `bytes=${b}-${c - 1}`, `bytes=${c}-${3 * MIB - 1}`]);
  await hasPiece(rivulet, 2);
});

test("a file that changes between two ranges is not mixed in a response, and is not seeded", async (t) => {
  const { origin, viewer } = await openFilm(t);
  const rivulet = await viewer();
  await plays(rivulet, [0, 9000]);
  const changed = FILM.map((byte) => byte ^ 1);
  origin.files.set("/film.mp4", changed);
  const bytes = await load(rivulet, [8000, 300_000], LATER_MS);
  assert.ok(Buffer.from(bytes).equals(changed.subarray(8000, 300_000)));
  assert.deepEqual(rivulet.client.had(), []);
});

test("a piece is still completed when the origin begins to ignore ranges", async (t) => {
  const { origin, viewer } = await openFilm(t);
  const rivulet = await viewer();
  await plays(rivulet, [0, 9000]);
  origin.faults.set("/film.mp4", { ignoreRange: true });
  await plays(rivulet, [9000, 300_000], LATER_MS);
  await hasPiece(rivulet, 0);
});
