import assert from "node:assert/strict";
import { test } from "node:test";
import { parseContentId } from "#sdk/base/ids.ts";
import { createSigner, keyFingerprint } from "#sdk/platform/secure/keys.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import type { ManifestMessage } from "#sdk/share/format/messages.ts";
import { ManifestExchange } from "#sdk/share/transfer/manifest-exchange.ts";
import { encodeManifest, ShareManifest } from "#sdk/share/transfer/share-manifest.ts";
import { testPeer } from "../../../support/share/test-peer.ts";

const CONTENT = parseContentId("ab".repeat(32));
const STREAM = new FileStream([{ path: "video.bin", sizeBytes: 6 * 65_536 }], 65_536);

test("a peer that asks while the stored manifest is being read gets its hashes before the files are opened", async () => {
  const signer = await createSigner();
  const keyPrint = await keyFingerprint(signer.publicKey);
  const before = new ShareManifest(CONTENT, keyPrint);
  await before.signListing(STREAM, signer);
  await before.addHashes(new Uint8Array(6 * 32).fill(1), signer);

  const log: string[] = [];
  const manifest = new ShareManifest(CONTENT, keyPrint);
  const exchange = new ManifestExchange(manifest, {
    onListing: () => void log.push("the list is used"),
    onHashes: () => undefined,
    onForged: (error) => assert.fail(error),
  });
  const peer = { ...testPeer(), sendMessage: ({ type }: ManifestMessage) => void log.push(type) };
  const reading = exchange.restore(encodeManifest(before));
  exchange.join(peer);
  exchange.receive(peer, { type: "ask", listingFrom: undefined, hashesFrom: 0 });
  await reading;
  exchange.stop();
  assert.ok(log.includes("hashes"), `${log}`);
  assert.ok(log.indexOf("hashes") < log.indexOf("the list is used"), `${log}`);
});

/** A manifest without hashes, and exchanges for it or for another one. */
async function known() {
  const signer = await createSigner();
  const keyPrint = await keyFingerprint(signer.publicKey);
  const manifest = new ShareManifest(CONTENT, keyPrint);
  await manifest.signListing(STREAM, signer);
  const forged: unknown[] = [];
  const log = { onListing: () => undefined, onHashes: () => undefined };
  const exchange = (of: ShareManifest) =>
    new ManifestExchange(of, { ...log, onForged: (error) => void forged.push(error) });
  return { manifest, keyPrint, forged, exchange };
}

test("a peer that keeps asking and receives nothing is disconnected", async () => {
  const { manifest, exchange } = await known();
  const asked = exchange(manifest);
  const greedy = testPeer();
  asked.join(greedy);
  asked.receive(greedy, { type: "ask", listingFrom: 0, hashesFrom: 0 });
  assert.deepEqual([greedy.parts.length, greedy.disconnects.length], [1, 0]);
  greedy.bufferedBytes = 16 << 20;
  asked.receive(greedy, { type: "ask", listingFrom: 0, hashesFrom: 0 });
  assert.equal(greedy.disconnects[0]?.code, "protocol-violation");
  asked.stop();
});

test("after a forgery, nothing else from the same peer is checked", async () => {
  const { manifest, keyPrint, forged, exchange } = await known();
  const lacking = exchange(new ShareManifest(CONTENT, keyPrint));
  const forger = testPeer();
  const { disconnect } = forger;
  forger.disconnect = (error) => {
    disconnect(error);
    lacking.leave(forger);
  };
  const bytes = manifest.listing as Uint8Array;
  lacking.join(forger);
  lacking.receive(forger, { type: "listing", length: bytes.byteLength, offset: 0, bytes });
  const signed = { first: 0, signature: new Uint8Array(64), hashes: new Uint8Array(32) };
  for (let turn = 0; turn < 10; turn++) lacking.receive(forger, { type: "hashes", signed });
  await lacking.checked;
  assert.deepEqual([forger.disconnects.length, forged.length], [1, 1]);
  lacking.stop();
});

test("it knows which peers were sent the whole listing", async () => {
  const { manifest, exchange } = await known();
  const knowing = exchange(manifest);
  const peer = testPeer();
  knowing.join(peer);
  assert.equal(knowing.hasListing(peer.peer), false);
  knowing.receive(peer, { type: "ask", listingFrom: 0, hashesFrom: 0 });
  assert.equal(knowing.hasListing(peer.peer), true);
  knowing.leave(peer);
  assert.equal(knowing.hasListing(peer.peer), false);
  knowing.stop();
});
