import { describe, it } from "node:test";
import { concatBytes, GIB } from "#sdk/base/bytes.ts";
import { blobCrcs, crc32 } from "#sdk/share/browser/crc32.ts";
import { receivedFile } from "#sdk/share/browser/opfs-sink.ts";
import { type ChecksumWorker, directory, fileHeader, zipFile } from "#sdk/share/browser/zip.ts";
import { fullTest } from "#test/support/full.ts";
import {
  bytesFor,
  CROSSING,
  equal,
  type Given,
  MODIFIED_AT,
  same,
  streamOf,
} from "../../../contracts/share-bytes.ts";
import { directoryEntry, unzip, zipEnd } from "../../../contracts/zip-reader.ts";

const worker: ChecksumWorker = { call: (_, { blobs }) => blobCrcs(blobs) };

async function zipped(given: readonly Given[]): Promise<Uint8Array> {
  const { files } = streamOf(given, 1000);
  const file = async (index: number) => {
    const [shared, blob] = [files[index], new Blob([given[index]?.bytes ?? ""])];
    if (!shared) throw new Error(`There is no file ${index}.`);
    return receivedFile(shared, [blob]);
  };
  const archive = await zipFile({ name: "all.zip", files, file, worker });
  equal(archive.name, "all.zip");
  equal(archive.type, "application/zip");
  return new Uint8Array(await archive.arrayBuffer());
}

describe("zipFile", () => {
  it("contains every file with its path, in any script, its bytes and its date", async () => {
    const found = unzip(await zipped(CROSSING));
    equal(found.map(({ name }) => name).join("|"), CROSSING.map(({ path }) => path).join("|"));
    for (const [index, { bytes, crc, modifiedAt }] of found.entries()) {
      same(bytes, CROSSING[index]?.bytes);
      equal(crc, slowCrc32(bytes));
      equal(modifiedAt, MODIFIED_AT / 1000);
    }
  });

  it("can contain thousands of files", async () => {
    const many = Array.from({ length: 1000 }, (_, at) => ({
      path: `many/${at}`,
      bytes: bytesFor(at, at % 9),
    }));
    const found = unzip(await zipped(many));
    equal(found.length, many.length);
    for (const [index, { name, bytes }] of found.entries()) {
      equal(name, many[index]?.path);
      same(bytes, many[index]?.bytes);
    }
  });

  it("contains empty folders and executable programs, but no file that never arrived", async () => {
    const files = [
      { path: "p/run.sh", sizeBytes: 2, executable: true },
      { path: "p/lost.txt", sizeBytes: 1 },
      { path: "p/read.me", sizeBytes: 1 },
    ];
    const file = async (index: number) =>
      index === 1 ? undefined : new File([new Uint8Array(files[index]?.sizeBytes ?? 0)], "x");
    const archive = await zipFile({ name: "p.zip", files, folders: ["p/new/empty"], file, worker });
    const found = unzip(new Uint8Array(await archive.arrayBuffer()));
    equal(
      found.map(({ name, mode }) => `${name} ${mode.toString(8)}`).join("|"),
      "p/new/empty/ 40755|p/run.sh 100755|p/read.me 100644",
    );
  });

  it("keeps private files and folders private, and makes nothing writable for others", async () => {
    const files = ["p/key", "p/all"].map((path) => ({ path, sizeBytes: 0 }));
    const modes = new Map([
      ["p", 0o700],
      ["p/key", 0o600],
      ["p/all", 0o666],
    ]);
    const archive = await zipFile({
      name: "p.zip",
      files,
      modes,
      file: async () => new File([], "x"),
      worker,
    });
    const found = unzip(new Uint8Array(await archive.arrayBuffer()));
    equal(
      found.map(({ name, mode }) => `${name} ${mode.toString(8)}`).join("|"),
      "p/ 40700|p/key 100600|p/all 100644",
    );
  });

  it("lists a folder before its contents, because unzip sets the mode only of a folder that it creates", async () => {
    const archive = await zipFile({
      name: "p.zip",
      files: [{ path: "p/q/key", sizeBytes: 0 }],
      folders: ["p/empty"],
      modes: new Map([
        ["p/q", 0o700],
        ["p", 0o750],
      ]),
      file: async () => new File([], "x"),
      worker,
    });
    const found = unzip(new Uint8Array(await archive.arrayBuffer()));
    equal(found.map(({ name }) => name).join("|"), "p/|p/empty/|p/q/|p/q/key");
  });

  it("can be empty", async () => {
    equal(unzip(await zipped([])).length, 0);
  });
});

describe("the records of an archive", () => {
  const entry = (sizeBytes: number, offset: number) => {
    const name = new TextEncoder().encode("film.mp4");
    return { name, sizeBytes, crc: 0xfedcba98, modifiedAt: MODIFIED_AT, offset, kind: "file" as const };
  };

  it("use ZIP64 for files of 4 GiB and more, and for offsets beyond", () => {
    for (const [sizeBytes, offset] of [
      [4 * GIB - 1, 7],
      [5 * GIB, 7],
      [7, 5 * GIB],
      [6 * GIB, 5 * GIB],
    ] as const) {
      const [record] = directory([entry(sizeBytes, offset)], 12 * GIB);
      const found = directoryEntry(record ?? new Uint8Array(), 0);
      equal(`${found.name} ${found.sizeBytes} ${found.offset}`, `film.mp4 ${sizeBytes} ${offset}`);
      equal(found.end, record?.byteLength);
    }
    const header = new DataView(fileHeader(entry(5 * GIB, 0)).buffer);
    equal(header.getUint32(18, true), 0xffffffff);
    // Position after the fixed fields, the name and the date.
    const long = 30 + 8 + 9;
    equal(header.getUint16(long, true), 1);
    equal(Number(header.getBigUint64(long + 4, true)), 5 * GIB);
    equal(Number(header.getBigUint64(long + 12, true)), 5 * GIB);
    equal(header.byteLength, long + 20);
  });

  fullTest("use ZIP64 at the end for many files, or for a far directory", () => {
    const many = Array.from({ length: 70_000 }, () => entry(1, 0));
    equal(zipEnd(concatBytes(directory(many, 1000))).count, 70_000);
    const far = zipEnd(concatBytes(directory([entry(1, 0)], 12 * GIB)));
    equal(`${far.count} ${far.offset}`, `1 ${12 * GIB}`);
    const near = zipEnd(concatBytes(directory([entry(1, 0)], 1000)));
    equal(`${near.count} ${near.offset}`, "1 1000");
  });
});

describe("crc32", () => {
  it("has the documented check value", () => {
    equal(crc32(new TextEncoder().encode("123456789")), 0xcbf43926);
    equal(crc32(new Uint8Array()), 0);
  });

  it("is the same for parts as for the whole, at any length and offset", () => {
    const bytes = bytesFor(1, 300);
    for (let length = 0; length < 40; length++) {
      const part = bytes.subarray(3, 3 + length);
      equal(crc32(part), slowCrc32(part));
      equal(crc32(bytes.subarray(3 + length), crc32(part, crc32(bytes.subarray(0, 3)))), slowCrc32(bytes));
    }
  });
});

describe("blobCrcs", () => {
  it("are the checksums of the single blobs, whatever their lengths", async () => {
    const parts = [0, 3_000_000, 0, 5, 9_000_000, 2_194_304, 0].map((length, at) => bytesFor(at, length));
    const found = await blobCrcs(parts.map((bytes) => new Blob([bytes])));
    equal(found.join(), parts.map((bytes) => crc32(bytes)).join());
    equal((await blobCrcs([])).length, 0);
  });
});

/** The definition, bit by bit. */
function slowCrc32(bytes: Uint8Array): number {
  let sum = 0xffffffff;
  for (const byte of bytes) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit++) sum = sum & 1 ? (sum >>> 1) ^ 0xedb88320 : sum >>> 1;
  }
  return ~sum >>> 0;
}
