import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { Agent } from "node:http";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { cdn, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { fixture, withoutAdditions } from "./fixture.ts";

const { origin, files, lists, store } = fixture<{
  origin: string;
  files: Record<string, string>;
  lists: { query: Record<string, string>; response: { segments: object[] } }[];
  store: Record<string, string>;
}>("segments");

test("released requests for segment lists get the same lists, from the released hash files alone", async (t) => {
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
  const { get } = await titleStage(t, [origin], { manifestStore });
  for (const { query, response } of lists) {
    const list = JSON.parse(Buffer.from((await get("/segments", query)).body).toString());
    assert.deepEqual(withoutAdditions(list, response), response);
  }
  assert.deepEqual(site.downloads(), []);
});
