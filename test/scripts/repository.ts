import { cpSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { root } from "../../scripts/root.ts";

/** A repository with the real scripts, a build that does nothing, and these files. */
export function repositoryWith(t: TestContext, files: Readonly<Record<string, string>>): string {
  const folder = plant(t, {
    "package.json": '{ "type": "module", "scripts": { "test": "node scripts/test/test.ts" } }',
    "package-lock.json": '{ "packages": {} }',
    "packages/sdk/package.json": "{}",
    LICENSE: "",
    "CHANGELOG.md": "",
    ...files,
  });
  cpSync(join(root, "scripts"), join(folder, "scripts"), { recursive: true });
  writeFileSync(join(folder, "scripts/build/build.ts"), "");
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"), "junction");
  return folder;
}
