import assert from "node:assert/strict";
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, it, type TestContext, test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import type { FileStream } from "#sdk/share/format/file-stream.ts";
import { TakenNames } from "#sdk/share/terminal/file-names.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { checkFreeSpace } from "#sdk/share/terminal/free-space.ts";
import { localPath } from "#sdk/share/terminal/local-paths.ts";
import {
  bytesFor,
  CROSSING,
  type Given,
  MODIFIED_AT,
  piecesOf,
  streamOf,
} from "../../../contracts/share-bytes.ts";
import { describeShareSink, write, writeBytes } from "../../../contracts/share-sink.ts";
import { filesIn, plant } from "../../../support/cli/run-cli.ts";
import { fullTest } from "../../../support/full.ts";

const ID = "0123456789abcdef".repeat(4);
const PIECE_BYTES = 1000;
const stream = streamOf(CROSSING, PIECE_BYTES);
const pieces = piecesOf(CROSSING, PIECE_BYTES);

const made: string[] = [];
after(() => {
  for (const folder of made) rmSync(folder, { recursive: true, force: true });
});

describeShareSink("a folder as a sink", {
  describe: (name, define) => void describe(name, define),
  it: (name, run) => void it(name, run),
  // A finished share leaves no saved progress; the tests below cover what an unfinished one leaves.
  isKept: false,
  hasRemove: false,
  async place() {
    const folder = mkdtempSync(join(tmpdir(), "rivulet-sink-"));
    made.push(folder);
    return () => FileSink.open(folder, ID);
  },
});

async function received(folder: string, from: readonly number[], given = stream): Promise<FileSink> {
  const sink = await FileSink.open(folder, ID);
  await sink.open(given);
  for (const piece of from) await write(sink, pieces, piece);
  return sink;
}

function assertWhole(folder: string, given: readonly Given[] = CROSSING): void {
  for (const { path, bytes } of given) assert.ok(readFileSync(join(folder, path)).equals(bytes), path);
}

const ALL = pieces.map((_, piece) => piece);

test("files get their names and dates once all are complete, and no other file is left", async (context) => {
  const folder = plant(context);
  const sink = await received(folder, ALL);
  await sink.writeManifest(bytesFor(1, 100));
  assert.ok(filesIn(folder).includes("trip/one.jpg.part"));
  assert.ok(!existsSync(join(folder, "trip/one.jpg")));
  await sink.finish();
  await sink.writeManifest(bytesFor(1, 100));
  await sink.close();
  assert.deepEqual(filesIn(folder), CROSSING.map(({ path }) => path).sort());
  assertWhole(folder);
  for (const { path } of CROSSING) assert.equal(statSync(join(folder, path)).mtimeMs, MODIFIED_AT);
});

test("pieces are there at the next visit, wherever the last one ended", async (context) => {
  for (const cut of [1, 5, ALL.length]) {
    const folder = plant(context);
    // Neither closed nor finished, as after SIGKILL. The lock has the id of a process that is gone.
    const before = await received(folder, ALL.slice(0, cut));
    await before.writeManifest(bytesFor(1, 100));
    writeFileSync(join(folder, `.rivulet-${ID.slice(0, 16)}.lock`), "4194305");
    const next = await FileSink.open(folder, ID);
    assert.deepEqual(await next.readManifest(), bytesFor(1, 100));
    assert.equal(await next.open(stream), cut);
    for (const piece of ALL)
      assert.deepEqual(await next.read(piece), piece < cut ? pieces[piece] : undefined, `piece ${piece}`);
    for (const piece of ALL.slice(cut)) await write(next, pieces, piece);
    await next.finish();
    await next.close();
    assertWhole(folder);
    // Closes the open files, which a dead process would not have.
    await before.close();
  }
});

test("a visit that ended while files got their names is finished by the next", async (context) => {
  const folder = plant(context);
  const sink = await received(folder, ALL);
  // A missing part makes it fail halfway.
  const part = join(folder, "film.mp4.part");
  const bytes = readFileSync(part);
  rmSync(part);
  await assert.rejects(sink.finish());
  await sink.close();
  assert.ok(existsSync(join(folder, "trip/one.jpg")));
  writeFileSync(part, bytes);
  const next = await FileSink.open(folder, ID);
  assert.equal(await next.open(stream), pieces.length);
  assert.deepEqual(await next.read(3), pieces[3]);
  await next.finish();
  await next.close();
  assert.deepEqual(filesIn(folder), CROSSING.map(({ path }) => path).sort());
  assertWhole(folder);
});

test("files that are there already are left alone", async (context) => {
  const folder = plant(context, { "film.mp4": "mine", "trip/one.jpg": "mine", "trip/two.jpg.part": "mine" });
  const sink = await received(folder, ALL);
  // Another file appears during the transfer.
  writeFileSync(join(folder, "trip/day 2/é.txt"), "mine");
  await sink.finish();
  const found = Object.fromEntries(CROSSING.map(({ path }, file) => [path, sink.names()[file]]));
  assert.equal(found["film.mp4"], "film (2).mp4");
  assert.equal(found["trip/one.jpg"], "trip/one (2).jpg");
  assert.equal(found["trip/two.jpg"], "trip/two.jpg");
  assert.equal(found["trip/day 2/é.txt"], "trip/day 2/é (2).txt");
  await sink.close();
  for (const path of ["film.mp4", "trip/one.jpg", "trip/two.jpg.part", "trip/day 2/é.txt"])
    assert.equal(readFileSync(join(folder, path), "utf8"), "mine");
  assert.ok(readFileSync(join(folder, "film (2).mp4")).equals(CROSSING[6]?.bytes as Uint8Array));
});

test("chosen names are kept for the next visit", async (context) => {
  const folder = plant(context, { "film.mp4": "mine" });
  await (await received(folder, ALL.slice(0, 9))).close();
  rmSync(join(folder, "film.mp4"));
  const next = await FileSink.open(folder, ID);
  assert.equal(await next.open(stream), 9);
  assert.equal(next.names()[6], "film (2).mp4");
  await next.close();
});

test("files whose names only differ in the suffix of parts do not collide", async (context) => {
  const given = ["a", "a.part", "a.part.part"].map((path, seed) => ({
    path,
    bytes: bytesFor(seed + 1, 1500),
  }));
  const folder = plant(context);
  const sink = await FileSink.open(folder, ID);
  await sink.open(streamOf(given, PIECE_BYTES));
  const all = piecesOf(given, PIECE_BYTES);
  for (const piece of all.keys()) await write(sink, all, piece);
  await sink.finish();
  for (const [file, name] of sink.names().entries())
    assert.ok(readFileSync(join(folder, name)).equals(given[file]?.bytes as Uint8Array), name);
  await sink.close();
});

async function refusedBy(given: FileStream, folder: string): Promise<unknown> {
  const sink = await FileSink.open(folder, ID);
  try {
    await sink.open(given);
    await writeBytes(sink, 0, new Uint8Array(given.lengthOf(0)));
    return undefined;
  } catch (error) {
    return error instanceof RivuletError ? error.code : error;
  } finally {
    await sink.close();
  }
}

test("neither a path nor a link leads out of the folder", async (context) => {
  const outside = plant(context);
  const folder = plant(context);
  symlinkSync(outside, join(folder, "trip"));
  for (const path of ["../x", "/x", "a/../../x", "a//b", "a/\0", ""])
    assert.equal(
      await refusedBy(streamOf([{ path, bytes: bytesFor(1, 10) }], PIECE_BYTES), folder),
      "share-malformed",
      path,
    );
  assert.equal(
    await refusedBy(streamOf([{ path: "trip/a", bytes: bytesFor(1, 10) }], PIECE_BYTES), folder),
    "file-unwritable",
  );
  assert.deepEqual(readdirSync(outside), []);
});

test("names with a special meaning on Windows are changed there", () => {
  const given = ["a/b.txt", "C:evil", "..\\up", "NUL", "com1.txt", "dot.", "what?", "conx"];
  const there = given.map((path) => localPath(path, "win32"));
  assert.deepEqual(there, ["a/b.txt", "C_evil", ".._up", "_NUL", "_com1.txt", "dot_", "what_", "conx"]);
  assert.deepEqual(
    given.map((path) => localPath(path, "linux")),
    given,
  );
  for (const [platform, expected] of [
    ["win32", "a (2).txt"],
    ["darwin", "a (2).txt"],
    ["linux", "a.txt"],
  ] as const) {
    const taken = new TakenNames(platform);
    taken.take("A.TXT");
    assert.equal(taken.take("a.txt"), expected);
  }
});

test("without enough space nothing is created, and the error says how much is missing", async (context) => {
  await assert.rejects(
    checkFreeSpace("x", 3 * 1024 ** 3, async () => 1024 ** 3),
    {
      code: "storage-full",
      message: /3\.22 GB are needed, 1\.07 GB are free\. Free 2\.15 GB/,
    },
  );
  const folder = plant(context);
  const huge = { ...stream.files[6], path: "huge", sizeBytes: 2 ** 52 };
  const { FileStream } = await import("#sdk/share/format/file-stream.ts");
  assert.equal(await refusedBy(new FileStream([huge]), folder), "storage-full");
  assert.deepEqual(filesIn(folder), []);
});

test("the same share cannot be received into one folder twice concurrently", async (context) => {
  const folder = plant(context);
  writeFileSync(join(folder, `.rivulet-${ID.slice(0, 16)}.lock`), String(process.ppid));
  await assert.rejects(FileSink.open(folder, ID), { code: "share-open-elsewhere" });
});

test("a folder that cannot be created is an error", async (context) => {
  const folder = plant(context, { file: "x" });
  await assert.rejects(FileSink.open(join(folder, "file/below"), ID), { code: "file-unwritable" });
});

const MANY = 1000;

fullTest(`${MANY} files are written with few of them open`, async (context: TestContext) => {
  const given = Array.from({ length: MANY }, (_, at) => ({
    path: `many/${at % 100}/${at}`,
    bytes: bytesFor(at, 20),
  }));
  const folder = plant(context);
  const sink = await FileSink.open(folder, ID);
  const many = streamOf(given, 65_536);
  await sink.open(many);
  const all = piecesOf(given, 65_536);
  for (const piece of all.keys()) {
    await write(sink, all, piece);
    const open = process.platform === "linux" ? readdirSync("/proc/self/fd").length : 0;
    assert.ok(open < 150, `${open} files are open`);
  }
  await sink.finish();
  assertWhole(folder, given);
  await sink.close();
});
