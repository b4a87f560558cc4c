import assert from "node:assert/strict";
import { openAsBlob, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join, win32 } from "node:path";
import { test } from "node:test";
import { leftOutSentence } from "#sdk/cli/send.ts";
import { blobCrcs } from "#sdk/share/browser/crc32.ts";
import { selectFiles } from "#sdk/share/browser/selected-files.ts";
import { archiveName, zipFile } from "#sdk/share/browser/zip.ts";
import { addItems, selectionOf, stage } from "#sdk/share/element/sender/staged-items.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { caseless, portablePaths } from "#sdk/share/format/local-names.ts";
import { ReceivedNames } from "#sdk/share/terminal/file-names.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { openFileSource } from "#sdk/share/terminal/file-source.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { ON_LINUX, plantOddFolder } from "#test/support/share/odd-folder.ts";
import { piecesOf } from "../../contracts/share-bytes.ts";
import { ODD_FILES, ODD_FOLDERS, ODD_NAMES } from "../../contracts/share-names.ts";
import { write } from "../../contracts/share-sink.ts";
import { unzip } from "../../contracts/zip-reader.ts";

const given = ODD_FILES.map(({ inShare, onDisk }) => ({
  path: inShare,
  bytes: new TextEncoder().encode(onDisk),
}));
const files = given.map(({ path, bytes }) => ({ path, sizeBytes: bytes.byteLength }));
const stream = new FileStream(files, 1000, ODD_FOLDERS);
const pathsOf = (listed: readonly { readonly path: string }[]): string[] =>
  listed.map(({ path }) => path).sort();
const at = (path: string, content = "x") => ({ path, file: new File([content], "x", { lastModified: 1 }) });

test("the element passes every name and empty folder on, and what was left out", async () => {
  const leftOut = [{ name: "docs/locked", why: "it is locked" }];
  const dropped = Object.assign(
    ODD_FILES.map(({ onDisk }) => at(onDisk)),
    { folders: ODD_FOLDERS, leftOut },
  );
  const selection = selectionOf(await stage(dropped));
  assert.deepEqual(pathsOf(selection), pathsOf(files));
  assert.deepEqual([selection.folders, selection.leftOut], [ODD_FOLDERS, leftOut]);
});

test("a file that fails at its first read is left out before the link is made", async (context) => {
  const path = join(plant(context, { locked: "before" }), "locked");
  const locked = { path: "docs/locked", file: new File([await openAsBlob(path)], "locked") };
  writeFileSync(path, "changed since");
  const selection = selectionOf(await stage([at("docs/a"), locked]));
  assert.deepEqual([pathsOf(selection), selection.leftOut?.[0]?.name], [["docs/a"], "docs/locked"]);
});

test("two folders of one name stay apart, and a second look at one replaces the first", async () => {
  const first = await stage([at("docs/a")]);
  const again = await stage(Object.assign([at("docs/a")], { folders: ["docs/empty"] }));
  const selection = selectionOf(addItems(addItems(first, again), await stage([at("docs/b")])));
  assert.deepEqual([pathsOf(selection), selection.folders], [["docs (2)/b", "docs/a"], ["docs/empty"]]);
});

test("an empty folder with the name of a file gets a number", async () => {
  assert.deepEqual((await selectFiles(Object.assign([at("a")], { folders: ["a"] }))).folders, ["a (2)"]);
});

test("backslashes that Chromium's folder picker turned into slashes lead nowhere", async () => {
  const picked = (name: string, webkitRelativePath: string): File =>
    Object.assign(new File([], name), { webkitRelativePath });
  const selected = await selectFiles([picked("..\\up", "docs/../up"), picked("a", "docs/../../b/a")]);
  assert.deepEqual(pathsOf(selected), ["docs/..\\up", "docs/__/__/b/a"]);
});

test("`send` lists every name and empty folder, and names what it skips", ON_LINUX, async (context) => {
  const folder = plantOddFolder(context);
  symlinkSync("nowhere", join(folder, "broken"));
  const all = await openFileSource([folder], { hidden: true });
  assert.deepEqual([pathsOf(all.files), all.folders], [pathsOf(files), [...ODD_FOLDERS].sort()]);
  assert.match(leftOutSentence(all) ?? "", /^Skipped 1 symbolic link .*: "docs\/broken"\.$/);
  assert.match(
    leftOutSentence(await openFileSource([folder])) ?? "",
    /3 dotfiles .*--hidden.*"docs\/\.hidden"/,
  );
});

test("`get` keeps every name on Linux", ON_LINUX, async (context) => {
  const folder = plant(context);
  const sink = await FileSink.open(folder, "0".repeat(64));
  await sink.open(stream);
  const pieces = piecesOf(given, 1000);
  for (const piece of pieces.keys()) await write(sink, pieces, piece);
  await sink.finish();
  await sink.close();
  for (const { inShare, onDisk } of ODD_FILES)
    assert.equal(readFileSync(join(folder, inShare), "utf8"), onDisk);
  for (const path of ODD_FOLDERS) assert.ok(statSync(join(folder, path)).isDirectory());
});

function assertSafeOnWindows(paths: readonly string[]): void {
  assert.equal(new Set(paths.map(caseless)).size, paths.length);
  for (const path of paths) {
    assert.equal(win32.resolve("D:\\out", path), `D:\\out\\${path.replaceAll("/", "\\")}`);
    assert.doesNotMatch(path, /[<>:"|?*\\]|[. ](\/|$)|\/(con|nul|aux)\b/i);
  }
}

test("`get` gives each file a path of its own within the folder on Windows", async (context) => {
  const names = new ReceivedNames(plant(context), stream, "win32");
  await names.choose({ path: () => false, stem: () => false });
  const folders = await Promise.all(ODD_FOLDERS.map((path) => names.pathOfFolder(path)));
  assertSafeOnWindows([...names.paths, ...folders]);
});

test("a ZIP archive has every file and empty folder, under a name that is safe on Windows", async () => {
  const archive = await zipFile({
    name: "docs.zip",
    files,
    folders: ODD_FOLDERS,
    file: async (index) => new File([given[index]?.bytes ?? ""], "x"),
    worker: { call: (_, { blobs }) => blobCrcs(blobs) },
  });
  const found = unzip(new Uint8Array(await archive.arrayBuffer()));
  assert.deepEqual(
    found.map(({ name, bytes }) => [name, new TextDecoder().decode(bytes)]).sort(),
    ODD_NAMES.map(({ portable, onDisk }) => [portable, onDisk.endsWith("/") ? "" : onDisk]).sort(),
  );
  assertSafeOnWindows(found.map(({ name }) => name.replace(/\/$/, "")));
});

test("names stay apart when they are cut, or cannot be written in UTF-8", () => {
  const paths = [`${"語".repeat(99)}a.txt`, `${"語".repeat(99)}b.txt`, "\ud800", "\ud801"];
  const expected = [`${"語".repeat(83)}.txt`, `${"語".repeat(80)} (2).txt`, "_", "_ (2)"];
  assert.deepEqual(paths.map(portablePaths(paths)), expected);
});

test("an archive is called after its only folder or file, and never after the first of several", () => {
  const nameOf = (paths: readonly string[], folders: readonly string[] = []): string =>
    archiveName(
      paths.map((path) => ({ path, sizeBytes: 1 })),
      folders,
    );
  assert.deepEqual(
    [
      nameOf(["v1.2/a", "v1.2/b"]),
      nameOf(["a:b.txt"]),
      nameOf([".env"]),
      nameOf(["a.txt", "b.txt"]),
      nameOf(["a/b"], ["c"]),
    ],
    ["v1.2.zip", "a_b.zip", ".env.zip", "files.zip", "files.zip"],
  );
});
