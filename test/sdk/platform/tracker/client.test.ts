import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { WebSocket } from "ws";
import { toHex } from "#sdk/base/bytes.ts";
import { createIdentity } from "#sdk/platform/crypto.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { TrackerLog } from "#test/contracts/tracker.ts";
import {
  DIAL,
  OTHER,
  PEER,
  SECRET,
  SONG,
  stage,
  stageUp,
  TIMEOUT,
  VIDEO,
} from "../../../support/platform/tracker-stage.ts";

test("says hello first, and is up only when welcomed", TIMEOUT, async (t) => {
  const { server, log, tracker } = await stage(t);
  tracker.announce(VIDEO, { want: 5, complete: false });
  assert.deepEqual(await server.received(1), {
    type: "hello",
    version: SIGNAL_VERSION,
    peer: PEER,
    secret: SECRET,
    policy: false,
  });
  assert.deepEqual(log.names, []);
  assert.equal(log.reached, 1);
  server.welcome();
  await log.until("up");
  assert.deepEqual(await server.received(2), { type: "announce", content: VIDEO, want: 5, complete: false });
});

test(
  "a new connection says `alone` in its first announce if any swarm's last one did",
  TIMEOUT,
  async (t) => {
    const { server, tracker } = await stage(t);
    tracker.announce(VIDEO, { want: 5, complete: false });
    tracker.announce(SONG, { want: 5, complete: false, alone: true });
    await server.received(1);
    server.welcome();
    const first = { type: "announce", content: VIDEO, want: 5, complete: false, alone: true };
    assert.deepEqual(await server.received(2), first);
  },
);

test("a malformed message is reported and ignored", TIMEOUT, async (t) => {
  const { server, log } = await stageUp(t);
  const bad = ["", "{", "[]", "null", '{"type":"peers"}', '{"type":"dance"}', "x".repeat(70_000)];
  for (const text of bad) server.send(text);
  server.socket.send(Buffer.from([1, 2, 3]));
  await log.until("refused", bad.length + 1);
  server.send({ type: "introduce", from: OTHER, content: VIDEO, dial: DIAL, signal: { type: "offer" } });
  assert.equal((await log.until("introduction")).from, OTHER);
  const codes = log.received.flatMap((event) => (event.on === "refused" ? [event.code] : []));
  assert.deepEqual(codes, [
    ...Array(5).fill("message-malformed"),
    "message-unknown-type",
    "message-too-large",
    "message-malformed",
  ]);
});

test("peers of a content that was left meanwhile are ignored", TIMEOUT, async (t) => {
  const { server, log, tracker } = await stageUp(t);
  for (const content of [VIDEO, SONG]) tracker.announce(content, { want: 5, complete: false });
  tracker.leave(VIDEO);
  for (const content of [VIDEO, SONG]) {
    server.send({
      type: "peers",
      content,
      peers: [{ peer: OTHER, complete: true }],
      members: 2,
      intervalMs: 9,
    });
  }
  assert.deepEqual(await log.until("peers"), { on: "peers", content: SONG, peers: [OTHER] });
});

test("a refusal of one request keeps the connection", TIMEOUT, async (t) => {
  const { server, log } = await stageUp(t);
  server.send({ type: "error", code: "room-full", message: "Full.", about: { content: VIDEO } });
  await log.until("refused");
  server.send({ type: "error", code: "unknown-peer", message: "Gone.", about: { to: OTHER, dial: DIAL } });
  assert.deepEqual(await log.until("unknown-peer"), { on: "unknown-peer", peer: OTHER, dial: DIAL });
  assert.deepEqual(log.names, ["up", "refused", "unknown-peer"]);
});

test("introductions are dropped while the socket does not drain; announces are not", TIMEOUT, async (t) => {
  class StuckWebSocket extends WebSocket {
    constructor(url: string) {
      super(url);
      Object.defineProperty(this, "bufferedAmount", { value: 300 * 1024 });
    }
  }
  const { server, tracker } = await stageUp(t, { WebSocket: StuckWebSocket });
  tracker.introduce({ to: OTHER, content: VIDEO, dial: DIAL, signal: { type: "offer" } });
  tracker.announce(VIDEO, { want: 1, complete: false });
  assert.equal((await server.received(2)).type, "announce");
});

test("closing from within an event is final", TIMEOUT, async (t) => {
  const log = new TrackerLog();
  const { server, timers, tracker } = await stage(t, { events: log });
  log.onRefused = () => tracker.close();
  await server.received(1);
  server.send({ type: "error", code: "version", message: "No." });
  await new Promise((resolve) => server.socket.once("close", resolve));
  assert.deepEqual(log.names, []);
  assert.equal(timers.pending.size, 0);
});

test("an identity is a fresh secret and the beginning of its hash", async () => {
  let next = 0;
  const identity = await createIdentity(
    async (bytes) => createHash("sha256").update(bytes).digest(),
    (length) => new Uint8Array(length).fill(++next),
  );
  assert.equal(identity.secret, toHex(new Uint8Array(32).fill(1)));
  assert.equal(identity.peer, "72cd6e8422c407fb6d098690f1130b7d");
});

const FILE = { want: 4, complete: false, file: true } as const;

test("a refused file swarm is an empty response, and no further one is tried", TIMEOUT, async (t) => {
  const { server, log, tracker } = await stageUp(t);
  tracker.announce(VIDEO, FILE);
  assert.deepEqual(await server.received(2), { type: "announce", content: VIDEO, ...FILE });
  server.send({ type: "error", code: "content-not-allowed", message: "No.", about: { content: VIDEO } });
  assert.deepEqual(await log.until("peers"), { on: "peers", content: VIDEO, peers: [] });
  for (const content of [VIDEO, SONG]) tracker.announce(content, FILE);
  tracker.announce(SONG, { want: 5, complete: false });
  assert.deepEqual(await server.received(3), { type: "announce", content: SONG, want: 5, complete: false });
  assert.deepEqual(log.names, ["up", "peers", "peers", "peers"]);
});

test("a refused watched title keeps the page out of no other swarm", TIMEOUT, async (t) => {
  const { server, log, tracker } = await stageUp(t);
  tracker.announce(VIDEO, { ...FILE, want: 0, watched: true });
  await server.received(2);
  server.send({ type: "error", code: "too-many-rooms", message: "No.", about: { content: VIDEO } });
  await log.until("peers");
  tracker.announce(SONG, FILE);
  assert.deepEqual(await server.received(3), { type: "announce", content: SONG, ...FILE });
});

test("file swarms are announced after all manifests on a new connection", TIMEOUT, async (t) => {
  const { server, tracker } = await stage(t);
  tracker.announce(VIDEO, FILE);
  tracker.announce(SONG, { want: 5, complete: false });
  await server.received(1);
  server.welcome();
  assert.deepEqual(await server.received(2), { type: "announce", content: SONG, want: 5, complete: false });
});

test("a refusal for a swarm that was left meanwhile ends the dial, and is no problem", TIMEOUT, async (t) => {
  const { server, log, tracker } = await stageUp(t);
  tracker.announce(VIDEO, FILE);
  tracker.leave(VIDEO);
  server.send({ type: "error", code: "too-many-rooms", message: "No.", about: { content: VIDEO } });
  const about = { content: VIDEO, to: OTHER, dial: DIAL };
  server.send({ type: "error", code: "not-a-member", message: "No.", about });
  await log.until("unknown-peer");
  assert.deepEqual(log.names, ["up", "unknown-peer"]);
});
