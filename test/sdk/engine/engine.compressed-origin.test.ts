import assert from "node:assert/strict";
import { test } from "node:test";
import {
  BUDGET_MS,
  COMPRESSED_BYTES,
  downloadCompressed,
  type Holder,
  ORIGIN_RATE,
  PIECES,
  PLAIN_MS,
} from "../../support/engine/compressed-download.ts";

const four = (holder: Holder) => Array<Holder>(4).fill(holder);

test("peers send the end of the file while the origin sends its beginning, and both stop where they meet", () => {
  const { originBytes, peerBytes, ranges, ms } = downloadCompressed({
    holders: four({ bytesPerSecond: ORIGIN_RATE / 4 }),
  });
  assert.ok(originBytes < 0.65 * COMPRESSED_BYTES, `${originBytes}`);
  assert.ok(originBytes + peerBytes < 1.05 * COMPRESSED_BYTES);
  assert.ok(ranges === 0 && ms < 0.7 * PLAIN_MS, `${ms}`);
});

test("peers that cannot shorten the stream are not asked: they lack the end, or do not compress", () => {
  for (const holder of [{ has: (piece: number) => piece < PIECES - 1 }, { lacksGzip: true }])
    assert.equal(
      downloadCompressed({ holders: four({ ...holder, bytesPerSecond: ORIGIN_RATE }) }).peerBytes,
      0,
    );
});

test("peers are compared with the origin's compressed speed", () => {
  const download = (holder: Holder) => downloadCompressed({ holders: four(holder), isMeasured: true });
  assert.equal(download({ bytesPerSecond: ORIGIN_RATE }).originBytes, 0);
  // Twice the origin's bytes on the wire, and yet slower.
  const old = download({ bytesPerSecond: ORIGIN_RATE / 2, lacksGzip: true, leavesMs: 1500 });
  assert.ok(old.streams === 1 && old.ms <= BUDGET_MS, `${old.ms}`);
});

test("a site that trades time for bytes gets most of the file from four slower holders, and its first bytes early", () => {
  for (const options of [
    { patienceMs: 3000 },
    { patienceMs: 3000, maxSlowdown: 3 },
    { minBytesPerSecond: ORIGIN_RATE },
  ]) {
    const holders = four({ bytesPerSecond: ORIGIN_RATE / 6 });
    const { originBytes, firstByteMs } = downloadCompressed({ holders, options });
    assert.ok(
      originBytes <= 0.2 * COMPRESSED_BYTES && firstByteMs < 500,
      JSON.stringify([options, originBytes, firstByteMs]),
    );
  }
});

test("what peers sent before they left is saved", () => {
  const holders = four({ bytesPerSecond: ORIGIN_RATE / 4, leavesMs: 1200 });
  const { originBytes, peerBytes } = downloadCompressed({ holders, options: { patienceMs: 3000 } });
  assert.ok(
    peerBytes > 0.4 * COMPRESSED_BYTES && originBytes + peerBytes < 1.1 * COMPRESSED_BYTES,
    `${originBytes} ${peerBytes}`,
  );
});

test("small gaps are requested as ranges, but only if the compressed size is known", () => {
  const stored = (piece: number) => piece > 60 || piece % 4 !== 3;
  const known = downloadCompressed({ holders: [], stored, statesSize: true });
  assert.ok(known.streams === 0 && known.originBytes === (15 * 3 * COMPRESSED_BYTES) / PIECES);
  assert.equal(downloadCompressed({ holders: [], stored }).ranges, 0);
});

test("a stream does not run on to a few gaps near the end: ranges fill them", () => {
  const stored = (piece: number) => piece > 0.36 * PIECES && piece !== PIECES - 2;
  const { streams, ranges, originBytes } = downloadCompressed({ holders: [], stored, statesSize: true });
  assert.ok(streams === 1 && ranges === 1 && originBytes < COMPRESSED_BYTES / 2, `${originBytes}`);
});

test("peers that are too slow for a patient site still save all that they sent", () => {
  const holders = four({ bytesPerSecond: ORIGIN_RATE / 16 });
  const { originBytes, peerBytes } = downloadCompressed({
    holders,
    options: { patienceMs: 2000, maxSlowdown: 3 },
    isMeasured: true,
  });
  assert.ok(
    originBytes > 0 && originBytes + peerBytes < 1.1 * COMPRESSED_BYTES,
    `${originBytes} ${peerBytes}`,
  );
});
