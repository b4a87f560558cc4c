import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { readCommand } from "#signaling/config/command.ts";

const ROOT = new URL("../../../", import.meta.url);
const DEPLOY = new URL("packages/signaling/deploy/", ROOT);
const read = (name: string) => readFileSync(new URL(name, DEPLOY), "utf8");
/** The instructions of the Dockerfile, each on one line. */
const dockerfile = read("Dockerfile")
  .replace(/\\\n\s*/g, " ")
  .split("\n")
  .filter((line) => line !== "" && !line.startsWith("#"));
const instructions = (name: string) =>
  dockerfile.filter((line) => line.startsWith(`${name} `)).map((line) => line.slice(name.length + 1));
const bin = (() => {
  const manifest = JSON.parse(readFileSync(new URL("packages/signaling/package.json", ROOT), "utf8"));
  return manifest.bin["rivulet-signal"].replace(/^\.\//, "");
})();

test("everything that is let through to the image's builder is in a clone or in the package", () => {
  for (const [, path = ""] of read("Dockerfile.dockerignore").matchAll(/^!(.+)$/gm))
    assert.ok(existsSync(new URL(path, ROOT)) || existsSync(new URL(`../${path}`, DEPLOY)), path);
});

test("what a stage copies from another is made there, or is in the package", () => {
  const copies = instructions("COPY").filter((line) => line.startsWith("--from"));
  assert.ok(copies.length > 0);
  for (const line of copies) {
    const path = line.split(" ")[1]?.replace("/package/", "") ?? "";
    assert.ok(path === "node_modules" || existsSync(new URL(`../${path}`, DEPLOY)), path);
  }
});

test("the image starts the package's own command, as nobody in particular, and asks it for its health", () => {
  assert.deepEqual(instructions("ENTRYPOINT"), [`["node", "/app/packages/signaling/${bin}"]`]);
  assert.deepEqual(instructions("USER"), ["node"]);
  assert.deepEqual(instructions("STOPSIGNAL"), ["SIGTERM"]);
  assert.match(instructions("HEALTHCHECK")[0] ?? "", /CMD \["node", "\/app\/healthcheck\.mjs"\]$/);
  for (const image of instructions("FROM")) assert.match(image, /^node:26-slim( AS \w+)?$/);
});

/** How long a server may take to stop with these variables, ms; the command ends a second later whatever happens. */
function stoppingMs(variables: readonly string[]): number {
  const env = Object.fromEntries(
    variables.map((line) => line.split(/=|: /).map((part) => part.replaceAll('"', ""))),
  );
  const command = readCommand({ args: [], env, readFile: () => Buffer.from("a secret") });
  assert.equal(command.type, "run");
  return command.options.drainMs + command.options.closeTimeoutMs + 1000;
}

test("whoever stops the server waits until it has sent its clients away", () => {
  const dockersOwnMs = 10_000;
  assert.ok(stoppingMs(instructions("ENV").filter((line) => line.startsWith("RIVULET"))) < dockersOwnMs);
  const compose = read("compose.yaml");
  const composeMs = Number(/stop_grace_period: (\d+)s$/m.exec(compose)?.[1]) * 1000;
  assert.ok(stoppingMs(compose.match(/RIVULET_SIGNAL_DRAIN_MS: .*$/m) ?? []) < composeMs);
  const systemdMs = Number(/^TimeoutStopSec=(\d+)$/m.exec(read("rivulet-signal.service"))?.[1]) * 1000;
  assert.ok(stoppingMs([]) < systemdMs);
});

test("the health check passes for 200 alone", async () => {
  let status = 200;
  const server = createServer((request, response) => {
    assert.equal(request.url, "/healthz");
    response.writeHead(status).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert.ok(address !== null && typeof address === "object");
  const check = () => exitCode(address.port);
  assert.equal(await check(), 0);
  assert.equal(await exitCode(`"${address.port}"\r`), 0, "as Docker hands on a port in quotes");
  status = 503;
  assert.equal(await check(), 1);
  server.close();
  server.closeAllConnections();
  await once(server, "close");
  assert.equal(await check(), 1);
});

async function exitCode(port: number | string): Promise<number | null> {
  const env = { ...process.env, RIVULET_SIGNAL_PORT: String(port) };
  const child = spawn(process.execPath, [fileURLToPath(new URL("healthcheck.mjs", DEPLOY))], {
    env,
    stdio: "ignore",
  });
  const [code] = await once(child, "close");
  return code;
}
