import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import {
  BUDGET_MS,
  COMPRESSED_BYTES,
  type Download,
  downloadCompressed,
  ORIGIN_RATE,
  PIECES,
  PLAIN_MS,
} from "#test/support/engine/compressed-download.ts";
import { seedsOf } from "#test/support/seeds.ts";

function randomDownload(seed: number): Download {
  const random = seededRandom(seed);
  const oneOf = <T>(...values: T[]) => values[random.below(values.length)] as T;
  const part = () => {
    const [edge, step] = [random.below(PIECES), 2 + random.below(30)];
    return oneOf<(piece: number) => boolean>(
      () => false,
      (piece) => piece < edge,
      (piece) => piece > edge,
      (piece) => piece % step !== 0,
    );
  };
  const sometime = (never: number) => oneOf(never, never, random.below(2 * PLAIN_MS));
  const holders = Array.from({ length: random.below(5) }, () => ({
    has: oneOf(() => true, part()),
    bytesPerSecond: ORIGIN_RATE * oneOf(0.01, 0.2, 0.5, 2),
    joinsMs: sometime(0),
    leavesMs: sometime(Infinity),
    stallsMs: sometime(Infinity),
    lacksGzip: random.below(4) === 0,
  }));
  return {
    holders,
    stored: oneOf(
      () => false,
      () => false,
      part(),
    ),
    options: oneOf({}, {}, { patienceMs: 1500 }, { maxSlowdown: 3 }, { minBytesPerSecond: ORIGIN_RATE }),
    isMeasured: oneOf(false, true),
    statesSize: oneOf(false, true),
  };
}

for (const seed of seedsOf({ pinned: [350, 1356, 257060605], full: 50 }))
  test(`whatever peers have and do, the origin sends at most the compressed file, and by default in time, seed ${seed}`, () => {
    const download = randomDownload(seed);
    const result = downloadCompressed(download);
    const message = JSON.stringify(result);
    assert.ok(result.originBytes <= COMPRESSED_BYTES && result.streams <= 1, message);
    const isDefault = Object.keys(download.options ?? {}).length === 0;
    assert.ok(result.ms <= (isDefault ? BUDGET_MS : Infinity), message);
  });
