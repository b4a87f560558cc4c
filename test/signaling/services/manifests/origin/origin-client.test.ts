import assert from "node:assert/strict";
import type { ServerResponse } from "node:http";
import { test } from "node:test";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { AllowedOrigins } from "#signaling/services/manifests/origin/allowed-origins.ts";
import { OriginClient } from "#signaling/services/manifests/origin/origin-client.ts";
import { serve } from "../../../../support/signaling/manifest-stage.ts";
import { waitFor } from "../../../../support/wait-for.ts";

function clientOf(origin: string): OriginClient {
  const options = { ...DEFAULTS, manifestAllowPrivate: true };
  const resolve = () => assert.fail("An address is not looked up.");
  return new OriginClient({ options, origins: new AllowedOrigins([origin]), resolve });
}

test("a response whose length header is too large is not read at all", async (t) => {
  const origin = await serve(t, (_request, response) => response.end("12345"));
  const client = clientOf(origin);
  t.after(() => client.close());
  const url = new URL(`${origin}/a`);
  const taken: string[] = [];
  const receive = () => (chunk: Uint8Array) => void taken.push(Buffer.from(chunk).toString());
  const refused = await client.get({ url, maxBytes: 4, receive });
  assert.equal(refused.type === "failed" && refused.code, "resource-too-large");
  assert.deepEqual([taken, client.bytes], [[], 0]);
  assert.equal((await client.get({ url, maxBytes: 5, receive })).type, "complete");
  assert.deepEqual([taken.join(""), client.bytes, client.fetches], ["12345", 5, 2]);
});

test("closing ends running fetches", async (t) => {
  let asked = 0;
  const origin = await serve(t, () => {
    asked += 1;
  });
  const client = clientOf(origin);
  const answer = client.get({ url: new URL(`${origin}/a`), maxBytes: 1, receive: () => () => {} });
  await waitFor(() => asked === 1);
  client.close();
  assert.equal((await answer).type, "failed");
});

test("a 304 is accepted only for a request that had a validator", async (t) => {
  const origin = await serve(t, (request, response) => {
    response.writeHead(request.headers["if-modified-since"] ? 304 : 200).end();
  });
  const client = clientOf(origin);
  t.after(() => client.close());
  const request = { url: new URL(`${origin}/a`), maxBytes: 1, receive: () => () => {} };
  const validators = { etag: undefined, lastModified: "Thu, 01 Jan 2026 00:00:00 GMT" };
  assert.equal((await client.get({ ...request, validators })).type, "unchanged");
  assert.equal((await client.get(request)).type, "complete");
});

/** An origin that ends kept connections as its clients use them again; says how often it was asked. */
async function forgetful(t: Parameters<typeof serve>[0], end: (response: ServerResponse) => void) {
  const known = new WeakSet<object>();
  let asked = 0;
  const origin = await serve(t, (request, response) => {
    asked += 1;
    if (known.has(request.socket)) end(response);
    else setTimeout(() => response.end("here"), 20);
    known.add(request.socket);
  });
  const client = clientOf(origin);
  t.after(() => client.close());
  const get = async () => {
    const answer = await client.get({ url: new URL(`${origin}/a`), maxBytes: 9, receive: () => () => {} });
    return answer.type === "failed" ? answer.code : answer.type;
  };
  return { get, asked: () => asked };
}

for (const [how, end] of [
  ["without a word", (response: ServerResponse) => response.destroy()],
  ["with a word", (response: ServerResponse) => response.writeHead(408, { connection: "close" }).end()],
] as const)
  test(`what an origin closes ${how} while it was kept is asked for over a new connection, once`, async (t) => {
    const { get, asked } = await forgetful(t, end);
    assert.deepEqual(await Promise.all([get(), get(), get()]), ["complete", "complete", "complete"]);
    assert.equal(await get(), "complete", "although there are other kept ones");
    assert.equal(asked(), 5);
  });

test("an origin that closes new connections too is not asked over and over", async (t) => {
  let asked = 0;
  const origin = await serve(t, (_request, response) => {
    asked += 1;
    if (asked === 1) response.end("here");
    else response.destroy();
  });
  const client = clientOf(origin);
  t.after(() => client.close());
  const request = { url: new URL(`${origin}/a`), maxBytes: 9, receive: () => () => {} };
  assert.equal((await client.get(request)).type, "complete");
  assert.equal((await client.get(request)).type, "failed");
  assert.equal(asked, 3);
  assert.equal((await client.get(request)).type, "failed");
  assert.equal(asked, 4, "a new connection is not a kept one");
});
