import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KeepAlive } from "#sdk/site/service-worker/keep-alive.ts";
import { settled } from "../../../support/client/sample.ts";
import { FakePages } from "../../../support/site/worker-stage.ts";

function openAwake(t: TestContext) {
  t.mock.timers.enable({ apis: ["setInterval", "Date"] });
  const pages = new FakePages();
  pages.open.set("a", []);
  const wait = async (seconds: number) => {
    for (let i = 0; i < seconds; i += 10) {
      t.mock.timers.tick(10_000);
      await settled();
    }
    return pages.open.get("a")?.length;
  };
  return { awake: new KeepAlive(pages), wait };
}

test("pages send keep-alive messages while a synthetic body is open", async (t) => {
  const { awake, wait } = openAwake(t);
  const [first, second] = [awake.begin(), awake.begin()];
  assert.equal(await wait(30), 3);
  first();
  assert.equal(await wait(30), 6);
  second();
  assert.equal(await wait(60), 6);
});

test("pages send them for as long as a network response of that size may take at low bandwidth", async (t) => {
  const { awake, wait } = openAwake(t);
  awake.passedThrough(5000 * 45);
  assert.equal(await wait(120), 4);
});
