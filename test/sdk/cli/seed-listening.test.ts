import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readListening } from "#sdk/cli/seed-listening.ts";
import { parseAddress } from "#sdk/overlay/address.ts";
import { loadOrCreateCertificate, makeCertificate } from "#sdk/platform/webrtc-direct/certificate.ts";
import { filesIn, plant, runCli, startCli } from "#test/support/cli/run-cli.ts";
import { setVariable } from "#test/support/cli/set-variable.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { freePort } from "#test/support/free-port.ts";

async function site(context: TestContext) {
  const folder = plant(context, { "a.txt": "a" });
  const state = plant(context);
  const manifest = join(state, "rivulet.json");
  await runCli(["manifest", folder, "--out", manifest]);
  setVariable(context, "XDG_STATE_HOME", state);
  const call = ["seed", folder, "--manifest", manifest];
  return { folder, state, call, seed: (...args: string[]) => startCommand(context, [...call, ...args]) };
}

test("it prints an address that a restart keeps, and a second one is told that the port is taken", async (context) => {
  const { state, call, seed } = await site(context);
  const port = await freePort();
  const args = ["--listen", `127.0.0.1:${port}`];
  const first = startCli(context, [...call, ...args]);
  await first.said(/Ctrl-C/);
  const second = await seed(...args).ended;
  assert.equal(second.status, 1);
  assert.match(second.stderr, /UDP port \d+ cannot be opened: another program is using it/);
  const { status, stdout, stderr } = await first.stop("SIGTERM");
  assert.equal(status, 0);
  const address = stdout.trim();
  assert.ok(stderr.includes(`data-super-peers="${address}"`));
  assert.match(stderr, /127\.0\.0\.1 cannot be reached from the internet/);
  assert.doesNotMatch(stderr, /signaling server/);
  const keyFile = join(state, "rivulet", `super-peer-${port}.pem`);
  assert.equal(statSync(keyFile).mode & 0o777, 0o600);
  const certificate = new X509Certificate(readFileSync(keyFile)).fingerprint256
    .replaceAll(":", "")
    .toLowerCase();
  assert.deepEqual(parseAddress(address), { host: "127.0.0.1", port, certificate });
  const [line] = await seed(...args, "--json").said(/.*"listening".*\n/);
  assert.deepEqual(JSON.parse(line), { type: "listening", address, port, keyFile });
});

test("no key is written into the seeded folder, not through a link either", async (context) => {
  const { folder, state, seed } = await site(context);
  symlinkSync(folder, join(state, "link"));
  const { status, stderr } = await seed("--listen", "0", "--key-file", join(state, "link/new/key.pem")).ended;
  assert.match(stderr, /would be published/);
  assert.deepEqual([status, filesIn(folder)], [2, ["a.txt"]]);
});

test("a key file that cannot be used is named, and stays as it is", async (context) => {
  const folder = plant(context);
  const file = join(folder, "key.pem");
  const { keyPem } = makeCertificate();
  for (const text of ["", keyPem, keyPem + makeCertificate().certificatePem]) {
    writeFileSync(file, text);
    await assert.rejects(loadOrCreateCertificate(file), {
      code: "file-unreadable",
      message: /key\.pem" holds no/,
    });
    assert.equal(readFileSync(file, "utf8"), text);
  }
  await assert.rejects(loadOrCreateCertificate(folder), {
    code: "file-unreadable",
    message: /cannot be read/,
  });
  symlinkSync(join(folder, "gone"), join(folder, "link"));
  await assert.rejects(loadOrCreateCertificate(join(folder, "link")), { code: "file-unwritable" });
});

test("the public address may have a port of its own", () => {
  for (const [text, host, port] of [
    ["203.0.113.7", "203.0.113.7", undefined],
    ["203.0.113.7:443", "203.0.113.7", 443],
    ["2001:db8::7", "2001:db8::7", undefined],
    ["[2001:db8::7]:443", "2001:db8::7", 443],
  ] as const) {
    const read = readListening({ listen: "0.0.0.0:4433", "public-address": text });
    assert.deepEqual(
      [read?.host, read?.port, read?.publicHost, read?.publicPort],
      [undefined, 4433, host, port],
    );
  }
});

test("a mistake in the call is named", async () => {
  for (const [args, message] of [
    ["--listen 65536", /--listen must be a port/],
    ["--listen localhost:4433", /--listen must be a port/],
    ["--listen 0 --public-address seed.example", /cannot dial host names/],
    ["--listen 0 --public-address 203.0.113.7:0", /--public-address must be/],
    ["--listen 0 --relay", /--relay hides/],
    ["--searchable", /--searchable needs --listen/],
  ] as const) {
    const { status, stderr } = await runCli(["seed", "docs", "--manifest", "x.json", ...args.split(" ")]);
    assert.match(stderr, message);
    assert.equal(status, 2);
  }
});
