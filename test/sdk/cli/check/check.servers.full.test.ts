import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { after, test } from "node:test";
import { makeCertificate } from "#test/support/certificate.ts";
import { CheckedSite, check } from "#test/support/cli/check-stage.ts";
import { plant, startCli } from "#test/support/cli/run-cli.ts";
import { Coturn } from "#test/support/coturn.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { freePort } from "#test/support/free-port.ts";

after(endSoon);

const SECRET = "the secret that coturn and the server share";
const OPEN_TURN = { turnSecret: SECRET, turnWithoutTokens: true };

test("TURN allocates with the handed-out credentials and relays a piece; a wrong secret is one failure", async (t) => {
  const coturn = await Coturn.start(SECRET, { addresses: ["127.0.0.1"] });
  t.after(() => coturn.dispose());
  const turnUrls = [coturn.url("udp"), coturn.url("tcp")];
  const site = await CheckedSite.start(t, { server: { turnUrls, ...OPEN_TURN } });
  const fine = await site.check();
  assert.deepEqual(fine.problems, [], fine.output);
  assert.match(fine.results.get("relay")?.message ?? "", /verified a piece sent through TURN/);

  await site.startServer({ turnUrls, ...OPEN_TURN, turnSecret: `not ${SECRET}` });
  const wrong = await site.check();
  assert.deepEqual(wrong.problems, ["failed turn"]);
  assert.match(wrong.results.get("turn")?.fix ?? "", /use-auth-secret/);
  assert.equal(wrong.results.get("relay")?.blockedBy, "turn");

  const closed = `turn:127.0.0.1:${await freePort()}?transport=tcp`;
  await site.startServer({ turnUrls: [closed, coturn.url()], ...OPEN_TURN });
  const partly = await site.check();
  assert.deepEqual(partly.problems, ["warning turn"]);
  assert.equal(partly.results.get("relay")?.status, "ok");
});

test("a TURN server that allocates and relays nothing fails the relay", async (t) => {
  const folder = plant(t, {
    conf: "log-file=stdout\nrealm=test\nuse-auth-secret\nno-cli\nno-tls\nno-dtls\n",
  });
  const coturn = await Coturn.start(SECRET, { addresses: ["127.0.0.1"], configuration: `${folder}/conf` });
  t.after(() => coturn.dispose());
  const site = await CheckedSite.start(t, { server: { turnUrls: [coturn.url()], ...OPEN_TURN } });
  // The transfer is given up after the timeout.
  assert.deepEqual((await site.check("--timeout", "10")).problems, ["failed relay"]);
});

test("the built command follows a redirect to HTTPS, and needs trusted certificates", async (t) => {
  const { certPath, keyPath } = makeCertificate(plant(t));
  const site = await CheckedSite.start(t, { server: { tlsCert: certPath, tlsKey: keyPath } });
  const secure = createServer({ cert: readFileSync(certPath), key: readFileSync(keyPath) }, (...pair) =>
    site.origin.server.emit("request", ...pair),
  ).listen(0, "127.0.0.1");
  t.after(() => secure.close().closeAllConnections());
  await once(secure, "listening");
  const Location = `https://127.0.0.1:${(secure.address() as AddressInfo).port}/`;
  site.origin.faults.set("/old", { status: 301, headers: { Location } });

  assert.deepEqual((await check(Location)).problems, ["failed page"]);
  const { problems, results } = await site.check();
  assert.deepEqual(problems, ["failed websocket"]);
  assert.match(results.get("websocket")?.fix ?? "", /valid certificate/);

  const env = { NODE_EXTRA_CA_CERTS: certPath };
  const { status, stdout } = await startCli(t, ["check", `${site.origin.url}/old`, "--timeout", "120"], env)
    .ended;
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^ok +page +\S+ redirects to https:.*\nok +https .*\n\n0 failed, 0 warnings, 18 ok/s);
});
