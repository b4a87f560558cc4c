import assert from "node:assert/strict";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  type CryptoKey,
  exportJWK,
  exportPKCS8,
  exportSPKI,
  generateKeyPair,
  importPKCS8,
  type JWK,
  SignJWT,
} from "jose";
import { RivuletError } from "#sdk/protocol/signaling/index.ts";
import { tokenVerifier } from "#signaling/admission/tokens.ts";
import { waitFor } from "#test/support/wait-for.ts";

interface Signer {
  readonly kid: string;
  readonly alg: string;
  readonly privateKey: CryptoKey;
  readonly publicKey: CryptoKey;
  readonly jwk: JWK;
}

async function signer(kid: string, alg = "ES256"): Promise<Signer> {
  const { privateKey, publicKey } = await generateKeyPair(alg, { extractable: true });
  return { kid, alg, privateKey, publicKey, jwk: { ...(await exportJWK(publicKey)), kid, alg, use: "sig" } };
}

const sign = ({ kid, alg, privateKey }: Signer, claims: object = {}) =>
  new SignJWT({ aud: "rivulet", exp: Math.floor(Date.now() / 1000) + 60, ...claims })
    .setProtectedHeader({ alg, kid })
    .sign(privateKey);

/** A key server that counts how often it is asked. */
async function keyServer(t: TestContext) {
  const state = {
    status: 200,
    keys: [] as JWK[],
    body: undefined as string | undefined,
    asked: 0,
    hangs: false,
  };
  const server = createServer(({ url = "" }, response) => {
    state.asked += 1;
    if (state.hangs) return;
    const location = new URL(url, "http://keys.invalid").searchParams.get("to");
    if (location !== null) return void response.writeHead(308, { location }).end();
    response.writeHead(state.status).end(state.body ?? JSON.stringify({ keys: state.keys }));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { state, url: `http://127.0.0.1:${port}/jwks.json` };
}

async function verifying(place: string, coolDownMs?: number) {
  const troubles: unknown[] = [];
  const verifier = await tokenVerifier(
    { tokenSecret: undefined, tokenJwks: place, tokenAudience: "rivulet" },
    {
      epochNow: () => Date.now(),
      onKeysUnreachable: (cause) => troubles.push(cause),
      ...(coolDownMs !== undefined && { coolDownMs }),
    },
  );
  const codeOf = async (token: string) => {
    const result = await verifier.verify(token);
    return "refusal" in result ? result.refusal.code : "granted";
  };
  return { codeOf, troubles };
}

const NEVER_MS = 60 * 60 * 1000;

test("tokens signed with each asymmetric algorithm are taken", async (t) => {
  const { state, url } = await keyServer(t);
  const curves = await Promise.all(
    ["ES256", "ES384", "ES512", "EdDSA", "Ed25519"].map((alg) => signer(alg, alg)),
  );
  // RSA keys are slow to generate.
  const rsa = await signer("rsa", "RS256");
  const pem = await exportPKCS8(rsa.privateKey);
  const good = [...curves];
  for (const alg of ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512"])
    good.push({ ...rsa, alg, privateKey: await importPKCS8(pem, alg), jwk: { ...rsa.jwk, alg } });
  state.keys = good.map(({ jwk }) => jwk);
  const { codeOf } = await verifying(url, NEVER_MS);
  for (const each of good) assert.equal(await codeOf(await sign(each)), "granted", each.alg);
  assert.equal(state.asked, 1, "the keys are fetched once");
});

test("the public key is no secret to sign with, and an unsigned token is none", async (t) => {
  const { state, url } = await keyServer(t);
  const issuer = await signer("k", "RS256");
  state.keys = [issuer.jwk];
  const { codeOf } = await verifying(url, NEVER_MS);
  const pem = new TextEncoder().encode(await exportSPKI(issuer.publicKey));
  const forged = await new SignJWT({ aud: "rivulet", exp: 2 ** 40 })
    .setProtectedHeader({ alg: "HS256", kid: "k" })
    .sign(pem);
  assert.equal(await codeOf(forged), "token-invalid");
  const header = Buffer.from('{"alg":"none","kid":"k"}').toString("base64url");
  assert.equal(await codeOf(`${header}.${forged.split(".")[1]}.`), "token-invalid");
});

test("a new key is fetched when a token names it; a withdrawn one is no longer taken afterwards", async (t) => {
  const { state, url } = await keyServer(t);
  const [old, next] = await Promise.all([signer("old"), signer("next")]);
  state.keys = [old.jwk];
  const { codeOf } = await verifying(url, 0);
  assert.equal(await codeOf(await sign(old)), "granted");
  state.keys = [next.jwk];
  assert.equal(await codeOf(await sign(next)), "granted");
  assert.equal(await codeOf(await sign(old)), "token-invalid");
});

test("made-up key names do not cause fetches again and again, and a token with a real new one may be tried again", async (t) => {
  const { state, url } = await keyServer(t);
  const [old, next] = await Promise.all([signer("old"), signer("next")]);
  state.keys = [old.jwk];
  const { codeOf } = await verifying(url, NEVER_MS);
  assert.equal(await codeOf(await sign(old)), "granted");
  state.keys = [next.jwk];
  for (let n = 0; n < 20; n++)
    assert.equal(await codeOf(await sign({ ...next, kid: `made up ${n}` })), "token-unverifiable");
  assert.equal(await codeOf(await sign(next)), "token-unverifiable");
  assert.equal(state.asked, 1);
});

test("keys that cannot be fetched are reported as a passing problem, and requested once in each cool-down", async (t) => {
  const { state, url } = await keyServer(t);
  const issuer = await signer("k");
  const token = await sign(issuer);
  const wrongs = [
    { status: 500, body: "" },
    { status: 404, body: "" },
    { status: 200, body: "no JSON" },
    { status: 200, body: '{"keys":7}' },
    { status: 200, body: `{"keys":[],"pad":"${"x".repeat(300_000)}"}` },
  ];
  for (const wrong of wrongs) {
    Object.assign(state, wrong, { asked: 0 });
    const { codeOf, troubles } = await verifying(url, NEVER_MS);
    const codes = await Promise.all(Array.from({ length: 5 }, () => codeOf(token)));
    codes.push(await codeOf(token));
    assert.deepEqual([...new Set(codes)], ["token-unverifiable"], wrong.body.slice(0, 20));
    assert.deepEqual([state.asked, troubles.length], [1, 1]);
  }
});

test("a key server that comes back is used again", async (t) => {
  const { state, url } = await keyServer(t);
  const issuer = await signer("k");
  state.status = 503;
  const { codeOf } = await verifying(url, 0);
  assert.equal(await codeOf(await sign(issuer)), "token-unverifiable");
  Object.assign(state, { status: 200, keys: [issuer.jwk] });
  assert.equal(await codeOf(await sign(issuer)), "granted");
});

test("the key set is fetched again after ten minutes, and for an unknown key after ten seconds, each time", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  const { state, url } = await keyServer(t);
  const known = await signer("known");
  state.keys = [known.jwk];
  const { codeOf } = await verifying(url);
  const fetchesAfter = async (seconds: number, kid: string) => {
    const before = state.asked;
    t.mock.timers.tick(seconds * 1000);
    await codeOf(await sign({ ...known, kid }));
    return state.asked - before;
  };
  assert.equal(await fetchesAfter(0, "known"), 1);
  for (const round of ["first", "second"]) {
    assert.deepEqual([await fetchesAfter(599, "known"), await fetchesAfter(2, "known")], [0, 1], round);
    assert.deepEqual([await fetchesAfter(9, "unknown"), await fetchesAfter(2, "unknown")], [0, 1], round);
  }
});

test("during an outage the last key set is used for a day", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  const { state, url } = await keyServer(t);
  const [known, unknown] = await Promise.all([signer("known"), signer("unknown")]);
  state.keys = [known.jwk];
  const { codeOf, troubles } = await verifying(url, 0);
  assert.equal(await codeOf(await sign(known)), "granted");
  state.status = 503;
  t.mock.timers.tick(23 * 3_600_000);
  assert.equal(await codeOf(await sign(unknown)), "token-unverifiable");
  assert.equal(await codeOf(await sign(known)), "granted");
  assert.equal(await codeOf(await sign({ ...unknown, kid: "known" })), "token-invalid");
  assert.ok(troubles.length > 0);
  t.mock.timers.tick(2 * 3_600_000);
  assert.equal(await codeOf(await sign(known)), "token-unverifiable");
});

test("a provider that hangs keeps no client waiting for its timeout, and a key that it withdrew meanwhile ends", async (t) => {
  t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
  const { state, url } = await keyServer(t);
  const issuer = await signer("k");
  state.keys = [issuer.jwk];
  const [hanging, returning] = [await verifying(url, 0), await verifying(url, 0)];
  for (const status of [200, 503]) {
    state.status = status;
    t.mock.timers.tick(3_600_000);
    for (const { codeOf } of [hanging, returning]) assert.equal(await codeOf(await sign(issuer)), "granted");
  }
  Object.assign(state, { status: 200, keys: [] });
  await waitFor(async () => (await returning.codeOf(await sign(issuer))) !== "granted");
  state.status = 503;
  t.mock.timers.tick(3_600_000);
  assert.equal(await returning.codeOf(await sign(issuer)), "token-unverifiable");
  state.hangs = true;
  assert.equal(await hanging.codeOf(await sign(issuer)), "granted");
  assert.equal(hanging.troubles.length, 1, "the attempt has not timed out yet");
});

test("a redirect of the key set is followed within its origin, and not to another over http, or for ever", async (t) => {
  const [own, other, issuer] = await Promise.all([keyServer(t), keyServer(t), signer("k")]);
  for (const { state } of [own, other]) state.keys = [issuer.jwk];
  const token = await sign(issuer);
  assert.equal(await (await verifying(`${own.url}?to=/keys/`, NEVER_MS)).codeOf(token), "granted");
  for (const to of [other.url, ""]) {
    const { codeOf, troubles } = await verifying(`${own.url}?to=${to}`, NEVER_MS);
    assert.equal(await codeOf(token), "token-unverifiable");
    assert.match(String(troubles[0]), /redirects to .* Give its final URL/);
  }
  assert.equal(other.state.asked, 0);
});

test("keys in a file are read at start, and again when a token names a new one", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rivulet-keys-"));
  const path = join(folder.path, "jwks.json");
  const badOption = (error: unknown) => error instanceof RivuletError && error.code === "bad-option";
  await assert.rejects(verifying(path, 0), badOption);
  await writeFile(path, "{}");
  await assert.rejects(verifying(path, 0), badOption);
  const [old, next] = await Promise.all([signer("old"), signer("next")]);
  await writeFile(path, JSON.stringify({ keys: [old.jwk] }));
  const { codeOf } = await verifying(path, 0);
  assert.equal(await codeOf(await sign(old)), "granted");
  await writeFile(path, JSON.stringify({ keys: [next.jwk] }));
  assert.equal(await codeOf(await sign(next)), "granted");
});

test("a file of keys is taken as people save it, and what is none says why", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rivulet-keys-"));
  const path = join(folder.path, "jwks.json");
  const issuer = await signer("k");
  const key = JSON.stringify(issuer.jwk);
  const files = [
    `\ufeff{"keys": [${key}]}`,
    Buffer.from(`\ufeff{"keys": [${key}]}`, "utf16le"),
    `{\n// of the shop\n"keys": [${key},],\n}`,
    `[${key}]`,
    key,
    JSON.stringify({ keys: [{ ...(await exportJWK(issuer.privateKey)), kid: "k", key_ops: ["sign"] }] }),
  ];
  for (const content of files) {
    await writeFile(path, content);
    const { codeOf } = await verifying(path, NEVER_MS);
    assert.equal(await codeOf(await sign(issuer)), "granted", content.toString());
  }
  const refusals = [
    ["", /jwks\.json: it is not JSON but empty\.$/],
    ["{\n'keys': []}", /jwks\.json: it is not JSON in line 2: only " is allowed/],
    [await exportSPKI(issuer.publicKey), /jwks\.json: it is not JSON in line 1: this is PEM/],
    ["{}", /jwks\.json: it must be an object with a list of keys\.$/],
  ] as const;
  for (const [content, message] of refusals) {
    await writeFile(path, content);
    await assert.rejects(verifying(path, NEVER_MS), { code: "bad-option", message });
  }
});
