import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleHosts } from "#sdk/cli/check/host-samples.ts";

const SITE = "https://site.example/";

for (const [listed, sampled] of [
  [12, 12],
  [13, 12],
  [1000, 12],
] as const)
  test(`of ${listed} listed files, rivulet check requests ${sampled}`, async () => {
    const files = Array.from({ length: listed }, (_, at) => ({
      url: new URL(`${SITE}${at}.bin`),
      sizeBytes: 1 + at,
      pieceBytes: 65_536,
      isServed: true,
    }));
    const requested: string[] = [];
    const fetch = async ({ href }: URL) => {
      requested.push(href);
      return { status: 403, headers: new Headers(), body: new Uint8Array() };
    };
    const html = { elements: [], all: () => [] };
    const setup = { visitor: { page: { url: new URL(SITE) }, fetch }, html, options: { mirrors: [] } };
    const manifest = { index: { folder: SITE }, files, find: () => [] };
    await sampleHosts(setup as never, manifest as never, { known: [] } as never);
    assert.deepEqual([requested.length, new Set(requested).size], [sampled, sampled]);
  });
