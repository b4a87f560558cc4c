import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, describe, it, test } from "node:test";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { fingerprint } from "#sdk/platform/node/listed-file.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { FileSource, openFileSource } from "#sdk/share/terminal/file-source.ts";
import type { FileToShare } from "#sdk/share/terminal/shared-files.ts";
import { describeShareSource } from "../../../contracts/share-source.ts";
import { plant } from "../../../support/cli/run-cli.ts";
import { fullTest } from "../../../support/full.ts";

const made: string[] = [];
after(() => {
  for (const folder of made) rmSync(folder, { recursive: true, force: true });
});

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "rivulet-source-"));
  made.push(path);
  return path;
}

describeShareSource("files of a disk as a source", {
  describe: (name, define) => void describe(name, define),
  it: (name, run) => void it(name, run),
  async open(given) {
    const root = folder();
    const files = given.map(({ path, bytes }): FileToShare => {
      const location = join(root, path);
      mkdirSync(dirname(location), { recursive: true });
      writeFileSync(location, bytes);
      const stats = statSync(location, { bigint: true });
      const [sizeBytes, modifiedMs] = [bytes.byteLength, Number(stats.mtimeNs) / 1e6];
      return {
        name: path,
        location,
        sizeBytes,
        modifiedMs,
        fingerprint: fingerprint(stats),
        executable: false,
      };
    });
    return {
      source: new FileSource({ files, folders: [], skipped: { dotfiles: [], links: [] }, leftOut: [] }),
      change: async (path) => {
        writeFileSync(join(root, path), new Uint8Array(statSync(join(root, path)).size));
        utimesSync(join(root, path), 7, 7);
      },
    };
  },
});

test("a folder keeps its name, without names that start with a dot and links that lead out of it", async (context) => {
  const root = plant(context, {
    "trip/b.txt": "bb",
    "trip/day 2/a.txt": "a",
    "trip/.secret": "s",
    "trip/..notes": "n",
    "trip/.git/config": "c",
    "out.txt": "outside",
  });
  symlinkSync(join(root, "out.txt"), join(root, "trip/link.txt"));
  symlinkSync("b.txt", join(root, "trip/inside.txt"));
  symlinkSync("..notes", join(root, "trip/notes.txt"));
  const source = await openFileSource([join(root, "trip/"), join(root, "out.txt")]);
  const paths = source.files.map(({ path }) => path);
  assert.deepEqual(paths, ["trip/b.txt", "trip/day 2/a.txt", "trip/inside.txt", "trip/notes.txt", "out.txt"]);
  assert.deepEqual(source.skipped, {
    dotfiles: ["trip/..notes", "trip/.git", "trip/.secret"],
    links: ["trip/link.txt"],
  });
  assert.equal(source.files[0]?.modifiedAt, Math.floor(statSync(join(root, "trip/b.txt")).mtimeMs));
  await source.close();
});

test("the second of two equal names gets a number, and a path that is given twice counts once", async (context) => {
  const root = plant(context, { "x/a.txt": "1", "y/a.txt": "22", "x/src/b": "3", "y/src/b": "4" });
  const named = ["x/a.txt", "y/a.txt", "x/a.txt", "x/src", "y/src"].map((path) => join(root, path));
  const source = await openFileSource(named);
  assert.deepEqual(
    source.files.map(({ path, sizeBytes }) => [path, sizeBytes]),
    [
      ["a.txt", 1],
      ["a (2).txt", 2],
      ["src/b", 1],
      ["src (2)/b", 1],
    ],
  );
  await source.close();
});

test("the error for a missing path names it", async (context) => {
  const root = plant(context);
  await assert.rejects(
    openFileSource([join(root, "z")]),
    (error) => error instanceof RivuletError && error.code === "file-unreadable" && /z"/.test(error.message),
  );
});

test("names that are not UTF-8, or have control characters, are changed so that every system accepts them", async (context) => {
  const root = plant(context, { "letters/two\nlines.txt": "1", "letters/two_lines.txt": "2" });
  writeFileSync(
    Buffer.concat([Buffer.from(`${root}/letters/caf`), Buffer.of(0xe9), Buffer.from(".txt")]),
    "3",
  );
  mkdirSync(Buffer.concat([Buffer.from(`${root}/letters/`), Buffer.of(0xfc)]));
  writeFileSync(Buffer.concat([Buffer.from(`${root}/letters/`), Buffer.of(0xfc), Buffer.from("/in")]), "4");
  const source = await openFileSource([join(root, "letters")]);
  const paths = source.files.map(({ path }) => path);
  assert.deepEqual(
    paths,
    ["café.txt", "two_lines (2).txt", "two_lines.txt", "ü/in"].map((name) => `letters/${name}`),
  );
  const bytes = await source.read(new FileStream(source.files), 0);
  assert.equal(Buffer.from(bytes).toString(), "3124");
  await source.close();
});

test("a name with the replacement character stays as it is", async (context) => {
  const source = await openFileSource([join(plant(context, { "a/é\ufffd": "1" }), "a")]);
  assert.equal(source.files[0]?.path, "a/é\ufffd");
  await source.close();
});

test("empty folders and executable files are listed, and what is no file is reported", async (context) => {
  const root = plant(context, { "project/install.sh": "1", "project/read.me": "2" });
  chmodSync(join(root, "project/install.sh"), 0o755);
  mkdirSync(join(root, "project/uploads/new"), { recursive: true });
  symlinkSync("/dev/null", join(root, "project/nowhere"));
  const socket = createServer().listen(join(root, "project/socket"));
  await once(socket, "listening");
  const source = await openFileSource([join(root, "project")]);
  socket.close();
  assert.deepEqual(
    source.files.map(({ path, executable }) => [path, executable]),
    [
      ["project/install.sh", true],
      ["project/read.me", undefined],
    ],
  );
  assert.deepEqual(source.folders, ["project/uploads/new"]);
  assert.deepEqual(
    source.leftOut.map(({ message }) => message),
    ['"project/socket" is left out: it is not a regular file.'],
  );
  assert.equal(source.skipped.links.length, 1);
  await source.close();
});

test("a piece can be read after one of its files has changed or disappeared, if it has others", async (context) => {
  const root = plant(context, { "a/1": "one", "a/2": "two", "a/3": "three" });
  const source = await openFileSource([join(root, "a")]);
  const lost: number[] = [];
  source.watch(async (files) => void lost.push(...files));
  const stream = new FileStream(source.files);
  for await (const _ of source.hashes(stream, new AbortController().signal));
  writeFileSync(join(root, "a/2"), "2");
  rmSync(join(root, "a/3"));
  assert.equal(Buffer.from(await source.read(stream, 0)).toString(), "onetwothree");
  assert.ok(lost.includes(1));
  await source.close();
});

test("a file that is deleted while it is sent is an error that names it", async (context) => {
  const root = plant(context, { "a.txt": "a" });
  const source = await openFileSource([join(root, "a.txt")]);
  rmSync(join(root, "a.txt"));
  await assert.rejects(source.read(new FileStream(source.files), 0), { code: "file-unreadable" });
  await source.close();
});

test("a file that a named pipe has replaced is lost, and blocks nothing", async (context) => {
  const location = join(plant(context, { "a.txt": "a" }), "a.txt");
  const source = await openFileSource([location]);
  rmSync(location);
  execFileSync("mkfifo", [location]);
  await assert.rejects(source.read(new FileStream(source.files), 0), { code: "file-unreadable" });
  await source.close();
});

const MANY = 3000;

function retainedBufferBytes(): number {
  setFlagsFromString("--expose-gc");
  // The second collection waits until the buffers of the first are freed.
  runInNewContext("gc(); gc()");
  return process.memoryUsage().arrayBuffers;
}

/** Unlike the time of day, it does not count what other programs do. */
function cpuMicroseconds(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

fullTest(
  `${MANY} files are hashed and read in a few times the CPU time of reading each, in the memory of a few pieces`,
  async (context) => {
    const files = Object.fromEntries(Array.from({ length: MANY }, (_, i) => [`many/${i}`, `file ${i}`]));
    const folder = join(plant(context, files), "many");
    const source = await openFileSource([folder]);
    const stream = new FileStream(source.files);
    const before = retainedBufferBytes();
    const plainlyAt = cpuMicroseconds();
    for (let twice = 0; twice < 2; twice++)
      for (const { path } of source.files) await readFile(join(folder, "..", path));
    const startedAt = cpuMicroseconds();
    let hashes = 0;
    for await (const part of source.hashes(stream, new AbortController().signal))
      hashes += part.byteLength / 32;
    for (let piece = 0; piece < stream.pieceCount; piece++) await source.read(stream, piece);
    const ratio = (cpuMicroseconds() - startedAt) / (startedAt - plainlyAt);
    context.diagnostic(`${stream.files.length} files, twice: ${ratio.toFixed(2)} of reading each by itself`);
    assert.equal(hashes, stream.pieceCount);
    assert.ok(ratio < 4, `${ratio}`);
    // 1.6 KiB a file, less than a file system block.
    assert.ok(retainedBufferBytes() - before < (MANY / 10_000) * 16 * MIB);
    await source.close();
  },
);
