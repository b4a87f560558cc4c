import assert from "node:assert/strict";
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import fs from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readListing, writeListing } from "#sdk/share/format/file-list.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { openFileSource } from "#sdk/share/terminal/file-source.ts";
import { bytesFor, type Given, piecesOf, streamOf } from "../../../contracts/share-bytes.ts";
import { write, writeBytes } from "../../../contracts/share-sink.ts";
import { filesIn, plant } from "../../../support/cli/run-cli.ts";

/* A folder arrives as it was: names and modes, on any file system. */

const ID = "0123456789abcdef".repeat(4);
const PROGRESS = `.rivulet-${ID.slice(0, 16)}`;
const PIECE_BYTES = 1000;

function filesNamed(paths: readonly string[]): Given[] {
  return paths.map((path, seed) => ({ path, bytes: bytesFor(seed + 1, 1500) }));
}

/** One run of `rivulet get`, which is interrupted before piece `end`. Returns how many pieces it found on disk. */
async function visit(
  folder: string,
  given: readonly Given[],
  { end = Infinity, id = ID } = {},
): Promise<number> {
  const pieces = piecesOf(given, PIECE_BYTES);
  const sink = await FileSink.open(folder, id);
  await sink.open(streamOf(given, PIECE_BYTES));
  let found = 0;
  for (const [piece, bytes] of pieces.slice(0, end).entries()) {
    if (Buffer.from((await sink.read(piece)) ?? []).equals(bytes)) found++;
    else await write(sink, pieces, piece);
  }
  if (end >= pieces.length) await sink.finish();
  await sink.close();
  return found;
}

function assertTree(folder: string, given: readonly Given[]): void {
  assert.deepEqual(filesIn(folder), given.map(({ path }) => path).sort());
  for (const { path, bytes } of given) assert.ok(readFileSync(join(folder, path)).equals(bytes), path);
}

const OTHER = ".rivulet-fedcba9876543210";
const NAMES: Readonly<Record<string, readonly string[]>> = {
  "the names of parts": ["a", "a.part", "a.part.part", "a (2)", "a (2).part", "b", "b.part/c"],
  "names of 255 bytes": [
    `${"語".repeat(85)}/${"語".repeat(83)}.a.pdf`,
    `${"語".repeat(85)}/${"語".repeat(83)}.b.pdf`,
    "n".repeat(250),
    "n".repeat(255),
    `${"n".repeat(250)}.part`,
  ],
  "the names of resume files": [
    ".rivulet-a",
    `${OTHER}.json`,
    `${OTHER}.bin`,
    `${OTHER}.lock`,
    `d/${OTHER}.parts`,
  ],
};

for (const [kind, paths] of Object.entries(NAMES))
  test(`${kind} arrive in either order, across an interruption, and stay at later visits`, async (t) => {
    for (const given of [filesNamed(paths), filesNamed([...paths].reverse())]) {
      const folder = plant(t);
      await visit(folder, given, { end: 5 });
      assert.equal(await visit(folder, given), 5);
      assertTree(folder, given);
      assert.equal(await visit(folder, given, { id: "1".repeat(64) }), piecesOf(given, PIECE_BYTES).length);
      assertTree(folder, given);
    }
  });

test("a download that 0.2.0 began is resumed, and its files get the names that it had changed", async (t) => {
  const given = filesNamed(["gear", "gear.part", `${"n".repeat(251)}.pdf`]);
  const stems = ["gear", "gear (2).part", `${"n".repeat(240)}.pdf`];
  const folder = plant(t, {
    [`${PROGRESS}.json`]: JSON.stringify({ renamed: { 1: stems[1], 2: stems[2] }, finishing: false }),
    [`${PROGRESS}.parts`]: stems.map((stem) => `\n${JSON.stringify(stem)}`).join(""),
    ...Object.fromEntries(given.map(({ bytes }, file) => [`${stems[file]}.part`, bytes])),
  });
  assert.equal(await visit(folder, given), 5);
  assertTree(folder, given);
});

test("a file that later gets the name of a finished file's part is not taken for that part", async (t) => {
  const given = filesNamed(["a", "b"]);
  const folder = plant(t);
  const sink = await FileSink.open(folder, ID);
  await sink.open(streamOf(given, PIECE_BYTES));
  for (const piece of [0, 1]) await write(sink, piecesOf(given, PIECE_BYTES), piece);
  await sink.finish((file) => file === 0);
  await sink.close();
  writeFileSync(join(folder, "a.part"), "mine");
  await visit(folder, given);
  assertTree(folder, [...given, { path: "a.part", bytes: Buffer.from("mine") }]);
});

const modeOf = (location: string): number => statSync(location).mode & 0o7777;

function setUmask(t: TestContext, umask: number): void {
  const before = process.umask(umask);
  t.after(() => process.umask(before));
}

const FILE_MODES = {
  key: 0o600,
  pem: 0o400,
  log: 0o640,
  run: 0o700,
  tool: 0o751,
  all: 0o666,
  suid: 0o4755,
  void: 0o400,
};
const FOLDER_MODES = { home: 0o750, "home/ssh": 0o700, "home/empty": 0o700 };

/** A folder with all these modes, as a receiver learns of it. */
async function privateShare(t: TestContext): Promise<FileStream> {
  const paths = Object.entries(FILE_MODES).map(([name, mode]) => [`home/ssh/${name}`, mode] as const);
  const root = plant(t, Object.fromEntries(paths.map(([path]) => [path, path.endsWith("void") ? "" : "x"])));
  mkdirSync(join(root, "home/empty"));
  for (const [path, mode] of [...paths, ...Object.entries(FOLDER_MODES)]) chmodSync(join(root, path), mode);
  const { files, folders, modes } = await openFileSource([join(root, "home")]);
  return readListing(writeListing(new FileStream(files, undefined, folders, modes)));
}

async function storeAll(folder: string, stream: FileStream): Promise<FileSink> {
  const sink = await FileSink.open(folder, ID);
  await sink.writeManifest(writeListing(stream));
  await sink.open(stream);
  await writeBytes(sink, 0, new Uint8Array(stream.totalBytes));
  return sink;
}

for (const umask of [0o000, 0o022, 0o077])
  test(`modes arrive minus the umask ${umask.toString(8)}, and nothing is more readable on the way`, async (t) => {
    const stream = await privateShare(t);
    const folder = plant(t);
    setUmask(t, umask);
    const sink = await storeAll(folder, stream);
    const expected = Object.entries(FILE_MODES).map(([name, mode]) => [name, mode & 0o777 & ~umask] as const);
    for (const [name, mode] of expected)
      if (name !== "void") assert.equal(modeOf(join(folder, `home/ssh/${name}.part`)), mode | 0o200, name);
    assert.equal(modeOf(join(folder, "home/ssh")), 0o700);
    const progress = readdirSync(folder).filter((name) => name.startsWith(PROGRESS));
    assert.deepEqual(
      progress.map((name) => modeOf(join(folder, name))),
      [0o600, 0o600, 0o600, 0o600],
    );
    await sink.finish();
    await sink.close();
    for (const [name, mode] of expected) assert.equal(modeOf(join(folder, "home/ssh", name)), mode, name);
    for (const [path, mode] of Object.entries(FOLDER_MODES))
      assert.equal(modeOf(join(folder, path)), mode & ~umask, path);
  });

test("parts that were begun without modes become private at the next visit, and existing folders stay", async (t) => {
  const stream = await privateShare(t);
  const folder = plant(t);
  setUmask(t, 0o022);
  const plain = stream.files.map(({ path, sizeBytes }) => ({ path, sizeBytes }));
  await (await storeAll(folder, new FileStream(plain))).close();
  const sink = await FileSink.open(folder, ID);
  await sink.open(stream);
  const modes = ["pem.part", "tool.part", ""].map((name) => modeOf(join(folder, "home/ssh", name)));
  assert.deepEqual(modes, [0o600, 0o751, 0o755]);
  await sink.close();
});

function replace(
  t: TestContext,
  name: "link" | "chmod" | "utimes" | "statfs" | "writeFile",
  by: unknown,
): void {
  const { mock } = t.mock.method(fs, name, by as never);
  syncBuiltinESMExports();
  t.after(() => {
    mock.restore();
    syncBuiltinESMExports();
  });
}

const failing = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }));

const STATFS = {
  "has no statfs": failing("ENOSYS"),
  "reports no size": async () => ({ bsize: 4096, blocks: 0, bfree: 0, bavail: 0 }),
};

for (const [lack, statfs] of Object.entries(STATFS))
  test(`files arrive on a file system that ${lack}, and has no links, permissions or dates`, async (t) => {
    const stream = await privateShare(t);
    const { path, modifiedAt = 0 } = stream.files[0] ?? assert.fail();
    // It looks complete and differs, so the download continues in a copy.
    const folder = plant(t, { [path]: "y" });
    await fs.utimes(join(folder, path), new Date(modifiedAt), new Date(modifiedAt));
    replace(t, "statfs", statfs);
    replace(t, "link", failing("EIO"));
    replace(t, "chmod", failing("EPERM"));
    replace(t, "utimes", failing("EPERM"));
    const sink = await storeAll(folder, stream);
    await sink.finish();
    await sink.close();
    assert.deepEqual(filesIn(folder), [`${path} (2)`, ...stream.files.map((file) => file.path)].sort());
  });

test("a resumed download needs space only for what all of its files still lack", async (t) => {
  const given = filesNamed(["a", "b", "c", "d"]);
  const folder = plant(t);
  await visit(folder, given, { end: 3 });
  let freeBytes = 2999;
  replace(t, "statfs", async () => ({ bsize: 1, blocks: 1e6, bavail: freeBytes }));
  const sink = await FileSink.open(folder, ID);
  await assert.rejects(sink.open(streamOf(given, PIECE_BYTES)), { code: "storage-full" });
  await sink.close();
  freeBytes = 3000;
  assert.equal(await visit(folder, given), 3);
  assertTree(folder, given);
});

test("characters that Windows forbids are replaced only on a volume that refuses them", async (t) => {
  const given = filesNamed(["12:30/what?.txt"]);
  const [unix, fat] = [plant(t), plant(t)];
  await visit(unix, given);
  assertTree(unix, given);
  const { writeFile } = fs;
  replace(t, "writeFile", (...args: Parameters<typeof writeFile>) =>
    `${args[0]}`.includes("?") ? failing("EINVAL")() : writeFile(...args),
  );
  await visit(fat, given);
  assert.deepEqual(filesIn(fat), ["12_30/what_.txt"]);
});
