import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { RivuletError, savedText, second } from "@rivulet/sdk/protocol";
import {
  createLocalJWKSet,
  createRemoteJWKSet,
  customFetch,
  errors,
  type JWK,
  type JWTPayload,
  type JWTVerifyGetKey,
  jwtVerify,
} from "jose";
import type { SignalingOptions } from "../config/options.ts";
import { readSavedJson } from "../files/json.ts";
import { EVERYTHING, readClaims, type TokenRefusal, type TokenResult } from "./permissions.ts";

/** Without a secret and a key set, no token is needed. */
type TokenOptions = Pick<SignalingOptions, "tokenSecret" | "tokenJwks" | "tokenAudience"> &
  Partial<Pick<SignalingOptions, "tokenIssuer" | "tokenRequireTitles">>;

interface TokenContext {
  /** Milliseconds since the epoch. */
  readonly epochNow: () => number;
  /** Called when the key set cannot be fetched, at most once a cool-down. */
  readonly onKeysUnreachable: (cause: unknown) => void;
  /** Milliseconds before the key set is fetched again for a key that it lacks, or after a failure. */
  readonly coolDownMs?: number;
}

export interface TokenVerifier {
  verify(token: string | undefined): Promise<TokenResult>;
}

/**
 * Verifies JSON Web Tokens (RFC 7519) with `jose`. A token needs `exp` and `aud`; see `readClaims` for the rest.
 * @throws RivuletError `bad-option` when a file holds no keys.
 */
export async function tokenVerifier(options: TokenOptions, context: TokenContext): Promise<TokenVerifier> {
  const keys = await openKeys(options, context);
  if (keys === undefined) return { verify: () => Promise.resolve({ permissions: EVERYTHING }) };
  const parts = { ...options, ...context };
  return { verify: (token) => verify(token, keys, parts) };
}

/** Longer tokens are refused unread: a token is part of a URL. */
export const MAX_TOKEN_LENGTH = 4096;
/** How far the issuer's clock may be off. */
const CLOCK_TOLERANCE_MS = 5 * second;

async function verify(
  token: string | undefined,
  keys: Keys,
  {
    tokenAudience,
    tokenIssuer: issuer,
    tokenRequireTitles: needsTitles,
    epochNow,
  }: TokenOptions & TokenContext,
): Promise<TokenResult> {
  if (!token) return refused("token-missing", "This server requires a token: add ?token=… to its URL.");
  if (token.length > MAX_TOKEN_LENGTH)
    return refused("token-invalid", `A token must be at most ${MAX_TOKEN_LENGTH} characters.`);
  // Read before the keys are fetched: a key that a newly fetched set lacks does not exist.
  const mayLackKeys = keys.mayLackKeys();
  try {
    const { payload } = await jwtVerify(token, keys.keyOf, {
      algorithms: keys.algorithms,
      ...(issuer !== undefined && { issuer }),
      requiredClaims: ["exp"],
      clockTolerance: CLOCK_TOLERANCE_MS / second,
      currentDate: new Date(epochNow()),
    });
    if (!audiencesOf(payload).includes(tokenAudience)) return wrongClaim("aud");
    // Without the signature, which can be written in several ways: each of them would be another holder.
    const signed = token.slice(0, token.lastIndexOf("."));
    const hash = createHash("sha256").update(signed).digest("base64url");
    return readClaims(payload, { hash, toleranceMs: CLOCK_TOLERANCE_MS, needsTitles });
  } catch (error) {
    return refusalOf(error, mayLackKeys);
  }
}

/** Amazon Cognito's access tokens have `client_id` in place of `aud`. In other tokens it names the sender. */
function audiencesOf({ aud, client_id: client, token_use: use }: JWTPayload): unknown[] {
  return aud === undefined && use === "access" ? [client] : [aud].flat();
}

/** The errors of `jose` that are about the token itself. All others are about the keys, and may pass. */
const TOKEN_FAULTS: ReadonlySet<string> = new Set([
  errors.JWTInvalid.code,
  errors.JWTClaimValidationFailed.code,
  errors.JWSInvalid.code,
  errors.JWSSignatureVerificationFailed.code,
  errors.JOSEAlgNotAllowed.code,
  errors.JOSENotSupported.code,
  errors.JWKSNoMatchingKey.code,
  errors.JWKSMultipleMatchingKeys.code,
]);

/** Messages of our own, as those of `jose` may repeat parts of the token. */
function refusalOf(error: unknown, mayLackKeys: boolean): TokenResult {
  if (error instanceof errors.JWTExpired) return refused("token-expired", "The token has expired.");
  if (error instanceof errors.JWKSNoMatchingKey && mayLackKeys) {
    return refused("token-unverifiable", "The token's key is not in the cached JWKS; try again soon.");
  }
  if (!(error instanceof errors.JOSEError) || !TOKEN_FAULTS.has(error.code)) {
    return refused("token-unverifiable", "The JWKS for verifying tokens is unavailable; try again soon.");
  }
  if (error instanceof errors.JWTClaimValidationFailed) return wrongClaim(error.claim);
  if (error instanceof errors.JWKSMultipleMatchingKeys) {
    return refused("token-invalid", "Several keys match the token; set kid in its header.");
  }
  return refused(
    "token-invalid",
    "The token is malformed, or not signed with an accepted key and algorithm.",
  );
}

function wrongClaim(claim: string): TokenResult {
  return refused("token-invalid", `The token's "${claim}" claim is missing or has the wrong value.`);
}

function refused(code: TokenRefusal["code"], message: string): TokenResult {
  return { refusal: { code, message } };
}

/** What tokens are verified with. */
interface Keys {
  readonly algorithms: string[];
  readonly keyOf: JWTVerifyGetKey;
  /** Whether a missing key may appear when the key set is fetched again. */
  readonly mayLackKeys: () => boolean;
}

/** Never `none`, and never HS256: its secret would be the public key, with which anybody could sign. */
const KEY_SET_ALGORITHMS = [
  ...[256, 384, 512].flatMap((bits) => [`RS${bits}`, `PS${bits}`, `ES${bits}`]),
  "EdDSA",
  "Ed25519",
];

/** Undefined when tokens are not verified. */
async function openKeys(
  { tokenSecret, tokenJwks }: TokenOptions,
  context: TokenContext,
): Promise<Keys | undefined> {
  if (tokenJwks !== undefined) return openKeySet(tokenJwks, context);
  if (tokenSecret === undefined) return undefined;
  const key = new TextEncoder().encode(tokenSecret);
  return { algorithms: ["HS256"], keyOf: () => Promise.resolve(key), mayLackKeys: () => false };
}

/** `jose` fetches only URLs, so a file gets this one. */
const FILE_URL = new URL("https://file.invalid");

/** `location` is an http or https URL, or the path of a file, which is checked immediately. */
async function openKeySet(location: string, context: TokenContext): Promise<Keys> {
  if (/^https?:\/\//i.test(location)) return fetchedKeySet(new URL(location), fetchText, context);
  // Through `jose` like a URL, so that a file is cached and read again in the same way.
  const readText = async () => savedText(await readFile(location));
  try {
    readKeySet(await readText());
  } catch (cause) {
    const message = cause instanceof Error ? cause.message : String(cause);
    const why = cause instanceof SyntaxError ? `it is not JSON ${message}` : message;
    throw new RivuletError("bad-option", `There is no JSON Web Key Set in ${location}: ${why}.`, { cause });
  }
  return fetchedKeySet(FILE_URL, readText, context);
}

type GetText = (url: string, init: RequestInit) => Promise<string>;

const FETCH_TIMEOUT_MS = 5 * second;
const COOL_DOWN_MS = 10 * second;
/** The set is fetched again after this time, so that a key which was withdrawn is no longer accepted. */
const MAX_AGE_MS = 600 * second;
/** While the set cannot be fetched, the last one is used up to this age: an outage must not lock all clients out. */
const MAX_STALE_MS = 24 * 3600 * second;
/** During an outage clients wait no longer than this for the next attempt, which may hang until its timeout. */
const OUTAGE_PATIENCE_MS = second / 2;

function fetchedKeySet(
  url: URL,
  getText: GetText,
  { coolDownMs = COOL_DOWN_MS, onKeysUnreachable, epochNow }: TokenContext,
): Keys {
  let failure: { readonly cause: unknown; readonly at: number } | undefined;
  let last: { readonly keyOf: JWTVerifyGetKey; readonly at: number } | undefined;
  const remote = createRemoteJWKSet(url, {
    timeoutDuration: FETCH_TIMEOUT_MS,
    cooldownDuration: coolDownMs,
    cacheMaxAge: MAX_AGE_MS,
    [customFetch]: async (href: string, init: RequestInit) => {
      // `jose` has no cool-down after a failure: each new client would send a request to a server that is down.
      if (failure !== undefined && performance.now() - failure.at < coolDownMs) throw failure.cause;
      try {
        const keyOf = readKeySet(await getText(href, init));
        last = { keyOf, at: epochNow() };
        failure = undefined;
        return Response.json(keyOf.jwks());
      } catch (cause) {
        failure = { cause, at: performance.now() };
        onKeysUnreachable(cause);
        throw cause;
      }
    },
  });
  return {
    algorithms: KEY_SET_ALGORITHMS,
    keyOf: async (header, token) => {
      const key = remote(header, token);
      const settled = key.catch(() => undefined);
      await (failure
        ? Promise.race([settled, sleep(OUTAGE_PATIENCE_MS, undefined, { ref: false })])
        : settled);
      if (!failure || !last || epochNow() - last.at > MAX_STALE_MS) return key;
      // A key that the stale set lacks may exist, so that is no fault of the token.
      return Promise.resolve(last.keyOf(header, token)).catch(() => key);
    },
    mayLackKeys: () => failure !== undefined || remote.coolingDown,
  };
}

/** A key takes less than a thousand bytes, and nobody has a hundred of them. */
const MAX_KEY_SET_BYTES = 256 * 1024;

const fetchText: GetText = async (url, init) => {
  const response = await fetchFollowing(url, init);
  if (response.status !== 200 || response.body === null) {
    await response.body?.cancel();
    throw new Error(`The response status is ${response.status}, not 200.`);
  }
  const decoder = new TextDecoder();
  let text = "";
  let bytes = 0;
  for await (const chunk of response.body) {
    bytes += chunk.byteLength;
    if (bytes > MAX_KEY_SET_BYTES) throw new Error(`A key set must be at most ${MAX_KEY_SET_BYTES} bytes.`);
    text += decoder.decode(chunk, { stream: true });
  }
  return text + decoder.decode();
};

const MAX_REDIRECTS = 3;

/** Follows redirects, but to plain http only within the origin: whoever can change the keys on their way can let anybody in. */
async function fetchFollowing(url: string, init: RequestInit, redirects = 0): Promise<Response> {
  const response = await fetch(url, { ...init, redirect: "manual" });
  const location = response.headers.get("location");
  if (location === null || ![301, 302, 303, 307, 308].includes(response.status)) return response;
  await response.body?.cancel();
  const next = new URL(location, url);
  const isSafe = next.protocol === "https:" || next.origin === new URL(url).origin;
  if (!isSafe || redirects === MAX_REDIRECTS)
    throw new Error(
      `The key set redirects to ${next.origin}${next.pathname}. Give its final URL, with https, to --token-jwks.`,
    );
  return fetchFollowing(next.href, init, redirects + 1);
}

/** Members that only private keys have (RFC 7518 §6), and what such keys may be used for. */
const PRIVATE_PARTS: ReadonlySet<string> = new Set(["d", "p", "q", "dp", "dq", "qi", "oth", "key_ops"]);

/**
 * Reads a JSON Web Key Set (RFC 7517) as people save it: a single key or a bare list of keys is accepted too. Of
 * private keys only the public part is kept, which is enough to verify tokens.
 * @throws SyntaxError when it is not JSON, and the errors of `jose` when it holds no keys.
 */
function readKeySet(text: string): ReturnType<typeof createLocalJWKSet> {
  const { value } = readSavedJson(text);
  const set = Object(value);
  const keys: unknown = Array.isArray(set) ? set : "kty" in set ? [set] : set.keys;
  if (!Array.isArray(keys)) throw new errors.JWKSInvalid("it must be an object with a list of keys");
  return createLocalJWKSet({ keys: keys.map(publicPart) });
}

function publicPart(key: JWK): JWK {
  if (key?.d === undefined) return key;
  return Object.fromEntries(Object.entries(key).filter(([name]) => !PRIVATE_PARTS.has(name)));
}
