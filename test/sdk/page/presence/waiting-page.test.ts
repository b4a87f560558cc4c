import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { MIB, toBase64Url } from "#sdk/base/bytes.ts";
import type { GivenOptions } from "#sdk/client/options.ts";
import type { BlockingCause } from "#sdk/page/blocking-cause.ts";
import { reportLargeLoad } from "#sdk/page/large-loads.ts";
import { WaitingPage } from "#sdk/page/presence/waiting-page.ts";
import { pageShared } from "#sdk/platform/page-shared.ts";
import { fileSwarmId } from "#sdk/protocol/knowledge.ts";
import type { AnnounceMessage, ClientMessage } from "#sdk/protocol/signaling/index.ts";
import { OPEN_POLICY } from "#sdk/protocol/signaling/policy.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { TVS } from "#test/support/platform/user-agents.ts";
import { waitFor } from "#test/support/wait-for.ts";

const SITE = "https://site.example/";
const LARGE = ["a", "b", "c", "d", "e"];
const hash = (bytes: Uint8Array | string) => createHash("sha256").update(bytes).digest();
const sizeOf = (path: string) => (LARGE.includes(path) ? 4 * MIB : 4 * MIB - 1);
const resources = [...LARGE, "small"].map((path) => ({
  path,
  size: sizeOf(path),
  root: toBase64Url(hash(path)),
}));
const swarmOf = (path: string) =>
  fileSwarmId(hash, "site.example", { root: hash(path), sizeBytes: sizeOf(path) });

/** The page has announced its manifest's swarm, unless `isWelcomed` is false. */
async function open(
  t: TestContext,
  options: Pick<GivenOptions, "mirrors" | "exclude" | "fileSwarms" | "upload"> = {},
  { manifest = { resources } as object, isWelcomed = true, userAgent = "" } = {},
) {
  const sent: ClientMessage[] = [];
  const requested: string[] = [];
  const events = { wakes: 0, obstacles: [] as BlockingCause[] };
  let socket: { onmessage?(event: { data: string }): Promise<void> } | undefined;
  let onEntries: ((list: object) => void) | undefined;
  replaceFor(t, globalThis, {
    navigator: { userAgent },
    WebSocket: class {
      readyState = 1;
      constructor() {
        socket = this as object;
      }
      send = (text: string) => sent.push(JSON.parse(text));
      close(): void {}
    },
    PerformanceObserver: class {
      constructor(given: typeof onEntries) {
        onEntries = given;
      }
      observe(): void {}
      disconnect(): void {}
    },
    fetch: async (url: string) => {
      requested.push(url);
      return Response.json(url.includes("rivulet-parts") ? { resources } : manifest);
    },
  });
  const page = new WaitingPage(
    { signal: "wss://signal.example", manifest: `${SITE}rivulet.json`, ...options },
    { wake: () => events.wakes++, explain: (obstacle) => events.obstacles.push(obstacle) },
    {},
  );
  t.after(() => {
    page.stop();
    pageShared<unknown[]>("large-loads", []).length = 0;
  });
  const receive = (message: object) => socket?.onmessage?.({ data: JSON.stringify(message) });
  await waitFor(() => socket && onEntries);
  if (isWelcomed) await receive({ type: "welcome" });
  return {
    ...{ page, sent, requested, events, receive },
    timed: (path: string, decodedBodySize: number) =>
      onEntries?.({ getEntries: () => [{ name: SITE + path, decodedBodySize }] }),
    fileAnnounces: () =>
      sent.filter((one): one is AnnounceMessage => one.type === "announce" && one.file === true),
    /** Resolves once what was reported before has been hashed too. */
    async joined(path: string) {
      reportLargeLoad(SITE + path);
      await waitFor(() => page.presence.swarms.has(swarmOf(path)));
    },
  };
}

test("a waiting page announces the engine's swarms of the large listed files that it loads, also from a mirror", async (t) => {
  reportLargeLoad(`${SITE}a`);
  const { timed, fileAnnounces } = await open(t, { mirrors: ["https://cdn.example/v1"], exclude: ["/d"] });
  for (const path of ["small", "unlisted", "d", "b"]) timed(path, 0);
  reportLargeLoad("https://cdn.example/v1/c");
  await waitFor(() => fileAnnounces().length >= 3);
  assert.deepEqual(
    new Set(fileAnnounces().map(({ content }) => content)),
    new Set(["a", "b", "c"].map(swarmOf)),
  );
});

test("it stays in the swarms of the latest four files, and in its manifest's", async (t) => {
  const { joined, sent } = await open(t);
  for (const path of LARGE) await joined(path);
  assert.deepEqual(
    sent.filter(({ type }) => type === "leave"),
    [{ type: "leave", content: swarmOf("a") }],
  );
});

for (const [what, options, live] of [
  ["`fileSwarms: false`", { fileSwarms: false }, undefined],
  ["a live manifest", {}, { stream: "s" }],
] as const)
  test(`with ${what} no file has a swarm`, async (t) => {
    const { page } = await open(t, options, { manifest: { resources, live } });
    assert.equal(await page.swarms.fileSwarmOf(`${SITE}a`), undefined);
  });

test("it loads a part of a split manifest only for a file that is known to be large", async (t) => {
  const parts = ["a", "b"].map((from) => ({ from, id: from }));
  const { timed, fileAnnounces, requested } = await open(t, {}, { manifest: { parts, resources: [] } });
  timed("a", 0);
  timed("b", 4 * MIB);
  await waitFor(() => fileAnnounces()[0]?.content === swarmOf("b"));
  assert.deepEqual(requested.slice(1), [`${SITE}rivulet-parts/b.json#rivulet`]);
});

test("a refused file swarm is no obstacle, leaves nothing pending, and is not announced again", async (t) => {
  const { page, joined, receive, events, fileAnnounces } = await open(t);
  const [content] = page.presence.swarms.keys();
  await receive({ type: "peers", content, peers: [], members: 1 });
  await joined("a");
  await receive({ type: "error", code: "content-not-allowed", about: { content: swarmOf("a") } });
  page.presence.joinFile(swarmOf("b"));
  page.presence.announceAll();
  assert.deepEqual([events.obstacles, page.presence.isPending, fileAnnounces().length], [[], false, 1]);
});

for (const [what, path, options, uploads, wakes] of [
  ["wakes the page", "a", {}, true, 1],
  ["wakes no page that does not list it", "unlisted", {}, true, 0],
  ["wakes no page that excludes it", "a", { exclude: ["/a"] }, true, 0],
  ["wakes no page that does not upload", "a", { upload: false }, true, 0],
  ["wakes no page whose server forbids uploads", "a", {}, false, 0],
] as const)
  test(`a file that only an engine can keep ${what}`, async (t) => {
    const { joined, receive, events } = await open(t, options, { isWelcomed: false });
    reportLargeLoad(SITE + path, async () => false, true);
    await joined("b");
    assert.equal(events.wakes, 0);
    await receive({ type: "welcome", policy: { ...OPEN_POLICY, uploads } });
    await joined("c");
    assert.equal(events.wakes, wakes);
  });

test("a page without bandwidth to spare is listed to nobody and refuses offers, until the origin turns out to be full", async (t) => {
  const { page, sent, events, receive } = await open(t);
  const [content] = page.presence.swarms.keys();
  const [from, dial] = ["1".repeat(32), "2".repeat(16)];
  const offer = () => receive({ type: "introduce", from, content, dial, signal: { type: "offer" } });
  const peers = (more = {}) =>
    receive({ type: "peers", content, peers: [{ peer: from }], members: 2, ...more });
  const announce = { type: "announce", content, want: 16, complete: false, slowOrigin: true };
  const refusal = { type: "introduce", to: from, content, dial, signal: { type: "refuse" } };
  await offer();
  sent.length = events.wakes = 0;

  page.presence.measured({ dueInMs: 0, durationMs: 4000, lengthBytes: 400_000 }, 3000);
  await offer();
  await peers();
  assert.deepEqual(sent.splice(0), [{ ...announce, free: 0 }, refusal, refusal]);
  assert.deepEqual([events.wakes, page.presence.queued], [0, []]);

  await peers({ originFull: true });
  assert.deepEqual([sent[0], events.wakes], [announce, 1]);
});

for (const [device, userAgent, runsMs, wakes] of [
  ["a TV with two fast runs of three", TVS.lg, [28, 29, 28, 29, 29], 1],
  ["a TV with two slow runs of three", TVS.lg, [29, 28, 29, 1, 1], 0],
  ["a slow device that is no TV", "Linux", [99], 1],
] as const)
  test(`${device} ${wakes ? "wakes" : "does not wake"} for a peer`, async (t) => {
    const { page, receive, events } = await open(t, {}, { userAgent });
    const [content] = page.presence.swarms.keys();
    let [now, stepMs] = [0, 0];
    t.mock.method(performance, "now", () => (now += stepMs));
    t.mock.timers.enable({ apis: ["setTimeout"] });
    page.presence.measured({ dueInMs: 0, durationMs: 4000, lengthBytes: 400_000 }, 1);
    for (stepMs of runsMs) {
      t.mock.timers.tick(2000);
      await new Promise(setImmediate);
    }
    t.mock.timers.reset();
    await receive({ type: "peers", content, peers: [{ peer: "1".repeat(32) }], members: 2 });
    assert.deepEqual([events.wakes, page.presence.seeds], [wakes, wakes > 0]);
  });

test("beside a full origin, an LL-HLS viewer on a slow link is listed as soon as it has the buffer to try peers", async (t) => {
  const { page, sent, receive } = await open(t);
  const [content] = page.presence.swarms.keys();
  const announce = { type: "announce", content, want: 16, complete: false, slowOrigin: true };
  const part = { partMs: 500, durationMs: 500, lengthBytes: 50_000 };
  let now = 0;
  t.mock.method(performance, "now", () => (now += 500));
  page.presence.measured({ ...part, dueInMs: 500 }, 300);
  await receive({ type: "peers", content, peers: [], members: 20, originFull: true });
  page.presence.measured({ ...part, dueInMs: 1000 }, 300);
  assert.deepEqual(sent.at(-1), { ...announce, free: 0 });

  page.presence.measured({ ...part, dueInMs: 2000 }, 300);
  assert.deepEqual(sent.at(-1), announce);
});
