import assert from "node:assert/strict";
import { test } from "node:test";
import { HELP } from "#signaling/config/help.ts";
import { filesMatching, read } from "#test/docs/pages.ts";

const REFERENCE = "docs/reference/server.md";

const flagsIn = (text: string) => new Set(text.match(/--[a-z][\w-]*/g));
const known = flagsIn(read(REFERENCE));

test("the help fits on two screens of 80 by 24 characters", () => {
  const lines = HELP.split("\n");
  assert.ok(lines.length <= 48, `${lines.length} lines`);
  for (const line of lines) assert.ok(line.length <= 80, line);
});

test("the help has each flag that a guide uses, and points to the reference, which has all of its flags", () => {
  const guides = filesMatching("docs/*.md").filter((page) => !page.startsWith("docs/reference/"));
  const used = flagsIn(["README.md", ...guides].map(read).join("\n")).intersection(known);
  assert.ok(used.has("--origin-map"));
  assert.deepEqual([...used.difference(flagsIn(HELP))], []);
  assert.deepEqual([...flagsIn(HELP).difference(known)], []);
  assert.ok(HELP.includes(REFERENCE));
});
