import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { logOutput } from "#signaling/monitoring/logger.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { root } from "../../../scripts/root.ts";
import { waitFor } from "../../support/wait-for.ts";

const CLI = "packages/signaling/dist/cli.js";

type Pipe = ReturnType<typeof pipe>;

/** A pipe with a name, so that each end is opened as the test wants it. */
function pipe(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-log-"));
  const path = join(folder, "log");
  execFileSync("mkfifo", [path]);
  t.after(() => rmSync(folder, { recursive: true }));
  const open = (flags: number) => {
    const fd = openSync(path, flags);
    t.after(() => closeSync(fd));
    return fd;
  };
  // Both ends at once, as opening one waits for the other.
  const reader = open(constants.O_RDWR | constants.O_NONBLOCK);
  const fill = () => {
    try {
      for (;;) writeSync(reader, "\n");
    } catch {
      // No byte fits any more.
    }
  };
  const read = () => {
    const bytes = Buffer.alloc(4 * 1024 * 1024);
    let length = 0;
    try {
      for (;;) length += readSync(reader, bytes, length, bytes.length - length, null);
    } catch {
      return bytes.toString("utf8", 0, length).trimStart();
    }
  };
  return { open, fill, read };
}

fullTest(
  "lines that nobody reads wait, come in their order, and those that were too many are counted",
  async (t) => {
    const { open, fill, read } = pipe(t);
    const output = logOutput(open(constants.O_WRONLY | constants.O_NONBLOCK));
    output.write("first\n");
    assert.equal(read(), "first\n", "what can be written is written at once");
    fill();
    const line = (n: number) => `${n} ${"é".repeat(500)}\n`;
    for (let n = 0; n < 1200; n++) output.write(line(n));
    let text = read();
    await waitFor(() => {
      text += read();
      return text.includes("were dropped") && text.endsWith("}\n");
    });
    const lines = text.split("\n");
    const { lines: lost, level } = JSON.parse(lines.at(-2) ?? "");
    const kept = lines.length - 2;
    assert.deepEqual([level, kept + lost], ["warn", 1200]);
    assert.ok(kept > 1000, `${kept} lines waited`);
    assert.equal(
      `${lines.slice(0, kept).join("\n")}\n`,
      Array.from({ length: kept }, (_, n) => line(n)).join(""),
    );
  },
);

const LOGS: readonly (readonly [name: string, open: (pipe: Pipe) => number | "pipe"])[] = [
  ["whose reader is gone", () => "pipe"],
  [
    "whose reader stands still",
    ({ open, fill }) => {
      fill();
      return open(constants.O_WRONLY);
    },
  ],
  ["on a full disk", () => openSync("/dev/full", "w")],
];

for (const [name, open] of casesOf(LOGS)) {
  test(`a server with a log ${name} serves, and ends with 0 on a signal`, async (t) => {
    const log = open(pipe(t));
    const args = [CLI, "--port", "0", "--drain-ms", "0", "--log-level", "debug"];
    const child = spawn(process.execPath, args, { cwd: root, stdio: ["ignore", "pipe", log] });
    const ended = once(child, "exit");
    t.after(() => child.kill("SIGKILL"));
    assert.ok(child.stdout);
    const [line] = await once(child.stdout, "data");
    child.stdout.destroy();
    child.stderr?.destroy();
    const url = String(line)
      .replace(/^.* ws:/s, "http:")
      .trim();
    assert.equal((await fetch(`${url}/healthz`)).status, 200);
    child.kill("SIGINT");
    assert.deepEqual(await ended, [0, null]);
  });
}

fullTest("a first run in a terminal begins with a plain line, and has no warning", async (t) => {
  const flags = "--port 0 --max-connections 10 --manifest-store-bytes 0 --origin-map http://localhost/=docs";
  const command = `exec "${process.execPath}" ${CLI} ${flags}`;
  const terminal = spawn("script", ["-qec", command, "/dev/null"], { cwd: root });
  const ended = once(terminal, "close");
  t.after(async () => {
    terminal.stdin.end("\u0003"); // Ctrl-C
    await ended;
  });
  let output = "";
  terminal.stdout.on("data", (text: Buffer) => {
    output += text;
  });
  await waitFor(() => output.includes("listens on"));
  assert.match(output, /^[\d:]{8} Listening\. host=127\.0\.0\.1 port=\d+\r\n/);
  assert.doesNotMatch(output, /\{|Warning/);
});
