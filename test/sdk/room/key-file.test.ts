import assert from "node:assert/strict";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { loadMemberKey } from "#sdk/room/key-file.ts";
import { createRoomKeys } from "#sdk/room/keys.ts";
import { plant } from "#test/support/cli/run-cli.ts";

test("a key file is created for its owner alone, and gives the same member again", async (context) => {
  const folder = plant(context);
  const printOf = async (name: string) =>
    (await createRoomKeys("a", await loadMemberKey(join(folder, name)))).self.print;
  const [first, racing] = await Promise.all([printOf("new/bot.pem"), printOf("new/bot.pem")]);
  assert.deepEqual([racing, await printOf("new/bot.pem")], [first, first]);
  assert.notEqual(await printOf("other.pem"), first);
  assert.equal(statSync(join(folder, "new/bot.pem")).mode & 0o777, 0o600);
});

test("a file that is no key is refused and left as it is", async (context) => {
  const folder = plant(context, { "notes.txt": "mine" });
  await assert.rejects(loadMemberKey(join(folder, "notes.txt")), { code: "bad-option" });
  await assert.rejects(loadMemberKey(folder), { code: "file-unreadable" });
  assert.equal(readFileSync(join(folder, "notes.txt"), "utf8"), "mine");
});
