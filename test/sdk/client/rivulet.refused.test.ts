import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { bytesIn, FILES } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";

/** A site whose origin may or may not let the page read its responses, as by CORS. */
async function refused(t: TestContext) {
  const server = { isReadable: false, requests: 0 };
  const read: typeof fetch = async (input, init) => {
    server.requests++;
    if (server.isReadable) return fetch(input, init);
    throw new TypeError("Failed to fetch");
  };
  const page = "https://page.example";
  const origin = () => new FetchOrigin({ random: seededRandom(1), fetch: read, page });
  // The page's own requests succeed in these tests, as those of an image would.
  const { visit } = await openVirtualSite(t);
  const looks: string[] = [];
  const visitor = visit({
    environment: {
      origin,
      fetch: async (input, init) => {
        if (init?.method !== "HEAD") {
          if (!String(input).endsWith(".json") || String(input).includes("data")) looks.push("GET");
          return fetch(input, init);
        }
        looks.push("HEAD");
        if (server.isReadable) return fetch(input, init);
        throw new TypeError("Failed to fetch");
      },
    },
  });
  return { server, looks, ...visitor };
}

test("an origin whose responses the page cannot read is tried once, reported once, and left to the browser", async (t) => {
  const { server, looks, rivulet, of } = await refused(t);
  await assert.rejects(rivulet.fetch("/video.bin"), TypeError);
  assert.equal(server.requests, 1);
  assert.deepEqual([rivulet.lists("/video.bin"), rivulet.lists("/data.json")], [false, false]);
  for (const path of ["/data.json", "/video.bin"]) await bytesIn(await rivulet.fetch(path));
  assert.equal(server.requests, 1);
  // Whether it was not the network is looked into once.
  assert.deepEqual(looks, ["HEAD", "GET", "GET"]);
  assert.deepEqual(
    of("problem").map(({ code }) => code),
    ["origin-failed"],
  );
});

test("a server that was only unreachable is tried again", async (t) => {
  const { server, rivulet } = await refused(t);
  await assert.rejects(rivulet.fetch("/video.bin"), TypeError);
  server.isReadable = true;
  await bytesIn(await rivulet.fetch("/video.bin"));
  await waitFor(() => rivulet.lists("/data.json"));
  const before = server.requests;
  assert.deepEqual(await bytesIn(await rivulet.fetch("/data.json")), FILES["data.json"]);
  assert.equal(server.requests, before + 1);
});
