import assert from "node:assert/strict";
import { test } from "node:test";
import { MemberNames, nameOf } from "#sdk/cli/room/member-names.ts";
import type { Member } from "#sdk/room/api.ts";

const member = (id: string, name: unknown): Member => ({
  id,
  key: id,
  state: { name },
  direct: true,
  since: 0,
});

test("a name is one short word that cannot pass for a number, whatever a member calls itself", () => {
  for (const [given, shown] of [
    ["Zoë O'Neil", "Zoë_O'Neil"],
    ["李明🦊", "李明🦊"],
    ["ann#1> yes <x", "ann_1_yes_x"],
    ["ann＃1\u3164left", "ann_1_left"],
    ["n".repeat(4000), "n".repeat(32)],
    [" \n", "guest"],
    [{ toString: 1 }, "guest"],
  ])
    assert.equal(nameOf(member("a", given)), shown);
});

test("a member is found by name, number or both, and a namesake never inherits a number", () => {
  const [first, second] = [member("a", "Ann"), member("b", "Ann")];
  const members = new Map([["a", first]]);
  const names = new MemberNames({ members });
  for (const text of ["ann", "ANN#1", "#1"]) assert.equal(names.find(text), first);
  members.set("b", second).delete("a");
  assert.throws(() => names.find("ann#1"), /Nobody here/);
  members.set("a", first);
  assert.throws(() => names.find("ann"), /Ann#2, Ann#1/);
});

test("a name is found without its accents, which count only where they tell members apart", () => {
  const all = ["Søren", "Jose\u0301", "Jose", "Zoë", "Zoé"].map((name) => member(name, name));
  const names = new MemberNames({ members: new Map(all.map((each) => [each.id, each])) });
  assert.deepEqual(
    ["SOREN", "josé", "jose", "zoë"].map((text) => names.find(text)),
    all.slice(0, 4),
  );
  assert.throws(() => names.find("zoe"), /ambiguous/);
});

test("after thousands of visits those who left are forgotten, and those who stayed are not", () => {
  const names = new MemberNames({ members: new Map([["0", member("0", "ann")]]) });
  for (let id = 0; id < 2000; id++) names.ofId(`${id}`);
  assert.deepEqual([names.ofId("0"), names.ofId("1")], ["ann#1", "guest#2001"]);
});
