import { OpfsShareSink } from "#sdk/share/browser/opfs-sink.ts";
import { FolderWriter, saveInto } from "#sdk/share/browser/save-into.ts";
import { zipFile } from "#sdk/share/browser/zip.ts";
import {
  bytesFor,
  CROSSING,
  equal,
  failure,
  MODIFIED_AT,
  piecesOf,
  same,
  streamOf,
} from "../contracts/share-bytes.ts";
import { ODD_FILES, ODD_FOLDERS } from "../contracts/share-names.ts";
import { write } from "../contracts/share-sink.ts";
import { unzip } from "../contracts/zip-reader.ts";
import { describe, it } from "./mocha.ts";
import { bytesOf, contents, inFolder, newShare, newWorker, put } from "./share-stage.ts";

const { files } = streamOf(CROSSING, 1000);

/** Runs with a share that is completely received. */
async function received(run: (sink: OpfsShareSink) => Promise<void>): Promise<void> {
  const sink = await OpfsShareSink.claim(newWorker(), newShare());
  try {
    await sink.open(streamOf(CROSSING, 1000));
    const pieces = piecesOf(CROSSING, 1000);
    for (const [piece] of pieces.entries()) await write(sink, pieces, piece);
    await sink.finish();
    await run(sink);
  } finally {
    await sink.remove();
  }
}

describe("saveInto", () => {
  it("writes every file with its folders, and again under other names when called again", async () => {
    await received((sink) =>
      inFolder(async (folder) => {
        const file = (index: number) => sink.file(index);
        await saveInto({ folder, files, file });
        const once = await contents(folder);
        equal(once.size, CROSSING.length);
        for (const { path, bytes } of CROSSING) same(once.get(path), bytes);
        await saveInto({ folder, files, file });
        const twice = await contents(folder);
        equal(twice.size, 2 * CROSSING.length);
        same(twice.get("trip/one (2).jpg"), CROSSING[1]?.bytes);
      }),
    );
  });

  it("creates empty folders, and writes all files but those that never arrived", async () => {
    await inFolder(async (folder) => {
      const files = ["a/one", "a/lost", "a/two"].map((path) => ({ path, sizeBytes: 1 }));
      const file = async (index: number) => (index === 1 ? undefined : new File(["x"], "x"));
      await saveInto({ folder, files, folders: ["a/new", "b/new"], file });
      equal([...(await contents(folder)).keys()].sort().join("|"), "a/one|a/two");
      for (const name of ["a", "b"]) await (await folder.getDirectoryHandle(name)).getDirectoryHandle("new");
    });
  });

  it("gives odd names those that they have in an archive, and reports each change", async () => {
    await inFolder(async (folder) => {
      const renamed = new Map<string, string>();
      await saveInto({
        folder,
        files: ODD_FILES.map(({ inShare }) => ({ path: inShare, sizeBytes: 1 })),
        folders: ODD_FOLDERS,
        file: async (index) => new File([ODD_FILES[index]?.onDisk ?? ""], "x"),
        onRenamed: (path, savedPath) => renamed.set(path, savedPath),
      });
      const found = await contents(folder);
      for (const { onDisk, inShare, portable } of ODD_FILES) {
        equal(new TextDecoder().decode(found.get(portable)), onDisk);
        equal(renamed.get(inShare) ?? inShare, portable);
      }
      equal(renamed.get("docs/deep/empty?"), "docs/deep/empty_");
    });
  });

  it("overwrites neither files nor folders", async () => {
    await inFolder(async (folder) => {
      await put(folder, "a.txt", bytesFor(1, 10));
      await put(folder, "a (2).txt", bytesFor(2, 10));
      await put(folder, "b/inside", bytesFor(3, 10));
      await put(folder, "c", bytesFor(4, 10));
      const writer = new FolderWriter(folder);
      for (const path of ["a.txt", "b", "c/one", "c/two"]) await writer.save(path, new File([path], "x"));
      const found = await contents(folder);
      equal(
        [...found.keys()].sort().join("|"),
        "a (2).txt|a (3).txt|a.txt|b (2)|b/inside|c|c (2)/one|c (2)/two",
      );
      same(found.get("a.txt"), bytesFor(1, 10));
      same(found.get("c"), bytesFor(4, 10));
    });
  });

  it("leaves nothing of a file that could not be written completely", async () => {
    await inFolder(async (folder) => {
      const source = await put(folder, "source.bin", bytesFor(1, 100_000));
      const gone = await source.getFile();
      await folder.removeEntry("source.bin");
      await failure("file-unwritable", new FolderWriter(folder).save("copy.bin", gone));
      equal((await contents(folder)).size, 0);
    });
  });

  it("uses another name when the browser refuses one", async () => {
    await inFolder(async (folder) => {
      // The private file system refuses fewer names than a user's disk.
      const refusing = new Proxy(folder, {
        get: (target, member) => {
          const value: unknown = Reflect.get(target, member);
          if (typeof value !== "function") return value;
          return (name: string, ...rest: unknown[]) =>
            member === "getFileHandle" && /[:?\u200d]|^[~ ]|\.lnk$/.test(name)
              ? Promise.reject(new TypeError("Name is not allowed."))
              : value.call(target, name, ...rest);
        },
      });
      const writer = new FolderWriter(refusing);
      for (const name of ["what?.txt", "a:b", "link.lnk", "~draft", " a\u200db"])
        await writer.save(name, new File(["x"], "x"));
      equal([...(await contents(folder)).keys()].sort().join("|"), "_a_b|_draft|a_b|link.lnk_|what_.txt");
    });
  });
});

describe("zipFile of files on disk", () => {
  it("contains all bytes, without a copy of them", async () => {
    await received(async (sink) => {
      const before = (await navigator.storage.estimate()).usage;
      const archive = await zipFile({
        name: "all.zip",
        files,
        file: (index) => sink.file(index),
        worker: newWorker(),
      });
      equal((await navigator.storage.estimate()).usage, before);
      const found = unzip(await bytesOf(archive));
      equal(found.map(({ name }) => name).join("|"), CROSSING.map(({ path }) => path).join("|"));
      for (const [index, { bytes, modifiedAt }] of found.entries()) {
        same(bytes, CROSSING[index]?.bytes);
        equal(modifiedAt, MODIFIED_AT / 1000);
      }
    });
  });
});
