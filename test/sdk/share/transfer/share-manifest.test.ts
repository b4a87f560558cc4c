import assert from "node:assert/strict";
import { test } from "node:test";
import { type ContentId, parseContentId } from "#sdk/base/ids.ts";
import { createSigner, keyFingerprint, type Signer } from "#sdk/platform/secure/keys.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import type { SignedHashes } from "#sdk/share/format/messages.ts";
import { ShareManifest } from "#sdk/share/transfer/share-manifest.ts";

const CONTENT = parseContentId("ab".repeat(32));
const OTHER_CONTENT = parseContentId("cd".repeat(32));
const PIECES = 6;
const STREAM = new FileStream([{ path: "video.bin", sizeBytes: PIECES * 65_536 }], 65_536);
const FORGED = { code: "peer-untrusted" };

const hashesOf = (pieces: number, fill = 1) => new Uint8Array(32 * pieces).fill(fill);

async function sent(
  signer: Signer,
  { content = CONTENT, stream = STREAM }: { content?: ContentId; stream?: FileStream } = {},
) {
  const keyPrint = await keyFingerprint(signer.publicKey);
  const manifest = new ShareManifest(content, keyPrint);
  await manifest.signListing(stream, signer);
  return { manifest, keyPrint, listing: manifest.listing as Uint8Array };
}

async function signed(
  signer: Signer,
  groups: readonly Uint8Array[],
  options: Parameters<typeof sent>[1] = {},
): Promise<SignedHashes[]> {
  const { manifest } = await sent(signer, options);
  for (const hashes of groups) await manifest.addHashes(hashes, signer);
  return [...manifest.signedHashes];
}

/** Flips one bit of the last byte. */
function flipped(bytes: Uint8Array): Uint8Array {
  return bytes.map((byte, at) => (at === bytes.byteLength - 1 ? byte ^ 1 : byte));
}

test("a listing is accepted from any peer, if the sender signed it for this share", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const manifest = new ShareManifest(CONTENT, keyPrint);
  assert.equal((await manifest.acceptListing(listing)).totalBytes, STREAM.totalBytes);
  assert.equal(manifest.stream?.pieceCount, PIECES);

  const stranger = await sent(await createSigner());
  const elsewhere = await sent(signer, { content: OTHER_CONTENT });
  const longer = new FileStream([{ path: "another.bin", sizeBytes: 5 }]);
  const another = await sent(await createSigner(), { stream: longer });
  // The sender's key in front of a list that somebody else signed.
  const mixed = Uint8Array.of(...listing.subarray(0, 65), ...another.listing.subarray(65));
  const forgeries = {
    stranger: stranger.listing,
    elsewhere: elsewhere.listing,
    mixed,
    flipped: flipped(listing),
  };
  for (const [name, forgery] of Object.entries(forgeries)) {
    const fresh = new ShareManifest(CONTENT, keyPrint);
    await assert.rejects(fresh.acceptListing(forgery), FORGED, name);
    assert.equal(fresh.stream, undefined, name);
  }
});

test("a listing is not replaced by another one of the same sender", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const second = await sent(signer, { stream: new FileStream([{ path: "b", sizeBytes: 5 }]) });
  const manifest = new ShareManifest(CONTENT, keyPrint);
  const stream = await manifest.acceptListing(listing);
  assert.equal(await manifest.acceptListing(second.listing), stream);
  assert.deepEqual(manifest.listing, listing);
});

test("hashes are accepted in order, if the sender signed them for this share and these pieces", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const [first, second] = (await signed(signer, [hashesOf(2, 1), hashesOf(2, 2)])) as [
    SignedHashes,
    SignedHashes,
  ];
  const manifest = new ShareManifest(CONTENT, keyPrint);
  // Signatures cannot be checked before the listing is known.
  await assert.rejects(manifest.acceptHashes(first), FORGED);
  await manifest.acceptListing(listing);
  assert.equal(await manifest.acceptHashes(second), false);

  const [elsewhere] = (await signed(signer, [hashesOf(2, 3)], { content: OTHER_CONTENT })) as [SignedHashes];
  const [stranger] = (await signed(await createSigner(), [hashesOf(2, 3)])) as [SignedHashes];
  const forgeries = {
    elsewhere,
    stranger,
    flipped: { ...first, hashes: flipped(first.hashes) },
    moved: { ...second, first: 0 },
    shorter: { ...first, hashes: first.hashes.subarray(0, 32) },
  };
  for (const [name, forgery] of Object.entries(forgeries)) {
    await assert.rejects(manifest.acceptHashes(forgery), FORGED, name);
    assert.equal(manifest.hashedPieces, 0, name);
  }
  assert.equal(await manifest.acceptHashes(first), true);
  assert.equal(await manifest.acceptHashes(first), false);
  assert.equal(await manifest.acceptHashes(second), true);
  assert.deepEqual(
    [manifest.hashedPieces, manifest.hash(3), manifest.hash(4)],
    [4, hashesOf(1, 2), undefined],
  );
});

test("hashes that two peers send at the same time are accepted once", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const [first] = (await signed(signer, [hashesOf(2)])) as [SignedHashes];
  const manifest = new ShareManifest(CONTENT, keyPrint);
  await manifest.acceptListing(listing);
  const accepted = await Promise.all([manifest.acceptHashes(first), manifest.acceptHashes(first)]);
  assert.deepEqual(accepted.sort(), [false, true]);
  assert.equal(manifest.hashedPieces, 2);
});

test("more hashes than the list has pieces are refused, even if the sender signed them", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const longer = new FileStream([{ path: "video.bin", sizeBytes: (PIECES + 1) * 65_536 }], 65_536);
  const [many] = (await signed(signer, [hashesOf(PIECES + 1)], { stream: longer })) as [SignedHashes];
  const manifest = new ShareManifest(CONTENT, keyPrint);
  await manifest.acceptListing(listing);
  await assert.rejects(manifest.acceptHashes(many), FORGED);
  assert.equal(manifest.hashedPieces, 0);
});

test("`whenHashed` settles as soon as the first pieces have their hashes", async () => {
  const signer = await createSigner();
  const { keyPrint, listing } = await sent(signer);
  const manifest = new ShareManifest(CONTENT, keyPrint);
  await manifest.acceptListing(listing);
  const settled: number[] = [];
  for (const pieces of [5, 0, 3, 2]) void manifest.whenHashed(pieces).then(() => settled.push(pieces));
  const turn = () => new Promise((resolve) => setImmediate(resolve));
  await turn();
  assert.deepEqual(settled, [0]);
  const [first, second] = await signed(signer, [hashesOf(3), hashesOf(3, 2)]);
  await manifest.acceptHashes(first as SignedHashes);
  await turn();
  assert.deepEqual(settled, [0, 3, 2]);
  await manifest.acceptHashes(second as SignedHashes);
  await turn();
  assert.deepEqual(settled, [0, 3, 2, 5]);
});
