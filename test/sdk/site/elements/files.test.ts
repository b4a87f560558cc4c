import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { type AssetSource, Files } from "#sdk/site/elements/files.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";

const VIDEO = "https://site.example/video.mp4";
const SIZES = [64 * MIB, 64 * MIB + 1];

async function openFiles(t: TestContext, given: Partial<AssetSource>): Promise<Files> {
  replaceFor(t, globalThis, { location: new URL(VIDEO) });
  const files = new Files({
    ready: Promise.resolve(),
    controlled: Promise.resolve(false),
    sizeOf: () => undefined,
    fetch: () => assert.fail(),
    ...given,
  });
  await files.ready;
  return files;
}

for (const [isControlled, expected] of [
  [false, ["engine", "origin"]],
  [true, ["service-worker", "service-worker"]],
] as const)
  test(`${isControlled ? "with" : "without"} a Service Worker, a file above 64 MiB is ${isControlled ? "not " : ""}left to the origin`, async (t) => {
    const sizeOf = (url: string) => Number(new URL(url).search.slice(1));
    const files = await openFiles(t, { sizeOf, controlled: Promise.resolve(isControlled) });
    assert.deepEqual(
      SIZES.map((sizeBytes) => files.loaderOf(`${VIDEO}?${sizeBytes}`)),
      expected,
    );
  });

test("an element loads at most 64 MiB of an IPFS file that the manifest does not list", async (t) => {
  const fetch = async (url: string) =>
    new Response("", { headers: { "content-length": new URL(url).pathname.slice(1) } });
  const files = await openFiles(t, { fetch });
  const loaded = await Promise.all(SIZES.map((sizeBytes) => files.fetch(`ipfs://cid/${sizeBytes}`)));
  assert.deepEqual(loaded.map(Boolean), [true, false]);
});
