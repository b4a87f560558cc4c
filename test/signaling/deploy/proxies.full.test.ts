import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get as getPlain } from "node:http";
import { get as getSecure } from "node:https";
import type { AddressInfo } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { WebSocket } from "ws";
import { TrustedProxies } from "#signaling/admission/client-address.ts";
import { startCaddy } from "../../support/signaling/caddy-proxy.ts";
import { startHaproxy } from "../../support/signaling/haproxy-proxy.ts";
import { startNginx } from "../../support/signaling/nginx-proxy.ts";
import type { ProxyProcess } from "../../support/signaling/proxy-process.ts";
import { runningServer, STOPPED_CLOCK } from "../../support/signaling/running-server.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";

/** Only Linux has all of 127.0.0.0/8. */
const BALANCER = "127.0.0.9";
const OPERATOR = "127.0.0.8";
/** As the examples say that the server is to be started. */
const EXAMPLES = [
  { name: "nginx", start: startNginx, trustProxy: ["loopback"] },
  { name: "HAProxy", start: startHaproxy, trustProxy: ["loopback"] },
  { name: "Caddy", start: startCaddy, trustProxy: ["2"] },
];

/** The address of each visitor as the signaling server makes it out. */
async function addressDesk(t: TestContext, trustProxy: readonly string[]): Promise<number> {
  const trusted = new TrustedProxies(trustProxy);
  const server = createServer(({ socket, headers }, response) => {
    const forwarded = [headers["x-forwarded-for"] ?? []].flat().join(", ");
    response.end(trusted.clientOf(socket.remoteAddress, forwarded).address);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return (server.address() as AddressInfo).port;
}

/** A server that responds with its name. */
async function namedServer(t: TestContext, name: string) {
  const server = createServer((_request, response) => response.end(name)).listen(0, "127.0.0.1");
  await once(server, "listening");
  const stop = () => {
    server.close();
    server.closeAllConnections();
  };
  t.after(stop);
  return { name, server, stop, port: (server.address() as AddressInfo).port };
}

function ask(
  proxy: ProxyProcess,
  path: string,
  localAddress: string,
  stated: string,
  authorization = "",
): Promise<string> {
  const get = proxy.url.startsWith("https") ? getSecure : getPlain;
  const options = {
    localAddress,
    headers: { "x-forwarded-for": stated, ...(authorization && { authorization }) },
    rejectUnauthorized: false,
  };
  return new Promise((resolve, reject) => {
    get(proxy.url + path, options, (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part: string) => {
        text += part;
      });
      response.once("end", () => resolve(text));
    }).once("error", reject);
  });
}

/** An example with the commented lines about the status page in force. */
function withStatusLimit(example: string): string {
  return example.replace(/(?<=# The status page.*\n)([ \t]*#.*\n)+/, (lines) =>
    lines.replaceAll("#", "").replace("192.0.2.0/24", OPERATOR),
  );
}

/** Whether a visitor is let in. */
function visit(proxy: ProxyProcess): Promise<WebSocket | undefined> {
  const socket = new WebSocket(proxy.url.replace("http", "ws"), { rejectUnauthorized: false });
  return new Promise((resolve) => {
    socket.once("open", () => resolve(socket)).once("error", () => resolve(undefined));
  });
}

for (const { name, start, trustProxy } of EXAMPLES) {
  describe(`behind ${name}`, () => {
    test("the server knows each visitor's own address, for manifests too, whatever they state", async (t) => {
      const proxy = await start([await addressDesk(t, trustProxy)]);
      t.after(() => proxy.stop());
      for (const path of ["/", "/manifest?url=https://www.example/a"]) {
        for (const visitor of ["127.0.0.2", "127.0.0.3"])
          assert.equal(await ask(proxy, path, visitor, "203.0.113.1"), visitor);
      }
    });

    test("it knows them through a balancer in front of that, and believes nobody else", async (t) => {
      const proxy = await start([await addressDesk(t, trustProxy)], BALANCER);
      t.after(() => proxy.stop());
      for (const path of ["/", "/manifest?url=https://www.example/a"]) {
        assert.equal(await ask(proxy, path, BALANCER, "198.51.100.1, 203.0.113.7"), "203.0.113.7");
        assert.equal(await ask(proxy, path, BALANCER, "2001:db8::7"), "2001:db8::7");
        assert.equal(await ask(proxy, path, "127.0.0.2", "203.0.113.7"), "127.0.0.2");
      }
    });

    test("the status page gets its token, and the commented lines limit it to one network", async (t) => {
      const { port } = await runningServer(t, { metricsToken: "right", trustProxy });
      const [open, limited] = [await start([port]), await start([port], undefined, withStatusLimit)];
      t.after(() => Promise.all([open.stop(), limited.stop()]));
      const shows = async (proxy: ProxyProcess, path: string, visitor: string) =>
        /"totals":|<title>Status/.test(await ask(proxy, path, visitor, OPERATOR, "Bearer right"));
      for (const path of ["/status", "/status.json", "//status.json"]) {
        assert.equal(await shows(open, path, "127.0.0.2"), true, path);
        assert.equal(await shows(limited, path, OPERATOR), true, path);
        assert.equal(await shows(limited, path, "127.0.0.2"), false, path);
      }
    });

    test("all requests for a live stream reach one process, whatever their URLs, and another when that is down", async (t) => {
      const servers = await Promise.all([1, 2, 3].map((n) => namedServer(t, `process ${n}`)));
      const proxy = await start(servers.map(({ port }) => port));
      t.after(() => proxy.stop());
      const paths = Array.from({ length: 8 }, (_, n) =>
        encodeURIComponent(`https://cdn.example/s-${n}/live.m3u8?token=${n}`),
      ).flatMap((url) => [`/manifest?url=${url}&watched=1`, `/segments?playlist=${url}`]);
      const reached = async () => [
        ...new Set(await Promise.all(paths.map((path) => ask(proxy, path, "127.0.0.1", "")))),
      ];
      const [first, ...others] = await reached();
      assert.deepEqual(others, []);
      servers.find(({ name }) => name === first)?.stop();
      // Until the proxy has noticed, it may send a request on a connection that the stopped process has closed.
      await waitFor(() => reached().catch(() => []), {
        until: (names) => names.length === 1 && names[0] !== first && /^process/.test(`${names}`),
      });
    });

    test("a manifest request may be as long as the server allows", async (t) => {
      const paths = Array.from({ length: 100 }, (_, n) => `/${"folder/".repeat(63)}photo-${n}.jpg`);
      const origin = await startTestOrigin({
        files: new Map(paths.map((path) => [path, Buffer.from(path)])),
      });
      t.after(() => origin.close());
      const service = { origins: [origin.url], manifestAllowPrivate: true, manifestPatienceMs: 60_000 };
      const proxy = await start([(await runningServer(t, { trustProxy, ...service })).port]);
      t.after(() => proxy.stop());
      const query = paths.map((path) => `url=${encodeURIComponent(origin.url + path)}`).join("&");
      assert.ok(query.length > 60_000);
      assert.match(await ask(proxy, `/manifest?${query}`, "127.0.0.1", ""), /photo-0\.jpg.*photo-99\.jpg/s);
    });

    test("segment lists of an origin map reach all processes", async (t) => {
      const servers = await Promise.all([1, 2, 3].map((n) => namedServer(t, `process ${n}`)));
      const proxy = await start(servers.map(({ port }) => port));
      t.after(() => proxy.stop());
      const reached = new Set<string>();
      for (let n = 0; n < 9; n++)
        reached.add(await ask(proxy, "/segments?playlist=a&mapped=1", "127.0.0.1", ""));
      assert.deepEqual(
        [...reached].sort(),
        servers.map(({ name }) => name),
      );
    });

    test("requests for segment lists reuse their upstream connections", async (t) => {
      const { server, port } = await namedServer(t, "process");
      const sockets = new Set<unknown>();
      server.on("request", ({ url, socket }) => url === "/segments" && sockets.add(socket));
      const proxy = await start([port]);
      t.after(() => proxy.stop());
      for (let n = 0; n < 20; n++) assert.equal(await ask(proxy, "/segments", "127.0.0.1", ""), "process");
      assert.ok(sockets.size < 20);
    });

    test("while one of two servers is stopping, every visitor is let in by the other", async (t) => {
      const stopping = await runningServer(t, { trustProxy }, STOPPED_CLOCK);
      const staying = await runningServer(t, { trustProxy });
      const proxy = await start([stopping.port, staying.port]);
      t.after(() => proxy.stop());
      const visitors = await Promise.all(Array.from({ length: 6 }, () => visit(proxy)));
      assert.ok(visitors.every((visitor) => visitor !== undefined));
      const drained = stopping.drain();
      const newcomers = [];
      for (let newcomer = 0; newcomer < 10; newcomer++) newcomers.push(await visit(proxy));
      assert.deepEqual(
        newcomers.map((socket) => socket !== undefined),
        Array(10).fill(true),
      );
      for (const socket of [...visitors, ...newcomers]) socket?.terminate();
      await drained;
    });
  });
}

test("behind a cloud's balancer the number in the guide finds the visitor, whatever it states", () => {
  const visitor = "203.0.113.7";
  for (const [proxies, header] of [
    // AWS, with and without the visitor's port; Cloudflare.
    ["1", `198.51.100.1, ${visitor}`],
    ["1", `198.51.100.1, ${visitor}:51234`],
    // Google adds its own address.
    ["2", `198.51.100.1,${visitor},192.0.2.1`],
  ] as const)
    assert.equal(new TrustedProxies([proxies]).clientOf("10.0.0.1", header).address, visitor);
});
