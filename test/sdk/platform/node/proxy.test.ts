import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import { fetchThrough, openProxies, proxyFor } from "#sdk/platform/node/proxy.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { fullTest } from "#test/support/full.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { makeCertificate } from "../../../support/certificate.ts";
import { plant, startCli } from "../../../support/cli/run-cli.ts";
import { startConnectProxy } from "../../../support/connect-proxy.ts";
import { startTestOrigin } from "../../../support/test-origin.ts";

const NONE = Object.fromEntries(
  ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"].flatMap((name) => [
    [name, ""],
    [name.toLowerCase(), ""],
  ]),
);

fullTest(
  "files are sent where only a proxy with a password leads to the signaling server",
  {
    timeout: 60_000,
  },
  async (context) => {
    const { certPath, keyPath } = makeCertificate(plant(context));
    const tls = { tlsCert: certPath, tlsKey: keyPath };
    const server = await startSignalingServer({ port: 0, ...tls }, { logger: SILENT_LOGGER });
    context.after(() => server.close());
    const proxy = await startConnectProxy({ user: "me:a word" });
    context.after(() => proxy.close());
    const { port } = new URL(server.url);
    const signal = ["--signal", `wss://localhost:${port}`];
    const env = { ...NONE, https_proxy: `http://me:a%20word@${proxy.host}`, NODE_EXTRA_CA_CERTS: certPath };

    const from = plant(context, { "a.txt": "hello" });
    const sender = startCli(context, ["send", join(from, "a.txt"), "--once", ...signal], env);
    const [, link = ""] = await sender.said(/^rivulet get (\S+) --signal /m);
    const to = plant(context);
    const { status, stderr } = await startCli(context, ["get", link, "--out", to, ...signal], env).ended;
    assert.equal(status, 0, stderr);
    assert.equal(readFileSync(join(to, "a.txt"), "utf8"), "hello");
    assert.equal((await sender.ended).status, 0);
    const way = { to: `localhost:${port}`, as: "me:a word" };
    assert.deepEqual(proxy.asked, [way, way]);
  },
);

test("a request through a proxy gets its socket after the TLS handshake", async (context) => {
  const { certPath, keyPath } = makeCertificate(plant(context));
  const tls = { tlsCert: certPath, tlsKey: keyPath };
  const server = await startSignalingServer({ port: 0, ...tls }, { logger: SILENT_LOGGER });
  const proxy = await startConnectProxy();
  context.after(() => Promise.all([proxy.close(), server.close()]));
  const url = new URL(`https://localhost:${server.port}/healthz`);
  const agent = (await openProxies({ https_proxy: proxy.host }))(url);
  const request = get(url, { agent, ca: readFileSync(certPath) });
  const [socket] = await once(request, "socket");
  assert.equal(socket.authorized, true);
  assert.equal((await once(request, "response"))[0].resume().statusCode, 200);
});

fullTest(
  "a share's page is loaded through the proxy too, and no message shows the proxy's password",
  async (context) => {
    const gone = await startSignalingServer({ port: 0, host: "127.0.0.1" }, { logger: SILENT_LOGGER });
    await gone.close();
    const origin = await startTestOrigin({
      files: new Map([["/share.json", Buffer.from(JSON.stringify({ signal: gone.url }))]]),
    });
    context.after(() => origin.close());
    const proxy = await startConnectProxy({ user: "me:right" });
    context.after(() => proxy.close());
    const send = (password: string) =>
      startCli(context, ["send", "package.json", "--page", `${origin.url}/`], {
        ...NONE,
        HTTP_PROXY: `http://me:${password}@${proxy.host}`,
        no_proxy: new URL(gone.url).host,
      });
    await send("right").said(RegExp(`signaling server ${gone.url}/? cannot be reached`));
    const { status, stderr } = await send("wrong").ended;
    assert.equal(status, 1);
    assert.match(stderr, /share\.json returned HTTP 407/);
    assert.doesNotMatch(stderr, /wrong/);
    assert.ok(proxy.asked.every(({ to }) => to === new URL(origin.url).host));
  },
);

test("the environment's proxies are read as curl reads them", () => {
  const P = "http://p.example:3128/";
  const rows: readonly (readonly [url: string, env: Record<string, string>, proxy: string | undefined])[] = [
    ["wss://a.example/", {}, undefined],
    ["wss://a.example/", { HTTPS_PROXY: P }, P],
    ["wss://a.example/", { HTTP_PROXY: P }, undefined],
    ["ws://a.example/", { http_proxy: P }, P],
    ["https://a.example/", { ALL_PROXY: P }, P],
    ["https://a.example/", { https_proxy: "p.example:3128" }, P],
    ["https://a.example/", { https_proxy: P, HTTPS_PROXY: "http://other/" }, P],
    ["wss://a.example/", { all_proxy: "socks5h://127.0.0.1:1080" }, "socks5h://127.0.0.1:1080"],
    ...["*", "example", ".example", "*.a.example", "b, a.example:443", "A.EXAMPLE"].map(
      (no_proxy) => ["wss://a.example/", { https_proxy: P, no_proxy }, undefined] as const,
    ),
    ...["", "ample", "a.example:80", "b.a.example"].map(
      (NO_PROXY) => ["wss://a.example/", { https_proxy: P, NO_PROXY }, P] as const,
    ),
    ["ws://10.1.2.3/", { http_proxy: P, no_proxy: "10.0.0.0/8" }, undefined],
    ["ws://11.1.2.3/", { http_proxy: P, no_proxy: "10.0.0.0/8" }, P],
    ["ws://[fd00::1]:8080/", { http_proxy: P, no_proxy: "[fd00::1]:8080" }, undefined],
    ["ws://[fd00::1]/", { http_proxy: P, no_proxy: "fd00::/8" }, undefined],
  ];
  for (const [url, env, expected] of rows)
    assert.equal(proxyFor(new URL(url), env)?.href, expected, `${url} ${JSON.stringify(env)}`);
  assert.throws(() => proxyFor(new URL("wss://a/"), { https_proxy: "ftp://x/" }), { code: "bad-option" });
});

test("fetchThrough gets ranges and revalidates through the proxy, and bypasses it for an exception", async (context) => {
  const origin = await startTestOrigin({ files: new Map([["/s1.ts", Buffer.from("segment")]]) });
  const proxy = await startConnectProxy();
  context.after(() => Promise.all([proxy.close(), origin.close()]));
  const [url, env] = [`${origin.url}/s1.ts`, { http_proxy: proxy.host }];
  const through = fetchThrough(await openProxies(env));
  const part = await through(url, { headers: new Headers({ range: "bytes=1-3" }) });
  assert.deepEqual([part.status, await part.text(), part.redirected], [206, "egm", false]);
  const again = await through(url, { headers: { "if-none-match": part.headers.get("etag") ?? "" } });
  assert.equal(again.status, 304);
  const direct = fetchThrough(await openProxies({ ...env, no_proxy: "127.0.0.1" }));
  assert.equal(await (await direct(url, {})).text(), "segment");
  assert.equal(proxy.asked.length, 2);
});
