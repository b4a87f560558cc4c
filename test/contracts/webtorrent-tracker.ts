import assert from "node:assert/strict";
import { test } from "node:test";
import { announceText, hashNo, offerIdNo, offers } from "../support/signaling/tracker-texts.ts";
import { TrackerVisitor } from "../support/signaling/tracker-visitor.ts";

/** Opens one more socket at the tracker. */
export type Arrive = () => Promise<TrackerVisitor>;

export interface RunningTracker {
  readonly url: string;
  close(): Promise<void>;
}

/** Runs a test with a new tracker. */
export async function atTracker<Result>(
  start: () => Promise<RunningTracker>,
  play: (arrive: Arrive) => Promise<Result>,
): Promise<Result> {
  const tracker = await start();
  const visitors: TrackerVisitor[] = [];
  try {
    return await play(async () => {
      const visitor = await TrackerVisitor.connect(tracker.url);
      visitors.push(visitor);
      return visitor;
    });
  } finally {
    for (const visitor of visitors) await visitor.leave();
    await tracker.close();
  }
}

/** What WebTorrent's clients require of every tracker. */
export function webTorrentTrackerContract(name: string, start: () => Promise<RunningTracker>): void {
  const scene = (title: string, play: (arrive: Arrive) => Promise<void>) =>
    test(`${name}: ${title}`, () => atTracker(start, play));

  for (const [offerer, member] of [
    ["leecher", "leecher"],
    ["leecher", "seeder"],
    ["seeder", "leecher"],
    ["seeder", "seeder"],
  ])
    scene(`a ${offerer}'s offer reaches a ${member}, and the answer comes back`, async (arrive) => {
      const left = (role: string | undefined) => (role === "seeder" ? 0 : 7);
      const [first, second] = [await arrive(), await arrive()];
      await first.announce(1, { event: "started", left: left(member) });
      await second.offer(2, 1, { event: "started", left: left(offerer) });
      assert.deepEqual(await first.received(), ["offer 0 of 2"]);
      await first.answer(1, 2, 0);
      assert.deepEqual(await second.received(), ["answer 0 of 1"]);
      assert.deepEqual(await first.received(), []);
    });

  scene(
    "the first member gets the offers of later ones, and offers without peers are lost",
    async (arrive) => {
      const [first, second] = [await arrive(), await arrive()];
      await first.offer(1, 5);
      await second.offer(2, 5, { first: 5 });
      assert.deepEqual((await first.received()).length, 1);
      assert.deepEqual(await second.received(), []);
    },
  );

  scene("the offers count, whatever `numwant` says", async (arrive) => {
    const [first, second] = [await arrive(), await arrive()];
    await first.announce(1);
    for (const [nth, numwant] of [0, null, undefined, "x", 50].entries()) {
      await second.offer(2, 1, { first: nth, numwant });
      assert.deepEqual(await first.received(), [`offer ${nth} of 2`], String(numwant));
    }
  });

  scene("each offer goes to another member, and none to its sender", async (arrive) => {
    const members = [await arrive(), await arrive(), await arrive()];
    for (const [nth, member] of members.entries()) await member.announce(nth);
    const offerer = await arrive();
    await offerer.offer(9, 10);
    for (const member of members) assert.equal((await member.received()).length, 1);
    assert.deepEqual(await offerer.received(), []);
  });

  scene(
    "a peer that completes is a seeder, and stays one when later announces leave out what is left",
    async (arrive) => {
      const peer = await arrive();
      assert.equal(await peer.announce(1, { event: "started", left: 7 }), "0 seeders, 1 leechers");
      assert.equal(await peer.announce(1, { event: "completed", left: 0 }), "1 seeders, 0 leechers");
      assert.equal(await peer.announce(1, { left: undefined }), "1 seeders, 0 leechers");
      assert.equal(await peer.announce(1, { left: null }), "1 seeders, 0 leechers");
    },
  );

  scene("a peer that leaves out what is left is a leecher, and a count may be a text", async (arrive) => {
    const peer = await arrive();
    assert.equal(await peer.announce(1, { left: undefined }), "0 seeders, 1 leechers");
    assert.equal(await peer.announce(1, { left: "0", info_hash: hashNo(2) }), "1 seeders, 0 leechers");
    assert.equal(await peer.announce(1, { left: "7", info_hash: hashNo(3) }), "0 seeders, 1 leechers");
  });

  scene(
    "who stops is offered nothing, and is back with its next announce on the same socket",
    async (arrive) => {
      const [peer, other] = [await arrive(), await arrive()];
      await peer.announce(1);
      assert.equal(await peer.announce(1, { event: "stopped" }), "0 seeders, 0 leechers");
      await other.offer(2, 1);
      assert.deepEqual(await peer.received(), []);
      assert.equal(await peer.announce(1), "0 seeders, 2 leechers");
      await other.offer(2, 1, { first: 1 });
      assert.deepEqual(await peer.received(), ["offer 1 of 2"]);
    },
  );

  scene("a peer that stops without having been a member gets the counts", async (arrive) => {
    const [peer, other] = [await arrive(), await arrive()];
    assert.equal(await other.announce(2, { event: "stopped" }), "0 seeders, 0 leechers");
    await peer.announce(1);
    assert.equal(await other.announce(2, { event: "stopped" }), "0 seeders, 1 leechers");
  });

  scene("a page that starts thirty torrents at once has all of its offers answered", async (arrive) => {
    const [page, other] = [await arrive(), await arrive()];
    const torrents = Array.from({ length: 30 }, (_, n) => ({ info_hash: hashNo(n) }));
    for (const torrent of torrents) await other.announce(2, torrent);
    for (const [n, torrent] of torrents.entries())
      for (let nth = 0; nth < 5; nth++) await page.offer(1, 1, { first: n * 5 + nth, ...torrent });
    assert.equal((await other.received()).length, 150);
    for (const [n, torrent] of torrents.entries())
      for (let nth = 0; nth < 5; nth++) await other.answer(2, 1, n * 5 + nth, torrent);
    assert.equal((await page.received()).length, 150);
  });

  scene("announces that come all at once are each answered, with their own info hash", async (arrive) => {
    const peer = await arrive();
    const hashes = Array.from({ length: 50 }, (_, n) => hashNo(n));
    for (const info_hash of hashes) peer.socket.send(announceText({ info_hash, left: 1 }));
    const answered: unknown[] = [];
    for (const _ of hashes) answered.push(JSON.parse(await peer.nextText()).info_hash);
    assert.deepEqual(answered, hashes);
  });

  scene("a page with a socket for each torrent, one peer id on all, is found on each", async (arrive) => {
    const [one, two, other] = [await arrive(), await arrive(), await arrive()];
    await one.announce(1, { info_hash: hashNo(1) });
    await two.announce(1, { info_hash: hashNo(2) });
    await other.offer(2, 1, { info_hash: hashNo(1) });
    await other.offer(2, 1, { info_hash: hashNo(2), first: 1 });
    assert.deepEqual(await one.received(), ["offer 0 of 2"]);
    assert.deepEqual(await two.received(), ["offer 1 of 2"]);
  });

  scene("a page that names one tracker by two URLs is one member, and keeps both sockets", async (arrive) => {
    const [one, two, other] = [await arrive(), await arrive(), await arrive()];
    for (const socket of [one, two, one, two])
      assert.equal(await socket.announce(1), "0 seeders, 1 leechers");
    await other.offer(2, 3);
    assert.deepEqual([...(await one.received()), ...(await two.received())].length, 1);
  });

  scene("several clients on one socket find each other", async (arrive) => {
    const tab = await arrive();
    await tab.announce(1, { left: 0 });
    await tab.offer(2, 1, { left: 0 });
    assert.deepEqual(await tab.received(), ["offer 0 of 2"]);
    await tab.answer(1, 2, 0);
    assert.deepEqual(await tab.received(), ["answer 0 of 1"]);
  });

  scene("a socket on which clients come and go takes any number of them", async (arrive) => {
    const page = await arrive();
    for (let peer = 0; peer < 40; peer++) {
      assert.equal(await page.announce(peer), "0 seeders, 1 leechers");
      await page.announce(peer, { event: "stopped" });
    }
  });

  scene("the contents of offers are not checked", async (arrive) => {
    const [first, second] = [await arrive(), await arrive()];
    await first.announce(1);
    await second.announce(2, { offers: [{ offer: "v=0", offer_id: offerIdNo(0) }] });
    assert.deepEqual(await first.received(), ["offer 0 of 2"]);
    await first.answer(1, 2, 0, { answer: "v=0" });
    assert.deepEqual(await second.received(), ["answer 0 of 1"]);
  });

  scene("an event is none, or one of the protocol's", async (arrive) => {
    const peer = await arrive();
    for (const event of [undefined, null, "", "empty", "update", "paused", "started"])
      assert.equal(await peer.announce(1, { event }), "0 seeders, 1 leechers", String(event));
    assert.equal(await peer.announce(1, { event: "dance" }), "refused");
    assert.equal(await peer.announce(1, { offers: offers(1) }), "0 seeders, 1 leechers");
  });

  scene(
    "a scrape is answered with the swarms that it names, and with none when it names none",
    async (arrive) => {
      const peer = await arrive();
      await peer.announce(1);
      const [here, none] = [
        { complete: 0, incomplete: 1, downloaded: 0 },
        { complete: 0, incomplete: 0, downloaded: 0 },
      ];
      assert.deepEqual(await peer.scrape(hashNo(1)), { [hashNo(1)]: here });
      assert.deepEqual(await peer.scrape([hashNo(1), hashNo(2)]), { [hashNo(1)]: here, [hashNo(2)]: none });
      assert.deepEqual(await peer.scrape([]), {});
    },
  );
}
