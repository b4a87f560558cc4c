import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { TakenNames } from "#sdk/share/terminal/file-names.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { localPath } from "#sdk/share/terminal/local-paths.ts";
import { bytesFor, piecesOf, streamOf } from "../../../contracts/share-bytes.ts";
import { write } from "../../../contracts/share-sink.ts";
import { filesIn, plant } from "../../../support/cli/run-cli.ts";

const ID = "0123456789abcdef".repeat(4);
const PIECE_BYTES = 1000;
const here = (path: string) => localPath(path, "linux");

test("only a name that is too long is cut: before its extension, between two characters", () => {
  for (const [path, expected] of [
    ["n".repeat(255), "n".repeat(255)],
    ["n".repeat(256), "n".repeat(255)],
    [`${"n".repeat(252)}.txt`, `${"n".repeat(251)}.txt`],
    // Characters of three and four bytes.
    [`${"語".repeat(86)}.txt`, `${"語".repeat(83)}.txt`],
    [`a${"😀".repeat(70)}`, `a${"😀".repeat(63)}`],
    // These have no extension.
    [`.${"n".repeat(300)}`, `.${"n".repeat(254)}`],
    [`a.${"n".repeat(300)}`, `a.${"n".repeat(253)}`],
    [`${"語".repeat(86)}/${"f".repeat(300)}.d/a`, `${"語".repeat(85)}/${"f".repeat(253)}.d/a`],
  ] as const)
    assert.equal(here(path), expected);
  for (const platform of ["win32", "darwin"] as const)
    assert.equal(localPath("語".repeat(256), platform), "語".repeat(255));
});

test("a long name makes room for a number and the suffix of its part", () => {
  const taken = new TakenNames("linux");
  const path = `${"n".repeat(250)}.jpeg`;
  const names = Array.from({ length: 10 }, () => taken.take(path));
  assert.deepEqual([names[0], names[9]], [path, `${"n".repeat(245)} (10).jpeg`]);
  assert.deepEqual(
    [taken.takeStem(path), taken.takeStem(path)],
    [`${"n".repeat(245)}.jpeg`, `${"n".repeat(241)} (2).jpeg`],
  );
});

test("a name that was shortened does not end in a dot on Windows", () => {
  assert.equal(localPath(`${"n".repeat(254)}.${"x".repeat(40)}`, "win32"), `${"n".repeat(254)}_`);
});

test("files whose long names only differ at the end are received, and found at the next visit", async (context) => {
  const given = ["a.txt", "b.txt", "c.txt"].map((ending, seed) => ({
    path: `${"d".repeat(300)}/${"n".repeat(260)}${ending}`,
    bytes: bytesFor(seed + 1, 1500),
  }));
  const [stream, pieces] = [streamOf(given, PIECE_BYTES), piecesOf(given, PIECE_BYTES)];
  const folder = plant(context);
  const first = await FileSink.open(folder, ID);
  await first.open(stream);
  for (let piece = 0; piece < 4; piece++) await write(first, pieces, piece);
  await first.close();
  const next = await FileSink.open(folder, ID);
  assert.equal(await next.open(stream), 4);
  for (let piece = 0; piece < 4; piece++) assert.deepEqual(await next.read(piece), pieces[piece]);
  for (let piece = 4; piece < pieces.length; piece++) await write(next, pieces, piece);
  await next.finish();
  await next.close();
  const name = (length: number) => `${"d".repeat(255)}/${"n".repeat(length)}`;
  assert.deepEqual(next.names(), [`${name(251)}.txt`, `${name(247)} (2).txt`, `${name(247)} (3).txt`]);
  for (const [file, path] of next.names().entries())
    assert.ok(readFileSync(join(folder, path)).equals(given[file]?.bytes as Uint8Array));
});

test("a part does not get the name of a folder that other files need", async (context) => {
  const given = ["x", "x.part/b/c"].map((path, seed) => ({ path, bytes: bytesFor(seed + 1, 1500) }));
  const pieces = piecesOf(given, PIECE_BYTES);
  const folder = plant(context);
  const sink = await FileSink.open(folder, ID);
  await sink.open(streamOf(given, PIECE_BYTES));
  for (const piece of pieces.keys()) await write(sink, pieces, piece);
  await sink.finish();
  await sink.close();
  assert.deepEqual(filesIn(folder), ["x", "x.part/b/c"]);
});
