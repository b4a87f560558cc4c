import assert from "node:assert/strict";
import { test } from "node:test";
import { EngineRunner } from "#sdk/runtime/engine-runner.ts";
import { ScriptedEngine, UP } from "../../support/client/scripted-engine.ts";

for (const [name, monotonicMs, wallMs, expected] of [
  ["a long wait for a timer is no sleep", 10_000, 10_000, "tick"],
  ["a timer that is a second late is no sleep", 11_000, 11_000, "tick"],
  ["a frozen page is noticed once, by its overdue timer", 60_000, 60_000, "woke"],
  ["a sleep that stops the monotonic clock is noticed once", 10_000, 60_000, "woke"],
] as const)
  test(name, (t) => {
    t.mock.timers.enable({ apis: ["Date", "setTimeout"] });
    const engine = new ScriptedEngine();
    engine.wakes = [10_000, Number.POSITIVE_INFINITY];
    let now = 0;
    const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
    runner.input(UP);
    now = monotonicMs;
    t.mock.timers.tick(wallMs);
    runner.input(UP);
    assert.deepEqual(engine.types, ["tracker", expected, "tracker"]);
  });

test("a page that is online again counts as woken", (t) => {
  const page = new EventTarget();
  for (const name of ["addEventListener", "removeEventListener"] as const) {
    Reflect.set(globalThis, name, page[name].bind(page));
    t.after(() => Reflect.deleteProperty(globalThis, name));
  }
  const engine = new ScriptedEngine();
  new EngineRunner({ engine, now: () => 0, perform: () => undefined });
  page.dispatchEvent(new Event("online"));
  assert.deepEqual(engine.types, ["woke"]);
});

test("a sleep that begins while the engine works is noticed before the next input", (t) => {
  t.mock.timers.enable({ apis: ["Date", "setTimeout"] });
  const engine = new ScriptedEngine();
  let now = 0;
  const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
  const step = engine.step.bind(engine);
  t.mock.method(engine, "step").mock.mockImplementationOnce((...given) => {
    now += 40_000;
    t.mock.timers.setTime(now);
    runner.input(UP);
    return step(...given);
  });
  runner.input({ type: "tick" });
  assert.deepEqual(engine.types, ["tick", "woke", "tracker"]);
});
