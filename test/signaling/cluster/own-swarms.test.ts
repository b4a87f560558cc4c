import assert from "node:assert/strict";
import { test } from "node:test";
import { OwnSwarms } from "#signaling/cluster/own-swarms.ts";

test("without a backplane changes are not collected for ever: a snapshot takes their place", () => {
  const swarms = new OwnSwarms();
  swarms.open("r:1");
  swarms.put("r:1", "stays", {});
  assert.equal(swarms.takeNews().length, 1);
  const before = swarms.version("r:1");
  for (let n = 0; n <= 10_000; n++) swarms.gone("r:1", `went ${n}`);
  assert.deepEqual(swarms.takeNews(), []);
  const [said] = swarms.takeSnapshots(() => [{ peer: "stays", entry: {} }]);
  assert.ok(said && said.message.type === "snapshot");
  assert.ok(said.message.version > before);
  swarms.gone("r:1", "stays");
  const [news] = swarms.takeNews();
  assert.ok(news && news.message.base === said.message.version);
});
