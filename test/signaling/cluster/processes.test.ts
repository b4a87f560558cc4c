import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { fullTest, isFull } from "#test/support/full.ts";
import { RedisServer } from "#test/support/redis-server.ts";
import { lengthenTimeouts } from "#test/support/signaling/long-timeouts.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { CliProcess } from "../../support/signaling/cli-process.ts";
import { contentNo, dialNo, type Identity, identity } from "../../support/signaling/identities.ts";
import { TestClient } from "../../support/signaling/test-client.ts";
import { TrackerClient } from "../../support/signaling/tracker-client.ts";
import { answerText, offerIdNo, offers, peerIdNo } from "../../support/signaling/tracker-texts.ts";
import { waitFor } from "../../support/wait-for.ts";

const [content, dial] = [contentNo(1), dialNo(1)];
const [ann, bob, eve] = [identity(1), identity(2), identity(3)];

let redis: RedisServer;
let servers: SignalingServer[] = [];
const clients: { readonly socket: { terminate(): void } }[] = [];

before(async () => {
  redis = await RedisServer.start();
  const start = () => startSignalingServer({ port: 0, redisUrl: redis.url }, { logger: SILENT_LOGGER });
  servers = await Promise.all([start(), start(), start()]);
});

after(async () => {
  for (const { socket } of clients) socket.terminate();
  await Promise.all(servers.map((server) => server.close()));
  await redis.dispose();
});

function serverNo(index: number): SignalingServer {
  return servers[index] ?? assert.fail("there is no such server");
}

async function greet({ url }: { readonly url: string }, who: Identity): Promise<TestClient> {
  const client = await TestClient.greet(url, who);
  clients.push(client);
  return client;
}

async function track({ url }: { readonly url: string }): Promise<TrackerClient> {
  const client = await TrackerClient.connect(url);
  clients.push(client);
  return client;
}

/** Announces until the answer lists these members and no others. */
async function untilSees(client: TestClient, others: readonly Identity[]): Promise<void> {
  const wanted = others.map(({ peer }) => peer).sort();
  await waitFor(() => client.announce(content), {
    until: ({ peers, members }) => {
      const seen = peers.map(({ peer }) => peer).sort();
      return members === others.length + 1 && seen.join() === wanted.join();
    },
  });
}

/** An offer goes one way and an answer the other. */
async function introduce(from: readonly [TestClient, Identity], to: readonly [TestClient, Identity]) {
  const [[caller, { peer: callerId }], [callee, { peer: calleeId }]] = [from, to];
  const offer = { type: "offer", sdp: "v=0 ü" };
  caller.send({ type: "introduce", to: calleeId, content, dial, signal: offer });
  const received = await callee.next("introduce");
  assert.deepEqual([received.from, received.dial, received.signal], [callerId, dial, offer]);
  const answer = { type: "answer", sdp: "v=0" };
  callee.send({ type: "introduce", to: callerId, content, dial, signal: answer });
  const back = await caller.next("introduce");
  assert.deepEqual([back.from, back.signal], [calleeId, answer]);
}

test("members at three processes see each other, are introduced across them, and find each other again after a Redis that was away", async (t) => {
  lengthenTimeouts(t, 2000);
  const [a, b, c] = [
    await greet(serverNo(0), ann),
    await greet(serverNo(1), bob),
    await greet(serverNo(2), eve),
  ];
  await Promise.all([a, b, c].map((client) => client.announce(content)));
  await Promise.all([untilSees(a, [bob, eve]), untilSees(b, [ann, eve]), untilSees(c, [ann, bob])]);
  await introduce([a, ann], [b, bob]);
  await introduce([c, eve], [a, ann]);

  await redis.stop();
  // Four seconds, for what the killed process below shows too.
  if (isFull) await Promise.all([untilSees(a, []), untilSees(b, []), untilSees(c, [])]);
  const zoe = identity(4);
  const second = await greet(serverNo(0), zoe);
  await second.announce(content);
  await introduce([a, ann], [second, zoe]);

  await redis.start();
  await Promise.all([untilSees(b, [ann, eve, zoe]), untilSees(c, [ann, bob, zoe])]);
  await untilSees(second, [ann, bob, eve]);
  await introduce([b, bob], [second, zoe]);
  for (const client of [a, b, c, second]) client.socket.close();
});

test("a newcomer can introduce itself to members elsewhere as soon as it has announced, before their processes know it", async (t) => {
  lengthenTimeouts(t, 2000);
  const kim = identity(5);
  const [member, newcomer] = [await greet(serverNo(0), ann), await greet(serverNo(1), kim)];
  const other = await greet(serverNo(1), bob);
  await Promise.all([member.announce(content), other.announce(content)]);
  await untilSees(other, [ann]);
  await newcomer.announce(content);
  await introduce([newcomer, kim], [member, ann]);
  for (const client of [member, newcomer, other]) client.socket.close();
});

test("a peer that comes back at another process loses its old connection, and is a member once", async (t) => {
  lengthenTimeouts(t, 2000);
  const [watcher, old] = [await greet(serverNo(2), eve), await greet(serverNo(0), bob)];
  await Promise.all([watcher.announce(content), old.announce(content)]);
  await untilSees(watcher, [bob]);
  const back = await greet(serverNo(1), bob);
  await back.announce(content);
  assert.equal((await old.next("error")).code, "replaced");
  assert.deepEqual(await old.closed, { code: 4002, reason: "replaced" });
  // The watcher sees one member before and after the move. This offer reaches its process behind the news of the move.
  await untilSees(back, [eve]);
  await introduce([back, bob], [watcher, eve]);
  await untilSees(watcher, [bob]);
  for (const client of [watcher, back]) client.socket.close();
});

test("a WebTorrent offer and its answer cross processes", async (t) => {
  lengthenTimeouts(t, 2000);
  const [seeder, leecher] = [await track(serverNo(0)), await track(serverNo(1))];
  await seeder.announce(1);
  await leecher.announceUntil(2, 2);
  await seeder.announceUntil(1, 2);
  await leecher.announce(2, { offers: offers(1) });
  const offer = await seeder.next();
  assert.deepEqual(
    [offer.offer, offer.peer_id, offer.offer_id],
    [{ type: "offer", sdp: "o0" }, peerIdNo(2), offerIdNo(0)],
  );
  seeder.send(answerText({ peer_id: peerIdNo(1), to_peer_id: peerIdNo(2) }));
  const answer = await leecher.next();
  assert.deepEqual(
    [answer.answer, answer.peer_id, answer.offer_id],
    [{ type: "answer", sdp: "a" }, peerIdNo(1), offerIdNo(0)],
  );
  for (const client of [seeder, leecher]) client.socket.close();
});

fullTest("the members of a killed process are removed, and the connections at the others stay", async (t) => {
  lengthenTimeouts(t, 2000);
  const doomed = await CliProcess.start("--redis-url", redis.url, "--log-level", "error");
  t.after(() => doomed.kill());
  const [a, b, c] = [await greet(serverNo(0), ann), await greet(serverNo(1), bob), await greet(doomed, eve)];
  const [here, there] = [await track(serverNo(0)), await track(doomed)];
  await Promise.all([a, b, c].map((client) => client.announce(content)));
  await Promise.all([untilSees(a, [bob, eve]), untilSees(b, [ann, eve])]);
  await there.announce(4);
  await here.announceUntil(3, 2);

  await doomed.kill();
  await Promise.all([untilSees(a, [bob]), untilSees(b, [ann]), here.announceUntil(3, 1)]);
  await introduce([a, ann], [b, bob]);
});
