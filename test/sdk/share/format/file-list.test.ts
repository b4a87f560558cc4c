import assert from "node:assert/strict";
import { test } from "node:test";
import {
  checkFiles,
  isSafePath,
  MAX_SHARED_FILES,
  readListing,
  writeListing,
} from "#sdk/share/format/file-list.ts";
import { FileStream, sharePieceBytes } from "#sdk/share/format/file-stream.ts";

const KIB = 1024;
const encode = (value: unknown) => new TextEncoder().encode(JSON.stringify(value));
const listing = (files: unknown, pieceLength: unknown = 65_536) =>
  encode({ rivuletShare: 1, pieceLength, files });

test("files form one stream, whose pieces cross the borders of files; empty files are not in it", () => {
  const sizes = [10, 0, 65_526, 1, 0];
  const stream = new FileStream(sizes.map((sizeBytes, at) => ({ path: `${at}`, sizeBytes })));
  assert.deepEqual([stream.totalBytes, stream.pieceCount, stream.lengthOf(1)], [65_537, 2, 1]);
  assert.deepEqual(stream.spans(0, 65_536), [
    { file: 0, from: 0, to: 10 },
    { file: 2, from: 0, to: 65_526 },
  ]);
  assert.deepEqual(stream.spans(65_536, 65_537), [{ file: 3, from: 0, to: 1 }]);
  assert.deepEqual(stream.spans(5, 12), [
    { file: 0, from: 5, to: 10 },
    { file: 2, from: 0, to: 2 },
  ]);
  assert.deepEqual(
    sizes.map((_, file) => stream.piecesOf(file)),
    [
      { first: 0, end: 1 },
      { first: 0, end: 0 },
      { first: 0, end: 1 },
      { first: 1, end: 2 },
      { first: 1, end: 1 },
    ],
  );
});

test("pieces grow with the share, and only exceed 1 MiB when there would be very many", () => {
  const sizes = [
    0,
    16 * KIB ** 2,
    64 * KIB ** 2,
    256 * KIB ** 2,
    2 * KIB ** 3,
    4 * KIB ** 3,
    10 * KIB ** 3,
    KIB ** 4,
  ];
  assert.deepEqual(
    sizes.map((size) => sharePieceBytes(size) / KIB),
    [64, 64, 256, 1024, 1024, 1024, 4096, 4096],
  );
});

test("a listing can be written and read", () => {
  const files = [
    { path: "a/ü.txt", sizeBytes: 3, modifiedAt: 1_700_000_000_000 },
    { path: "b \\ c\u{1F600}", sizeBytes: 0 },
  ];
  const read = readListing(writeListing(new FileStream(files)));
  assert.deepEqual(read.files, files);
  assert.equal(read.pieceBytes, 65_536);
  // A date before 1970 is left out, and the file is kept.
  assert.deepEqual(
    readListing(writeListing(new FileStream([{ path: "a", sizeBytes: 1, modifiedAt: -5 }]))).files,
    [{ path: "a", sizeBytes: 1 }],
  );
});

test("empty folders and programs have fields of their own", () => {
  const files = [
    { path: "project/run.sh", sizeBytes: 3, executable: true },
    { path: "project/read.me", sizeBytes: 1 },
  ];
  const bytes = writeListing(new FileStream(files, undefined, ["project/new", "project/old/x"]));
  assert.deepEqual(JSON.parse(new TextDecoder().decode(bytes)), {
    rivuletShare: 1,
    pieceLength: 65_536,
    files: [
      ["project/run.sh", 3],
      ["project/read.me", 1],
    ],
    folders: ["project/new", "project/old/x"],
    executable: [0],
  });
  const read = readListing(bytes);
  assert.deepEqual(read.files, files);
  assert.deepEqual(read.folders, ["project/new", "project/old/x"]);
});

test("an empty folder with an unsafe path, or with the path of a file, is refused", () => {
  const list = (folders: unknown) =>
    new TextEncoder().encode(
      JSON.stringify({ rivuletShare: 1, pieceLength: 65_536, files: [["a/b", 1]], folders }),
    );
  for (const folders of [["../x"], ["/etc"], [""], ["a/b"], ["a/b/c"], [7], "a", { length: 1 }])
    assert.throws(() => readListing(list(folders)), { code: "share-malformed" }, JSON.stringify(folders));
  assert.deepEqual(readListing(list(["a"])).folders, ["a"]);
});

test("an unsafe path is refused", () => {
  for (const path of [
    "",
    "/etc/passwd",
    "../a",
    "a/../../b",
    "a//b",
    "a/",
    "./a",
    "a\u0000b",
    "a\nb",
    "x".repeat(4097),
  ]) {
    assert.equal(isSafePath(path), false, path);
    assert.throws(() => readListing(listing([[path, 1]])), { code: "share-malformed" });
  }
  for (const path of ["a", "..a", "a..", "...", "C:\\x", "日本/…"])
    assert.equal(isSafePath(path), true, path);
});

test("two files with the same path, and a file that is also a folder, are refused", () => {
  assert.throws(
    () =>
      readListing(
        listing([
          ["a", 1],
          ["a", 1],
        ]),
      ),
    /two files named "a"/,
  );
  assert.throws(
    () =>
      readListing(
        listing([
          ["a", 1],
          ["a/b", 1],
        ]),
      ),
    /a folder too: "a"/,
  );
});

test("anything else than a listing is refused with `share-malformed`", () => {
  const bad = [
    new Uint8Array([0xff, 0xfe]),
    encode(null),
    encode([]),
    encode({ rivuletShare: 2, pieceLength: 65_536, files: [["a", 1]] }),
    listing([]),
    listing("a"),
    listing(["a"]),
    listing([["a"]]),
    listing([["a", -1]]),
    listing([["a", 1.5]]),
    listing([["a", 2 ** 60]]),
    listing([["a", 1, "today"]]),
    listing([["a", 1]], 65_537),
    listing([["a", 1]], 32_768),
    listing([["a", 1]], 8 * 1024 * 1024),
    listing([["a", 524_289 * 65_536]]),
  ];
  for (const bytes of bad) assert.throws(() => readListing(bytes), { code: "share-malformed" });
});

test("a list has at most 100,000 files", () => {
  const files = (count: number) =>
    Array.from({ length: count }, (_, at) => ({ path: `${at}`, sizeBytes: 0 }));
  checkFiles(files(MAX_SHARED_FILES));
  assert.throws(() => checkFiles(files(MAX_SHARED_FILES + 1)), /over 100000 files; send fewer/);
});

test("modes name files by index and folders by path; other members and special bits are ignored", () => {
  const files = [
    ["a/b", 1],
    ["c", 1],
  ];
  const read = (modes: unknown) =>
    readListing(encode({ rivuletShare: 1, pieceLength: 65_536, files, modes }));
  const stream = read({ 600: [0, 7, -1, null], 700: ["a", "../x", "c"], 4755: [1], 644: "c" });
  assert.deepEqual(
    [...stream.modes],
    [
      ["a/b", 0o600],
      ["a", 0o700],
    ],
  );
  assert.deepEqual(JSON.parse(new TextDecoder().decode(writeListing(stream))).modes, {
    600: [0],
    700: ["a"],
  });
  for (const modes of [undefined, null, "600", [[0]]]) assert.equal(read(modes).modes.size, 0);
});
