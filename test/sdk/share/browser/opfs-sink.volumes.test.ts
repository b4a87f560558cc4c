import { describe, it } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { Volumes } from "#sdk/share/browser/opfs-sink.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { equal } from "../../../contracts/share-bytes.ts";

function volumesOf(...sizes: readonly number[]): { volumes: Volumes; stream: FileStream } {
  const stream = new FileStream(sizes.map((sizeBytes, at) => ({ path: String(at), sizeBytes })));
  return { volumes: new Volumes(stream), stream };
}

describe("Volumes", () => {
  it("have one volume for each file of 1 MiB or more, to which nothing else is written", () => {
    const { volumes } = volumesOf(10, MIB, 20, 0, 30, 3 * MIB, MIB - 1);
    equal(volumes.sizes.join(), [10, MIB, 50, 3 * MIB, MIB - 1].join());
    equal(volumes.locationOf(1)?.isShared, false);
    equal(volumes.locationOf(5)?.isShared, false);
    equal(volumes.locationOf(4)?.isShared, true);
    equal(volumes.locationOf(3), undefined);
  });

  it("combine short files, up to 16 MiB", () => {
    const { volumes } = volumesOf(...Array.from({ length: 10_000 }, () => 10_000));
    equal(volumes.sizes.length, 6);
    equal(
      volumes.sizes.every((size) => size <= 16 * MIB),
      true,
    );
  });

  it("make up the whole stream, in order", () => {
    const { volumes, stream } = volumesOf(...Array.from({ length: 500 }, (_, at) => (at * 7919) % (2 * MIB)));
    const starts = volumes.sizes.map((_, at) =>
      volumes.sizes.slice(0, at).reduce((sum, size) => sum + size, 0),
    );
    for (const [file, { sizeBytes }] of stream.files.entries()) {
      const place = volumes.locationOf(file);
      if (!place) equal(sizeBytes, 0);
      else {
        equal((starts[place.volume] ?? Number.NaN) + place.from, stream.startOf(file));
        equal(place.to - place.from, sizeBytes);
        equal(place.to <= (volumes.sizes[place.volume] ?? 0), true);
      }
    }
    equal(
      volumes.sizes.reduce((sum, size) => sum + size, 0),
      stream.totalBytes,
    );
  });
});
