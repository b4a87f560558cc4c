import assert from "node:assert/strict";
import { test } from "node:test";
import { type Goal, isMissed } from "../tool/goal.ts";
import { GOAL_WORLDS } from "./all.ts";
import { checkGoals } from "./check.ts";
import { type GoalWorld, withGoals } from "./goal-world.ts";

function worldWith(name: string, offload: () => number): GoalWorld {
  const run = () => [{ name: "offload", value: offload(), goal: "≥ 0.9", meaning: "" } as const];
  return { name, about: "a stub", cpuSeconds: 1, run };
}

const WORLDS = [
  worldWith("broken", () => assert.fail("an invariant")),
  worldWith("poor", () => 0.5),
  worldWith("good", () => 0.95),
];

async function command(...names: string[]) {
  const lines: string[] = [];
  const code = await checkGoals(names, { worlds: WORLDS, lanes: 2, print: (text) => lines.push(text) });
  return { code, output: lines.join("\n") };
}

test("the named worlds alone run, and the exit code is 0 if they meet their goals", async () => {
  const { code, output } = await command("good");
  assert.equal(code, 0);
  assert.match(output, /offload +0\.9500 +≥ 0\.9 +met/);
});

test("a missed goal is printed beside those that are met, and the exit code is 1", async () => {
  const { code, output } = await command("poor", "good");
  assert.equal(code, 1);
  assert.match(output, /offload +0\.5000 +≥ 0\.9 +MISSED/);
  assert.match(output, /✔ good/);
  assert.match(output, /npm run sim -- goals poor$/);
});

test("a world that throws misses its goals, and without names all others run too", async () => {
  assert.equal((await command("broken")).code, 1);
  const { output } = await command();
  for (const text of ["✖ broken", "an invariant", "✖ poor", "✔ good"]) assert.ok(output.includes(text), text);
});

test("an unknown name lists the worlds and runs none, and the exit code is 2", async () => {
  const { code, output } = await command("good", "god");
  assert.equal(code, 2);
  assert.match(output, /^Unknown world god\.[^✔]*good +a stub$/);
});

test("each kind of goal is met on its side of the bound only, and never by NaN", () => {
  const values = [0.5, 1, 1.5, 2, 2.5, Number.NaN];
  const meeting = (goal: Goal) => values.filter((value) => !isMissed({ name: "", meaning: "", value, goal }));
  assert.deepEqual(meeting("≤ 1"), [0.5, 1]);
  assert.deepEqual(meeting("< 1"), [0.5]);
  assert.deepEqual(meeting("≥ 2"), [2, 2.5]);
  assert.deepEqual(meeting("> 2"), [2.5]);
  assert.deepEqual(meeting("= 1"), [1]);
  assert.deepEqual(meeting("1 to 2"), [1, 1.5, 2]);
});

test("a goal for a metric that its scenario lacks is an error", () => {
  assert.throws(() => withGoals([], { copies: "≤ 2" }), /no metric copies/);
});

test("each world has a name of its own", () => {
  assert.equal(new Set(GOAL_WORLDS.map(({ name }) => name)).size, GOAL_WORLDS.length);
});
