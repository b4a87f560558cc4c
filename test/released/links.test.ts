import assert from "node:assert/strict";
import { test } from "node:test";
import { type End, makeProof, type Transcript } from "#sdk/platform/secure/handshake.ts";
import { HANDSHAKE_VERSION } from "#sdk/protocol/handshake.ts";
import { readShareLink, readShareToken, writeShareToken } from "#sdk/share/format/link.ts";
import { readShareMessage, type ShareMessage, writeShareMessage } from "#sdk/share/format/messages.ts";
import { deriveShareKeys } from "#sdk/share/transfer/keys.ts";
import { fixture } from "./fixture.ts";

const { handshake, links, messages } = fixture<{
  handshake: Omit<Transcript, "content">;
  links: { link: string; password?: string; content: string; proofs: Record<End, object> }[];
  messages: { message: ShareMessage; bytes: Uint8Array }[];
}>("links");

for (const { link, password, ...released } of links) {
  test(`a released link ${password ? "with" : "without"} a password gives the same swarm and proofs`, async () => {
    const token = readShareToken(readShareLink(link).token);
    assert.equal(`#${writeShareToken(token)}`, new URL(link).hash);
    const { content, prove } = await deriveShareKeys(token, password);
    assert.equal(content, released.content);
    for (const end of ["dialler", "answerer"] as const)
      assert.deepEqual(await makeProof(end, { ...handshake, content }, prove), released.proofs[end]);
  });
}

test("the messages of a share are read and written as released", () => {
  for (const { message, bytes } of messages) {
    assert.deepEqual(writeShareMessage(message), bytes);
    assert.deepEqual(writeShareMessage(readShareMessage(bytes)), bytes);
  }
});

test("a share greets with the version that released peers accept", () => {
  assert.equal(HANDSHAKE_VERSION, 1);
});
