import assert from "node:assert/strict";
import { test } from "node:test";
import { startSignalingServer } from "#signaling/index.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { type Arrive, atTracker, webTorrentTrackerContract } from "../../contracts/webtorrent-tracker.ts";
import { hashNo, offerIdNo } from "../../support/signaling/tracker-texts.ts";
import { startBittorrentTracker } from "../../support/third-party/bittorrent-tracker.ts";

const rivulet = async () => {
  const server = await startSignalingServer({ port: 0 }, { logger: SILENT_LOGGER });
  return { url: `${server.url}/announce`, close: () => server.close() };
};
const theirTracker = async () => {
  const { port, close } = await startBittorrentTracker();
  return { url: `ws://127.0.0.1:${port}/announce`, close };
};

webTorrentTrackerContract("bittorrent-tracker", theirTracker);

/** Differences that are meant: contributing/protocol/webtorrent.md lists them. */
const differs = (
  title: string,
  play: (arrive: Arrive) => Promise<unknown>,
  { ours, theirs }: { readonly ours: unknown; readonly theirs: unknown },
) =>
  test(title, async () => {
    assert.deepEqual(await atTracker(rivulet, play), ours);
    assert.deepEqual(await atTracker(theirTracker, play), theirs);
  });

differs(
  "a peer that comes back on a new socket is found there at once, and after the dead socket is closed",
  async (arrive) => {
    const [dead, back, other] = [await arrive(), await arrive(), await arrive()];
    await dead.announce(1);
    await back.announce(1);
    await other.offer(2, 1);
    const atOnce = await back.received();
    await dead.leave();
    await other.offer(2, 1, { first: 1 });
    return [atOnce, await back.received()];
  },
  { ours: [["offer 0 of 2"], ["offer 1 of 2"]], theirs: [[], []] },
);

differs(
  "when a page closes its socket, all clients that shared it are removed",
  async (arrive) => {
    const [page, other] = [await arrive(), await arrive()];
    for (const peer of [1, 2, 3]) await page.announce(peer);
    await page.leave();
    return other.announce(4);
  },
  { ours: "0 seeders, 1 leechers", theirs: "0 seeders, 3 leechers" },
);

differs(
  "the offers of a client that leaves are dropped",
  async (arrive) => {
    const [stayer, leaver] = [await arrive(), await arrive()];
    await stayer.announce(1);
    await leaver.announce(2);
    await leaver.offer(2, 1, { event: "stopped" });
    return stayer.received();
  },
  { ours: [], theirs: ["offer 0 of 2"] },
);

differs(
  "a client that got no offer cannot answer one, and does not join by trying",
  async (arrive) => {
    const [offerer, stranger] = [await arrive(), await arrive()];
    await offerer.announce(2);
    await stranger.answer(1, 2, 0);
    return [await offerer.received(), await offerer.announce(2)];
  },
  { ours: [[], "0 seeders, 1 leechers"], theirs: [["answer 0 of 1"], "0 seeders, 2 leechers"] },
);

differs(
  "a client that does not know yet what is left is no seeder, nor is one that has something left again",
  async (arrive) => {
    const peer = await arrive();
    const unsure = await peer.announce(1, { left: null });
    await peer.announce(1, { left: 0 });
    return [unsure, await peer.announce(1, { left: 7 })];
  },
  {
    ours: ["0 seeders, 1 leechers", "0 seeders, 1 leechers"],
    theirs: ["1 seeders, 0 leechers", "1 seeders, 0 leechers"],
  },
);

differs(
  "of one announce's offers ten are handed on",
  async (arrive) => {
    const members = [];
    for (let peer = 0; peer < 20; peer++) {
      const member = await arrive();
      await member.announce(peer);
      members.push(member);
    }
    await (await arrive()).offer(30, 20);
    let heard = 0;
    for (const member of members) heard += (await member.received()).length;
    return heard;
  },
  { ours: 10, theirs: 20 },
);

differs(
  "an offer's id is twenty bytes, as all others are",
  async (arrive) => {
    const [first, second] = [await arrive(), await arrive()];
    await first.announce(1);
    const offer = { offer: { type: "offer", sdp: "o" }, offer_id: `${offerIdNo(0)}0` };
    return second.announce(2, { offers: [offer] });
  },
  { ours: "refused", theirs: "0 seeders, 2 leechers" },
);

differs(
  "a scrape that names nothing gets no swarms, and `downloaded` counts peers that completed here",
  async (arrive) => {
    const peer = await arrive();
    await peer.announce(1, { left: 0 });
    return [await peer.scrape(undefined), await peer.scrape(hashNo(1))];
  },
  {
    ours: ["refused", { [hashNo(1)]: { complete: 1, incomplete: 0, downloaded: 0 } }],
    theirs: [
      { [hashNo(1)]: { complete: 1, incomplete: 0, downloaded: 1 } },
      { [hashNo(1)]: { complete: 1, incomplete: 0, downloaded: 1 } },
    ],
  },
);
