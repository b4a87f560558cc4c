import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { plant, startCli } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";

const CLI = join(import.meta.dirname, "../../../packages/sdk/dist/cli.js");
const LINK = /rivulet get (\S+) --signal /;
const UNLESS_STUCK = { timeout: 120_000 };

async function signalOf(t: TestContext): Promise<{ RIVULET_SIGNAL: string }> {
  return { RIVULET_SIGNAL: (await runningServer(t)).url };
}

async function sendInput(t: TestContext, env: Record<string, string>, input: string, ...args: string[]) {
  const sender = startCli(t, ["send", "-", ...args], env);
  void sender.endInput(input);
  const [, link = ""] = await sender.said(LINK);
  return { sender, link };
}

/** A receiver whose standard output nobody reads unless the test does. */
function getToPipe(t: TestContext, env: Record<string, string>, link: string, ...args: string[]) {
  const child = spawn(process.execPath, [CLI, "get", link, "--stdout", ...args], {
    env: { ...process.env, ...env },
  });
  t.after(() => child.kill("SIGKILL"));
  const stderr = child.stderr.toArray().then((chunks) => chunks.join(""));
  const ended = once(child, "exit").then(async ([status]) => ({ status, stderr: await stderr }));
  return { child, ended };
}

test("binary data passes from pipe to pipe, and no file is written on the way", UNLESS_STUCK, async (t) => {
  const temporary = plant(t);
  const env = { ...(await signalOf(t)), TMPDIR: temporary };
  const bytes = randomBytes(300_007);
  const sender = startCli(t, ["send", "-", "--name", "a.tar", "--once"], env);
  void sender.endInput(bytes);
  const [, link = ""] = await sender.said(LINK);
  assert.deepEqual(readdirSync(temporary), []);
  if (process.platform === "linux") {
    const open = readdirSync(`/proc/${sender.pid}/fd`).map((fd) => `/proc/${sender.pid}/fd/${fd}`);
    const spools = open.filter((fd) => statSync(fd, { throwIfNoEntry: false })?.size === bytes.byteLength);
    assert.deepEqual(
      spools.map((fd) => [readlinkSync(fd).startsWith(temporary), statSync(fd).mode & 0o777]),
      [[true, 0o600]],
    );
  }
  const { child, ended } = getToPipe(t, env, link, "--json");
  assert.ok(Buffer.concat(await child.stdout.toArray()).equals(bytes));
  const { status, stderr } = await ended;
  assert.equal(status, 0, stderr);
  const events = stderr
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  const done = events.find(({ type }) => type === "done");
  assert.deepEqual(done, { type: "done", files: ["a.tar"], totalBytes: bytes.byteLength });
  assert.equal((await sender.ended).status, 0);
});

fullTest("empty input is an empty file named stdin", async (t) => {
  const env = await signalOf(t);
  const { link } = await sendInput(t, env, "");
  const out = plant(t);
  const [piped, saved] = await Promise.all([
    startCli(t, ["get", link, "--stdout"], env).ended,
    startCli(t, ["get", link, "--out", out], env).ended,
  ]);
  assert.deepEqual([piped.status, piped.stdout, saved.status], [0, "", 0]);
  assert.equal(readFileSync(join(out, "stdin"), "utf8"), "");
});

fullTest(
  "a reader that exits ends the download quietly, and one that stalls does not delay a signal",
  UNLESS_STUCK,
  async (t) => {
    const env = await signalOf(t);
    const { link } = await sendInput(t, env, "x".repeat(4 * MIB));
    const [left, stalled] = [getToPipe(t, env, link), getToPipe(t, env, link)];
    await Promise.all([left, stalled].map(({ child }) => once(child.stdout, "readable")));
    left.child.stdout.destroy();
    assert.deepEqual(await left.ended, { status: 141, stderr: "Receiving 1 file, 4.19 MB.\n" });
    stalled.child.kill("SIGTERM");
    const { status, stderr } = await stalled.ended;
    assert.equal(status, 143);
    assert.match(stderr, /The output is incomplete/);
  },
);

fullTest("a share of several files is refused, and nothing is written", UNLESS_STUCK, async (t) => {
  const env = await signalOf(t);
  const [, link = ""] = await startCli(t, ["send", plant(t, { a: "1", b: "2" })], env).said(LINK);
  const { status, stdout, stderr } = await startCli(t, ["get", link, "--stdout", "--json"], env).ended;
  assert.deepEqual([status, stdout], [2, ""]);
  const { type, message } = JSON.parse(stderr.trimEnd().split("\n").at(-1) as string);
  assert.equal(type, "error");
  assert.match(message, /this share has 2\. Download them with --out DIR/);
});

fullTest("a temporary folder that cannot be written is named", async (t) => {
  const env = { ...(await signalOf(t)), TMPDIR: join(plant(t), "missing") };
  const { status, stderr } = await startCli(t, ["send", "-"], env).endInput("x");
  assert.equal(status, 1);
  assert.match(stderr, /cannot be buffered in ".*missing" .* Set TMPDIR/);
});

fullTest("the password is typed on the terminal while standard input is a pipe", async (t) => {
  const env = await signalOf(t);
  const command = `echo data | "${process.execPath}" "${CLI}" send - --ask-password --once`;
  // `script` of util-linux provides the terminal.
  const terminal = spawn("script", ["-qec", command, "/dev/null"], { env: { ...process.env, ...env } });
  t.after(() => terminal.kill("SIGKILL"));
  let shown = "";
  terminal.stdout.on("data", (text) => {
    shown += text;
  });
  await waitFor(() => shown.includes("Password: "));
  terminal.stdin.write("sesame\r");
  const [, link = ""] = (await waitFor(() => LINK.exec(shown))) ?? [];
  const { status, stdout } = await startCli(t, ["get", link, "--stdout", "--password", "sesame"], env).ended;
  assert.deepEqual([status, stdout], [0, "data\n"]);
  assert.doesNotMatch(shown, /sesame/);
});

fullTest("a pipe can be given by its path, for the data and for the token", async (t) => {
  const env = await signalOf(t);
  const [data, token] = [join(plant(t), "dump.sql"), join(plant(t), "token")];
  execFileSync("mkfifo", [data, token]);
  assert.match((await startCli(t, ["send", data, CLI], env).ended).stderr, /is a pipe\. Send it by itself/);
  const named = startCli(t, ["send", data, "--token-file", token], env);
  await Promise.all([writeFile(data, "hello"), writeFile(token, "abc")]);
  const stdin = startCli(t, ["send", "/dev/stdin"], env);
  void stdin.endInput("hello");
  for (const [name, sender] of Object.entries({ "dump.sql": named, stdin })) {
    const [, RIVULET_LINK = ""] = await sender.said(LINK);
    const out = plant(t);
    await startCli(t, ["get", "--out", out], { ...env, RIVULET_LINK }).ended;
    assert.equal(readFileSync(join(out, name), "utf8"), "hello");
  }
});

fullTest("each side hides its secrets from `ps`, and says when the other side goes", async (t) => {
  const env = await signalOf(t);
  const password = "--password=swordfish";
  const { sender, link } = await sendInput(t, env, "x".repeat(4 * MIB), password, "--upload-rate", "65536");
  const first = startCli(t, ["get", link, "--stdout", password], env);
  await first.said(/x{100}/);
  if (process.platform === "linux")
    for (const { pid } of [sender, first])
      assert.match(readFileSync(`/proc/${pid}/cmdline`, "utf8"), /^rivulet (send|get)\0*$/);
  await first.stop("SIGINT");
  await sender.said(/The receiver left before it had everything/);
  const second = startCli(t, ["get", link, "--stdout", password], env);
  await second.said(/Receiving/);
  await sender.stop("SIGINT");
  await second.said(/No connected peer has the missing/);
});
