import assert from "node:assert/strict";
import { test } from "node:test";
import { watchPeers } from "#sdk/site/peer-watch.ts";
import { FakeEngine } from "../../support/site/fake-engine.ts";
import { waitFor } from "../../support/wait-for.ts";

test("peers are reported as they come and leave, until the watch stops", async (t) => {
  const engine = new FakeEngine(new Map(), 1);
  engine.hasPeers = undefined;
  const sent: (readonly [hasPeers: boolean | undefined, isControl: boolean])[] = [];
  const stop = watchPeers(engine, (...said) => sent.push(said));
  t.after(stop);
  assert.deepEqual(sent, [], "nothing is known yet");
  engine.hasPeers = false;
  await waitFor(() => sent.length === 1);
  engine.hasPeers = true;
  engine.emitter.emit("peer-connected", { peer: "a" });
  engine.hasPeers = false;
  engine.emitter.emit("peer-disconnected", { peer: "a", reason: "left" });
  assert.deepEqual(sent, [
    [false, false],
    [true, false],
    [false, false],
  ]);
  stop();
  engine.hasPeers = true;
  engine.emitter.emit("peer-connected", { peer: "b" });
  assert.equal(sent.length, 3);
});

test("a ban, which is told twice, does not keep later dials from being seen", async (t) => {
  const engine = new FakeEngine(new Map(), 1);
  const sent: (boolean | undefined)[] = [];
  t.after(watchPeers(engine, (hasPeers) => sent.push(hasPeers)));
  engine.hasPeers = true;
  engine.emitter.emit("peer-connected", { peer: "a" });
  engine.hasPeers = undefined;
  engine.emitter.emit("peer-disconnected", { peer: "a", reason: "wrong bytes" });
  engine.emitter.emit("peer-disconnected", { peer: "a", reason: "wrong bytes" });
  engine.hasPeers = true;
  await waitFor(() => sent.length === 4);
  assert.deepEqual(sent, [false, true, undefined, true]);
});

test("who is alone at first notices a viewer that dials, but does not look for one for ever", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const reportsAfter = (ms: number) => {
    const engine = new FakeEngine(new Map(), 1);
    engine.hasPeers = false;
    const sent: (boolean | undefined)[] = [];
    const stop = watchPeers(engine, (hasPeers) => sent.push(hasPeers));
    for (let passedMs = 0; passedMs < ms; passedMs += 50) t.mock.timers.tick(50);
    engine.hasPeers = true;
    t.mock.timers.tick(50);
    stop();
    return sent;
  };
  assert.deepEqual(reportsAfter(2000), [false, true]);
  assert.deepEqual(reportsAfter(6000), [false]);
});

test("a control visit says nothing about the next one, also if it learns its group late", async (t) => {
  const engine = new FakeEngine(new Map(), 1);
  engine.hasPeers = false;
  const controls: boolean[] = [];
  t.after(watchPeers(engine, (_, isControl) => controls.push(isControl)));
  engine.sharing = { downloads: false, uploads: false, because: ["control-group"] };
  await waitFor(() => controls.length === 2);
  assert.deepEqual(controls, [false, true]);
});
