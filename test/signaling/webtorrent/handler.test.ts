import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, second } from "@rivulet/sdk/protocol";
import { summarize } from "../../support/signaling/stage.ts";
import { TrackerStage, trackerMessage } from "../../support/signaling/tracker-stage.ts";
import { answerText, hashNo, offers, peerIdNo, scrapeText } from "../../support/signaling/tracker-texts.ts";

test("an announce gets the counts of its swarm and when to come again", () => {
  const stage = new TrackerStage({ webTorrentIntervalMs: 90 * second });
  stage.peer(1, { left: 0 });
  stage.peer(2);
  const [reply, ...others] = stage.announce(stage.connect(), 3);
  assert.deepEqual(trackerMessage(reply), {
    action: "announce",
    info_hash: hashNo(1),
    complete: 1,
    incomplete: 2,
    interval: 90,
  });
  assert.deepEqual(others, []);
});

test("a member that stops gets the counts without itself, and no more offers", () => {
  const stage = new TrackerStage();
  const leaver = stage.peer(2);
  const stayer = stage.peer(1);
  const [reply] = stage.announce(leaver, 2, { event: "stopped", offers: offers(5) });
  assert.deepEqual([reply?.to, trackerMessage(reply).incomplete], [leaver, 1]);
  assert.deepEqual(summarize(stage.offer(stayer, 1, 5)), ["2 reply"]);
  stage.announce(stayer, 1, { event: "stopped" });
  assert.deepEqual([stage.webTorrent.swarms.size, stage.webTorrent.swarms.members], [0, 0]);
});

test("a client that has not announced for two and a half intervals is no longer a member, while its socket stays open", () => {
  const stage = new TrackerStage({ webTorrentIntervalMs: 200 * second });
  stage.peer(1);
  const stayer = stage.peer(2);
  stage.now += 400 * second;
  stage.announce(stayer, 2);
  stage.now += 99 * second;
  stage.service.sweep(stage.now);
  assert.equal(stage.webTorrent.swarms.members, 2);
  // It is looked for twice an interval.
  stage.now += 101 * second;
  assert.deepEqual(summarize(stage.service.sweep(stage.now)), []);
  assert.equal(stage.webTorrent.swarms.members, 1);
});

test("a client that announces every five minutes, whatever interval it is given, stays a member", () => {
  const stage = new TrackerStage({ webTorrentIntervalMs: 10 * second });
  const slow = stage.peer(1, { left: 0 });
  for (const end = 20 * minute; stage.now < end; stage.now += second) {
    if (stage.now % (5 * minute) === 2 * second) stage.announce(slow, 1, { left: 0 });
    stage.sweep();
    assert.equal(stage.webTorrent.swarms.members, 1, `at ${stage.now / second} s`);
  }
});

test("a client cannot stop another client's peer", () => {
  const stage = new TrackerStage();
  stage.peer(1);
  const mallory = stage.peer(2);
  assert.deepEqual(summarize(stage.announce(mallory, 1, { event: "stopped" })), ["2 reply"]);
  assert.deepEqual(summarize(stage.announce(stage.connect(), 1, { event: "stopped" })), ["3 reply"]);
  assert.equal(stage.webTorrent.swarms.members, 2);
});

test("a reconnect from the same address takes the dead connection's place immediately", () => {
  const stage = new TrackerStage();
  const other = stage.peer(2);
  const dead = stage.peer(1);
  const alive = stage.connect({ address: "192.0.2.1" });
  assert.deepEqual(summarize(stage.announce(alive, 1)), ["3 reply"]);
  assert.deepEqual(
    stage
      .offer(other, 2, 5)
      .slice(1)
      .map(({ to }) => to),
    [alive],
  );
  stage.disconnect(dead);
  assert.equal(stage.webTorrent.swarms.members, 2);
});

test("the same id from another address is a member of its own and takes nothing", () => {
  const stage = new TrackerStage();
  const owner = stage.peer(1);
  const mallory = stage.connect({ address: "198.51.100.1" });
  assert.deepEqual(summarize(stage.announce(mallory, 1)), ["2 reply"]);
  const other = stage.connect({ address: "198.51.100.2" });
  const receivers = stage
    .offer(other, 2, 5)
    .slice(1)
    .map(({ to }) => to);
  assert.deepEqual(new Set(receivers), new Set([owner, mallory]));
  assert.deepEqual(summarize(stage.announce(owner, 1, { event: "stopped" })), ["1 reply"]);
  assert.equal(stage.webTorrent.swarms.members, 2);
});

test("a seeder is counted as one when it says so or completes, and a completion counts once", () => {
  const stage = new TrackerStage();
  const connection = stage.peer(1);
  const counts = () => {
    const files = Object(trackerMessage(stage.text(connection, scrapeText(hashNo(1)))[0]).files);
    const { complete, incomplete, downloaded } = files[hashNo(1)];
    return [complete, incomplete, downloaded];
  };
  assert.deepEqual(counts(), [0, 1, 0]);
  stage.announce(connection, 1, { event: "completed", left: 0 });
  stage.announce(connection, 1, { event: "completed", left: 0 });
  assert.deepEqual(counts(), [1, 0, 1]);
  stage.announce(connection, 1, { left: 7 });
  assert.deepEqual(counts(), [0, 1, 1]);
  stage.peer(2, { event: "completed", left: 0 });
  assert.deepEqual(counts(), [1, 1, 1], "who came complete has downloaded nothing here");
});

test("a scrape gets the swarms that it names, and zeros for unknown ones", () => {
  const stage = new TrackerStage();
  const connection = stage.peer(1, { left: 0 });
  assert.deepEqual(trackerMessage(stage.text(connection, scrapeText([hashNo(1), hashNo(2)]))[0]), {
    action: "scrape",
    files: {
      [hashNo(1)]: { complete: 1, incomplete: 0, downloaded: 0 },
      [hashNo(2)]: { complete: 0, incomplete: 0, downloaded: 0 },
    },
    flags: { min_request_interval: 120 },
  });
  assert.equal(stage.webTorrent.swarms.size, 1);
});

test("two peers on one connection are two members, and go with it", () => {
  const stage = new TrackerStage();
  const both = stage.peer(1);
  stage.announce(both, 2);
  stage.announce(both, 2, { info_hash: hashNo(2) });
  assert.deepEqual([stage.webTorrent.swarms.size, stage.webTorrent.swarms.members], [2, 3]);
  assert.deepEqual(summarize(stage.offer(both, 1)), ["1 reply", "1 offer"]);
  stage.disconnect(both);
  const { swarms, identities } = stage.webTorrent;
  assert.deepEqual([swarms.size, swarms.members, identities.size], [0, 0, 0]);
});

test("steps of introductions and announces are counted", () => {
  const stage = new TrackerStage();
  const receiver = stage.peer(2);
  stage.offer(stage.connect(), 1, 3);
  stage.text(receiver, answerText());
  const { announces, introductions, messagesReceived } = stage.counts.webtorrent;
  assert.deepEqual([announces, messagesReceived], [2, 3]);
  assert.deepEqual([introductions.offer, introductions.answer], [1, 1]);
});

test("a client that announces no more is removed from the swarms in which it was silent, and its socket stays open", () => {
  const stage = new TrackerStage({ webTorrentIntervalMs: 200 * second });
  const page = stage.peer(1);
  stage.announce(page, 2);
  stage.announce(page, 2, { info_hash: hashNo(2) });
  for (stage.now = 0; stage.now <= 500 * second; stage.now += 100 * second) {
    stage.announce(page, 2);
    assert.deepEqual(stage.sweep(), []);
    assert.equal(stage.webTorrent.swarms.members, 3);
  }
  stage.now += 100 * second;
  stage.announce(page, 2);
  stage.sweep();
  const { swarms } = stage.webTorrent;
  assert.deepEqual([swarms.size, swarms.members, swarms.get(hashNo(1))?.incomplete], [1, 1, 1]);
  assert.deepEqual(summarize(stage.announce(page, 1)), ["1 reply"]);
  assert.equal(swarms.members, 2);
});

test("a page with one peer id on two sockets is one member of each swarm, where it announced last", () => {
  const stage = new TrackerStage();
  const [one, two] = [stage.peer(1), stage.connect({ address: "192.0.2.1" })];
  stage.announce(one, 1, { info_hash: hashNo(2) });
  assert.deepEqual(summarize(stage.announce(two, 1)), ["2 reply"]);
  assert.equal(stage.webTorrent.swarms.members, 2);
  const other = stage.peer(3);
  const receivers = (n: number) => stage.offer(other, 3, 5, { info_hash: hashNo(n) }).slice(1);
  assert.deepEqual(
    [1, 2].map((n) => receivers(n).map(({ to }) => to)),
    [[two], [one]],
  );
  stage.announce(one, 1);
  assert.deepEqual(
    receivers(1).map(({ to }) => to),
    [one],
  );
  stage.disconnect(two);
  assert.deepEqual(
    receivers(1).map(({ to }) => to),
    [one],
  );
});

test("of very many peer ids on a connection the one that was silent for longest gives way", () => {
  const stage = new TrackerStage();
  const page = stage.connect();
  const announce = (n: number) => {
    stage.now += second;
    return summarize(stage.announce(page, n));
  };
  for (let n = 0; n < 32; n++) announce(n);
  announce(0);
  assert.deepEqual(announce(32), ["1 reply"]);
  const { swarms, identities } = stage.webTorrent;
  assert.deepEqual([swarms.members, identities.size], [32, 32]);
  const there = (n: number) => identities.on(page, peerIdNo(n)) !== undefined;
  assert.deepEqual([0, 1, 2, 32].map(there), [true, false, true, true]);
});

test("the swarms of all peer ids on a connection count together", () => {
  const stage = new TrackerStage({ maxRoomsPerPeer: 2 });
  const shared = stage.peer(1);
  stage.announce(shared, 2);
  assert.deepEqual(summarize(stage.announce(shared, 3)), ["1 failure: too-many-rooms"]);
  assert.deepEqual(summarize(stage.announce(shared, 2)), ["1 reply"]);
});
