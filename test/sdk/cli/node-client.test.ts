import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { swarmOptions } from "#sdk/cli/node-client.ts";
import { plant } from "#test/support/cli/run-cli.ts";

test("the token file is read for each connection", (context) => {
  const file = join(plant(context, { token: "first\r\n" }), "token");
  const { token } = swarmOptions({ "token-file": file });
  assert.ok(typeof token === "function");
  assert.equal(token(), "first");
  writeFileSync(file, Buffer.from("\ufeffsecond", "utf16le"));
  assert.equal(token(), "second");
  rmSync(file);
  assert.throws(token, { code: "bad-option", message: /cannot be read/ });
});

test("a token file that is missing, empty or given beside a token is refused at the start", (context) => {
  const folder = plant(context, { empty: "\n", two: "a\nb", good: "a" });
  const refused = (given: object, message: RegExp) =>
    assert.throws(() => swarmOptions(given), { code: "bad-option", message });
  refused({ "token-file": join(folder, "missing") }, /cannot be read/);
  refused({ "token-file": join(folder, "empty") }, /one token/);
  refused({ "token-file": join(folder, "two") }, /one token/);
  refused({ "token-file": join(folder, "good"), token: "a" }, /mutually exclusive/);
});

test("a TURN password is taken as given, and no complaint repeats it", () => {
  assert.deepEqual(swarmOptions({ ice: ["turn:ann:p@s:s/%@turn.example:3478"] }).iceServers, [
    { urls: "turn:turn.example:3478", username: "ann", credential: "p@s:s/%" },
  ]);
  for (const ice of ["trun:ann:hunter2@turn.example", "turn:hunter2@turn.example"])
    assert.throws(() => swarmOptions({ ice: [ice] }), { code: "bad-option", message: /^((?!hunter2).)*$/ });
});
