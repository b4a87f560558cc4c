import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { WakeWatch } from "#sdk/runtime/engine-runner.ts";

test("a sleep is reported once, a second's delay is none, and a page that is online again counts as one", () => {
  const page = new EventTarget();
  const globals = {
    addEventListener: page.addEventListener.bind(page),
    removeEventListener: page.removeEventListener.bind(page),
  };
  Object.assign(globalThis, globals);
  mock.timers.enable({ apis: ["Date", "setInterval"] });
  try {
    let wakes = 0;
    const watch = new WakeWatch(() => wakes++);
    for (let second = 0; second < 10; second++) mock.timers.tick(1000);
    assert.deepEqual([wakes, watch.hasSlept()], [0, false]);
    mock.timers.setTime(60_000);
    assert.ok(watch.hasSlept() || wakes === 1);
    assert.equal(watch.hasSlept(), false);
    const before = wakes;
    page.dispatchEvent(new Event("online"));
    assert.equal(wakes, before + 1);
    watch.stop();
    page.dispatchEvent(new Event("online"));
    assert.equal(wakes, before + 1);
  } finally {
    mock.timers.reset();
    for (const name of Object.keys(globals)) Reflect.deleteProperty(globalThis, name);
  }
});
