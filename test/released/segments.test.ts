import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { Agent } from "node:http";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { cdn, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { fixture, withoutAdditions } from "./fixture.ts";

interface Recording {
  origin: string;
  files: Record<string, string>;
  lists: { query: Record<string, string>; body: object; response: { segments: object[] } }[];
  store: Record<string, string>;
}

// Live segments are not stored. Short ranges are not listed, so only their revalidation shows that they were read.
for (const [name, downloads] of [
  ["segments", []],
  ["named-segments", ["/live/7.ts"]],
] as const)
  test(`the requests of ${name}.json get the same lists, from the released hash files`, async (t) => {
    const { origin, files, lists, store } = fixture<Recording>(name);
    const site = await cdn(t, ({ pathname }) => files[pathname], { etagOf: (_, { pathname }) => pathname });
    // The files are named by URLs with the recorded port.
    t.mock.method(Agent.prototype as Agent & { createConnection(): unknown }, "createConnection", () =>
      connect(Number(new URL(site.url).port), "127.0.0.1"),
    );
    const manifestStore = storeFolder(t);
    for (const [name, text] of Object.entries(store)) {
      mkdirSync(dirname(join(manifestStore, name)), { recursive: true });
      writeFileSync(join(manifestStore, name), text);
    }
    const { service } = await titleStage(t, [origin], { manifestStore });
    for (const { query, body, response } of lists) {
      const got = await service.respond({
        method: "POST",
        path: "/segments",
        query: `${new URLSearchParams(query)}`,
        headers: {},
        address: "192.0.2.1",
        readBody: async () => JSON.stringify(body),
      });
      const list = JSON.parse(Buffer.from(got?.body ?? []).toString());
      assert.deepEqual(withoutAdditions(list, response), response);
    }
    assert.deepEqual(site.downloads(), downloads);
    const revalidated = site.requests.filter(({ status }) => status === 304);
    assert.equal(revalidated.length, Object.keys(store).length);
  });
