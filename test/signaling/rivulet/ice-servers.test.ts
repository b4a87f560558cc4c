import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { decodeServerMessage, encodeServerMessage, RivuletError } from "#sdk/protocol/signaling/index.ts";
import { signalingOptions } from "#signaling/config/assemble.ts";
import type { SignalingOptions } from "#signaling/config/options.ts";
import { iceServersFor } from "#signaling/rivulet/ice-servers.ts";
import { ann, bob, Stage, summarize } from "#test/support/signaling/stage.ts";

const PEER = "0123456789abcdef0123456789abcdef";
const hour = 3600 * 1000;
const OPTIONS = {
  stunUrls: ["stun:stun.example:3478"],
  turnUrls: ["turn:turn.example:3478?transport=udp", "turns:turn.example:5349?transport=tcp"],
  turnSecret: "north",
  turnTtlMs: 2 * hour,
  turnWithoutTokens: true,
};
const hmacSha1 = (key: string, text: string) => createHmac("sha1", key).update(text).digest("base64");
const issue = (change: Partial<SignalingOptions> = {}, epochNow = 1_700_000_000_999) =>
  iceServersFor(signalingOptions({ ...OPTIONS, ...change }), { peer: PEER, epochNow, hmacSha1 });

test("a TURN credential is the HMAC of when it expires and for whom it is, as coturn computes it", () => {
  const username = `1700007200:${PEER}`;
  assert.deepEqual(issue(), {
    servers: [
      { urls: OPTIONS.stunUrls },
      { urls: OPTIONS.turnUrls, username, credential: "xsiywsraLV2igRCSGnwSq8qFklU=" },
    ],
    expiresInMs: 2 * hour,
  });
});

test("TURN is for a server with tokens; on another, it serves only as STUN, if there is no other", () => {
  const closed = { turnWithoutTokens: false };
  for (const tokens of [{ tokenSecret: "s".repeat(32) }, { tokenJwks: "keys.json" }])
    assert.deepEqual(issue({ ...closed, ...tokens }), issue());
  const stun = (...urls: string[]) => ({
    servers: urls.map((url) => ({ urls: [url] })),
    isTurnWithheld: true,
  });
  assert.deepEqual(issue(closed), stun("stun:stun.example:3478"));
  assert.deepEqual(issue({ ...closed, stunUrls: [] }), stun("stun:turn.example:3478"));
  assert.deepEqual(issue({ ...closed, stunUrls: [], stunPort: 3480 }), stun());
});

test("STUN servers alone need no credential and never expire; without servers nothing is handed out", () => {
  assert.deepEqual(issue({ turnUrls: [] }), {
    servers: [{ urls: OPTIONS.stunUrls }],
  });
  assert.equal(issue({ stunUrls: [], turnUrls: [] }), undefined);
});

test("a credential that lives longer than a message may say is handed out with what it may say", () => {
  const handout = issue({ turnTtlMs: 30 * 24 * hour });
  assert.ok(handout);
  const text = encodeServerMessage({ type: "ice", ice: handout });
  assert.deepEqual(decodeServerMessage(text), { type: "ice", ice: handout });
  assert.equal(handout.expiresInMs, 24 * hour);
});

test("more URLs than clients take, and a TURN server without a secret, are refused", () => {
  const urls = Array.from({ length: 9 }, (_, n) => `stun:stun${n}.example`);
  const refused = (error: unknown) => error instanceof RivuletError && error.code === "bad-option";
  assert.throws(() => signalingOptions({ ...OPTIONS, stunUrls: urls }), refused);
  assert.throws(
    () => signalingOptions({ ...OPTIONS, turnUrls: urls.map((url) => url.replace("stun:", "turn:")) }),
    refused,
  );
  assert.throws(() => signalingOptions({ ...OPTIONS, turnSecret: undefined }), refused);
  signalingOptions(OPTIONS);
});

test("credentials are renewed at half of their lifetime without an announce, for as long as the connection lasts", () => {
  const stage = new Stage({ ...OPTIONS, turnTtlMs: 60_000 });
  const sweepAt = (now: number) => {
    stage.now = now;
    return summarize(stage.sweep());
  };
  const first = stage.connect();
  stage.hello(first, ann);
  stage.now = 10_000;
  stage.hello(stage.connect(), bob);
  assert.deepEqual(sweepAt(29_999), []);
  assert.deepEqual(sweepAt(30_000), ["1 ice"]);
  assert.deepEqual(sweepAt(40_000), ["2 ice"]);
  assert.deepEqual(sweepAt(60_000), ["1 ice"]);
  stage.disconnect(first);
  assert.deepEqual(sweepAt(90_000), ["2 ice"]);
});
