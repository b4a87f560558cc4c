import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { readShareLink, readShareToken, writeShareToken } from "#sdk/share/format/link.ts";
import { deriveShareKeys } from "#sdk/share/transfer/keys.ts";

const secret = Uint8Array.from({ length: 16 }, (_, at) => at);
const keyPrint = Uint8Array.from({ length: 16 }, (_, at) => 0xf0 + at);
const TOKEN = "EAABAgMEBQYHCAkKCwwNDg_w8fLz9PX29_j5-vv8_f7_";

test("a token has 44 characters, and can be written and read", () => {
  const token = { secret, keyPrint, needsPassword: false };
  assert.equal(writeShareToken(token), TOKEN);
  assert.deepEqual(readShareToken(TOKEN), token);
  const withPassword = { ...token, needsPassword: true };
  assert.deepEqual(readShareToken(writeShareToken(withPassword)), withPassword);
});

test("a link is read with and without its page", () => {
  assert.deepEqual(readShareLink(` https://share.example/get/#${TOKEN}\n`), {
    token: TOKEN,
    needsPassword: false,
    page: "https://share.example/get/",
  });
  assert.equal(readShareLink(TOKEN).page, undefined);
  assert.equal(readShareLink(`#${TOKEN}`).token, TOKEN);
});

const PAGE = "https://share.example/get/?x=1";
const LINK = `${PAGE}#${TOKEN}`;

test("a link is found in what mails and chats make of it", () => {
  const half = LINK.length - 20;
  for (const text of [
    `${LINK}.`,
    `${LINK},`,
    `<${LINK}>`,
    `"${LINK}"`,
    `\u201c${LINK}\u201d`,
    `(${LINK})`,
    `_${LINK}_`,
    `[our plan #5](${LINK})!`,
    `Here it is, our plan #5: ${LINK} - and see you on Monday, it will be a long day for all of us`,
    `${LINK.slice(0, half)}\r\n${LINK.slice(half)}.`,
    `> ${LINK.slice(0, half)}\n> ${LINK.slice(half)}\n`,
    `${LINK.slice(0, 12)}=\r\n${LINK.slice(12)}`,
    `${LINK.slice(0, half)}\u200b${LINK.slice(half)}`,
    LINK.replace("#", "%23"),
  ])
    assert.deepEqual(readShareLink(text), { token: TOKEN, needsPassword: false, page: PAGE }, text);
});

test("a link is read from the address of a page, where the browser has escaped the characters around it", () => {
  for (const around of ['"', ">", "\u201d", ".", " and words", "%0D%0A"])
    assert.equal(readShareLink(new URL(LINK + around).href).token, TOKEN, around);
  assert.equal(readShareLink(new URL(`${LINK.slice(0, -9)} ${LINK.slice(-9)}`).href).token, TOKEN);
});

test("a link is found in the command for a terminal", () => {
  const read = readShareLink(`rivulet get ${TOKEN} --signal wss://signal.example/`);
  assert.deepEqual(read, { token: TOKEN, needsPassword: false, page: undefined });
});

test("a link that was cut off is reported as such, whatever follows it", () => {
  for (const text of [LINK.slice(0, -30), `${LINK.slice(0, -30)} and bring the cake with you, please`])
    assert.throws(() => readShareLink(text), { code: "bad-link", message: /cut off after 14 of the 44/ });
});

test("a link with a missing or wrong character, or of a later version, is refused with advice", () => {
  for (const text of ["", "https://share.example/", TOKEN.slice(1), `${TOKEN}A`, `${TOKEN.slice(0, 43)}!`])
    assert.throws(() => readShareLink(text), { code: "bad-link", message: /copy all of it/ });
  // Version 2, and an unknown flag.
  for (const head of ["I", "Eg"])
    assert.throws(() => readShareLink(head + TOKEN.slice(head.length)), {
      code: "bad-link",
      message: /later version/,
    });
});

test("the id of a share depends on the link alone, and the proofs also on the password", async () => {
  const token = { secret, keyPrint, needsPassword: true };
  const message = new TextEncoder().encode("message");
  const [one, same, other] = await Promise.all([
    deriveShareKeys(token, "a"),
    deriveShareKeys(token, "a"),
    deriveShareKeys(token, "b"),
  ]);
  assert.equal(one.content, other.content);
  assert.deepEqual(await one.prove(message), await same.prove(message));
  assert.notDeepEqual(await one.prove(message), await other.prove(message));
});

test("the keys are derived as contributing/protocol/share.md says", async () => {
  const { createHmac, hkdfSync, pbkdf2Sync } = await import("node:crypto");
  const link = Buffer.concat([secret, keyPrint]);
  const hkdf = (from: Uint8Array, purpose: string) =>
    Buffer.from(hkdfSync("sha256", from, "rivulet share 1", purpose, 32));
  const message = Buffer.from("message");
  const proved = "rivulet share proof 1\nmessage";
  const plain = await deriveShareKeys({ secret, keyPrint, needsPassword: false });
  assert.equal(plain.content, hkdf(link, "lookup").toString("hex"));
  const proof = createHmac("sha256", hkdf(link, "proof")).update(proved).digest("hex");
  assert.equal(toHex(await plain.prove(message)), proof);
  const stretched = pbkdf2Sync("pass", hkdf(link, "password salt"), 600_000, 32, "sha256");
  const both = hkdf(Buffer.concat([link, stretched]), "proof");
  const guarded = await deriveShareKeys({ secret, keyPrint, needsPassword: true }, "pass");
  assert.equal(toHex(await guarded.prove(message)), createHmac("sha256", both).update(proved).digest("hex"));
});
