import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { sampleOf } from "#test/support/signaling/figures.ts";
import { packager, rightHashes, segmentBytes } from "#test/support/signaling/live-stage.ts";
import { cdn, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const VIEWERS = 4;
const SEGMENTS = 8;
const SEEDS = 6;
const FAULTY = "203.0.113.9";

/** Ordinary viewers play a live stream whose segments are written in place. Returns what they get for each. */
async function play(
  t: TestContext,
  { isMapped, isSigned, seed }: { isMapped: boolean; isSigned: boolean; seed?: number },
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
  const random = seededRandom(seed ?? 0);
  const pick = <Item>(...items: Item[]) => items[random.below(items.length)] as Item;
  const send = (names: string[], more = {}) =>
    post(
      names.map((name) => `/live/${name}`),
      {
        address: FAULTY,
        viewer: pick("0", "1", `x${random.below(1000)}`),
        live: random.next() < 0.5,
        ...more,
      },
    );
  const own = () => (isSigned ? pick("?token=faulty", "?token=forged") : "");
  site.write("stuck.ts");
  const faults: ((n: number) => unknown)[] = [
    // Before it exists, while it grows, or when it is complete. A live one would be waited for.
    (n) => send([`${n}.ts${own()}`], { live: false, loaded: report([`${n}.ts`], 0) }),
    (n) => void send([`${n}.ts${own()}`], { live: true }),
    (n) =>
      send([`${n}.ts`], {
        live: false,
        check: { url: `${site.base}${Math.max(0, n - 1)}.ts`, root: "other" },
      }),
    () => {
      for (let k = 0; k < 200; k++)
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
  /** Time passes only while the service waits for a file. */
  const until = (isDone: () => unknown) =>
    waitFor(() => isDone() || void (clock.nextInMs <= 50 && clock.pass(50)));
  const misbehave = async (n: number) => {
    if (seed === undefined) return;
    let isDone = false;
    void Promise.resolve(pick(...faults)(n)).then(() => (isDone = true));
    // Its own requests may be stuck behind each other.
    await until(() => isDone || service.load().fetchesWaiting > 0);
  };
  const got: unknown[] = [];
  for (let n = 0; n < SEGMENTS; n++) {
    const name = `${n}.ts`;
    await misbehave(n);
    site.write(name, { bytes: segmentBytes(name).subarray(0, 2000), ageMs: 0 });
    await misbehave(n);
    site.write(name, { ageMs: 0 });
    await misbehave(n);
    await post([], { viewer: "first", address: "first", live: true, loaded: report([name], 0) });
    for (let viewer = 0; viewer < VIEWERS; viewer++) {
      const url = `/live/${name}${isSigned ? `?token=${viewer}` : ""}`;
      let listed: unknown;
      void post([url], {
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

for (const isMapped of [true, false])
  for (const isSigned of [false, true])
    test(`viewers get the same lists beside a faulty client as without: ${isMapped ? "mapped" : "downloaded"}, ${isSigned ? "signed" : "plain"}`, async (t) => {
      const calm = await play(t, { isMapped, isSigned });
      const right = Array.from({ length: SEGMENTS * VIEWERS }, (_, at) =>
        Object.values(rightHashes(`${Math.floor(at / VIEWERS)}.ts`)),
      );
      assert.deepEqual(calm, right);
      for (let seed = 1; seed <= SEEDS; seed++)
        assert.deepEqual(await play(t, { isMapped, isSigned, seed }), calm, `seed ${seed}`);
    });

const saved = (url: string, peerBytes: number) => ({
  loaded: [{ folder: `${url}/`, files: [], originBytes: 0, peerBytes }],
});

test("one address's useless downloads pause hashing for that address alone", async (t) => {
  const origin = await cdn(t, ({ pathname }) => pathname.padEnd(1000));
  const { post } = await titleStage(t, [origin.url]);
  const askSecond = async (name: string, first: string, address: string) => {
    const loaded = [{ folder: `${origin.url}/`, files: [name], originBytes: 0, peerBytes: 0 }];
    await post([], { viewer: "first", address: first, loaded });
    return Object.keys(await post([`/${name}`], { viewer: name, address })).length;
  };
  for (let n = 0; n < 20; n++) await askSecond(`${n}.ts`, FAULTY, FAULTY);
  assert.deepEqual([origin.downloads().length, await askSecond("20.ts", "a", "b")], [5, 1]);
});

test("a segment that changes for one address's requests is unstable for that address alone", async (t) => {
  let version = 0;
  const origin = await cdn(t, ({ pathname }) => `${pathname} ${pathname === "/0.ts" ? version++ : ""}`);
  const { post, clock } = await titleStage(t, [origin.url]);
  const results = [];
  for (let n = 0; n < 5; n++) {
    results.push(await post(["/0.ts"], { address: FAULTY, ...saved(origin.url, 1e6) }));
    clock.pass(500);
  }
  assert.deepEqual(
    [results.at(-1), Object.keys(await post(["/1.ts"]))],
    ["502 resource-unstable", ["/1.ts"]],
  );
});

test("long queries count by their size, and the status page says that an address was refused", async (t) => {
  const origin = await cdn(t, () => 404);
  const { post, service } = await titleStage(t, [origin.url], { manifestSegmentBurst: 100 });
  assert.equal(await post([`/0.ts?${"a=1&".repeat(200)}`], { address: "b" }), "400 query-malformed");
  const long = Array.from({ length: 8 }, (_, n) => `/${n}.ts?${"a=1&".repeat(120)}`);
  const results = [];
  for (let n = 0; n < 4; n++) results.push(await post(long));
  assert.deepEqual(
    [results, await post(long, { address: "b" })],
    [[{}, {}, {}, "429 too-many-fetches-from-address"], {}],
  );
  assert.match(
    service.status().service.problems[0]?.message ?? "",
    /an address is refused.*--manifest-segment-rate/,
  );
});

test("a full queue and a slow origin are reported, and counted as failures of segment lists alone", async (t) => {
  const origin = await cdn(t, () => new Promise(() => {}));
  const options = { manifestConcurrentFetches: 1, manifestMaxQueuedFetches: 0 };
  const { post, service, clock } = await titleStage(t, [origin.url], options);
  const slow = post(["/0.ts"], saved(origin.url, 1e6));
  await waitFor(() => service.load().fetchesRunning === 1);
  assert.deepEqual(await post(["/1.ts"]), {});
  clock.pass(2000);
  assert.deepEqual(await slow, {});
  assert.match(
    service
      .status()
      .service.problems.map(({ message }) => message)
      .join(),
    /queue is full.*not ready in time/,
  );
  const counts = ["failures", "segment_requests", "requests"].map((name) =>
    sampleOf(service, `rivulet_manifest_${name}_total`),
  );
  assert.deepEqual(counts, [2, 2, 0]);
});

test("savings that no viewer can have had are not counted", async (t) => {
  const origin = await cdn(t, () => 404);
  const { post, service } = await titleStage(t, [origin.url]);
  await post([], saved(origin.url, 2 ** 40));
  assert.equal(service.status().service.savedBytes, 0);
  for (let n = 0; n < 100; n++) await post([], saved(origin.url, 4e9));
  assert.equal(service.status().service.savedBytes, 46 * 4e9);
});
