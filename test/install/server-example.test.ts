// examples/server without a container engine: what Compose resolves runs as processes, on free ports of 127.0.0.1.
// Not exercised: the images themselves, their users, mounts and limits, and bytes through the relay.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type TestContext, test } from "node:test";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { release, typeIn } from "#test/support/project.ts";
import { composeServices, mountsOf, type Service } from "#test/support/signaling/compose.ts";
import { contentNo, dialNo, identity } from "#test/support/signaling/identities.ts";
import { followDockerfile } from "#test/support/signaling/image.ts";
import { nginxCommand } from "#test/support/signaling/nginx-proxy.ts";
import { ProxyProcess, type ProxySetup } from "#test/support/signaling/proxy-process.ts";
import { replaced } from "#test/support/signaling/replaced.ts";
import { refusedUpgrade, TestClient } from "#test/support/signaling/test-client.ts";
import { root } from "../../scripts/root.ts";
import { program } from "../../scripts/setup/programs.ts";

const EXAMPLE = "examples/server";
const read = (path: string) => readFileSync(path, "utf8");

/** A copy of the example, with the server's tarball in the place of its sources. */
async function copyOfExample(context: TestContext, variables = "") {
  const top = plant(context, { [`${EXAMPLE}/compose.yaml`]: read(join(root, EXAMPLE, "compose.yaml")) });
  await typeIn(
    top,
    `tar xzf ${(await release()).signaling}; mkdir packages tmp; mv package packages/signaling`,
  );
  const { setup, signal, nginx, coturn } = await composeServices(context, join(top, EXAMPLE), variables);
  assert.ok(setup && signal && nginx && coturn);
  // As Docker does.
  for (const { source } of [setup, signal].flatMap(mountsOf))
    mkdirSync(resolve(top, source), { recursive: true });

  /** The text with the paths outside of the service's container; a named volume is a folder. */
  const outside = (service: Service, text: string) =>
    mountsOf(service).reduce(
      (changed, { source, target }) => changed.replaceAll(target, resolve(top, source)),
      text.replaceAll("/tmp/", `${top}/tmp/`),
    );
  const commandOf = (service: Service) => {
    const { entrypoint = [], command = [], environment = {} } = service;
    const [path = "", ...args] = [...entrypoint, ...command].map((word) => outside(service, word));
    const PATH = [process.env.PATH, dirname(program("openssl")), dirname(program("turnserver"))].join(":");
    return { path, args, env: { PATH, ...JSON.parse(outside(service, JSON.stringify(environment))) } };
  };
  const setUp = () => {
    const { path, args, env } = commandOf(setup);
    execFileSync(path, args, { env, stdio: "pipe" });
    return { secret: read(join(top, "turn/secret")), ca: read(join(top, EXAMPLE, "tls/fullchain.pem")) };
  };
  return { top, signal, nginx, coturn, outside, commandOf, setUp };
}

/** In the place of `docker compose up`. */
async function up(context: TestContext) {
  const { top, signal, nginx, coturn, outside, commandOf, setUp } = await copyOfExample(
    context,
    "TURN_WITHOUT_TOKENS=true",
  );
  for (const service of [signal, nginx, coturn]) {
    assert.equal(service.network_mode, "host");
    assert.equal(service.depends_on?.setup?.condition, "service_completed_successfully");
  }
  const { ca } = setUp();
  const start = async (configure: ProxySetup["configure"]) => {
    const running = await ProxyProcess.start({ protocol: "http", configure });
    context.after(() => running.stop());
    return new URL(running.url).port;
  };

  const turnPort = await start(async (folder, port) => {
    const file = outside(coturn, "/etc/coturn/rivulet.conf");
    const here = `listening-ip=127.0.0.1\nrelay-ip=127.0.0.1\npidfile=${folder}/pid\nuserdb=${folder}/turndb`;
    writeFileSync(file, replaced(read(file), [["listening-port=3478", `listening-port=${port}\n${here}`]]));
    return commandOf(coturn);
  });
  const signalPort = await start(async (_, port) => {
    assert.ok(signal.build);
    const dockerfile = resolve(signal.build.context, signal.build.dockerfile);
    const image = await followDockerfile(context, { context: join(top, "packages/signaling"), dockerfile });
    const [path = "", ...args] = image.entrypoint;
    const given = JSON.parse(replaced(JSON.stringify(commandOf(signal).env), [[":3478", `:${turnPort}`]]));
    return { path, args, env: { ...image.env, ...given, RIVULET_SIGNAL_PORT: String(port) } };
  });
  const nginxPort = await start((folder, port) => {
    const site = replaced(outside(nginx, read(outside(nginx, "/etc/nginx/conf.d/default.conf"))), [
      ["listen 443 ssl;", `listen 127.0.0.1:${port} ssl;`],
      ["listen [::]:443 ssl;", ""],
      [":8787", `:${signalPort}`],
      ["/var/log/nginx", folder],
    ]);
    return nginxCommand(folder, site);
  });
  return {
    url: `wss://localhost:${nginxPort}`,
    ca,
    turnPort,
    turnConfiguration: read(`${top}/tmp/turnserver.conf`),
  };
}

test("the server example introduces clients over wss, and coturn takes the credentials that they get", async (context) => {
  const { url, ca, turnPort, turnConfiguration } = await up(context);
  const content = contentNo(1);
  const visit = async (n: number) => {
    const client = await TestClient.connect(url, { ca, family: 4, origin: "http://localhost:8080" });
    client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n) });
    const { ice, manifests } = await client.next("welcome");
    assert.deepEqual(manifests?.origins, ["http://localhost:8080"]);
    await client.announce(content);
    return { client, turn: ice?.servers.find(({ credential }) => credential) };
  };
  const [ann, bob] = [await visit(1), await visit(2)];
  bob.client.send({
    type: "introduce",
    to: identity(1).peer,
    content,
    dial: dialNo(1),
    signal: { type: "offer" },
  });
  assert.equal((await ann.client.next("introduce")).from, identity(2).peer);
  for (const { client } of [ann, bob]) client.socket.close();
  assert.equal((await refusedUpgrade(url, { ca, family: 4, origin: "https://other.example" })).status, 403);

  assert.deepEqual(ann.turn?.urls, [`turn:localhost:${turnPort}`]);
  // Coturn's own client. With -y it asks to join its own relays, which are on a denied address here.
  const allocate = (credential = "") =>
    typeIn(
      dirname(program("turnserver")),
      `./turnutils_uclient -v -y -p ${turnPort} -u ${ann.turn?.username} -w ${credential} 127.0.0.1 || true`,
    );
  assert.match(await allocate(ann.turn?.credential), /Received relay addr: 127\.0\.0\.1.*error 403/s);
  assert.match(await allocate(bob.turn?.credential), /Cannot complete Allocation/);
  const denied = (text: string) => text.match(/^(denied|allowed)-peer-ip=.*/gm);
  assert.deepEqual(
    denied(turnConfiguration),
    denied(read(join(root, "packages/signaling/deploy/turnserver.conf"))),
  );
});

test("each copy of the server example makes its own secret and certificate, and keeps them", async (context) => {
  const [one, other] = [await copyOfExample(context), await copyOfExample(context, "DOMAIN=signal.example")];
  const [first, second] = [one.setUp(), other.setUp()];
  assert.match(first.secret, /^[0-9a-f]{64}\n$/);
  assert.notEqual(second.secret, first.secret);
  assert.equal(new X509Certificate(second.ca).subjectAltName, "DNS:signal.example");
  assert.deepEqual(one.setUp(), first);
});

test("the server example takes the user's own secret and certificate", async (context) => {
  const { top, setUp } = await copyOfExample(context, "TURN_SECRET=mine");
  for (const name of ["fullchain.pem", "privkey.pem"])
    writeFileSync(join(top, EXAMPLE, "tls", name), "my own");
  assert.deepEqual(setUp(), { secret: "mine\n", ca: "my own" });
});
