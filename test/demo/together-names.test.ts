import assert from "node:assert/strict";
import { test } from "node:test";
import { initialsOf, nameOf } from "#demo/src/together/names.ts";

const shown = (name: unknown): string => nameOf({ state: { name } });

test("a name is one short line that cannot turn the text around it", () => {
  assert.equal(shown(" Ada\n\u0000\u202eKing "), "Ada King");
  assert.equal(shown("🦦".repeat(500)), `${"🦦".repeat(19)}…`);
  for (const name of [undefined, null, 7, ["Ada"], { toString: 1 }, " "]) assert.equal(shown(name), "Guest");
});

test("initials are whole characters of any script", () => {
  assert.deepEqual(["ada b. king", "(Émile)", "李 明", "🦦"].map(initialsOf), ["AB", "É", "李明", "🦦"]);
});
