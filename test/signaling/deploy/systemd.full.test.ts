import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { connect } from "node:tls";
import { fileURLToPath } from "node:url";
import { makeCertificate } from "#test/support/certificate.ts";
import { program } from "../../../scripts/setup/programs.ts";

const DEPLOY = new URL("../../../packages/signaling/deploy/", import.meta.url);
const CLI = fileURLToPath(new URL("../dist/cli.js", DEPLOY));
const read = (name: string) => readFileSync(new URL(name, DEPLOY), "utf8");

let folder: string;
before(() => {
  folder = mkdtempSync(join(tmpdir(), "rivulet-systemd-"));
});
after(() => rmSync(folder, { recursive: true }));

test("systemd finds no fault with the unit, nor with what is added to it for TLS", () => {
  const unit = join(folder, "rivulet-signal.service");
  // The command is not installed here.
  writeFileSync(unit, read("rivulet-signal.service").replace("=rivulet-signal\n", `=${process.execPath}\n`));
  mkdirSync(`${unit}.d`);
  writeFileSync(join(`${unit}.d`, "tls.conf"), read("rivulet-signal-tls.conf"));
  const { status, stderr } = spawnSync(program("systemd-analyze"), ["verify", unit], { encoding: "utf8" });
  const complaints = stderr.split("\n").filter((line) => line.includes("rivulet-signal"));
  assert.deepEqual({ status, complaints }, { status: 0, complaints: [] });
});

test("the unit serves STUN, and may list the addresses for it", () => {
  assert.match(read("rivulet-signal.service"), /^Environment=RIVULET_SIGNAL_STUN_PORT=3478$/m);
  assert.match(read("rivulet-signal.service"), /^RestrictAddressFamilies=.*\bAF_NETLINK\b/m);
});

/** The values that a setting has in the file, as systemd hands them on: an empty one takes back those before it. */
function settings(name: string): string[] {
  const values = Array.from(read("rivulet-signal-tls.conf").matchAll(/^(\w+)=(.*)$/gm))
    .filter(([, key]) => key === name)
    .map(([, , value = ""]) => value.replaceAll("%%", "%"));
  return values.slice(values.lastIndexOf("") + 1);
}

/** Who is named in the certificate that the server shows. */
async function shownName(port: number): Promise<unknown> {
  const socket = connect({ port, host: "127.0.0.1", rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return subject.CN;
}

test("a reload of the service takes over the certificate that was renewed", async () => {
  const [renewed, runtime] = [join(folder, "live"), join(folder, "run")];
  for (const path of [renewed, runtime]) mkdirSync(path);
  const renew = (name: string) => {
    const { certPath, keyPath } = makeCertificate(folder, name);
    copyFileSync(certPath, join(renewed, "fullchain.pem"));
    copyFileSync(keyPath, join(renewed, "privkey.pem"));
  };
  const given = settings("Environment").map((line) => line.replace("%t/rivulet-signal", runtime).split("="));
  const env = {
    ...process.env,
    ...Object.fromEntries(given),
    CERTIFICATE_FOLDER: renewed,
    RUNTIME_DIRECTORY: runtime,
    RIVULET_SIGNAL_PORT: "0",
  };
  const run = (commands: readonly string[], pid = 0) => {
    for (const command of commands) {
      const line = command.replace(/^\+/, "").replace("$MAINPID", String(pid));
      execFileSync("/bin/sh", ["-c", line], { env });
    }
  };
  renew("first");
  run(settings("ExecStartPre"));
  const server = spawn(process.execPath, [CLI], { env, stdio: ["ignore", "pipe", "pipe"] });
  const ended = once(server, "close");
  try {
    const [line] = await once(server.stdout, "data");
    const port = Number(/:(\d+)/.exec(String(line))?.[1]);
    assert.equal(await shownName(port), "first");
    renew("second");
    const told = new Promise<void>((resolve) => {
      server.stderr.on("data", (text) => String(text).includes("The certificate was reloaded.") && resolve());
    });
    run(settings("ExecReload"), server.pid);
    await told;
    assert.equal(await shownName(port), "second");
  } finally {
    server.kill("SIGKILL");
    await ended;
  }
});
