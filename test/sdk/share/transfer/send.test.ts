import assert from "node:assert/strict";
import { test } from "node:test";
import { inLab } from "#test/support/share/share-lab.ts";
import { waitFor } from "#test/support/wait-for.ts";

test("a key is thrown away if its link would end in punctuation", async (t) => {
  const generate = crypto.subtle.generateKey.bind(crypto.subtle) as (
    ...all: unknown[]
  ) => Promise<CryptoKeyPair>;
  let bad: CryptoKeyPair | undefined;
  let isBadUsed = false;
  t.mock.method(crypto.subtle, "generateKey", async (...all: unknown[]) => {
    while (!bad) {
      const pair = await generate(...all);
      const hash = await crypto.subtle.digest(
        "SHA-256",
        await crypto.subtle.exportKey("raw", pair.publicKey),
      );
      // The token's last character is the last six bits of the fingerprint.
      if ((new Uint8Array(hash)[15] as number) % 64 >= 62) bad = pair;
    }
    if (isBadUsed) return generate(...all);
    isBadUsed = true;
    return bad;
  });
  await inLab(async (lab) => {
    const { token } = await lab.send({ "a.txt": Uint8Array.of(1) });
    assert.ok(isBadUsed);
    assert.match(token, /[a-z\d]$/i);
    await (await lab.receive(token)).done;
  });
});

test("a receiver sees that the sender of an empty file has everything", () =>
  inLab(async (lab) => {
    const received = await lab.receive((await lab.send({ "empty.txt": new Uint8Array(0) })).token);
    await waitFor(() => received.progress.peers[0]?.complete === 1);
  }));
