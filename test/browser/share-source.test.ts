import { BrowserShareSource } from "#sdk/share/browser/file-source.ts";
import { droppedFiles, selectFiles } from "#sdk/share/browser/selected-files.ts";
import { ShareWorker } from "#sdk/share/browser/worker-client.ts";
import { bytesFor, CROSSING, equal, failure, same, streamOf } from "../contracts/share-bytes.ts";
import { describeShareSource } from "../contracts/share-source.ts";
import { describe, it } from "./mocha.ts";
import { bytesOf, closing, inFolder, newWorker, put } from "./share-stage.ts";

/** Files on a disk can change. OPFS is the only disk that a page has without asking the user. */
describeShareSource("BrowserShareSource of files on a disk", {
  open: async (files) => {
    const worker = newWorker();
    const root = await navigator.storage.getDirectory();
    const name = `source-${crypto.randomUUID()}`;
    const folder = await root.getDirectoryHandle(name, { create: true });
    const handles = new Map<string, FileSystemFileHandle>();
    // Creating thousands takes long, so the others are in memory.
    for (const { path, bytes } of files.slice(0, 50))
      handles.set(path, await put(folder, path.replaceAll("/", "-"), bytes));
    const chosen = await Promise.all(
      files.map(async ({ path, bytes }) => ({
        path,
        file: (await handles.get(path)?.getFile()) ?? new File([bytes], path),
      })),
    );
    return {
      source: closing(new BrowserShareSource(chosen, worker), worker, () =>
        root.removeEntry(name, { recursive: true }),
      ),
      change: async (path) => {
        const { size = 0 } = chosen.find((each) => each.path === path)?.file ?? {};
        await put(folder, path.replaceAll("/", "-"), bytesFor(99, size));
      },
    };
  },
  describe,
  it,
});

describe("ShareWorker", () => {
  it("reports a missing script, and says what to do", async () => {
    const worker = new ShareWorker("/nowhere/rivulet-share-worker.js");
    const chosen = CROSSING.map(({ path, bytes }) => ({ path, file: new File([bytes], path) }));
    const source = new BrowserShareSource(chosen, worker);
    const hashing = async () => {
      for await (const _ of source.hashes(streamOf(CROSSING, 1000), new AbortController().signal)) return;
    };
    const { message } = await failure("worker-unavailable", hashing());
    equal(message.includes("/nowhere/rivulet-share-worker.js"), true);
    // Later calls fail in the same way.
    await failure("worker-unavailable", worker.call("list", {}));
  });

  it("fails when the browser refuses a script of another origin", async () => {
    const worker = new ShareWorker("https://elsewhere.example/rivulet-share-worker.js");
    await failure("worker-unavailable", worker.call("list", {}));
  });

  for (const url of ["/nowhere/rivulet-share-worker.js", "https://elsewhere.example/rivulet-share-worker.js"])
    it(`runs the code that it was given instead of ${url}, and loses no call`, async () => {
      const code = "onmessage = ({ data: { id, ask } }) => postMessage({ id, answer: ask })";
      const worker = new ShareWorker(url, code);
      const answers = await Promise.all([worker.call("list", {}), worker.call("forget", { maxAgeMs: 1 })]);
      equal(answers.join(), "list,forget");
      worker.close();
    });

  it("rejects its pending calls when it is closed", async () => {
    const worker = newWorker();
    const asked = worker.call("list", {});
    worker.close();
    await failure("aborted", asked);
    await failure("aborted", worker.call("list", {}));
  });
});

describe("what a user selected", () => {
  it("consists of the files of a folder and its subfolders, sorted by name", async () => {
    await inFolder(async (folder) => {
      for (const path of ["trip/b.txt", "trip/a/2.txt", "trip/a/1.txt", "trip/c/写真.jpg", "alone.txt"])
        await put(folder, path, bytesFor(path.length, 10));
      const trip = await folder.getDirectoryHandle("trip");
      const alone = await folder.getFileHandle("alone.txt");
      const chosen = await selectFiles([alone, trip, alone]);
      equal(
        chosen.map(({ path }) => path).join("|"),
        "alone.txt|trip/a/1.txt|trip/a/2.txt|trip/b.txt|trip/c/写真.jpg|alone (2).txt",
      );
      same(await bytesOf(chosen[4]?.file ?? new Blob()), bytesFor(13, 10));
    });
  });

  it("consists of the dropped files, through handles when there are no entries", async () => {
    await inFolder(async (folder) => {
      await put(folder, "trip/a.txt", bytesFor(1, 10));
      const trip = await folder.getDirectoryHandle("trip");
      const dropped = dropOf([
        { getAsFileSystemHandle: async () => trip },
        { file: new File(["x"], "b.txt") },
      ]);
      equal((await droppedFiles(dropped)).map(({ path }) => path).join("|"), "trip/a.txt|b.txt");
    });
  });

  it("consists of the dropped files, through entries", async () => {
    const names = Array.from({ length: 250 }, (_, at) => `${1000 + at}.txt`);
    const folder = entryOf("trip", [
      entryOf("a.txt"),
      entryOf(
        "many",
        names.map((name) => entryOf(name)),
      ),
    ]);
    const found = await droppedFiles(dropOf([{ entry: folder }, { entry: entryOf("b.txt") }]));
    equal(found.length, 252);
    equal(found[0]?.path, "trip/a.txt");
    equal(found[250]?.path, "trip/many/1249.txt");
    equal(found[251]?.path, "b.txt");
  });

  it("includes empty folders, and reports what cannot be read", async () => {
    await inFolder(async (folder) => {
      await put(folder, "trip/a.txt", bytesFor(1, 10));
      const trip = await folder.getDirectoryHandle("trip");
      await trip.getDirectoryHandle("new", { create: true });
      const gone = await trip.getFileHandle("gone.txt", { create: true });
      await trip.removeEntry("gone.txt");
      const entry = entryOf("old", [entryOf("b.txt"), entryOf("empty", [])]);
      const dropped = dropOf([
        { getAsFileSystemHandle: async () => trip },
        { getAsFileSystemHandle: async () => gone },
        { entry },
      ]);
      const found = await selectFiles(await droppedFiles(dropped));
      equal(found.map(({ path }) => path).join("|"), "trip/a.txt|old/b.txt");
      equal(found.folders?.join("|"), "trip/new|old/empty");
      const source = new BrowserShareSource(found, newWorker());
      equal(
        source.leftOut.map(({ message }) => message).join("|"),
        '"gone.txt" is left out: it no longer exists.',
      );
      await failure("file-changed", selectFiles([gone]));
    });
  });
});

/** A fake drop, because a page cannot create one with folders. */
function dropOf(
  items: readonly { file?: File; entry?: object; getAsFileSystemHandle?: unknown }[],
): DataTransfer {
  const made = items.map(({ file = null, entry = null, ...handle }) => ({
    kind: "file",
    getAsFile: () => file,
    webkitGetAsEntry: () => entry,
    ...handle,
  }));
  return { items: made } as unknown as DataTransfer;
}

/** A file, or a folder with these entries, whose reader returns a hundred at a time. */
function entryOf(name: string, inside?: readonly object[]): object {
  if (!inside) {
    const file = (resolve: (file: File) => void) => resolve(new File([name], name));
    return { name, isFile: true, isDirectory: false, file };
  }
  const createReader = () => {
    const left = [...inside];
    return { readEntries: (resolve: (some: readonly object[]) => void) => resolve(left.splice(0, 100)) };
  };
  return { name, isFile: false, isDirectory: true, createReader };
}
