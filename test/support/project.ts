import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { VERSION } from "#sdk/base/version.ts";
import { root } from "../../scripts/root.ts";
import { plant } from "./cli/run-cli.ts";
import { madeOnce } from "./made-once.ts";

/** The environment of a user's shell: without what `npm test` and `node --test` tell their children. */
export const USER_ENV: NodeJS.ProcessEnv = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_(package|lifecycle|config_local_prefix)|NODE_TEST_|INIT_CWD)/.test(name),
    ),
  ),
  PATH: process.env.PATH?.replace(/[^:]*node_modules\/\.bin:/g, ""),
  NEXT_TELEMETRY_DISABLED: "1",
  YARN_ENABLE_TELEMETRY: "0",
};

/** Less than a test file's limit, so that a command that hangs is named. */
const COMMAND_LIMIT_MS = 25 * 60_000;

/** Runs a shell command in that folder. Returns its output; throws with the output unless it exits with 0. */
export async function typeIn(folder: string, line: string): Promise<string> {
  const options = { cwd: folder, env: USER_ENV, timeout: COMMAND_LIMIT_MS };
  // Without input, a prompt fails instead of waiting.
  const running = promisify(execFile)("sh", ["-ec", `exec 2>&1 </dev/null\n${line}`], options);
  const { stdout } = await running.catch((error) => {
    const outcome = error.killed ? "did not end" : `ended with ${error.code}`;
    throw new Error(`\`${line}\` ${outcome}:\n${error.stdout}`);
  });
  return stdout;
}

export interface Release {
  readonly folder: string;
  /** Paths of the tarballs. */
  readonly sdk: string;
  readonly signaling: string;
  readonly printed: string;
}

/** What `npm run release` makes, once for a run. */
export async function release(): Promise<Release> {
  const top = await madeOnce("release", (at) =>
    typeIn(root, `npm run --silent release -- ${at}/release > ${at}/printed`),
  );
  const folder = join(top, "release");
  const tarball = (name: string) => join(folder, `rivulet-${name}-${VERSION}.tgz`);
  const printed = readFileSync(join(top, "printed"), "utf8");
  return { folder, printed, sdk: tarball("sdk"), signaling: tarball("signaling") };
}

export const INSTALL = "npm install --prefer-offline --no-audit --no-fund";

/** A user's project outside the repository, with these files and packages. It is deleted after the test. */
export async function projectWith(
  context: TestContext,
  packages: readonly string[],
  files: Readonly<Record<string, string | Uint8Array>> = {},
): Promise<string> {
  const folder = plant(context, { "package.json": '{ "private": true, "type": "module" }', ...files });
  if (packages.length > 0) await typeIn(folder, `${INSTALL} ${packages.join(" ")}`);
  return folder;
}
