import assert from "node:assert/strict";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { WebSocket } from "ws";
import { reuseSocket } from "#sdk/platform/tracker/connection.ts";
import { dialEarly } from "#sdk/platform/tracker/early-dial.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { FakeServer } from "../../../support/platform/tracker-fakes.ts";
import { stage, TIMEOUT } from "../../../support/platform/tracker-stage.ts";

/** A server, and a socket that was opened to it before there was a tracker. */
async function opened(t: TestContext, path = "/") {
  const server = await FakeServer.start(t);
  const early = new WebSocket(server.url + path);
  t.after(() => early.terminate());
  await once(early, "open");
  return { server, early };
}

/** Counts the connections that are opened after that one. */
async function later(t: TestContext, url: string, early: WebSocket) {
  const count = { later: 0 };
  class Counted extends WebSocket {
    constructor(url: string) {
      super(url);
      count.later++;
    }
  }
  const { log, tracker } = await stage(t, { url, WebSocket: reuseSocket(early, Counted) });
  return { log, tracker, count };
}

test("the tracker uses a socket that was opened early, and opens no other", TIMEOUT, async (t) => {
  const { server, early } = await opened(t);
  const { log, count } = await later(t, server.url, early);
  await server.received(1);
  assert.equal(log.reached, 1);
  server.welcome();
  await log.until("up");
  assert.deepEqual([count.later, server.targets], [0, ["/"]]);
});

test(
  "what the welcome says about the manifest service arrives through an early socket too",
  TIMEOUT,
  async (t) => {
    const { server, early } = await opened(t);
    const seen: unknown[] = [];
    const { log } = await stage(t, {
      url: server.url,
      WebSocket: reuseSocket(early, WebSocket),
      onManifestService: (info) => seen.push(info),
    });
    const manifests = { origins: ["https://cdn.example"], ignoreQuery: ["auth"], ignorePath: ["/s-[^/]+"] };
    await server.received(1);
    server.send({ type: "welcome", version: SIGNAL_VERSION, heartbeatMs: 30_000, manifests });
    await log.until("up");
    assert.deepEqual([seen, server.targets], [[manifests], ["/"]]);
  },
);

test("it waits for an early socket that is still connecting", TIMEOUT, async (t) => {
  const server = await FakeServer.start(t);
  const early = new WebSocket(`${server.url}/`);
  const { count } = await later(t, server.url, early);
  await server.received(1);
  assert.equal(count.later, 0);
});

test("an early socket that is closed, or leads to another URL, is not used", TIMEOUT, async (t) => {
  const over = await opened(t);
  over.early.terminate();
  const { count } = await later(t, over.server.url, over.early);
  await over.server.received(1);
  assert.equal(count.later, 1);
  const elsewhere = await opened(t, "/room");
  const other = await later(t, elsewhere.server.url, elsewhere.early);
  await elsewhere.server.received(1);
  assert.deepEqual([other.count.later, elsewhere.server.targets], [1, ["/room", "/"]]);
  if (elsewhere.early.readyState !== WebSocket.CLOSED) await once(elsewhere.early, "close");
});

const SIGNAL = "wss://signal.example";

/** The URLs that `dialEarly` opens in a browser with this `navigator`. */
function dialled(browser: object, options: Parameters<typeof dialEarly>[0]) {
  const urls: string[] = [];
  class Socket {
    readonly url: string;
    constructor(url: string) {
      this.url = url;
      urls.push(url);
    }
  }
  const restores: (() => void)[] = [];
  for (const [name, value] of Object.entries({ navigator: browser, WebSocket: Socket })) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name);
    Object.defineProperty(globalThis, name, { configurable: true, value });
    restores.push(() =>
      before ? Object.defineProperty(globalThis, name, before) : Reflect.deleteProperty(globalThis, name),
    );
  }
  try {
    assert.equal(dialEarly(options)?.url, urls[0]);
  } finally {
    for (const restore of restores) restore();
  }
  return urls;
}

test("the signaling server is dialled before the engine is there, with the page's token", () => {
  assert.deepEqual(dialled({}, { signal: SIGNAL }), [`${SIGNAL}/`]);
  assert.deepEqual(dialled({ connection: { type: "wifi" } }, { signal: SIGNAL, token: "a b" }), [
    `${SIGNAL}/?token=a+b`,
  ]);
});

for (const [why, browser, options] of [
  ["the visitor has Global Privacy Control", { globalPrivacyControl: true }, { signal: SIGNAL }],
  ["the visitor saves data", { connection: { saveData: true } }, { signal: SIGNAL }],
  ["the connection is metered", { connection: { metered: true } }, { signal: SIGNAL }],
  ["the connection is cellular", { connection: { type: "cellular" } }, { signal: SIGNAL }],
  ["the token comes from a function", {}, { signal: SIGNAL, token: () => "t" }],
  ["the URL is malformed", {}, { signal: "signal" }],
] as const)
  test(`no early socket is opened when ${why}`, () => {
    assert.deepEqual(dialled(browser, options), []);
  });
