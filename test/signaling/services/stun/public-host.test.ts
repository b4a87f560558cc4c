import assert from "node:assert/strict";
import type { IncomingHttpHeaders } from "node:http";
import { test } from "node:test";
import { PublicHosts } from "#signaling/services/stun/public-host.ts";
import { keptLog } from "../../../support/signaling/running-server.ts";

const VISITOR = "203.0.113.7";
const PROXIED = { "x-forwarded-for": VISITOR, origin: "https://www.example" };
const hostOf = (remote: string, headers: IncomingHttpHeaders) =>
  new PublicHosts(["loopback"], keptLog().logger).of(remote, headers);

test("the host is that of the request, without its port", () => {
  assert.equal(hostOf(VISITOR, { host: "Signal.Example:8787" }), "signal.example");
  assert.equal(hostOf(VISITOR, { host: "[2001:db8::1]:443" }), "[2001:db8::1]");
  assert.equal(hostOf("127.0.0.1", { ...PROXIED, host: "198.51.100.1" }), "198.51.100.1");
  assert.equal(hostOf("127.0.0.1", { host: "localhost:8787", origin: "http://localhost:8080" }), "localhost");
  assert.equal(hostOf("10.0.0.9", { host: "10.0.0.1:8787", origin: "https://10.0.0.1" }), "10.0.0.1");
});

test("a forwarded host counts from a trusted proxy only", () => {
  for (const forwarded of [
    { "x-forwarded-host": "signal.example:443, inner.example" },
    { forwarded: `for=${VISITOR};host="signal.example:443";proto=https` },
  ]) {
    assert.equal(hostOf("127.0.0.1", { ...PROXIED, ...forwarded, host: "127.0.0.1:8787" }), "signal.example");
    assert.equal(hostOf(VISITOR, { ...forwarded, host: "own.example" }), "own.example");
  }
});

test("the name of a proxy's upstream is given to no visitor, and the log says once what to do", () => {
  const { logger, lines } = keptLog();
  const hosts = new PublicHosts(["loopback"], logger);
  for (const host of [
    "127.0.0.1:8787",
    "[::1]:8787",
    "localhost",
    "rivulet_signal",
    "10.0.0.5",
    "a.internal",
  ])
    for (const headers of [{ "x-forwarded-for": VISITOR }, { origin: "https://www.example" }])
      assert.equal(hosts.of("127.0.0.1", { ...headers, host }), undefined, host);
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /proxy_set_header Host \$host.*--stun-urls/);
});

test("a malformed host makes no URL", () => {
  for (const host of [
    undefined,
    "",
    "a b.example",
    "a.example/x",
    "a.example?x",
    "[:::]",
    "1.2.3.999",
    "a.".repeat(200),
  ])
    assert.equal(hostOf(VISITOR, { ...(host !== undefined && { host }) }), undefined, host);
});
