import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { httpUrl, runningServer } from "../support/signaling/running-server.ts";

/** What came back as it was on the wire, once the server has closed the connection. */
async function closedAfter(t: TestContext, port: number, text: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  t.after(() => socket.destroy());
  socket.write(text);
  let answer = "";
  socket.setEncoding("utf8").on("data", (part: string) => {
    answer += part;
  });
  await once(socket, "end");
  return answer;
}

/** A site whose files the manifest service may fetch; it answers nothing by itself. */
async function ownSite(t: TestContext) {
  const origin = createServer().listen(0, "127.0.0.1");
  t.after(() => origin.close().closeAllConnections());
  await once(origin, "listening");
  const address = origin.address();
  assert.ok(address !== null && typeof address === "object");
  return { origin, site: `http://127.0.0.1:${address.port}` };
}

test("HEAD is served like GET, without the body", async (t) => {
  const { origin, site } = await ownSite(t);
  origin.on("request", (_, response) => response.end("film"));
  const server = await runningServer(t, { origins: [site], manifestAllowPrivate: true });
  const manifests = ["/manifest-key", "/manifest", `/manifest?url=${site}/film`];
  for (const path of ["/healthz", "/readyz", "/metrics", ...manifests, "/", "/nowhere"]) {
    const url = httpUrl(server, path);
    const [got, headed] = [await fetch(url), await fetch(url, { method: "HEAD" })];
    assert.equal(headed.status, got.status, path);
    for (const name of ["content-type", "etag"])
      assert.equal(headed.headers.get(name), got.headers.get(name), path);
    assert.ok(Number(headed.headers.get("content-length")) > 0, path);
    assert.equal(await headed.text(), "");
    assert.notEqual(await got.text(), "");
  }
  const posted = await fetch(httpUrl(server, "/readyz"), { method: "POST" });
  assert.deepEqual([posted.status, posted.headers.get("allow")], [405, "GET, HEAD"]);
});

test("a response without a body has no content headers", async (t) => {
  const server = await runningServer(t, { origins: ["https://www.example"] });
  const response = await fetch(httpUrl(server, "/manifest"), { method: "OPTIONS" });
  const { headers } = response;
  assert.deepEqual(
    [response.status, headers.get("content-length"), headers.get("content-type")],
    [204, null, null],
  );
});

test("a request to upgrade to another protocol than WebSocket gets the plain response", async (t) => {
  const server = await runningServer(t);
  const ask = (head: string, upgrade: string) =>
    closedAfter(
      t,
      server.port,
      `${head} HTTP/1.1\r\nHost: signal.example\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: ${upgrade}\r\n` +
        "HTTP2-Settings: AAMAAABkAAQCAAAAAAIAAAAA\r\n\r\n",
    );
  for (const upgrade of ["h2c", "TLS/1.2", "h2c, websocket2"]) {
    const answer = await ask("GET /healthz", upgrade);
    assert.match(answer, /^HTTP\/1\.1 200 OK\r\n.*\r\n\r\n\{"status":"ok"/s, upgrade);
  }
  assert.match(await ask("HEAD /healthz", "h2c"), /^HTTP\/1\.1 200 OK\r\n.*\r\n\r\n$/s);
  assert.match(await ask("GET /", "h2c"), /^HTTP\/1\.1 426 /);
  assert.equal(server.stats().connections, 0);
});

test("a request to upgrade to WebSocket or another protocol gets a WebSocket", async (t) => {
  const server = await runningServer(t);
  const socket = connect(server.port, "127.0.0.1");
  t.after(() => socket.destroy());
  const handshake = "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
  socket.write(
    `GET / HTTP/1.1\r\nHost: signal.example\r\nConnection: keep-alive, Upgrade\r\nUpgrade: h2c, WebSocket\r\n${handshake}\r\n\r\n`,
  );
  assert.match(String(await once(socket, "data")), /^HTTP\/1\.1 101 /);
});

test("an idle connection is kept for longer than any load balancer keeps it, or for `keepAliveMs`", async (t) => {
  const stated = async (options: object) => {
    const server = await runningServer(t, options);
    const [response] = await once(
      get(httpUrl(server, "/healthz"), { agent: false, headers: { connection: "keep-alive" } }),
      "response",
    );
    response.resume();
    return response.headers["keep-alive"];
  };
  assert.equal(await stated({}), "timeout=620");
  assert.equal(await stated({ keepAliveMs: 90_000 }), "timeout=90");
});

test("a request that is in progress when the server closes gets its response, and its connection is not kept open", async (t) => {
  const { origin, site } = await ownSite(t);
  const server = await runningServer(t, {
    origins: [site],
    manifestAllowPrivate: true,
    closeTimeoutMs: 60_000,
  });
  const answerFilm = new Promise<() => void>((resolve) =>
    origin.once("request", (_, film) => resolve(() => film.end("film"))),
  );
  const asking = fetch(httpUrl(server, `/manifest?url=${site}/film`));
  const answer = await answerFilm;
  const closing = server.close();
  answer();
  const { status, headers } = await asking;
  assert.deepEqual([status, headers.get("connection")], [200, "close"]);
  await closing;
});

test("a response that never comes does not keep the server from closing", async (t) => {
  const { origin, site } = await ownSite(t);
  const server = await runningServer(t, { origins: [site], manifestAllowPrivate: true, closeTimeoutMs: 20 });
  for (const upgrade of ["", "Connection: Upgrade\r\nUpgrade: h2c\r\n"]) {
    const socket = connect(server.port, "127.0.0.1");
    t.after(() => socket.destroy());
    socket.write(
      `GET /manifest?url=${site}/film${upgrade.length} HTTP/1.1\r\nHost: signal.example\r\n${upgrade}\r\n`,
    );
    await once(origin, "request");
  }
  await server.close();
});

test("any page can read whether the server refuses its origin", async (t) => {
  const open = await runningServer(t);
  const guarded = await runningServer(t, { allowOrigins: ["https://*.site.example"] });
  for (const [server, origin, extra] of [
    [open, "https://other.example", {}],
    [guarded, undefined, {}],
    [guarded, "https://www.site.example", {}],
    [guarded, "https://other.example", { refusesOrigin: true }],
    [guarded, "null", { refusesOrigin: true }],
  ] as const) {
    const response = await fetch(httpUrl(server, "/"), { headers: origin ? { origin } : {} });
    assert.deepEqual(
      [response.status, response.headers.get("access-control-allow-origin"), await response.json()],
      [426, "*", { code: "upgrade-required", ...extra }],
      origin,
    );
  }
});

test("a browser gets a page at the signaling URL, but a handshake without Upgrade does not", async (t) => {
  const server = await runningServer(t);
  const accept = "text/html,*/*;q=0.8";
  const page = await fetch(httpUrl(server, "/"), { headers: { accept } });
  assert.equal(page.status, 200);
  assert.match(page.headers.get("content-security-policy") ?? "", /^default-src 'none'/);
  assert.match(await page.text(), /<h1>Rivulet signaling server/);
  const handshake = await fetch(httpUrl(server, "/"), { headers: { accept, "sec-websocket-key": "a" } });
  assert.equal(handshake.status, 426);
  assert.equal((await fetch(httpUrl(server, "/announce"), { headers: { accept } })).status, 426);
});
