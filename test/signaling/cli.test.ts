import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../scripts/root.ts";
import { contentNo, identity } from "../support/signaling/identities.ts";
import { serve } from "../support/signaling/manifest-stage.ts";
import { TestClient } from "../support/signaling/test-client.ts";
import { signedToken, TOKEN_SECRET } from "../support/signaling/tokens.ts";

const CLI = "packages/signaling/dist/cli.js";
/** So that no timeout ends a shutdown early. */
const PATIENT = ["--close-timeout-ms", "60000"];

interface Run {
  readonly child: ChildProcess;
  readonly output: { stdout: string; stderr: string };
  /** Resolves with the exit code, or the signal that ended the process. */
  readonly ended: Promise<number | NodeJS.Signals | null>;
}

function rivuletSignal(t: TestContext, ...args: string[]): Run {
  const child = spawn(process.execPath, [CLI, ...args], { cwd: root, stdio: ["ignore", "pipe", "pipe"] });
  t.after(() => child.kill("SIGKILL"));
  const output = { stdout: "", stderr: "" };
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output.stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    output.stderr += text;
  });
  return { child, output, ended: once(child, "close").then(([code, signal]) => code ?? signal) };
}

/** What was logged: each line's level and text. */
function linesOf({ output }: Run): [level: unknown, text: unknown][] {
  const lines = output.stderr.split("\n").filter((line) => line !== "");
  return lines.map((line) => {
    const { level, msg } = JSON.parse(line);
    return [level, msg];
  });
}

/** Waits for the line that says where it listens. */
async function listening({ child, output, ended }: Run): Promise<string> {
  for (;;) {
    const url = /listens on (ws:\S+)\n/.exec(output.stdout)?.[1];
    if (url !== undefined) return url;
    const gone = ended.then(() => assert.fail(`ended before it listened: ${output.stderr}`));
    if (child.stdout) await Promise.race([once(child.stdout, "data"), gone]);
  }
}

const NO_STUN =
  "No STUN server is set: peers behind different NATs cannot connect, unless their pages set iceServers. " +
  "Add --stun-port 3478 and open that UDP port, or set --stun-urls.";

for (const signal of casesOf(["SIGTERM", "SIGINT"] as const)) {
  test(`${signal} disconnects every client, and the process exits with 0`, async (t) => {
    const run = rivuletSignal(t, "--port", "0", "--max-rooms-per-peer", "1", "--drain-ms", "50", ...PATIENT);
    const url = await listening(run);
    const client = await TestClient.greet(url, identity(1));
    await client.announce(contentNo(1));
    client.send({ type: "announce", content: contentNo(2), want: 1, complete: false });
    assert.equal((await client.next("error")).code, "too-many-rooms", "the flag did not arrive");
    run.child.kill(signal);
    assert.equal((await client.next("error")).code, "draining");
    assert.deepEqual(await client.closed, { code: 1001, reason: "draining" });
    assert.equal(await run.ended, 0);
    assert.deepEqual(linesOf(run), [
      ["info", "Listening."],
      ["info", NO_STUN],
      ["info", "Draining."],
      ["info", "Stopped."],
    ]);
  });
}

fullTest(
  "clients leave over the time that is set, and a second signal disconnects the others immediately",
  async (t) => {
    const run = rivuletSignal(t, "--port", "0", "--drain-ms", "600000", ...PATIENT);
    const url = await listening(run);
    const [first, second] = [
      await TestClient.greet(url, identity(1)),
      await TestClient.greet(url, identity(2)),
    ];
    run.child.kill("SIGTERM");
    assert.equal((await first.next("error")).code, "draining");
    await first.closed;
    assert.equal((await second.announce(contentNo(1))).members, 1, "who stays is still served");
    run.child.kill("SIGTERM");
    assert.equal((await second.next("error")).code, "draining");
    assert.deepEqual(await second.closed, { code: 1001, reason: "draining" });
    assert.equal(await run.ended, 0);
  },
);

fullTest("a client that ignores the close frame does not keep the process from exiting with 0", async (t) => {
  const run = rivuletSignal(t, "--port", "0", "--close-timeout-ms", "50", "--drain-ms", "0");
  const client = await TestClient.greet(await listening(run), identity(1));
  client.socket.pause();
  run.child.kill("SIGTERM");
  assert.equal(await run.ended, 0);
  client.socket.terminate();
});

test("a bad option is one line naming it, and exit code 2", async (t) => {
  const run = rivuletSignal(t, "--max-conections", "5");
  assert.equal(await run.ended, 2);
  const expected = "rivulet-signal: There is no option --max-conections; did you mean --max-connections?\n";
  assert.deepEqual(run.output, { stdout: "", stderr: expected });
});

test("SIGHUP reloads the policy file, and a mistake in it at the start is one line and exit code 2", async (t) => {
  const file = join(plant(t, { "policy.json": "{}" }), "policy.json");
  const run = rivuletSignal(t, "--port", "0", "--policy-file", file);
  await listening(run);
  const loads = () => run.output.stderr.split("A policy is in force.").length - 1;
  // Polling ignores an unchanged file.
  run.child.kill("SIGHUP");
  await waitFor(() => loads() === 2);

  writeFileSync(file, `{ "*": { "minViewer": 5 } }`);
  const mistaken = rivuletSignal(t, "--port", "0", "--policy-file", file);
  assert.equal(await mistaken.ended, 2);
  const line = `There is no policy field minViewer, in line 1 of ${file}; did you mean minViewers?`;
  assert.equal(mistaken.output.stderr, `rivulet-signal: ${line}\n`);
});

fullTest("a port that is taken is one line, and exit code 1", async (t) => {
  const first = rivuletSignal(t, "--port", "0");
  const port = new URL(await listening(first)).port;
  const run = rivuletSignal(t, "--port", port);
  assert.equal(await run.ended, 1);
  assert.match(
    run.output.stderr,
    new RegExp(`^rivulet-signal: Cannot listen on 127\\.0\\.0\\.1:${port}: .*\\n$`),
  );
});

fullTest("a reader that is gone ends neither a server nor a printing command with a failure", async (t) => {
  const [help, server] = [rivuletSignal(t, "--help"), rivuletSignal(t, "--port", "0", "--drain-ms", "0")];
  for (const { child } of [help, server]) child.stdout?.destroy();
  assert.equal(await help.ended, 0);
  assert.equal(help.output.stderr, "");
  while (!server.output.stderr.includes("Listening."))
    await once(server.child.stderr ?? assert.fail(), "data");
  const { port } = JSON.parse(server.output.stderr.split("\n", 1)[0] ?? "");
  assert.equal((await fetch(`http://127.0.0.1:${port}/healthz`)).status, 200);
  server.child.kill("SIGTERM");
  assert.equal(await server.ended, 0);
});

fullTest("--help and --version print and exit with 0", async (t) => {
  const [help, version] = [rivuletSignal(t, "--help"), rivuletSignal(t, "--version")];
  assert.deepEqual([await help.ended, await version.ended], [0, 0]);
  assert.match(help.output.stdout, /^Usage: rivulet-signal/);
  assert.match(version.output.stdout, /^\d+\.\d+\.\d+\n$/);
});

fullTest(
  "SIGHUP reloads the origin credentials, and a mistake keeps the last ones without logging a secret",
  async (t) => {
    const seen: unknown[] = [];
    const origin = await serve(t, ({ headers }, response) => response.end(`${seen.push(headers["x-key"])}`));
    const saved = (value: string) => `{ "${origin}": {\n"X-Key": ${value} } }`;
    const path = join(plant(t, { "login.json": saved('"hidden-1"') }), "login.json");
    const run = rivuletSignal(
      t,
      ...["--port", "0", "--origins", origin, "--manifest-allow-private", "--manifest-store-bytes", "0"],
      ...["--token-secret", TOKEN_SECRET, "--manifest-require-token", "--manifest-credentials-file", path],
    );
    const url = (await listening(run)).replace("ws:", "http:");
    const headers = { authorization: `Bearer ${await signedToken({})}` };
    // The first changes nothing, so only the signal can cause its load.
    for (const [index, [value, logged, sent]] of (
      [
        [undefined, /were loaded/, "hidden-1"],
        ['"hidden-2"', /were loaded/, "hidden-2"],
        ["hidden-3", /is not JSON in line 2/, "hidden-2"],
      ] as const
    ).entries()) {
      await waitFor(() => run.output.stderr.includes("were loaded"));
      const from = run.output.stderr.length;
      if (value) writeFileSync(path, saved(value));
      run.child.kill("SIGHUP");
      await waitFor(() => logged.test(run.output.stderr.slice(from)));
      await (await fetch(`${url}/manifest?url=${origin}/${index}.bin`, { headers })).text();
      await waitFor(() => seen.length > index);
      assert.equal(seen[index], sent);
    }
    assert.match(await (await fetch(`${url}/metrics`)).text(), /^rivulet_credentials_file_valid 0$/m);
    assert.doesNotMatch(run.output.stderr, /hidden/);
  },
);
