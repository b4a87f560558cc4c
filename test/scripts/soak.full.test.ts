import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { typeIn } from "#test/support/project.ts";
import { root } from "../../scripts/root.ts";
import { repositoryWith } from "./repository.ts";

const real = (file: string) => ({ [file]: readFileSync(join(root, file), "utf8") });

test("a soak finds a seed that the tests lack, and prints the command that repeats it", async (t) => {
  const folder = repositoryWith(t, {
    ...real("test/support/seeds.ts"),
    ...real("test/support/full.ts"),
    "test/unseeded.test.ts": 'throw new Error("It has no seeds.");',
    "test/seeded.test.ts": `import assert from "node:assert/strict";
      import { test } from "node:test";
      import { seedsOf } from "./support/seeds.ts";
      for (const seed of seedsOf({ full: 1 })) test("seed " + seed, () => assert.equal(seed, 1));`,
  });
  const output = await typeIn(
    folder,
    `"${process.execPath}" scripts/soak.ts --minutes 0.001 || echo exit $?`,
  );
  assert.match(output, /^(\d+) runs, \1 failed\nexit 1$/m);
  assert.doesNotMatch(output, /unseeded/);

  const [command, seed] = /^RIVULET_SEED=(\d+) npm test .*$/m.exec(output) ?? assert.fail(output);
  const repeated = await typeIn(folder, `${command} || true`);
  assert.match(repeated, new RegExp(`^✖ .* seed ${seed}$.*^0 passed, 1 failed$`, "ms"));
});
