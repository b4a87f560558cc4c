import assert from "node:assert/strict";
import { createHmac, hkdfSync } from "node:crypto";
import { test } from "node:test";
import { createRoomKeys } from "#sdk/room/keys.ts";
import { newRoomLink, readRoomLink } from "#sdk/room/link.ts";

const page = "https://site.example/talk?a=1";
/** 0x20, the bytes 1 to 16, and 0x58. */
const token = "IAECAwQFBgcICQoLDA0ODxBY";

test("new links are all different, are read back, and end in no punctuation", () => {
  const links = new Set(Array.from({ length: 500 }, () => newRoomLink(`${page}#old`)));
  assert.equal(links.size, 500);
  for (const link of links) {
    assert.deepEqual(readRoomLink(link), { page, token: link.slice(-24) });
    assert.match(link, /[a-z\d]$/i);
  }
});

test("a link is found in what mails and chats make of it", () => {
  const broken = (by: string) => `${page}#${token.slice(0, 9)}${by}${token.slice(9)}`;
  for (const text of [
    `Join #5: <${page}#${token}>.`,
    `${page}%23${token}`,
    broken("\r\n> "),
    broken("=\n"),
    broken("\u200b"),
  ])
    assert.deepEqual(readRoomLink(text), { page, token });
  for (const text of [token, `#${token}`, ` "${token}"\n`])
    assert.deepEqual(readRoomLink(text), { page: undefined, token });
});

test("a link that is cut off or has one wrong character is refused, and so is a share's", () => {
  for (let at = 0; at < token.length; at++)
    for (const text of [token.slice(0, at), `${token.slice(0, at)}z${token.slice(at + 1)}`])
      assert.throws(() => readRoomLink(`${page}#${text}`), { code: "bad-link", message: /copy all of it/ });
  assert.throws(() => readRoomLink(`${page}#${"E".repeat(44)}`), {
    code: "bad-link",
    message: /share URL/,
  });
});

test("the keys are derived as contributing/protocol/room.md says, and a signature counts in one room only", async () => {
  const hkdf = (purpose: string) => Buffer.from(hkdfSync("sha256", token, "rivulet room 1", purpose, 32));
  const keys = await createRoomKeys(token);
  const message = Buffer.from("message");
  assert.equal(keys.content, hkdf("lookup").toString("hex"));
  assert.deepEqual(
    Buffer.from(await keys.prove(message)),
    createHmac("sha256", hkdf("proof")).update("rivulet room proof 1\nmessage").digest(),
  );
  const signature = await keys.sign(message);
  const elsewhere = await (await createRoomKeys("another")).importMember(keys.self.publicKeys);
  assert.deepEqual(
    [await keys.self.verify(message, signature), await elsewhere?.verify(message, signature)],
    [true, false],
  );
});
