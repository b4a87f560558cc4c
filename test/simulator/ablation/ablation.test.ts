import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { ablation, type Lane } from "./ablation.ts";
import { compare } from "./compare.ts";
import { instrument } from "./instrument.ts";
import { RULES, type Rule, rulesNamed } from "./rules.ts";
import { fired, ruleSwitch, switchOff } from "./switches.ts";

const ENGINE = new URL("../../../packages/sdk/src/engine/", import.meta.url);
const ENGINE_TESTS = new URL("../../sdk/engine/", import.meta.url);

test("the engine has the code of each listed rule exactly once", () => {
  for (const file of new Set(RULES.map((rule) => rule.file))) {
    const rules = RULES.filter((rule) => rule.file === file);
    const source = instrument(readFileSync(new URL(file, ENGINE), "utf8"), rules);
    assert.equal(source.split("ruleSwitch(").length - 1, rules.length);
  }
  assert.throws(() => instrument("", RULES), /0 times/);
});

test("each rule without a trial names a unit test that exists", () => {
  for (const { name, test: named } of RULES.filter(({ trials }) => trials.length === 0)) {
    assert.ok(named, name);
    const source = readFileSync(new URL(named.file, ENGINE_TESTS), "utf8");
    assert.ok(source.includes(`test("${named.name}",`), `${named.file} lacks the test of ${name}.`);
  }
});

test("the ablation fails if a rule helps in none of its trials, unless rules are tried together", async () => {
  const rule = (name: string, ...trials: Rule["trials"]): Rule => ({
    name,
    file: "",
    code: "",
    without: "",
    trials,
  });
  const lane: Lane = async ({ trial, off }) => ({
    costs: { ms: trial === "vod" && off.includes("useful") ? 200 : 100 },
    fired: new Set(["useful", "useless"]),
  });
  const run = async (rules: Rule[], together = false) => {
    const lines: string[] = [];
    const options = { rules, together, seeds: 5, scale: 1, trials: undefined };
    return { code: await ablation(options, [lane, lane], (line) => lines.push(line)), last: lines.at(-1) };
  };
  const good = [rule("useful", "page", "vod"), rule("not modelled")];
  assert.equal((await run(good)).code, 0);
  assert.deepEqual(await run([...good, rule("useless", "page", "vod")]), {
    code: 1,
    last: "\nThese helped in no trial: useless",
  });
  assert.equal((await run([rule("useless", "page")], true)).code, 0);
});

test("a rule that is switched off has its other value, and fires only where the two differ", () => {
  const rule = { name: "cap", file: "", code: "+ «Math.min(n, 5)»", without: "n", trials: [] };
  const run = new Function("ruleSwitch", "n", instrument("return 1 + Math.min(n, 5)", [rule]));
  switchOff(["cap"]);
  assert.equal(run(ruleSwitch, 9), 10);
  switchOff([]);
  assert.deepEqual([run(ruleSwitch, 2), fired.size], [3, 0]);
  assert.deepEqual([run(ruleSwitch, 9), fired.size], [6, 1]);
});

test("rules are named singly or by their strategy", () => {
  assert.deepEqual(rulesNamed("rarest-first"), rulesNamed("PiecePicker.rarest-first"));
  assert.ok(rulesNamed("Choker").length > 1);
  assert.throws(() => rulesNamed("rarest-first,rarest"), /Unknown rule rarest\./);
});

test("a steady loss counts although seeds differ more, and noise, a gain or a tiny loss does not", () => {
  const runs = (values: number[]) => values.map((ms) => ({ ms }));
  const helps = (...without: number[]) => Number(compare(runs([100, 200, 300]), runs(without))[0]?.score) > 1;
  assert.ok(helps(110, 212, 308));
  assert.ok(!helps(140, 180, 310) && !helps(90, 190, 290) && !helps(101, 201, 301));
});
