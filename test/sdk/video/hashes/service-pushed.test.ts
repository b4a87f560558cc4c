import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { formatSegmentList, parseSegmentList } from "#sdk/content/segment-list.ts";
import type { SegmentsMessage } from "#sdk/protocol/signaling/index.ts";
import { bytesOf, resourceOf } from "#test/support/client/sample.ts";
import { bytesIn } from "#test/support/client/site.ts";
import {
  openStreamSite,
  SEGMENT_BYTES,
  type TestSegment,
  tracker,
} from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const EVENT = "/event/index.m3u8";
/** As in an audience of millions: this page is never the one to request a segment. */
const IN_A_CROWD = { oneIn: 0xffff };

type Site = Awaited<ReturnType<typeof openStream>>;
type Kind = "segments" | "LL-HLS parts" | "byte ranges";
const KINDS: Record<Kind, (site: Site) => TestSegment[]> = {
  segments: ({ film }) => film("/event", 12),
  "LL-HLS parts": ({ film }) =>
    film("/event", 12, (n) => `seg${9 + Math.floor(n / 5)}.${(n % 5) + 7}.m4s`).map((one) => ({
      ...one,
      partMs: 500,
    })),
  "byte ranges": ({ film, origin }) => {
    const all = film("/event", 12);
    origin.files.set("/event/all.ts", Buffer.concat(all.map(({ bytes }) => bytes)));
    return all.map(({ bytes }, n) => ({ path: "/event/all.ts", bytes, offset: n * SEGMENT_BYTES }));
  },
};

/** Ann and Bob have played four segments of a live stream, and Bob has been pushed the fifth. */
async function event(t: TestContext, { isPinned = false, kind = "segments" as Kind } = {}) {
  const site = await openStream(t, (url) => ({
    origins: [],
    originMap: [`${url}/event/=${url}/event/`],
  }));
  const segments = KINDS[kind](site).map((segment) => ({ ...segment, live: true }));
  const lines = segments.map(({ path, offset, partMs }) =>
    partMs
      ? `#EXT-X-PART:DURATION=0.5,URI="${path}"\n`
      : `#EXTINF:2,\n${offset === undefined ? "" : `#EXT-X-BYTERANGE:${SEGMENT_BYTES}@${offset}\n`}${path}\n`,
  );
  site.origin.files.set(EVENT, Buffer.from(mediaPlaylist(["/event/before.ts"]) + lines.join("")));
  const { x } = await (await fetch(httpUrl(site.server, "/manifest-key"))).json();
  const options: Partial<RivuletOptions> = isPinned ? { manifestKey: x } : {};
  const socket = {
    pushed: [] as string[],
    /** The `stop` of each message. */
    follows: [] as (boolean | undefined)[],
    welcomeAgain() {},
    edit: (message: SegmentsMessage): SegmentsMessage | undefined => message,
  };
  const watched: typeof tracker = (given) =>
    tracker({
      ...given,
      onManifestService(info, follow) {
        socket.welcomeAgain = () =>
          given.onManifestService?.(info, (ticket, stop) => {
            socket.follows.push(stop);
            follow(ticket, stop);
          });
        socket.welcomeAgain();
      },
      onSegments(message) {
        const edited = socket.edit(message);
        if (edited) given.onSegments?.(edited);
        socket.pushed.push(message.list);
      },
    });
  const [ann, bob] = [site.viewer(), site.viewer(options, { tracker: watched })];
  const one = (n: number) => segments.slice(n, n + 1);
  await ann.load(EVENT, one(0));
  await bob.follow(EVENT, one(0));
  await waitFor(() => ann.rivulet.stats.peers.length > 0);
  /** Ann's player is the first to need it, and has little time. */
  const lead = async (n: number) => {
    await ann.play(EVENT, one(n), 1500);
    const { path = "", offset } = segments[n] ?? {};
    const entry = `${path}",${offset === undefined ? "" : `"offset":${offset},`}`;
    await waitFor(() => socket.pushed.some((list) => list.includes(entry)));
  };
  for (const n of [1, 2, 3]) {
    await ann.load(EVENT, one(n));
    await bob.play(EVENT, one(n));
  }
  /** How many requests Bob makes for a segment, and whether he gets it from Ann. */
  const cost = async (play: () => Promise<unknown>) => {
    const before = [bob.serviceRequests().length, bob.rivulet.stats.peerBytes] as const;
    await play();
    return {
      requests: bob.serviceRequests().length - before[0],
      isShared: bob.rivulet.stats.peerBytes - before[1] >= SEGMENT_BYTES,
    };
  };
  return { ann, bob, one, lead, cost, socket, segments, playlistUrl: site.origin.url + EVENT };
}

for (const isPinned of casesOf([true, false]))
  test(`a live viewer shares by pushed lists, without a request${isPinned ? ", with manifestKey" : ""}`, async (t) => {
    const { bob, one, lead, cost, socket } = await event(t, { isPinned });
    socket.edit = (message) => ({ ...message, ...IN_A_CROWD });
    for (const n of [4, 5, 6])
      assert.deepEqual(await cost(() => lead(n).then(() => bob.play(EVENT, one(n)))), {
        requests: 0,
        isShared: true,
      });
    assert.deepEqual(bob.of("problem"), []);
  });

for (const kind of casesOf(["LL-HLS parts", "byte ranges"] as const))
  test(`${kind} are shared by pushed lists too, which a viewer in a crowd waits for`, async (t) => {
    const { bob, one, lead, cost, socket } = await event(t, { kind });
    socket.edit = (message) => ({ ...message, ...IN_A_CROWD });
    assert.deepEqual(await cost(() => lead(4).then(() => bob.play(EVENT, one(4)))), {
      requests: 0,
      isShared: true,
    });
    for (const n of [5, 6, 7, 8])
      assert.equal((await cost(() => Promise.all([bob.play(EVENT, one(n)), lead(n)]))).requests, 0);
  });

test("after a wrong list, a viewer shares again once a later segment matches", async (t) => {
  const { bob, one, lead, cost, socket, playlistUrl } = await event(t);
  const wrong = await resourceOf("", bytesOf(SEGMENT_BYTES, 1));
  socket.edit = (message) => {
    const segments = parseSegmentList(message.list).segments.map(({ url }) => ({ ...wrong, url }));
    return { ...message, list: formatSegmentList({ isLive: true, segments }) };
  };
  await lead(4);
  socket.edit = (message) => message;
  const [{ path, bytes } = assert.fail()] = one(4);
  const playback = { dueInMs: 1500, live: true, playlist: playlistUrl };
  assert.deepEqual(await bytesIn(await bob.rivulet.fetch(path, { playback })), bytes);
  const shared = [];
  for (const n of [5, 6, 7])
    shared.push((await cost(() => lead(n).then(() => bob.play(EVENT, one(n))))).isShared);
  assert.deepEqual(
    [shared, bob.of("problem").map(({ code }) => code)],
    [[false, true, true], ["segments-differ"]],
  );
});

test("a pushed list that is not signed with manifestKey is not used", async (t) => {
  const { bob, one, lead, cost, socket } = await event(t, { isPinned: true });
  socket.edit = (message) => ({ ...message, list: `${message.list} ` });
  assert.deepEqual(await cost(() => lead(4).then(() => bob.play(EVENT, one(4)))), {
    requests: 1,
    isShared: true,
  });
});

fullTest(
  "in a crowd a viewer waits for the list of a new segment, but requests that of an older one",
  async (t) => {
    const { bob, one, lead, cost, socket } = await event(t);
    socket.edit = (message) => ({ ...message, ...IN_A_CROWD });
    await lead(4);
    await bob.play(EVENT, one(4));
    assert.equal((await cost(() => Promise.all([bob.play(EVENT, one(5)), lead(5)]))).requests, 0);
    const waiting = () => Promise.all([bob.play(EVENT, one(8)), lead(7).then(() => lead(8))]);
    assert.equal((await cost(waiting)).requests, 0, "after the list of an earlier segment");
    await lead(9);
    assert.ok((await cost(() => bob.play(EVENT, one(6), 1500))).requests > 0);
  },
);

fullTest(
  "a viewer whose lists stop coming loads from the origin, and soon requests them again",
  async (t) => {
    const { bob, one, lead, cost, socket } = await event(t);
    socket.edit = (message) => ({ ...message, ...IN_A_CROWD });
    await lead(4);
    await bob.play(EVENT, one(4));
    socket.edit = () => undefined;
    const shared = [];
    for (let n = 5; n < 12; n++)
      shared.push(
        (await cost(() => lead(n).then(() => bob.play(EVENT, one(n), n < 11 ? 1000 : 60_000)))).isShared,
      );
    assert.deepEqual([shared[0], shared.at(-1)], [false, true]);
  },
);

test("a viewer shows its ticket again on a new connection, and withdraws it when the stream ends", async (t) => {
  const { bob, one, socket } = await event(t);
  socket.follows.length = 0;
  socket.welcomeAgain();
  assert.deepEqual(socket.follows, [undefined]);
  await bob.load(
    EVENT,
    one(4).map((segment) => ({ ...segment, windowMs: 100 })),
  );
  await waitFor(() => socket.follows.includes(true));
});
