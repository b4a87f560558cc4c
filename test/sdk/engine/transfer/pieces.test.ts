import assert from "node:assert/strict";
import { test } from "node:test";
import { Bitfield } from "#sdk/content/bitfield.ts";
import { Download, Pieces } from "#sdk/engine/transfer/pieces.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, peerNo } from "../../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
/** Four pieces of four chunks; the last piece is short, and so is its last chunk. */
const { geometry } = simContent(1, [15 * CHUNK + 7], 4 * CHUNK);
const chunk = { byteLength: CHUNK };

function pieces(): Pieces {
  return new Pieces(geometry, new Bitfield(geometry.pieceCount));
}

test("a chunk is accepted once, with the right length, and the last one completes the piece", () => {
  const download = new Download(2 * CHUNK - 1, CHUNK);
  assert.equal(download.receive(1, chunk, A), false);
  assert.equal(download.receive(2, chunk, A), false);
  assert.equal(download.receive(0, chunk, A), true);
  assert.equal(download.receive(0, chunk, B), false);
  assert.equal(download.complete, false);
  assert.equal(download.receive(1, { byteLength: CHUNK - 1 }, A), true);
  assert.equal(download.complete, true);
  assert.deepEqual([...download.senders], [A]);
});

test("the chunks of a piece cover it exactly", () => {
  for (const length of [1, CHUNK, 4 * CHUNK + 5]) {
    const download = new Download(length, CHUNK);
    const lengths = Array.from({ length: download.chunkCount }, (_, chunk) => download.chunkLength(chunk));
    assert.ok(lengths.every((bytes) => bytes > 0 && bytes <= CHUNK));
    assert.equal(
      lengths.reduce((sum, bytes) => sum + bytes, 0),
      length,
    );
  }
});

test("a piece is taken while another chosen peer sends it or is expected to", () => {
  const download = new Download(3 * CHUNK, CHUNK);
  download.request(0, A);
  const everybody = () => true;
  assert.equal(download.takenByAnother(A, everybody), false);
  assert.equal(download.takenByAnother(B, everybody), true);
  assert.equal(
    download.takenByAnother(B, (peer) => peer !== A),
    false,
  );
  download.receive(0, chunk, A);
  assert.equal(download.takenByAnother(B, everybody), true, "it has sent a part");
});

test("when two peers have sent a chunk each, either may send the rest", () => {
  const download = new Download(3 * CHUNK, CHUNK);
  download.receive(0, chunk, A);
  download.receive(1, chunk, B);
  const everybody = () => true;
  assert.equal(download.takenByAnother(A, everybody), false);
  assert.equal(download.takenByAnother(B, everybody), false);
});

test("a download knows which peers have pending requests", () => {
  const download = new Download(3 * CHUNK, CHUNK);
  download.request(0, A);
  download.request(1, A);
  download.request(2, B);
  download.receive(0, chunk, A);
  assert.ok(download.hasRequestsTo(A) && download.hasRequestsTo(B) && download.pending);
  download.cancelRequests(A);
  assert.ok(!download.hasRequestsTo(A) && download.pending);
  download.cancelRequest(2, B);
  assert.ok(!download.pending);
});

test("unverified bytes are counted from the first request to the hash check", () => {
  const some = pieces();
  some.begin(0, CHUNK);
  some.begin(0, CHUNK);
  assert.equal(some.unverifiedBytes, 4 * CHUNK);
  some.beginVerification(0, new Set([A]));
  assert.equal(some.unverifiedBytes, 4 * CHUNK);
  some.accept(0);
  assert.equal(some.unverifiedBytes, 0);
  some.begin(3, CHUNK);
  assert.equal(some.unverifiedBytes, 3 * CHUNK + 7);
  some.drop(3);
  assert.equal(some.unverifiedBytes, 0);
});

test("a piece that is being verified is not missing, and is missing again when it was wrong", () => {
  const some = pieces();
  some.beginVerification(1, new Set());
  assert.equal(some.missing(1), false);
  assert.equal(some.reject(1)?.senders.size, 0);
  assert.equal(some.missing(1), true);
  assert.equal(some.accept(1), undefined);
});

test("only a corrupt piece from several senders is restricted to one sender next", () => {
  const some = pieces();
  some.beginVerification(1, new Set([A]));
  some.reject(1);
  assert.equal(some.needsSingleSender(1), false);
  some.beginVerification(1, new Set([A, B]));
  some.reject(1);
  assert.equal(some.needsSingleSender(1), true);
  some.beginVerification(1, new Set([B]));
  assert.deepEqual(some.accept(1), { from: "peer", peer: B });
  assert.equal(some.needsSingleSender(1), false);
});

test("a lost piece is missing, and its source is forgotten", () => {
  const some = pieces();
  some.beginVerification(1, new Set());
  some.accept(1);
  assert.deepEqual(some.source(1), { from: "origin" });
  some.lose(1);
  assert.ok(some.missing(1));
  assert.deepEqual(some.source(1), { from: "store" });
});

test("a piece counts as begun from its first request until it is missing again", () => {
  const all = pieces();
  for (const piece of [0, 1, 2, 3]) all.begin(piece, CHUNK).request(0, A);
  all.receive(1, 0, chunk, A);
  for (const piece of [0, 1]) all.refused(piece, 0, A);
  for (const piece of [2, 3]) all.beginVerification(piece, new Set([A]));
  assert.deepEqual([...all.begun], [1, 2, 3]);
  all.reject(2);
  all.accept(3);
  assert.deepEqual([...all.begun], [1, 3]);
  all.drop(1);
  all.lose(3);
  assert.deepEqual([...all.begun], []);
});

test("a late chunk of another size is not taken for the chunk of the same number", () => {
  const download = new Download(5 * 16_384, 65_536);
  assert.equal(download.chunkAt({ offset: 65_536, length: 16_384 }), 1);
  assert.equal(download.chunkAt({ offset: 16_384, length: 16_384 }), undefined);
  assert.equal(download.chunkAt({ offset: 0, length: 16_384 }), undefined);
});
