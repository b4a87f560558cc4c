import { concatBytes } from "#sdk/base/bytes.ts";
import { type FileStream, sharePieceBytes } from "#sdk/share/format/file-stream.ts";
import type { ShareSource } from "#sdk/share/transfer/ports.ts";
import {
  bytesFor,
  CROSSING,
  equal,
  failure,
  type Given,
  piecesOf,
  same,
  streamOf,
  TINY,
} from "./share-bytes.ts";

/** The files of one test, and a source that reads them. */
export interface SourceLab {
  readonly source: ShareSource;
  /** Replaces a file by another one of the same size; missing where files cannot be changed. */
  change?(path: string): Promise<void>;
}

/** What every source of a share's files must do. */
export function describeShareSource(
  name: string,
  parts: {
    /** Creates these files, and a source for them. */
    readonly open: (files: readonly Given[]) => Promise<SourceLab>;
    readonly describe: (name: string, define: () => void) => void;
    readonly it: (name: string, run: () => Promise<void>) => void;
  },
): void {
  const { describe } = parts;
  const it = (sentence: string, run: (open: typeof parts.open) => Promise<void>) =>
    parts.it(sentence, async () => {
      const opened: SourceLab[] = [];
      try {
        await run(async (files) => {
          const lab = await parts.open(files);
          opened.push(lab);
          return lab;
        });
      } finally {
        for (const { source } of opened) await source.close();
      }
    });

  describe(name, () => {
    it("lists the files in the order they were given in, empty ones too", async (open) => {
      const { source } = await open(CROSSING);
      equal(source.files.map(({ path }) => path).join(), CROSSING.map(({ path }) => path).join());
      equal(source.files.map(({ sizeBytes }) => sizeBytes).join(), "0,2500,500,0,1,999,7321,0");
    });

    it("hashes pieces that files begin and end in", async (open) => {
      const { source } = await open(CROSSING);
      for (const pieceBytes of [1000, 2500, 11_321, 20_000]) await checkHashes(source, CROSSING, pieceBytes);
    });

    it("hashes pieces of a single byte", async (open) => {
      const short = CROSSING.filter(({ bytes }) => bytes.byteLength <= 500);
      const { source } = await open(short);
      await checkHashes(source, short, 1);
    });

    it("reads and hashes pieces of hundreds of files", async (open) => {
      const { source } = await open(TINY);
      await checkReads(source, TINY, 16 * 1024);
      await checkHashes(source, TINY, 16 * 1024);
      await checkHashes(source, TINY, 1000);
    });

    it("hashes a file of many blocks, the first piece before all others", async (open) => {
      const files = [{ path: "long.bin", bytes: bytesFor(1, 9_500_000) }];
      const { source } = await open(files);
      const batches = await checkHashes(source, files, sharePieceBytes(9_500_000));
      equal(batches[0]?.byteLength, 32);
    });

    it("has no hashes where there are no bytes", async (open) => {
      const files = CROSSING.filter(({ bytes }) => bytes.byteLength === 0);
      const { source } = await open(files);
      equal((await checkHashes(source, files, 1000)).length, 0);
    });

    it("reads each piece", async (open) => {
      const { source } = await open(CROSSING);
      for (const pieceBytes of [1000, 2500, 20_000]) await checkReads(source, CROSSING, pieceBytes);
    });

    it("reads many pieces concurrently", async (open) => {
      const { source } = await open(CROSSING);
      const stream = streamOf(CROSSING, 1000);
      const expected = piecesOf(CROSSING, 1000);
      const read = await Promise.all(expected.map((_, piece) => source.read(stream, piece)));
      for (const [piece, bytes] of read.entries()) same(bytes, expected[piece]);
    });

    it("reads pieces in a row together, to the last, shorter one", async (open) => {
      const { source } = await open(CROSSING);
      const stream = streamOf(CROSSING, 1000);
      const expected = piecesOf(CROSSING, 1000);
      for (const [first, end] of [
        [0, 3],
        [2, expected.length],
        [expected.length - 1, expected.length],
      ] as const)
        same(await source.read(stream, first, end), concatBytes(expected.slice(first, end)));
    });

    it("gives bytes that may be changed", async (open) => {
      const { source } = await open(CROSSING);
      const stream = streamOf(CROSSING, 1000);
      (await source.read(stream, 1)).fill(0);
      same(await source.read(stream, 1), piecesOf(CROSSING, 1000)[1]);
    });

    it("hashes nothing when it is aborted before", async (open) => {
      const { source } = await open(CROSSING);
      await failure("aborted", all(source.hashes(streamOf(CROSSING, 1000), AbortSignal.abort())));
    });

    it("stops hashing when it is aborted, and can hash again", async (open) => {
      const files = [{ path: "long.bin", bytes: bytesFor(1, 9_500_000) }];
      const { source } = await open(files);
      const stop = new AbortController();
      const stopped = async () => {
        for await (const _ of source.hashes(streamOf(files, 4096), stop.signal)) stop.abort();
      };
      await failure("aborted", stopped());
      for await (const _ of source.hashes(streamOf(files, 4096), new AbortController().signal)) break;
      await checkHashes(source, files, 65_536);
    });

    it("hashes the pieces without bytes of a file that has changed", async (open) => {
      const lab = await open(CROSSING);
      if (!lab.change) return;
      await lab.change("film.mp4");
      const stream = streamOf(CROSSING, 1000);
      const hashes = await all(lab.source.hashes(stream, new AbortController().signal));
      const place = CROSSING.findIndex(({ path }) => path === "film.mp4");
      const { first, end } = stream.piecesOf(place);
      const hashed = concatBytes(hashes);
      for (let piece = 0; piece < stream.pieceCount; piece++) {
        const isLost = hashed.subarray(piece * 32, piece * 32 + 32).every((byte) => byte === 0);
        equal(isLost, piece >= first && piece < end);
      }
    });

    it("reads a file's part of a piece in which another file has changed", async (open) => {
      const lab = await open(CROSSING);
      await lab.change?.("trip/one.jpg");
      const stream = streamOf(CROSSING, 1000);
      const [one, two] = stream.spansOf(2);
      same(two && (await lab.source.readSpan(stream, two)), CROSSING[2]?.bytes);
      if (lab.change) same(one && (await lab.source.readSpan(stream, one)), undefined);
    });

    it("reports once that a file has changed", async (open) => {
      const lab = await open(CROSSING);
      if (!lab.change) return;
      const stream = streamOf(CROSSING, 1000);
      const told: string[] = [];
      lab.source.watch(async (files, { message }) => void told.push(`${files} ${message}`));
      await lab.source.read(stream, 5);
      equal(told.length, 0);
      await lab.change("film.mp4");
      // The bytes may be new or old, because the receiver compares them with their hash.
      await lab.source.read(stream, 5).catch(() => undefined);
      await lab.source.read(stream, 4).catch(() => undefined);
      const place = CROSSING.findIndex(({ path }) => path === "film.mp4");
      equal(told.length, 1);
      equal(told[0]?.startsWith(`${place} `), true);
      equal(told[0]?.includes('"film.mp4"'), true);
      same(await lab.source.read(stream, 0), piecesOf(CROSSING, 1000)[0]);
    });
  });
}

async function checkHashes(
  source: ShareSource,
  files: readonly Given[],
  pieceBytes: number,
): Promise<Uint8Array[]> {
  const batches = await all(source.hashes(streamOf(files, pieceBytes), new AbortController().signal));
  const expected = await Promise.all(
    piecesOf(files, pieceBytes).map(
      async (piece) => new Uint8Array(await crypto.subtle.digest("SHA-256", piece)),
    ),
  );
  same(concatBytes(batches), concatBytes(expected));
  for (const { byteLength } of batches) equal(byteLength > 0 && byteLength % 32 === 0, true);
  return batches;
}

async function checkReads(source: ShareSource, files: readonly Given[], pieceBytes: number): Promise<void> {
  const stream: FileStream = streamOf(files, pieceBytes);
  for (const [piece, expected] of piecesOf(files, pieceBytes).entries()) {
    same(await source.read(stream, piece), expected);
  }
}

async function all(parts: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const found: Uint8Array[] = [];
  for await (const part of parts) found.push(part);
  return found;
}
