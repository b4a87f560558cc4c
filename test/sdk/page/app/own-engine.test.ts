import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { testEnvironment, VIDEO } from "#test/support/client/site.ts";
import { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { holdResponses } from "#test/support/hold-responses.ts";

test("a listener for the problem of a failed start sees the state and the error", async (t) => {
  const { rivulet } = (await openVirtualSite(t)).visit({ options: { manifest: "/missing.json" } });
  const seen: unknown[] = [];
  rivulet.on("problem", (problem) => seen.push([rivulet.state, rivulet.error === problem]));
  await assert.rejects(rivulet.ready, { code: "manifest-unreachable" });
  assert.deepEqual(seen, [["origin-only", true]]);
});

test("bytes that a player loads itself while the manifest is loading are counted", async (t) => {
  const site = await openVirtualSite(t);
  const release = holdResponses(site.origin, "/rivulet.json");
  const { rivulet } = site.visit();
  await sleep(second);
  rivulet.bypassed(500);
  release();
  await rivulet.ready;
  assert.equal(rivulet.stats.originBytes, 500);
});

test("a component that is mounted again gets the stats that changed while nobody listened", async (t) => {
  const { origin, network } = await openVirtualSite(t);
  const options = { signal: "wss://signal.invalid", manifest: "/rivulet.json" };
  const rivulet = new TestRivulet(options, testEnvironment(origin.url, network, 1));
  const unmount = rivulet.on("stats", () => undefined);
  await sleep(second);
  unmount();
  await (await rivulet.fetch("/video.bin")).arrayBuffer();
  await sleep(10 * second);
  const seen: number[] = [];
  rivulet.on("stats", ({ originBytes }) => seen.push(originBytes));
  await sleep(2 * second);
  await rivulet.destroy();
  assert.deepEqual(seen, [VIDEO.length]);
});
