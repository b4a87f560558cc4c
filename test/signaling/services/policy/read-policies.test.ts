import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { OPEN_POLICY } from "@rivulet/sdk/protocol";
import { PolicyTable } from "#signaling/services/policy/policy-table.ts";
import { checkPolicies, readPolicyFile } from "#signaling/services/policy/read-policies.ts";
import { complains } from "../../../support/signaling/bad-option.ts";

const read = (text: string) => readPolicyFile(Buffer.from(text), "p.json");
const repositoryFile = (path: string) =>
  readFileSync(new URL(`../../../../${path}`, import.meta.url), "utf8");

test("each field comes from the most specific entry that has it, whatever their order", () => {
  const table = new PolicyTable({
    "https://a.tv.example": { controlPercent: 5 },
    "https://*.tv.example": { sharePercent: 20, controlPercent: 50 },
    "https://*.example": { sharePercent: 50, uploads: false },
    "*": { mode: "off", sharePercent: 1 },
  });
  const inherited = { ...OPEN_POLICY, mode: "off", uploads: false };
  assert.deepEqual(table.policyOf("https://a.tv.example"), {
    ...inherited,
    sharePercent: 20,
    controlPercent: 5,
  });
  assert.deepEqual(table.policyOf("https://www.example"), { ...inherited, sharePercent: 50 });
  for (const site of ["http://www.example", "null", "", "constructor"])
    assert.deepEqual(table.policyOf(site), { ...OPEN_POLICY, mode: "off", sharePercent: 1 });
});

test("a file is read as people save it", () => {
  const text = `// rollout\r\n{ "$schema": "x", "HTTPS://WWW.Example:443/": { "//": "why", "Mode": "Dry_Run",
    "share-percent": "12.5 %", "CONTROL_PERCENT": "5", "uploads": "No", "minViewers": " 10", }, /* end */ }`;
  const expected = {
    "https://www.example": {
      mode: "dry-run",
      sharePercent: 12.5,
      controlPercent: 5,
      uploads: false,
      minViewers: 10,
    },
  };
  for (const bytes of [
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    Buffer.from(`\ufeff${text}`, "utf16le"),
  ])
    assert.deepEqual(readPolicyFile(bytes, "p.json"), expected);
});

test("a mistake is one error that says where it is, and what was probably meant", () => {
  const mistakes: [string, RegExp][] = [
    ["", /^p.json is not JSON but empty/],
    [`{ "*": { "mode": "off" }`, /not JSON in line 1: a } is missing/],
    ["[]", /must hold a JSON object/],
    ["null", /must hold a JSON object/],
    [
      `{\n"*": {\n"sharePrecent": 5 } }`,
      /field sharePrecent, in line 3 of p.json; did you mean sharePercent\?/,
    ],
    [`{ "*": { "off": true } }`, /did you mean "mode": "off"\?/],
    [`{ "*": { "enabled": false } }`, /the fields are mode, sharePercent/],
    [`{ "*": { "__proto__": {} } }`, /no policy field __proto__/],
    [`{ "mode": "off" }`, /put fields inside a site/],
    [`{ "www.example": {} }`, /did you mean https:\/\/www.example\?/],
    [`{ "*.example": {} }`, /did you mean https:\/\/\*.example\?/],
    [`{ "localhost:8080": {} }`, /did you mean http:\/\/localhost:8080\?/],
    [`{ "https://www.example/videos": {} }`, /did you mean https:\/\/www.example\?/],
    [`{ "sites": {} }`, /sites in line 1 of p.json is not a site; the keys are origins/],
    [`{ "https://*.*.example": {} }`, /is not a site; the keys/],
    [`{ "*": "off" }`, /takes an object such as { "mode": "off" }, not off/],
    [`{ "*": { "mode": "of" } }`, /^mode of \* in line 1 of p.json must be "on", "dry-run" or "off", not of/],
    [`{ "*": { "mode": "off",\n"mode": "on" } }`, /mode appears a second time in line 2/],
    [`{ "https://a.example": {},\n"https://A.example/": {} }`, /a.example appears a second time in line 2/],
  ];
  for (const [text, message] of mistakes) assert.throws(() => read(text), complains(message), text);
  const wrong = {
    sharePercent: [101, -1, "1,5", "", null, true, [5]],
    controlPercent: [100.5, "half"],
    uploads: ["maybe", null, 2, [false]],
    minViewers: [-1, 1.5, 1e99, "1.000", "5%", null],
  };
  for (const [field, values] of Object.entries(wrong))
    for (const value of values)
      assert.throws(
        () => read(JSON.stringify({ "*": { [field]: value } })),
        complains(RegExp(`^${field} of`)),
      );
});

test("a program's policies are checked alike, and what is no plain object lifts nothing", () => {
  assert.deepEqual(checkPolicies({ "*": { mode: "off", uploads: undefined } }), { "*": { mode: "off" } });
  assert.throws(
    () => checkPolicies({ "*": { sharePercent: Number.NaN } }),
    complains(/in setPolicies must be/),
  );
  for (const given of [undefined, null, "off", new Map([["*", {}]]), Promise.resolve({})])
    assert.throws(() => checkPolicies(given), complains(/plain object/));
});

test("the manual's examples are valid, and the deployment's file restricts nothing", () => {
  const manual = repositoryFile("docs/rollout.md");
  const files = [...manual.matchAll(/```jsonc?\n([^`]+)```/g)].map(([, text]) => text ?? "");
  const stages = [...manual.matchAll(/^\d\. `(.+?)`/gm)].map(([, entry]) => `{ "*": ${entry} }`);
  assert.ok(files.length > 0 && stages.length > 0);
  for (const text of [...files, ...stages]) read(text);
  const deployed = new PolicyTable(read(repositoryFile("packages/signaling/deploy/policy/policy.json")));
  assert.equal(deployed.policyOf("https://www.example"), OPEN_POLICY);
});
