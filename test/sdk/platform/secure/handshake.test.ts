import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { parseContentId, parsePeerId } from "#sdk/base/ids.ts";
import { checkProof, type End, makeProof, type Transcript } from "#sdk/platform/secure/handshake.ts";

const bytes = (fill: number, length = 32) => new Uint8Array(length).fill(fill);
const knows = (key: string) => async (message: Uint8Array) =>
  new Uint8Array(createHmac("sha256", key).update(message).digest());
const prove = knows("link");

const TRANSCRIPT: Transcript = {
  content: parseContentId("ab".repeat(32)),
  peers: { dialler: parsePeerId("1".repeat(32)), answerer: parsePeerId("2".repeat(32)) },
  nonces: { dialler: bytes(1), answerer: bytes(2) },
  fingerprints: { dialler: bytes(3), answerer: bytes(4) },
};

/** The verdict of an end with `TRANSCRIPT` on a proof for another transcript. */
async function verdict(
  made: Partial<Transcript>,
  { by = "dialler", key = "link" }: { readonly by?: End; readonly key?: string } = {},
): Promise<string> {
  const proof = await makeProof(by, { ...TRANSCRIPT, ...made }, knows(key));
  return checkProof(proof, { by: "dialler", transcript: TRANSCRIPT, prove });
}

const swapped = <T>({ dialler, answerer }: Readonly<Record<End, T>>) => ({
  dialler: answerer,
  answerer: dialler,
});

test("a proof is valid for one link, share, connection, pair of peers and direction", async () => {
  assert.equal(await verdict({}), "good");
  assert.equal(await verdict({}, { key: "guess" }), "unknown");
  assert.equal(await verdict({}, { by: "answerer" }), "unknown", "sent back to its maker");
  assert.equal(
    await verdict({ nonces: { ...TRANSCRIPT.nonces, answerer: bytes(9) } }),
    "unknown",
    "of an earlier connection",
  );
  assert.equal(
    await verdict({ nonces: { ...TRANSCRIPT.nonces, dialler: bytes(9) } }),
    "unknown",
    "of an earlier connection",
  );
  assert.equal(await verdict({ nonces: swapped(TRANSCRIPT.nonces) }), "unknown");
  assert.equal(await verdict({ peers: swapped(TRANSCRIPT.peers) }), "unknown");
  assert.equal(await verdict({ content: parseContentId("cd".repeat(32)) }), "unknown");
});

test("a peer that sees other certificates is distinguished from one without the link", async () => {
  const { fingerprints } = TRANSCRIPT;
  assert.equal(await verdict({ fingerprints: { ...fingerprints, dialler: bytes(9) } }), "intercepted");
  assert.equal(await verdict({ fingerprints: { ...fingerprints, answerer: bytes(9) } }), "intercepted");
  assert.equal(await verdict({ fingerprints: swapped(fingerprints) }), "intercepted");
});

test("neither half of a proof can stand for the other", async () => {
  const { knows: first, bound } = await makeProof("dialler", TRANSCRIPT, prove);
  const checked = (proof: Parameters<typeof checkProof>[0]) =>
    checkProof(proof, { by: "dialler", transcript: TRANSCRIPT, prove });
  assert.equal(await checked({ knows: bound, bound }), "unknown");
  assert.equal(await checked({ knows: first, bound: first }), "intercepted");
});
