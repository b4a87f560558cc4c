import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { makeCertificate } from "#test/support/certificate.ts";
import { plant, startNode } from "#test/support/cli/run-cli.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";

test("a key set may redirect to another https origin, and never from https to http", async (t) => {
  const { privateKey, publicKey } = await generateKeyPair("ES256");
  const keys = JSON.stringify({ keys: [await exportJWK(publicKey)] });
  const claims = new SignJWT({ aud: "rivulet" }).setProtectedHeader({ alg: "ES256" });
  const token = await claims.setExpirationTime("1h").sign(privateKey);
  const { certPath, keyPath } = makeCertificate(plant(t));
  const tls = { cert: readFileSync(certPath), key: readFileSync(keyPath) };
  const serve: RequestListener = ({ url = "" }, response) => {
    const [, location] = url.split("?to=");
    response.writeHead(location ? 302 : 200, location ? { location } : {}).end(keys);
  };
  const hostOf = async (server: Server) => {
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };
  const provider = `https://${await hostOf(createTlsServer(tls, serve))}`;
  const urlWith = async (to: string) => {
    const args = ["packages/signaling/dist/cli.js", "--port", "0", "--token-jwks", `${provider}/?to=${to}`];
    const [, url] = await startNode(t, args, { NODE_EXTRA_CA_CERTS: certPath }).said(/listens on (\S+)\n/);
    return `${url}/?token=${token}`;
  };
  await TestClient.greet(await urlWith(`https://${await hostOf(createTlsServer(tls, serve))}`), identity(1));
  const refused = await TestClient.connect(await urlWith(`http://${await hostOf(createServer(serve))}`));
  assert.equal((await refused.next("error")).code, "token-unverifiable");
});
