import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { root } from "../../../scripts/root.ts";

/** The levels of what a server logs at its start, when it may open so many files. */
async function levelsWith(t: TestContext, files: number, maxConnections: number): Promise<unknown[]> {
  const command = `ulimit -n ${files}; exec "$0" packages/signaling/dist/cli.js --port 0 --max-connections ${maxConnections}`;
  const child = spawn("sh", ["-c", command, process.execPath], {
    cwd: root,
    stdio: ["ignore", "pipe", "pipe"],
  });
  t.after(() => child.kill("SIGKILL"));
  let log = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    log += text;
  });
  // It says where it listens after all that it has to say of its start.
  await once(child.stdout, "data");
  child.kill("SIGTERM");
  await once(child, "close");
  return log
    .split("\n")
    .flatMap((line) => (/Listening|open file limit is too low/.test(line) ? [JSON.parse(line).level] : []));
}

test("a server that may open fewer files than it has connections says so at its start", async (t) => {
  assert.deepEqual(await levelsWith(t, 300, 500), ["info", "warn"]);
});

fullTest("a server that may open enough files gives no warning", async (t) => {
  assert.deepEqual(await levelsWith(t, 700, 500), ["info"]);
});
