import assert from "node:assert/strict";
import { homedir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathOf } from "#sdk/cli/room/files.ts";
import { plant } from "#test/support/cli/run-cli.ts";

test("a path may be written as for a shell, unless a file has that very name", (context) => {
  for (const typed of ["a (1).txt", "'a (1).txt'", '"a (1).txt"', "a\\ \\(1\\).txt"])
    assert.equal(pathOf(typed), "a (1).txt");
  assert.equal(pathOf("~/a"), `${homedir()}/a`);
  const odd = join(plant(context, { "a\\ b": "" }), "a\\ b");
  assert.equal(pathOf(odd), odd);
});
