import assert from "node:assert/strict";
import { test } from "node:test";
import { CompactSign, SignJWT } from "jose";
import { allows, EVERYTHING } from "#signaling/admission/permissions.ts";
import { MAX_TOKEN_LENGTH, tokenVerifier } from "#signaling/admission/tokens.ts";
import { fc } from "#test/support/fast-check.ts";

const SECRET = "a secret of at least thirty-two bytes";
const NOW_S = 1_700_000_000;
const CONTENT = "c0".repeat(32);
const INFO_HASH = "1f".repeat(20);

const runtime = (nowS = NOW_S) => ({
  epochNow: () => nowS * 1000,
  onKeysUnreachable: (cause: unknown) => assert.fail(String(cause)),
});
const verifier = (options: object = {}, nowS = NOW_S) =>
  tokenVerifier(
    { tokenSecret: SECRET, tokenJwks: undefined, tokenAudience: "rivulet", ...options },
    runtime(nowS),
  );
const sign = (claims: object, { secret = SECRET, alg = "HS256" } = {}) =>
  new SignJWT({ aud: "rivulet", exp: NOW_S + 60, ...claims })
    .setProtectedHeader({ alg })
    .sign(new TextEncoder().encode(secret));
const codeOf = async (token: string | undefined, nowS?: number) => {
  const result = await (await verifier({}, nowS)).verify(token);
  return "refusal" in result ? result.refusal.code : "granted";
};

test("without a secret and a key set everybody has everything, with a token and without", async () => {
  const open = await verifier({ tokenSecret: undefined });
  for (const token of [undefined, "", "nonsense"])
    assert.deepEqual(await open.verify(token), { permissions: EVERYTHING });
});

test("a token grants what its claims say", async () => {
  const claims = {
    sub: "customer 7",
    jti: "1",
    contents: [CONTENT.toUpperCase(), INFO_HASH],
    role: "super-peer",
  };
  const result = await (await verifier()).verify(await sign(claims));
  assert.ok("permissions" in result);
  const { permissions } = result;
  assert.deepEqual(
    { ...permissions, contents: [...(permissions.contents ?? [])] },
    {
      holder: "sub customer 7",
      contents: [CONTENT, INFO_HASH],
      role: "super-peer",
      expiresAtMs: (NOW_S + 60 + 5) * 1000,
    },
  );
  assert.deepEqual([allows(permissions, INFO_HASH), allows(permissions, "2f".repeat(20))], [true, false]);
});

test("a token that names no contents and no role is a viewer's, for all of them", async () => {
  const result = await (await verifier()).verify(await sign({ jti: "ticket" }));
  assert.ok("permissions" in result);
  assert.deepEqual(
    [result.permissions.holder, result.permissions.role, allows(result.permissions, CONTENT)],
    ["jti ticket", "viewer", true],
  );
});

test("a token without a name counts for all who have that very token", async () => {
  const holder = async (claims: object) => {
    const result = await (await verifier()).verify(await sign(claims));
    return "permissions" in result ? result.permissions.holder : undefined;
  };
  assert.equal(await holder({}), await holder({}));
  assert.notEqual(await holder({}), await holder({ nonce: 1 }));
  assert.match((await holder({})) ?? "", /^hash /);
});

test("an empty contents list allows no content", async () => {
  const result = await (await verifier()).verify(await sign({ contents: [] }));
  assert.ok("permissions" in result && !allows(result.permissions, CONTENT));
});

test("no token, an expired one and a bad one are told apart", async () => {
  assert.equal(await codeOf(undefined), "token-missing");
  assert.equal(await codeOf(""), "token-missing");
  const token = await sign({});
  assert.equal(await codeOf(token), "granted");
  assert.equal(await codeOf(token, NOW_S + 64), "granted", "within the clocks' tolerance");
  assert.equal(await codeOf(token, NOW_S + 66), "token-expired");
  for (const [name, bad] of [
    ["another secret", await sign({}, { secret: `${SECRET}!` })],
    ["another algorithm", await sign({}, { alg: "HS512" })],
    ["another audience", await sign({ aud: "elsewhere" })],
    ["no audience", await sign({ aud: undefined })],
    ["no expiry", await sign({ exp: undefined })],
    ["an expiry that is no number", await sign({ exp: "tomorrow" })],
    ["not valid yet", await sign({ nbf: NOW_S + 60 })],
    ["none", `${Buffer.from('{"alg":"none"}').toString("base64url")}.e30.`],
    [
      "no JWT",
      await new CompactSign(new Uint8Array([1]))
        .setProtectedHeader({ alg: "HS256" })
        .sign(new TextEncoder().encode(SECRET)),
    ],
    ["a byte changed", `${token.slice(0, -2)}${token.at(-2) === "A" ? "B" : "A"}${token.slice(-1)}`],
    ["junk", "a.b.c"],
  ] as const) {
    assert.equal(await codeOf(bad), "token-invalid", name);
  }
});

test("an expired token with a bad signature is bad, so that nobody learns what would be taken", async () => {
  assert.equal(await codeOf(await sign({ exp: 1 }, { secret: `${SECRET}!` })), "token-invalid");
});

test("claims of another shape are refused by name, and their values are not repeated", async () => {
  for (const [claim, value] of [
    ["contents", "c0ffee"],
    ["contents", ["secret-word"]],
    ["contents", [`${CONTENT}0`]],
    ["contents", [CONTENT, 7]],
    ["contents", { 0: CONTENT }],
    ["rivulet_contents", "secret-word"],
    ["rivulet_role", "secret-word"],
    ["rivulet_role", null],
    ["sub", ""],
    ["sub", "secret-word".repeat(24)],
    ["jti", "secret-word".repeat(24)],
  ] as const) {
    const result = await (await verifier()).verify(await sign({ [claim]: value }));
    assert.ok("refusal" in result, claim);
    assert.equal(result.refusal.code, "token-invalid");
    assert.match(result.refusal.message, new RegExp(`"${claim}"`));
    assert.doesNotMatch(result.refusal.message, /secret-word/);
  }
});

const grantOf = async (claims: object) => {
  const result = await (await verifier()).verify(await sign(claims));
  assert.ok("permissions" in result, JSON.stringify(claims));
  return result.permissions;
};

test("a token may list as many contents as its length allows", async () => {
  const hashes = Array.from({ length: 64 }, (_, n) => n.toString(16).padStart(40, "0"));
  assert.deepEqual([...((await grantOf({ contents: hashes })).contents ?? [])], hashes);
  const result = await (await verifier()).verify(await sign({ rivulet_contents: "all" }));
  assert.equal(
    "refusal" in result && result.refusal.message,
    `The token's "rivulet_contents" must be a list of content ids or info hashes.`,
  );
});

test("a role, an id or a long name that an identity provider writes for others keeps nobody out", async () => {
  for (const role of ["member", "authenticated", ["super-peer"], { admin: true }, 7, null])
    assert.equal((await grantOf({ role })).role, "viewer");
  assert.equal((await grantOf({ sub: "ann", jti: 7 })).holder, "sub ann");
  const sub = "x".repeat(255);
  assert.equal((await grantOf({ sub })).holder, `sub ${sub}`);
});

test("claims that are named for this server count, and then the short ones do not", async () => {
  assert.equal((await grantOf({ rivulet_role: "super-peer", role: "member" })).role, "super-peer");
  assert.equal((await grantOf({ rivulet_role: "viewer", role: "super-peer" })).role, "viewer");
  const { contents } = await grantOf({ rivulet_contents: [CONTENT], contents: "premium" });
  assert.deepEqual([...(contents ?? [])], [CONTENT]);
});

test("a token over the limit is refused before it is looked into", async () => {
  const room = MAX_TOKEN_LENGTH - (await sign({ pad: "" })).length;
  const [fits, over] = await Promise.all(
    [Math.floor(room / 1.34), room].map((size) => sign({ pad: "x".repeat(size) })),
  );
  assert.ok(fits && over && fits.length <= MAX_TOKEN_LENGTH && over.length > MAX_TOKEN_LENGTH);
  assert.equal(await codeOf(fits), "granted");
  assert.equal(await codeOf(over), "token-invalid");
});

test("any text at all is granted or refused in words that hold nothing of it", async () => {
  const verify = await verifier();
  const valid = await sign({});
  const [head = "", body = "", signature = ""] = valid.split(".");
  const part = fc.oneof(
    fc.constantFrom(head, body, signature, "", "e30"),
    fc.json().map((json) => Buffer.from(json).toString("base64url")),
    fc.string({ maxLength: 40 }),
  );
  const text = fc.oneof(
    fc.string(),
    fc.array(part, { maxLength: 6 }).map((parts) => parts.join(".")),
  );
  await fc.assert(
    fc.property(text, async (token) => {
      const result = await verify.verify(token);
      if ("permissions" in result) return assert.equal(token, valid);
      assert.equal(result.refusal.code, token === "" ? "token-missing" : "token-invalid", token);
      assert.ok(token.length < 10 || !result.refusal.message.includes(token));
    }),
    { numRuns: 500 },
  );
});

test("a token without a subject is one holder, however its signature is written", async () => {
  const token = await sign({});
  const holderOf = async (text: string) => {
    const result = await (await verifier()).verify(text);
    assert.ok("permissions" in result, text);
    return result.permissions.holder;
  };
  const holder = await holderOf(token);
  assert.match(holder ?? "", /^hash /);
  assert.equal(await holderOf(`${token} `), holder);
  assert.notEqual(await holderOf(await sign({ nonce: 1 })), holder);
});

async function outcomeOf(options: object, claims: object): Promise<string> {
  const result = await (await verifier(options)).verify(await sign(claims));
  return "refusal" in result ? `${result.refusal.code}: ${result.refusal.message}` : "granted";
}

test("with an issuer set, the tokens of other tenants are refused", async () => {
  const tokenIssuer = "https://login.example/ours";
  assert.equal(await outcomeOf({ tokenIssuer }, { iss: tokenIssuer }), "granted");
  for (const iss of [undefined, "https://login.example/theirs", `${tokenIssuer}/`]) {
    assert.match(await outcomeOf({ tokenIssuer }, { iss }), /^token-invalid.*"iss"/);
    assert.equal(await outcomeOf({}, { iss }), "granted");
  }
});

test("client_id stands for the audience only in a Cognito access token that has none", async () => {
  const cognito = { aud: undefined, token_use: "access", client_id: "rivulet" };
  for (const claims of [cognito, { aud: ["api", "rivulet"] }])
    assert.equal(await outcomeOf({}, claims), "granted");
  for (const change of [{ client_id: "other" }, { aud: "rivulet-2" }, { aud: [] }, { token_use: undefined }])
    assert.match(await outcomeOf({}, { ...cognito, ...change }), /^token-invalid.*"aud"/);
});

test("where titles are required, a missing, misspelt or foreign claim admits nobody", async () => {
  const options = { tokenRequireTitles: true };
  const streams = ["https://cdn.example/1/"];
  for (const claims of [{ streams }, { rivulet_streams: streams }, { contents: [CONTENT] }])
    assert.equal(await outcomeOf(options, claims), "granted");
  for (const claims of [{}, { stream: streams }, { streams: 3 }, { streams: [] }, { streams: ["news"] }])
    assert.match(await outcomeOf(options, claims), /^token-invalid.*"streams"/);
});
