import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Writable } from "node:stream";
import type { TestContext } from "node:test";
import { runCommandLine } from "#sdk/cli/command-line.ts";
import { root } from "../../../scripts/root.ts";

const CLI = "packages/sdk/dist/cli.js";

export interface CliResult {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs `rivulet ARGS` in this process, which is fast. The command must end by itself. */
export async function runCli(args: readonly string[]): Promise<CliResult> {
  const output = { stdout: "", stderr: "" };
  const collect = (name: keyof typeof output) =>
    new Writable({
      write(chunk, _, done) {
        output[name] += chunk;
        done();
      },
    });
  const status = await runCommandLine(args, { stdout: collect("stdout"), stderr: collect("stderr") });
  return { status, ...output };
}

/** Runs the built `rivulet ARGS` in a process of its own. `nodeOptions` are for Node.js. */
export function runProgram(args: readonly string[], nodeOptions: readonly string[] = []): Promise<CliResult> {
  return spawnNode([...nodeOptions, CLI, ...args]).endInput();
}

/** Starts `rivulet ARGS` for a command that does not end by itself. It is killed after the test. */
export function startCli(
  context: TestContext,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
) {
  return startNode(context, [CLI, ...args], env);
}

/** The same for `node ARGS`, in the repository's root. */
export function startNode(
  context: TestContext,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
) {
  const { child, ended, said, endInput } = spawnNode(args, env);
  context.after(() => child.kill("SIGKILL"));
  return {
    pid: child.pid,
    ended,
    /** Waits for output that matches; fails when the command ends without it. */
    said,
    type: (line: string): void => void child.stdin.write(`${line}\n`),
    /** Writes the last of its input, and waits for its end. */
    endInput,
    stop: (signal: NodeJS.Signals): Promise<CliResult> => {
      child.kill(signal);
      return ended;
    },
  };
}

function spawnNode(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const child = spawn(process.execPath, args, { cwd: root, env: { ...process.env, ...env } });
  let stdout = "";
  let stderr = "";
  const said = async (pattern: RegExp): Promise<RegExpExecArray> => {
    for (let isOver = false; ;) {
      const found = pattern.exec(stdout) ?? pattern.exec(stderr);
      if (found) return found;
      if (isOver) throw new Error(`Never said ${pattern}:\n${stdout}${stderr}`);
      const news = [child.stdout, child.stderr].map((stream) => once(stream, "data"));
      isOver = await Promise.race([ended.then(() => true), ...news.map((one) => one.then(() => false))]);
    }
  };
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
  });
  const ended = new Promise<CliResult>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", (status) => resolve({ status, stdout, stderr }));
  });
  // A program may end without reading its input.
  child.stdin.on("error", () => {});
  const endInput = (text: string | Uint8Array = ""): Promise<CliResult> => {
    child.stdin.end(text);
    return ended;
  };
  return { child, ended, said, endInput };
}

/** Creates a folder with these files, which is deleted after the test. */
export function plant(
  context: TestContext,
  files: Readonly<Record<string, string | Uint8Array>> = {},
): string {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-cli-"));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

/** The path of every file below the folder, hidden ones too, sorted. */
export function filesIn(folder: string): string[] {
  const found = readdirSync(folder, { recursive: true, withFileTypes: true });
  return found
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .sort();
}
