import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { unwatchFile, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { SignJWT } from "jose";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";
import { fullTest } from "../../support/full.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { waitFor } from "../../support/wait-for.ts";

fullTest("a folder with more files than the process may open is seeded completely", async (context) => {
  const names = Array.from({ length: 400 }, (_, index) => `${index}.txt`);
  const directory = plant(context, Object.fromEntries(names.map((name) => [name, name.padEnd(10)])));
  const manifest = join(plant(context), "rivulet.json");
  writeFileSync(manifest, (await buildManifest({ directory })).text);
  const server = await startSignalingServer({ port: 0, host: "127.0.0.1" }, { logger: SILENT_LOGGER });
  context.after(() => server.close());
  const command = 'ulimit -n 128 && exec "$0" packages/sdk/dist/cli.js seed "$@"';
  const args = [process.execPath, directory, "--manifest", manifest, "--signal", server.url];
  const seeder = spawn("/bin/sh", ["-c", command, ...args], { stdio: ["ignore", "ignore", "pipe"] });
  context.after(() => seeder.kill("SIGKILL"));
  let printed = "";
  const closed = once(seeder, "close");
  for await (const text of seeder.stderr.setEncoding("utf8")) {
    const wasStarting = !printed.includes("Press Ctrl-C to stop.");
    printed += text;
    if (wasStarting && printed.includes("Press Ctrl-C to stop.")) seeder.kill("SIGTERM");
  }
  const [status] = await closed;
  assert.match(printed, /\nSeeding 4\.00 kB of 4\.00 kB\./);
  assert.doesNotMatch(printed, /differ/);
  assert.equal(status, 0, printed);
});

test("a super peer joins a server that checks origins and tokens, and returns with a new token after a restart", async (context) => {
  const directory = plant(context, { "video.bin": "video" });
  const [manifest, tokenFile] = [join(plant(context), "rivulet.json"), join(plant(context), "token")];
  writeFileSync(manifest, (await buildManifest({ directory })).text);
  const issueToken = async (secret: string) => {
    const token = new SignJWT({ aud: "rivulet" })
      .setProtectedHeader({ alg: "HS256" })
      .setExpirationTime("1h");
    writeFileSync(tokenFile, await token.sign(Buffer.from(secret)));
  };
  const serve = (tokenSecret: string, port: number) =>
    runningServer(context, { port, tokenSecret, allowOrigins: ["https://www.example"], drainMs: 0 });
  const [oldSecret, newSecret] = ["a".repeat(32), "b".repeat(32)];
  await issueToken(oldSecret);
  const first = await serve(oldSecret, 0);
  const args = ["--manifest", manifest, "--signal", first.url, "--token-file", tokenFile, "--json"];
  const seeder = startCommand(context, ["seed", directory, ...args]);
  context.after(() => unwatchFile(tokenFile));
  await seeder.said(/"up"/);
  await issueToken(newSecret);
  await first.close();
  await serve(newSecret, Number(new URL(first.url).port));
  await seeder.said(/"up".*"down".*"up"/s);
  assert.doesNotMatch((await seeder.stop("SIGTERM")).stdout, /"problem"/);
});

fullTest(
  "a super peer outlives its token, also when the file is replaced only after a refusal",
  async (context) => {
    const directory = plant(context, { "video.bin": "video" });
    const [manifest, tokenFile] = [join(plant(context), "rivulet.json"), join(plant(context), "token")];
    writeFileSync(manifest, (await buildManifest({ directory })).text);
    const tokenSecret = "a".repeat(32);
    let skewMs = 0;
    const clocks = { now: () => performance.now() + skewMs, epochNow: () => Date.now() + skewMs };
    const issueToken = async (hours: number) => {
      const token = new SignJWT({ aud: "rivulet" }).setProtectedHeader({ alg: "HS256" });
      writeFileSync(tokenFile, await token.setExpirationTime(`${hours}h`).sign(Buffer.from(tokenSecret)));
    };
    await issueToken(1);
    const { url } = await runningServer(context, { tokenSecret }, clocks);
    const args = ["--manifest", manifest, "--signal", url, "--token-file", tokenFile, "--json"];
    const seeder = startCli(context, ["seed", directory, ...args]);
    await seeder.said(/"up"/);
    await issueToken(3);
    skewMs = 2 * 3_600_000;
    const { input } = await seeder.said(/"up".*"down".*"up"/s);
    assert.doesNotMatch(input, /"problem"/);
    skewMs = 4 * 3_600_000;
    await seeder.said(/token-expired/);
    await issueToken(5);
    let isBack = false;
    void seeder.said(/token-expired.*"up"/s).then(
      () => {
        isBack = true;
      },
      () => {},
    );
    // By itself it would try again after a minute at the earliest, when `waitFor` has given up.
    await waitFor(() => isBack);
  },
);

test("--guard needs a URL and a token, and excludes --listen", async () => {
  const url = "https://cdn.example/rivulet.json";
  for (const [args, message] of [
    [["--guard", "rivulet.json", "--token", "t"], /--guard must be the manifest's URL/],
    [["--guard", url], /--guard needs a token/],
    [["--guard", url, "--token", "t", "--listen", "4000"], /cannot be combined with --listen/],
  ] as const) {
    const { status, stderr } = await runCli([
      "seed",
      ".",
      "--manifest",
      "m.json",
      "--signal",
      "ws://signal.invalid",
      ...args,
    ]);
    assert.notEqual(status, 0);
    assert.match(stderr, message);
  }
});
