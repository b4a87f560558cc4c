import assert from "node:assert/strict";
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { link } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { moveNew } from "#sdk/share/terminal/new-files.ts";
import { fullTest } from "#test/support/full.ts";
import { bytesFor, type Given, piecesOf, streamOf } from "../../../contracts/share-bytes.ts";
import { write, writeBytes } from "../../../contracts/share-sink.ts";
import { filesIn, plant } from "../../../support/cli/run-cli.ts";

/* Other programs may put files into the target folder at any time. */

const PIECE_BYTES = 1000;

interface Share {
  readonly id: string;
  readonly given: readonly Given[];
  readonly stream: FileStream;
  readonly pieces: readonly Uint8Array[];
}

function shareOf(id: string, given: readonly Given[]): Share {
  return {
    id: id.repeat(64),
    given,
    stream: streamOf(given, PIECE_BYTES),
    pieces: piecesOf(given, PIECE_BYTES),
  };
}

/** Both albums have a photo.jpg and an empty file, and nothing else in common. */
function album(seed: number): Share {
  return shareOf(`${seed}`, [
    { path: `${seed}.txt`, bytes: bytesFor(seed + 10, 3000) },
    { path: "photo.jpg", bytes: bytesFor(seed, 5000) },
    { path: "void", bytes: bytesFor(0, 0) },
  ]);
}

const ONE = album(1);
const OTHER = album(2);

async function visit(folder: string, { id, stream }: Share): Promise<FileSink> {
  const sink = await FileSink.open(folder, id);
  await sink.open(stream);
  return sink;
}

async function writeFrom(sink: FileSink, { pieces }: Share, first: number, end = pieces.length) {
  for (let piece = first; piece < end; piece++) await write(sink, pieces, piece);
}

function assertRight(folder: string, sink: FileSink, { given }: Share): void {
  for (const [file, name] of sink.names().entries())
    assert.ok(readFileSync(join(folder, name)).equals(given[file]?.bytes as Uint8Array), name);
}

const BOTH = ["1.txt", "2.txt", "photo (2).jpg", "photo.jpg", "void", "void (2)"];

test("two shares that are received into one folder concurrently do not write into each other's files", async (context) => {
  const folder = plant(context);
  const one = await visit(folder, ONE);
  const other = await visit(folder, OTHER);
  for (const piece of ONE.pieces.keys()) {
    await write(one, ONE.pieces, piece);
    await write(other, OTHER.pieces, piece);
  }
  await Promise.all([one.finish(), other.finish()]);
  assertRight(folder, one, ONE);
  assertRight(folder, other, OTHER);
  assert.deepEqual(
    filesIn(folder).filter((name) => !name.endsWith(".lock")),
    BOTH,
  );
  await one.close();
  await other.close();
});

test("the files of a finished share stay when another one continues", async (context) => {
  const folder = plant(context);
  const one = await visit(folder, ONE);
  const other = await visit(folder, OTHER);
  await writeFrom(one, ONE, 0, 5);
  await writeFrom(other, OTHER, 0);
  await other.finish();
  await writeFrom(one, ONE, 5);
  await one.finish();
  assertRight(folder, one, ONE);
  assertRight(folder, other, OTHER);
  await one.close();
  await other.close();
});

test("the next visit does not take another share's part for its own, although it chose the name first", async (context) => {
  const folder = plant(context);
  const one = await visit(folder, ONE);
  // Its photo has not begun.
  await writeFrom(one, ONE, 0, 3);
  await one.close();
  const other = await visit(folder, OTHER);
  await writeFrom(other, OTHER, 0, 6);
  await other.close();
  const again = await visit(folder, ONE);
  await writeFrom(again, ONE, 3);
  await again.finish();
  const last = await visit(folder, OTHER);
  for (let piece = 0; piece < 6; piece++) assert.deepEqual(await last.read(piece), OTHER.pieces[piece]);
  await writeFrom(last, OTHER, 6);
  await last.finish();
  assertRight(folder, again, ONE);
  assertRight(folder, last, OTHER);
  await again.close();
  await last.close();
});

test("a part that somebody else creates later is left alone, and the new name is saved", async (context) => {
  const folder = plant(context);
  const sink = await visit(folder, ONE);
  const mine = "mine ".repeat(2000);
  writeFileSync(join(folder, "photo.jpg.part"), mine);
  writeFileSync(join(folder, "photo (2).jpg.part"), mine);
  await writeFrom(sink, ONE, 0, 5);
  await sink.close();
  const next = await visit(folder, ONE);
  assert.ok(existsSync(join(folder, "photo (3).jpg.part")));
  assert.deepEqual(await next.read(4), ONE.pieces[4]);
  await writeFrom(next, ONE, 5);
  await next.finish();
  await next.close();
  assertRight(folder, next, ONE);
  assert.deepEqual(filesIn(folder), ["1.txt", "photo (2).jpg.part", "photo.jpg", "photo.jpg.part", "void"]);
  for (const name of ["photo.jpg.part", "photo (2).jpg.part"])
    assert.equal(readFileSync(join(folder, name), "utf8"), mine);
});

test("a file with the name of a shared folder stays, and the folder gets a free name", async (context) => {
  const folder = plant(context, { photos: "a file", "letters/old": "a file" });
  const files = ["photos/a.jpg", "letters/old/b", "letters/c"].map((path) => ({ path, sizeBytes: 1 }));
  const stream = new FileStream(files, PIECE_BYTES, ["photos/new", "letters/old/new"]);
  const sink = await FileSink.open(folder, ONE.id);
  await sink.open(stream);
  await sink.close();
  const again = await FileSink.open(folder, ONE.id);
  await again.open(stream);
  await writeBytes(again, 0, new Uint8Array(3));
  await again.finish();
  await again.close();
  const names = ["photos (2)/a.jpg", "letters/old (2)/b", "letters/c"];
  assert.deepEqual(again.names(), names);
  assert.deepEqual(filesIn(folder), [...names, "letters/old", "photos"].sort());
  for (const empty of ["photos (2)/new", "letters/old (2)/new"])
    assert.ok(statSync(join(folder, empty)).isDirectory(), empty);
});

test("a folder with the name of a part is not taken for the part", async (context) => {
  const folder = plant(context);
  const sink = await visit(folder, ONE);
  mkdirSync(join(folder, "photo.jpg.part"));
  await writeFrom(sink, ONE, 0);
  await sink.finish();
  assert.equal(sink.names()[1], "photo.jpg");
  assertRight(folder, sink, ONE);
  await sink.close();
});

const LINKS = {
  with: link,
  without: () => Promise.reject(Object.assign(new Error("not permitted"), { code: "EPERM" })),
};

for (const [how, linkFile] of Object.entries(LINKS))
  test(`a file only gets a free name, on a disk ${how} hard links`, async (context) => {
    const folder = plant(context, { from: "ours", taken: "mine" });
    const [from, taken, free] = [join(folder, "from"), join(folder, "taken"), join(folder, "free")];
    assert.equal(await moveNew(from, taken, linkFile), false);
    assert.equal(readFileSync(taken, "utf8"), "mine");
    assert.equal(await moveNew(from, free, linkFile), true);
    assert.equal(readFileSync(free, "utf8"), "ours");
    assert.deepEqual(filesIn(folder), ["free", "taken"]);
    await assert.rejects(moveNew(from, `${free} 2`, linkFile), { code: "ENOENT" });
  });

/** All pieces are stored, but the files are not finished. */
async function whole(context: TestContext): Promise<{ readonly folder: string; readonly sink: FileSink }> {
  const folder = plant(context);
  const sink = await visit(folder, ONE);
  await writeFrom(sink, ONE, 0);
  return { folder, sink };
}

test("a part that needs another name in the end replaces no other part", async (context) => {
  const { folder, sink } = await whole(context);
  for (const name of ["photo.jpg", "photo (2).jpg.part"]) writeFileSync(join(folder, name), "mine");
  await sink.finish();
  await sink.close();
  assert.equal(sink.names()[1], "photo (2).jpg");
  assertRight(folder, sink, ONE);
  for (const name of ["photo.jpg", "photo (2).jpg.part"])
    assert.equal(readFileSync(join(folder, name), "utf8"), "mine");
});

test("a visit that ended while a file had both names leaves one file", async (context) => {
  const { folder, sink } = await whole(context);
  await sink.close();
  linkSync(join(folder, "photo.jpg.part"), join(folder, "photo.jpg"));
  const next = await visit(folder, ONE);
  await next.finish();
  await next.close();
  assertRight(folder, next, ONE);
  assert.deepEqual(filesIn(folder), ["1.txt", "photo.jpg", "void"]);
});

test("a part that was removed is an error at the end, and is received again at the next visit", async (context) => {
  const { folder, sink } = await whole(context);
  rmSync(join(folder, "photo.jpg.part"));
  await assert.rejects(sink.finish(), {
    code: "file-unwritable",
    message: /^"photo\.jpg\.part" was removed during the download\. Run this again/,
  });
  await sink.close();
  assert.ok(!existsSync(join(folder, "photo.jpg")));
  const next = await visit(folder, ONE);
  assert.equal(await next.read(5), undefined);
  await writeFrom(next, ONE, 3);
  await next.finish();
  await next.close();
  assertRight(folder, next, ONE);
});

test("finished files without dates are recognized at each visit until all are finished", async (context) => {
  const files = ONE.stream.files.map(({ path, sizeBytes }) => ({ path, sizeBytes }));
  const undated: Share = { ...ONE, stream: new FileStream(files, PIECE_BYTES) };
  const folder = plant(context);
  const first = await visit(folder, undated);
  await writeFrom(first, undated, 0);
  rmSync(join(folder, "photo.jpg.part"));
  await assert.rejects(first.finish());
  await first.close();
  // These names now belong to somebody else, so another one is chosen and saved.
  writeFileSync(join(folder, "photo.jpg"), "mine");
  mkdirSync(join(folder, "photo.jpg.part"));
  const next = await visit(folder, undated);
  await write(next, undated.pieces, 3);
  await next.close();
  const last = await visit(folder, undated);
  for (let piece = 0; piece < 4; piece++) assert.deepEqual(await last.read(piece), undated.pieces[piece]);
  await writeFrom(last, undated, 4);
  await last.finish();
  await last.close();
  assert.deepEqual(filesIn(folder), ["1.txt", "photo (2).jpg", "photo.jpg", "void"]);
  assertRight(folder, last, undated);
});

test("a part whose length somebody has changed is not finished", async (context) => {
  for (const length of [4999, 5001]) {
    const { folder, sink } = await whole(context);
    writeFileSync(join(folder, "photo.jpg.part"), new Uint8Array(length));
    await assert.rejects(sink.finish(), {
      code: "file-unwritable",
      message: /^"photo\.jpg\.part" was changed during the download\. Delete it and run this again/,
    });
    await sink.close();
    assert.ok(!existsSync(join(folder, "photo.jpg")));
  }
});

/** More files than stay open. */
const MANY = shareOf(
  "3",
  Array.from({ length: 100 }, (_, at) => ({ path: `${at}`, bytes: bytesFor(at, 1500) })),
);

test("a part that was removed is not created again without its earlier pieces", async (context) => {
  const folder = plant(context);
  const sink = await visit(folder, MANY);
  await write(sink, MANY.pieces, 0);
  // Other files are used until the first one is closed.
  await writeFrom(sink, MANY, 2);
  rmSync(join(folder, "0.part"));
  await assert.rejects(write(sink, MANY.pieces, 1), { code: "file-unwritable", message: /removed/ });
  assert.ok(!existsSync(join(folder, "0.part")));
  await sink.close();
});

fullTest("pieces can be read while files are finished, and no part is created again", async (context) => {
  for (let round = 0; round < 5; round++) {
    const folder = plant(context);
    const sink = await visit(folder, MANY);
    const { pieces } = MANY;
    await writeFrom(sink, MANY, 0);
    let isFinished = false;
    const reader = async (first: number) => {
      for (let piece = first; !isFinished; piece = (piece + 3) % pieces.length)
        assert.deepEqual(await sink.read(piece), pieces[piece]);
    };
    const readers = Promise.all(Array.from({ length: 8 }, (_, first) => reader(first)));
    await Promise.all([readers, sink.finish().finally(() => (isFinished = true))]);
    for (const piece of pieces.keys()) assert.deepEqual(await sink.read(piece), pieces[piece]);
    await sink.close();
    assert.deepEqual(filesIn(folder), MANY.given.map(({ path }) => path).sort());
    assertRight(folder, sink, MANY);
  }
});
