import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Environment } from "#sdk/client/environment.ts";
import { deferred } from "../../support/client/sample.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

/** A visitor whose requests for the manifest get these responses first. Undefined is the real manifest. */
async function visitWith(t: TestContext, responses: (() => Promise<Response | undefined>)[]) {
  const site = await openVirtualSite(t);
  const trackers = t.mock.method(site.network, "tracker");
  const clock = { skippedMs: 0 };
  const fetchWithTrouble: Environment["fetch"] = async (input, init) => {
    const isManifest = String(input).endsWith("/rivulet.json");
    return (isManifest && (await responses.shift()?.())) || fetch(input, init);
  };
  const environment = { fetch: fetchWithTrouble, now: () => performance.now() + clock.skippedMs };
  const visitor = site.visit({ options: { patienceMs: 0 }, environment });
  /** Requests the file as if the backoff were over. */
  const request = async () => {
    clock.skippedMs += 100_000;
    return bytesIn(await visitor.rivulet.fetch("/video.bin"));
  };
  return { ...visitor, request, trackers };
}

test("a file does not wait for a slow manifest without a bound, and the manifest counts when it comes", async (t) => {
  const gate = deferred();
  t.after(() => gate.resolve());
  const { rivulet, request } = await visitWith(t, [() => gate.promise.then(() => undefined)]);
  assert.deepEqual(await request(), VIDEO);
  assert.equal(rivulet.state, "starting");
  gate.resolve();
  await rivulet.ready;
  await request();
  assert.equal(rivulet.stats.originBytes, VIDEO.length);
});

test("a search waits for a slow manifest no longer than a file does, and finds nothing", async (t) => {
  const gate = deferred();
  t.after(() => gate.resolve());
  const { rivulet, request } = await visitWith(t, [() => gate.promise.then(() => undefined)]);
  let hits: unknown;
  void rivulet.search("video").then((found) => {
    hits = found;
  });
  await request();
  assert.deepEqual([hits, rivulet.state], [[], "starting"]);
  gate.resolve();
  await rivulet.ready;
});

test("after a 404, a 503 and a dropped connection the manifest is used, with one problem and no dials between", async (t) => {
  const { rivulet, request, of, trackers } = await visitWith(t, [
    async () => new Response(null, { status: 404 }),
    async () => new Response(null, { status: 503, headers: { "retry-after": "1" } }),
    () => Promise.reject(new TypeError("The connection was reset.")),
  ]);
  const recovered: unknown[] = [];
  rivulet.on("recovered", (event) => recovered.push(event));
  await assert.rejects(rivulet.ready, { code: "manifest-unreachable" });
  const dials = trackers.mock.callCount();
  while (rivulet.state !== "running") {
    const { error } = rivulet;
    assert.deepEqual(await request(), VIDEO);
    await waitFor(() => rivulet.error !== error);
  }
  assert.deepEqual([rivulet.error, recovered, of("problem").length], [undefined, [{ state: "running" }], 1]);
  assert.equal(trackers.mock.callCount(), dials + 1);
  assert.ok(rivulet.lists("/video.bin"));
});
