import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { EngineRunner } from "#sdk/runtime/engine-runner.ts";
import { ScriptedEngine, UP } from "../../support/client/scripted-engine.ts";

test("a tick comes when the engine asked for it, and not before", () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    const engine = new ScriptedEngine();
    let now = 1000;
    const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
    engine.wakes = [1000.5 + 99, Number.POSITIVE_INFINITY];
    runner.input(UP);
    now += 99;
    mock.timers.tick(99);
    assert.deepEqual(engine.types, ["tracker"]);
    now += 1;
    mock.timers.tick(1);
    assert.deepEqual(engine.taken, [
      ["tracker", 1000],
      ["tick", 1100],
    ]);
    mock.timers.tick(1_000_000);
    assert.equal(engine.taken.length, 2);
  } finally {
    mock.timers.reset();
  }
});

test("only the latest `wakeAt` counts, a past one is due immediately, and a distant one does not overflow", () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    const engine = new ScriptedEngine();
    let now = 0;
    const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
    const pass = (ms: number) => {
      now += ms;
      mock.timers.tick(ms);
    };
    engine.wakes = [50, 80, 2 ** 40, -5, Number.POSITIVE_INFINITY];
    runner.input(UP);
    runner.input(UP);
    pass(50);
    pass(29);
    assert.deepEqual(engine.types, ["tracker", "tracker"]);
    pass(1);
    assert.deepEqual(engine.types, ["tracker", "tracker", "tick"]);
    pass(1000);
    assert.equal(engine.taken.length, 3);
    runner.input(UP);
    pass(1);
    assert.deepEqual(engine.types.slice(3), ["tracker", "tick"]);
  } finally {
    mock.timers.reset();
  }
});

test("a `wakeAt` that moves later with each input sets no new timer", () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const { setTimeout: mocked } = globalThis;
  let timers = 0;
  const counting = ((...given: Parameters<typeof mocked>) => {
    timers++;
    return mocked(...given);
  }) as typeof setTimeout;
  globalThis.setTimeout = counting;
  try {
    const engine = new ScriptedEngine();
    let now = 0;
    const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
    for (let i = 0; i < 100; i++) {
      engine.wake = 20 + i;
      runner.input(UP);
    }
    assert.equal(timers, 1);
    // The one that was set comes too early by now: it sets another, and no tick comes of it.
    now = 20;
    mock.timers.tick(20);
    assert.equal(timers, 2);
    assert.ok(!engine.types.includes("tick"));
  } finally {
    globalThis.setTimeout = mocked;
    mock.timers.reset();
  }
});

test("a tick that is late on a busy page is postponed, so that queued inputs come first", () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    for (const lateMs of [5, 60, 2000]) {
      for (const hasInput of [true, false]) {
        const engine = new ScriptedEngine();
        let now = 0;
        const runner = new EngineRunner({ engine, now: () => now, perform: () => undefined });
        engine.wakes = [20, Number.POSITIVE_INFINITY];
        runner.input(UP);
        now = 20 + lateMs;
        mock.timers.tick(20);
        const waits = lateMs === 60;
        assert.deepEqual(engine.types, waits ? ["tracker"] : ["tracker", "tick"], `${lateMs} ms`);
        if (!waits) continue;
        if (hasInput) runner.input(UP);
        // Once only: a page that is busy all the time gets its ticks too.
        now += 3 * lateMs;
        mock.timers.tick(lateMs);
        assert.deepEqual(engine.types, ["tracker", hasInput ? "tracker" : "tick"]);
      }
    }
  } finally {
    mock.timers.reset();
  }
});

test("in a worker a tick waits for a busy page, and then for what the page may still have to pass on", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const engine = new ScriptedEngine();
  const turns: (() => void)[] = [];
  let now = 0;
  const runner = new EngineRunner({
    engine,
    now: () => now,
    perform: () => undefined,
    afterPage: (then) => turns.push(then),
  });
  const pass = (ms: number) => {
    now += ms;
    t.mock.timers.tick(ms);
  };
  engine.wakes = [100, Number.POSITIVE_INFINITY];
  runner.input(UP);
  pass(100);
  pass(200);
  turns.shift()?.();
  assert.deepEqual(engine.types, ["tracker"]);
  pass(50);
  turns.shift()?.();
  assert.deepEqual(engine.types, ["tracker", "tick"]);
});
