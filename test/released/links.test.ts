import assert from "node:assert/strict";
import { test } from "node:test";
import { readShareLink, readShareToken, writeShareToken } from "#sdk/share/format/link.ts";
import { deriveShareKeys } from "#sdk/share/transfer/keys.ts";
import { fixture } from "./fixture.ts";

const { links } = fixture<{ links: { link: string; password?: string; content: string }[] }>("links");

for (const { link, password, content } of links) {
  test(`a released link ${password ? "with" : "without"} a password leads to the same swarm`, async () => {
    const token = readShareToken(readShareLink(link).token);
    assert.equal(`#${writeShareToken(token)}`, new URL(link).hash);
    assert.equal((await deriveShareKeys(token, password)).content, content);
  });
}
