import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { concatBytes, equalBytes } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { seededRandom } from "#sdk/base/random.ts";
import type { EngineEvent, Input } from "#sdk/engine/io.ts";
import { ChainRunner } from "#sdk/video/chain/runner.ts";
import { chainOrigin } from "#test/support/client/chain-origin.ts";
import { BASE, manifestIndexOf, peerId, settled, sha256 } from "#test/support/client/sample.ts";
import { bytesIn, openSite, type Visitor } from "#test/support/client/site.ts";
import type { TestEnvironment } from "#test/support/client/test-rivulet.ts";
import { fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";

const SOON = { playback: { dueInMs: 60_000 } };
/** Of a chain frame with a head, up to its entry. */
const HEAD_BYTES = 26;
const hasLink = (frame: Uint8Array) => frame[0] === 0x19 && frame.length > HEAD_BYTES;

/** Connected viewers of a stream. Their time passes slowly, so that nobody loses patience on a busy machine. */
async function watching(t: TestContext, count: number, environment: Partial<TestEnvironment> = {}) {
  const site = await openSite(t);
  const stream = chainOrigin(site.origin);
  await stream.publish("0.ts");
  const now = () => performance.now() / 10;
  const viewers = Array.from({ length: count }, () => site.visit({ environment: { now, ...environment } }));
  await Promise.all(viewers.map(({ rivulet }) => rivulet.ready));
  await waitFor(() => viewers.every(({ rivulet }) => rivulet.stats.peers.length === count - 1));
  await settled();
  site.origin.log.reset();
  /** Publishes a segment, which all get through Rivulet at the same moment. */
  const play = async (name: string, sizeBytes?: number, who = viewers) => {
    const bytes = await stream.publish(name, sizeBytes);
    const get = async ({ rivulet, plain }: Visitor) => {
      assert.ok(equalBytes(await bytesIn(await rivulet.fetch(`/assets/${name}`, SOON)), bytes), name);
      assert.ok(!plain.includes(`/assets/${name}`), `${name} of ${bytes.length} bytes went past Rivulet`);
    };
    await Promise.all(who.map(get));
  };
  const ends = () => viewers.flatMap(({ of }) => of("peer-disconnected").map(({ reason }) => reason));
  const problems = () => viewers.flatMap(({ of }) => of("problem").map(({ code }) => code));
  return { ...site, ...stream, viewers, play, ends, problems };
}

fullTest(
  "four viewers who want a segment of 2 MB at the same moment cost the origin one entry",
  async (t) => {
    const { play, links, manifests, ends, problems } = await watching(t, 4);
    for (const name of ["1.ts", "2.ts", "3.ts"]) await play(name, 2_000_000);
    assert.deepEqual([links(), manifests(), ends(), problems()], [[1165, 1165, 1165], 0, [], []]);
  },
);

fullTest(
  "one request brings the entries of several renditions; after too many, or a restart, the manifest does",
  async (t) => {
    const { play, publish, restart, links, manifests, ends } = await watching(t, 2);
    for (let n = 0; n < 5; n++) await publish(`other-${n}.ts`, 9);
    await play("1.ts");
    assert.deepEqual([links().length, manifests()], [1, 0]);
    for (let n = 0; n < 16; n++) await publish(`missed-${n}.ts`, 9);
    await play("2.ts");
    restart();
    await play("3.ts");
    await play("4.ts");
    assert.deepEqual([links().length, manifests(), ends()], [2, 4, []]);
  },
);

fullTest("viewers without peers request a tail by the same URLs, which caches can serve", async (t) => {
  const requests: string[] = [];
  const cached: TestEnvironment["fetch"] = async (url, init) => {
    if (!String(url).includes("/links/")) return fetch(url, init);
    const { search } = new URL(String(url));
    requests.push(`${search} ${init?.cache}`);
    // A cache has kept the first two from before the entry was there.
    return search === "?fresh=2" ? fetch(url, init) : new Response("");
  };
  const { play } = await watching(t, 1, { fetch: cached });
  await play("1.ts");
  await play("2.ts");
  const each = [" undefined", "?fresh=1 undefined", "?fresh=2 undefined"];
  assert.deepEqual(requests, [...each, ...each]);
});

fullTest(
  "names that are used again give their newest bytes, after the first round by entries alone",
  async (t) => {
    const { play, origin, manifests } = await watching(t, 2);
    for (const n of [1, 2, 3, 0]) await play(`${n}.ts`);
    origin.log.reset();
    for (const n of [1, 2, 3, 0, 1]) await play(`${n}.ts`);
    assert.equal(manifests(), 0);
  },
);

for (const [why, change] of Object.entries<(frame: Uint8Array) => Uint8Array>({
  "an invalid chain entry": (frame) =>
    concatBytes([frame.subarray(0, -96), new Uint8Array(32), frame.subarray(-64)]),
  // The first entry's number is 1.
  "a gap in the chain": (frame) => (frame[20] === 1 ? frame.subarray(0, HEAD_BYTES) : frame),
  "a malformed chain frame": (frame) => frame.subarray(0, 12),
}))
  test(`${why} costs its sender the connection, and the page nothing`, async (t) => {
    const { network, origin, publish, play, ends, problems } = await watching(t, 2);
    network.tamper = (frame) => {
      if (!hasLink(frame)) return frame;
      // Or the origin's answer might fill the gap first.
      origin.faults.set("*", { until: waitFor(() => ends().length > 0) });
      return change(frame);
    };
    await publish("1.ts");
    await play("2.ts");
    assert.equal(ends().sort()[0], `The peer violated the protocol: ${why}.`);
    assert.deepEqual(problems(), []);
  });

test("an entry that does not follow the manifest's head is reported to the page, which plays on", async (t) => {
  let isFirst = true;
  const otherStory: TestEnvironment["fetch"] = async (url, init) => {
    const response = await fetch(url, init);
    if (!isFirst) return response;
    isFirst = false;
    return new Response((await response.text()).replace('"hash":"A', '"hash":"B'));
  };
  const { play, problems, manifests } = await watching(t, 1, { fetch: otherStory });
  await play("1.ts");
  assert.deepEqual([problems(), manifests()], [["manifest-untrusted"], 1]);
});

const missing = new RivuletError("unsupported-browser", "rivulet-chain.js is missing.");
const LACKS: Record<string, Partial<TestEnvironment>> = {
  "its script is missing": { extension: () => Promise.reject(missing) },
  "its script never comes": { extension: () => new Promise(() => undefined) },
  "its entries lack CORS": {
    fetch: (url, init) =>
      String(url).includes("/links/") ? Promise.reject(new TypeError()) : fetch(url, init),
  },
  "the browser lacks Ed25519": {},
};

for (const [why, environment] of Object.entries(LACKS))
  test(`the manifest stands in for the chain when ${why}`, async (t) => {
    if (why.endsWith("Ed25519")) t.mock.method(crypto.subtle, "importKey", () => Promise.reject(new Error()));
    const { play, manifests, problems } = await watching(t, 1, environment);
    await play("1.ts");
    assert.deepEqual([manifests(), problems()], [1, why.endsWith("missing") ? [missing.code] : []]);
  });

test("a peer of which more than 4 MiB wait to be checked is disconnected", async () => {
  const inputs: Input[] = [];
  const parts = {
    peer: peerId("a"),
    file: { url: BASE, hasher: sha256, fetch: () => assert.fail() },
    environment: { now: () => 0, random: seededRandom(1) },
    problem: () => assert.fail(),
    manifest: await manifestIndexOf({}),
  };
  const runner = new ChainRunner(parts, { sharing: { uploads: true }, stats: { peers: [] } }, (one) =>
    inputs.push(one),
  );
  for (let n = 0; n < 65; n++)
    runner.onEvent({ type: "chain", peer: peerId("b"), data: new Uint8Array(63 * 1024).fill(1) });
  assert.deepEqual(
    inputs.map(({ type }) => type),
    ["malformed"],
  );
});

fullTest(
  "a viewer that paused while entries kept arriving gets no old segment for a name that is used again",
  async (t) => {
    const { play, viewers } = await watching(t, 2);
    const [playing, paused] = [viewers.slice(0, 1), viewers.slice(1)];
    for (const n of [1, 2, 3, 0]) await play(`${n}.ts`);
    for (const n of [1, 2, 3, 0, "last"]) await play(`${n}.ts`, undefined, playing);
    await waitFor(() => paused[0]?.rivulet.sizeOf("/assets/last.ts"));
    await play("1.ts", undefined, paused);
  },
);

test("no signature is checked for an entry that a peer repeats, or that is of another chain", async (t) => {
  const { play, ends } = await watching(t, 2);
  const verify = t.mock.method(crypto.subtle, "verify");
  const { onEvent } = ChainRunner.prototype;
  t.mock.method(ChainRunner.prototype, "onEvent", function (this: ChainRunner, event: EngineEvent) {
    if (event.type === "chain" && event.data && event.data.length > HEAD_BYTES)
      for (const flip of [0, 1, 0, 1])
        onEvent.call(this, { ...event, data: event.data.map((byte, at) => (at === 1 ? byte ^ flip : byte)) });
    onEvent.call(this, event);
  });
  await play("1.ts");
  assert.deepEqual([verify.mock.callCount(), ends()], [2, []]);
});
