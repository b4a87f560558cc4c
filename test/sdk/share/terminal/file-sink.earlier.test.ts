import assert from "node:assert/strict";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parseContentId } from "#sdk/base/ids.ts";
import { createSigner, keyFingerprint } from "#sdk/platform/secure/keys.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { unlock } from "#sdk/share/transfer/key-check.ts";
import { encodeManifest, ShareManifest } from "#sdk/share/transfer/share-manifest.ts";
import { bytesFor, type Given, piecesOf, streamOf } from "../../../contracts/share-bytes.ts";
import { write, writeBytes } from "../../../contracts/share-sink.ts";
import { filesIn, plant } from "../../../support/cli/run-cli.ts";

/* A sender that starts again has a new link for the same files. */

const PIECE_BYTES = 1000;
const FIRST = "1".repeat(64);
const SECOND = "2".repeat(64);

const PHOTOS: readonly Given[] = [
  { path: "photos/a.jpg", bytes: bytesFor(1, 2500) },
  { path: "photos/b.jpg", bytes: bytesFor(2, 3000) },
  { path: "photos/c.jpg", bytes: bytesFor(3, 1700) },
];

/** Opens a sink and stores the manifest, as a receiver does. */
async function visit(folder: string, id: string, given: readonly Given[]): Promise<FileSink> {
  const stream = streamOf(given, PIECE_BYTES);
  const signer = await createSigner();
  const description = new ShareManifest(parseContentId(id), await keyFingerprint(signer.publicKey));
  await description.signListing(new FileStream(stream.files), signer);
  const sink = await FileSink.open(folder, id);
  const { keyCheck } = await unlock(undefined, { prove: async () => new Uint8Array(32) });
  await sink.writeManifest(Buffer.concat([keyCheck, encodeManifest(description) as Uint8Array]));
  await sink.open(stream);
  return sink;
}

async function writeAll(sink: FileSink, given: readonly Given[], from = 0, to?: number): Promise<void> {
  const pieces = piecesOf(given, PIECE_BYTES);
  for (let piece = from; piece < (to ?? pieces.length); piece++) await write(sink, pieces, piece);
}

test("parts of an earlier link are used, and those that are not needed are deleted", async (context) => {
  const folder = plant(context);
  const first = await visit(folder, FIRST, PHOTOS);
  await writeAll(first, PHOTOS, 0, 5);
  await first.close();
  // One file is gone at the sender, one is longer, and one is new.
  const now = [
    PHOTOS[0] as Given,
    { path: "photos/b.jpg", bytes: bytesFor(2, 3100) },
    { path: "photos/d.jpg", bytes: bytesFor(4, 900) },
  ];
  const second = await visit(folder, SECOND, now);
  const pieces = piecesOf(now, PIECE_BYTES);
  for (const piece of [0, 1, 2, 3, 4]) assert.deepEqual(await second.read(piece), pieces[piece], `${piece}`);
  await writeAll(second, now, 5);
  await second.finish();
  await second.close();
  assert.deepEqual(filesIn(folder), ["photos/a.jpg", "photos/b.jpg", "photos/d.jpg"]);
  for (const { path, bytes } of now) assert.ok(readFileSync(join(folder, path)).equals(bytes), path);
});

test("parts that another program is receiving are left alone", async (context) => {
  const folder = plant(context);
  const first = await visit(folder, FIRST, PHOTOS);
  await writeAll(first, PHOTOS, 0, 5);
  // Another process that exists as long as this test.
  writeFileSync(join(folder, `.rivulet-${FIRST.slice(0, 16)}.lock`), String(process.ppid));
  const second = await visit(folder, SECOND, PHOTOS);
  assert.equal(await second.read(0), undefined);
  await writeAll(second, PHOTOS);
  await writeAll(first, PHOTOS, 5);
  await Promise.all([first.finish(), second.finish()]);
  for (const sink of [first, second])
    for (const [file, { bytes }] of PHOTOS.entries())
      assert.ok(readFileSync(join(folder, sink.names()[file] as string)).equals(bytes));
  await second.close();
  await first.close();
});

test("only files that are in both shares are taken from an earlier one", async (context) => {
  const folder = plant(context);
  const letters: readonly Given[] = [
    { path: "letters/one.txt", bytes: bytesFor(7, 2000) },
    { path: "photos/a.jpg", bytes: bytesFor(1, 2500) },
  ];
  const first = await visit(folder, FIRST, letters);
  await writeAll(first, letters, 0, 4);
  await first.close();
  const second = await visit(folder, SECOND, PHOTOS);
  await writeAll(second, PHOTOS);
  await second.finish();
  await second.close();
  const again = await visit(folder, FIRST, letters);
  assert.deepEqual(await again.read(0), piecesOf(letters, PIECE_BYTES)[0]);
  await writeAll(again, letters);
  await again.finish();
  await again.close();
  for (const { path, bytes } of [...letters, ...PHOTOS])
    assert.ok(readFileSync(join(folder, path)).equals(bytes), path);
});

test("empty folders are created, and executable files stay executable", async (context) => {
  const folder = plant(context);
  const files = [
    { path: "p/run.sh", sizeBytes: 2, executable: true },
    { path: "p/read.me", sizeBytes: 1 },
    { path: "p/empty.sh", sizeBytes: 0, executable: true },
  ];
  const sink = await FileSink.open(folder, FIRST);
  await sink.open(new FileStream(files, PIECE_BYTES, ["p/uploads/new"]));
  await writeBytes(sink, 0, new Uint8Array(3));
  await sink.finish();
  await sink.close();
  const mayRun = files.map(({ path }) => (statSync(join(folder, path)).mode & 0o100) !== 0);
  assert.deepEqual(mayRun, process.platform === "win32" ? [false, false, false] : [true, false, true]);
  assert.ok(statSync(join(folder, "p/uploads/new")).isDirectory());
});

test("a shared file is never taken for saved progress", async (context) => {
  const folder = plant(context);
  const name = `.rivulet-${SECOND.slice(0, 16)}.parts`;
  const sink = await FileSink.open(folder, FIRST);
  await sink.open(new FileStream([{ path: name, sizeBytes: 1 }], PIECE_BYTES));
  await writeBytes(sink, 0, new Uint8Array(1));
  await sink.finish();
  await sink.close();
  assert.deepEqual(filesIn(folder), [`_${name}`]);
});
