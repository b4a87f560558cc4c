import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { casesOf } from "#test/support/full.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { packager, rightHashes, segmentBytes } from "#test/support/signaling/live-stage.ts";
import { titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const VIEWERS = 4;
const SEGMENTS = 8;
const FAULTY_ADDRESSES = 8;

/** Ordinary viewers play a live stream whose segments are written in place. Returns what they get for each. */
async function play(
  t: TestContext,
  { isMapped, isSigned, seed }: { isMapped: boolean; isSigned: boolean; seed: number },
) {
  const site = await packager(t, ({ pathname, searchParams }, response) => {
    // These take their slots and never give them back.
    if (pathname.includes("stuck")) return true;
    return searchParams.get("token")?.startsWith("forged") && response.writeHead(403).end();
  });
  const { originMap } = site.sources.mapped;
  const { post, clock, service } = await titleStage(t, isMapped ? [] : [site.cdn], {
    ...(isMapped && { originMap }),
    manifestMaxQueuedFetches: 64,
    // A viewer who waited for a stuck fetch must not be saved by its timeout.
    manifestSilenceMs: 120_000,
  });
  const report = (files: string[], peerBytes: number) => [
    { folder: site.base, files, originBytes: 0, peerBytes },
  ];
  const random = seededRandom(seed);
  const pick = <Item>(...items: Item[]) => items[random.below(items.length)] as Item;
  const own = () => (isSigned ? pick("?token=faulty", "?token=forged") : "");
  const send = (names: string[], more = {}) =>
    post(
      names.map((name) => `/live/${name}`),
      {
        address: `faulty ${random.below(FAULTY_ADDRESSES)}`,
        playlist: `/live/index.m3u8${own()}`,
        viewer: pick("0", "1", `x${random.below(1000)}`),
        live: random.next() < 0.5,
        ...more,
      },
    );
  const follow = { track: `${site.base}*.ts`, group: "video" };
  site.write("stuck.ts");
  const faults: ((n: number) => unknown)[] = [
    // Before it exists, while it grows, or when it is complete. A live one would be waited for.
    async (n) => {
      for (let k = 0; k < 6; k++)
        await send([`${n}.ts${own()}`], { live: false, loaded: report([`${n}.ts`], 0) });
    },
    (n) => {
      for (let k = 0; k < 6; k++) void send([`${n}.ts${own()}`], { live: true, follow });
    },
    (n) => {
      // A playlist that never comes.
      if (n === 0) return;
      for (let k = 0; k < 20; k++)
        void send([`${n}.ts`], { live: true, playlist: `/live/stuck.m3u8?k=${k}` });
    },
    (n) =>
      send([`${n}.ts`], {
        live: false,
        check: { url: `${site.base}${Math.max(0, n - 1)}.ts`, root: "other" },
      }),
    (n) => {
      // The service reserves slots for a playlist once it has read that.
      for (let k = 0; k < (n > 0 ? 200 : 0); k++)
        void send([`stuck.ts?k=${random.next()}`], { loaded: report([], 20_000) });
    },
    (n) => {
      for (let k = 0; k < 50; k++)
        void send([`${n}.ts?token=forged${k}`], { live: false, loaded: report([], 20_000) });
    },
    async () => {
      // Downloads that save nothing, under viewer ids of its own.
      for (let k = 0; k < 12; k++) {
        const name = `0.ts?k=${random.next()}`;
        await send([], { viewer: `a${k}`, loaded: report([name], 0) });
        void send([name], { viewer: `b${k}`, live: false });
        await new Promise(setImmediate);
      }
    },
    async () => {
      for (let k = 0; k < 8; k++)
        await send([], {
          loaded: report(
            Array.from({ length: 1024 }, () => `${random.next()}`),
            2 ** 40,
          ),
        });
    },
    (n) => send([`${n}.ts?${"a=1&".repeat(1900)}`]),
  ];
  /** The segment's number and the fault's index, of each so far. */
  const history: string[] = [];
  /** Time passes only while the service waits for a file. */
  const until = (isDone: () => unknown) =>
    waitFor(() => isDone() || void (clock.nextInMs <= 50 && clock.pass(50))).catch(() =>
      assert.fail(`Stuck: ${JSON.stringify({ history, nextTimerInMs: clock.nextInMs, ...service.load() })}`),
    );
  const misbehave = async (n: number) => {
    let isDone = false;
    const fault = pick(...faults);
    history.push(`${n}:${faults.indexOf(fault)}`);
    void Promise.resolve(fault(n)).then(() => (isDone = true));
    // Its own requests may be stuck behind each other.
    await until(() => isDone || service.load().fetchesWaiting + service.load().readsWaiting > 0);
  };
  const got: unknown[] = [];
  for (let n = 0; n < SEGMENTS; n++) {
    const name = `${n}.ts`;
    await misbehave(n);
    site.write(name, segmentBytes(name).subarray(0, 2000));
    await misbehave(n);
    site.publish(name);
    await misbehave(n);
    await post([], { viewer: "first", address: "first", live: true, loaded: report([name], 0) });
    for (let viewer = 0; viewer < VIEWERS; viewer++) {
      const signature = isSigned ? `?token=${viewer}` : "";
      let listed: unknown;
      void post([`/live/${name}${signature}`], {
        playlist: `/live/index.m3u8${signature}`,
        follow,
        viewer: `${viewer}`,
        address: `${viewer}`,
        live: true,
        loaded: report([], n > 0 ? 5000 : 0),
      }).then((list) => {
        listed = typeof list === "string" ? list : Object.values(list);
      });
      await until(() => listed);
      got.push(listed);
    }
    clock.pass(2000);
  }
  await service.stop();
  return got;
}

const RIGHT_LISTS = Array.from({ length: SEGMENTS * VIEWERS }, (_, at) =>
  Object.values(rightHashes(`${Math.floor(at / VIEWERS)}.ts`)),
);

for (const [isMapped, isSigned] of casesOf([
  [false, true],
  [false, false],
  [true, true],
  [true, false],
] as const))
  for (const seed of seedsOf({ full: 3 }))
    test(`viewers get the right lists beside a faulty client with many addresses: ${isMapped ? "mapped" : "downloaded"}, ${isSigned ? "signed" : "plain"}, seed ${seed}`, async (t) => {
      assert.deepEqual(await play(t, { isMapped, isSigned, seed }), RIGHT_LISTS);
    });
