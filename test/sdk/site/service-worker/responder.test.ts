import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { concatBytes } from "#sdk/base/bytes.ts";
import { planResponse } from "#sdk/client/response.ts";
import type { FetchListed } from "#sdk/page/tabs/remote-fetch.ts";
import type { ListedFile } from "#sdk/site/service-worker/listed-files.ts";
import { Responder } from "#sdk/site/service-worker/responder.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { deferred, PIECE_BYTES, settled } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { bodyOfChunks } from "../../../support/site/relay.ts";
import {
  type LeadingPage,
  listedOf,
  MANIFEST,
  OTHER_BYTES,
  openWorker,
  VIDEO,
  VIDEO_BYTES,
} from "../../../support/site/worker-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

const listed = await listedOf(VIDEO_BYTES, "video/mp4");
const other = await listedOf(OTHER_BYTES, "video/mp4");
const LAST = VIDEO_BYTES.length - 1;

/** An engine that has these bytes. Its bodies break off after `breaksAt` bytes, or stop there. */
function engine(bytes: Uint8Array, of: ListedFile, { breaksAt = Infinity, waits = false } = {}): FetchListed {
  return async (_url, init) => {
    const head = planResponse(of, new Headers(init.headers).get("range")) ?? assert.fail();
    const { start, end } = head.range;
    const { status, headers } = head;
    function* chunks() {
      for (let at = start; at < Math.min(end, start + breaksAt); at += 5000)
        yield bytes.slice(at, Math.min(at + 5000, end, start + breaksAt));
    }
    if (!waits) return new Response(bodyOfChunks(chunks(), new Error("It broke.")).body, { status, headers });
    const iterator = chunks();
    const body = new ReadableStream<Uint8Array>({
      pull(controller) {
        const { value } = iterator.next();
        return value ? controller.enqueue(value) : new Promise<void>(() => undefined);
      },
    });
    return new Response(body, { status, headers });
  };
}

interface Asking {
  readonly range?: string | undefined;
  readonly isPlayer?: boolean;
  readonly pageId?: string;
  /** Replaces fields of the listed video. */
  readonly as?: Partial<ListedFile>;
}

/** A Service Worker, a network, and a function with which a page requests the video. */
function stage(t: TestContext) {
  const worker = openWorker(t);
  const network = fakeNetwork(t, VIDEO_BYTES);
  const heads = new OriginHeads();
  const keepAlive = { begin: () => () => undefined, passedThrough: () => undefined };
  const { leaders } = worker;
  const ask = async ({ range: header, isPlayer = false, pageId = "another", as }: Asking = {}) => {
    const request = new Request(VIDEO, header === undefined ? {} : { headers: { range: header } });
    const range = planResponse(listed, header ?? null)?.range ?? assert.fail();
    const parts = { request, range, leaders, heads, keepAlive, isPlayer, listed: { ...listed, ...as } };
    return new Responder({ ...parts, pageId, loads: { meter: () => () => undefined } }).get();
  };
  /** The ranges or conditions of the requests to the origin. A request for one byte is a probe. */
  const ranges = () => network.requests.map(({ range, etag }) => etag ?? range);
  return { ...worker, network, heads, ask, ranges };
}

const ONE_BYTE = "bytes=0-0";

/** A body that is read step by step. */
function readerOf({ body }: Response) {
  const reader = body?.getReader() ?? assert.fail();
  const parts: Uint8Array[] = [];
  const read = async (until: () => boolean) => {
    while (!until()) {
      const { done, value } = await reader.read();
      if (done) break;
      parts.push(value);
    }
    return concatBytes(parts);
  };
  const length = () => parts.reduce((sum, part) => sum + part.byteLength, 0);
  return {
    /** All bytes that were read so far, once there are this many. */
    atLeast: (bytes: number) => read(() => length() >= bytes),
    rest: () => read(() => false),
    got: () => concatBytes(parts),
    cancel: () => reader.cancel(),
  };
}

const adoptedBy = ({ received }: ReturnType<ReturnType<typeof openWorker>["lead"]>) =>
  received.flatMap((message) => (message.type === "adopt" ? [message.offset] : []));

/** Settles when the Service Worker has this many replies about what peers have. */
async function repliesOf(page: LeadingPage, count: number): Promise<void> {
  await waitFor(() => page.replies >= count);
  await page.flush();
}

test("the leader tab serves the body, with the origin's headers from a one-byte probe", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  network.headers = { "content-disposition": "inline", "content-type": "video/mp4; codecs=x", "x-own": "1" };
  const page = lead("a", engine(VIDEO_BYTES, listed));
  const { response, isSynthetic } = await ask();
  assert.deepEqual([response.status, isSynthetic], [200, true]);
  assert.deepEqual(Object.fromEntries(response.headers), {
    ...network.headers,
    "accept-ranges": "bytes",
    "content-length": String(VIDEO_BYTES.length),
    etag: '"of the origin"',
  });
  assert.deepEqual(await bytesIn(response), VIDEO_BYTES);
  assert.deepEqual([ranges(), network.requests[0]?.cache], [[ONE_BYTE], "no-store"]);
  const part = await ask({ range: "bytes=70000-139999" });
  assert.deepEqual(
    [part.response.status, part.response.headers.get("content-range")],
    [206, `bytes 70000-139999/${VIDEO_BYTES.length}`],
  );
  assert.deepEqual(await bytesIn(part.response), VIDEO_BYTES.slice(70_000, 140_000));
  assert.deepEqual(page.asked, [
    [VIDEO, null],
    [VIDEO, "bytes=70000-139999"],
  ]);
});

test("a known file is revalidated when stale, and has the headers of the last response", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed));
  await (await ask()).response.arrayBuffer();
  const { response } = await ask();
  assert.deepEqual([ranges(), response.headers.get("age")], [[ONE_BYTE, '"of the origin"'], "5"]);
  assert.deepEqual(await bytesIn(response), VIDEO_BYTES);
  network.answer = () => Promise.reject(new TypeError("It is down."));
  assert.deepEqual(await bytesIn((await ask()).response), VIDEO_BYTES, "what it said last holds");
  network.answer = async () => new Response("gone", { status: 404 });
  assert.equal((await ask()).response.status, 404);
});

test("a fresh file is not revalidated", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  network.headers = { "cache-control": "max-age=60" };
  lead("a", engine(VIDEO_BYTES, listed));
  for (const _turn of [1, 2]) await (await ask()).response.arrayBuffer();
  assert.deepEqual(ranges(), [ONE_BYTE]);
});

for (const [what, headers] of [
  ["of another length", { "content-range": "bytes 0-0/5", "content-length": null }],
  ["chosen by the visitor's language", { vary: "Accept-Encoding, Accept-Language" }],
  ["one that says nothing of its length", { "content-range": "bytes 0-0/*", "content-length": null }],
] as const)
  test(`where the origin's file is ${what}, the page gets the network's own response`, async (t) => {
    const { lead, network, ask, ranges } = stage(t);
    network.headers = headers;
    const page = lead("a", engine(VIDEO_BYTES, listed));
    const { response, isSynthetic } = await ask();
    assert.deepEqual([ranges(), isSynthetic], [[ONE_BYTE, null], false]);
    assert.deepEqual(await bytesIn(response), VIDEO_BYTES);
    assert.deepEqual(page.asked, []);
  });

const TEXT = { mediaType: "application/json" };
const DATED = { "content-type": "application/json", "last-modified": "Mon, 04 May 2026 08:00:00 GMT" };
const MAY_4 = Date.parse(DATED["last-modified"]);
for (const [what, as, isSynthetic] of [
  ["no younger than the manifest is as listed", { publishedAt: MAY_4 }, true],
  ["younger than the manifest may be another", { publishedAt: MAY_4 - 1000 }, false],
  ["marked is as listed, says its owner", { isOptedIn: true }, true],
  ["of unknown age is not asked for elsewhere", {}, false],
] as const)
  test(`a text can change and keep its length: one that is ${what}`, async (t) => {
    const { lead, network, ask } = stage(t);
    network.headers = DATED;
    lead("a", engine(VIDEO_BYTES, listed));
    assert.equal((await ask({ as: { ...TEXT, ...as } })).isSynthetic, isSynthetic);
  });

const ROLLED_BACK = { publishedAt: MAY_4 + 1000, isCurrent: async () => false };
for (const [what, as] of Object.entries({
  "a rollback": ROLLED_BACK,
  "a hotfix without a new manifest": { publishedAt: MAY_4 - 1000 },
}))
  test(`after ${what}, a file of the listed length comes from the origin, whatever its type`, async (t) => {
    for (const mediaType of [
      "text/javascript",
      "text/css",
      "application/json",
      "application/wasm",
      "image/png",
    ])
      for (const isOptedIn of [false, true]) {
        const { lead, network, ask } = stage(t);
        Object.assign(network, { bytes: OTHER_BYTES, headers: { ...DATED, "content-type": mediaType } });
        lead("a", engine(VIDEO_BYTES, listed));
        const { response } = await ask({ as: { ...as, mediaType, isOptedIn } });
        assert.deepEqual(await bytesIn(response), OTHER_BYTES, mediaType);
        t.mock.reset();
      }
  });

test("a rollback that changes only the last byte is not continued by peers, nor proved by a range that matched", async (t) => {
  const { lead, network, ask } = stage(t);
  network.bytes = VIDEO_BYTES.map((byte, at) => (at === LAST ? ~byte : byte));
  await bytesIn((await ask({ as: ROLLED_BACK, range: `bytes=0-${PIECE_BYTES - 1}` })).response);
  const page = lead("a", engine(VIDEO_BYTES, listed), { waitsForPeers: true });
  const body = readerOf((await ask({ as: ROLLED_BACK })).response);
  await body.atLeast(80_000);
  await page.flush();
  assert.deepEqual(await body.rest(), network.bytes);
});

test("a known file that is replaced by an older one comes from an origin without ETags", async (t) => {
  const { lead, network, ask } = stage(t);
  network.headers = { ...DATED, etag: null, "cache-control": "no-cache" };
  lead("a", engine(VIDEO_BYTES, listed));
  await bytesIn((await ask()).response);
  network.bytes = OTHER_BYTES;
  network.headers = { ...network.headers, "last-modified": new Date(0).toUTCString() };
  assert.deepEqual(await bytesIn((await ask()).response), OTHER_BYTES);
});

test("a file whose ETag was verified, or that is immutable, comes from peers after a deployment", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  await bytesIn((await ask()).response);
  lead("a", engine(VIDEO_BYTES, listed));
  await bytesIn((await ask({ as: ROLLED_BACK })).response);
  network.headers = { "cache-control": "max-age=60, immutable" };
  await bytesIn((await ask({ as: { ...ROLLED_BACK, url: `${VIDEO}?2` } })).response);
  assert.deepEqual(ranges(), [null, '"of the origin"', ONE_BYTE]);
});

test("without a leader the page gets the network's response immediately, and the next leader its verified pieces", async (t) => {
  const { lead, network, ask } = stage(t);
  const { response } = await ask();
  assert.deepEqual(await bytesIn(response), VIDEO_BYTES);
  assert.deepEqual(
    network.requests.map(({ url, range }) => [url, range]),
    [[VIDEO, null]],
  );
  const page = lead("a");
  await waitFor(() => page.received.length === 5);
  assert.deepEqual(
    adoptedBy(page),
    [0, 1, 2, 3].map((piece) => piece * PIECE_BYTES),
  );
});

test("peers that connect before the network responds take over the request", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  network.delay = new Promise(() => undefined);
  const asking = ask({ range: "bytes=100-" });
  await waitFor(() => network.requests.length === 1);
  network.delay = Promise.resolve();
  const page = lead("a", engine(VIDEO_BYTES, listed), { hasPeers: null, availability: "all" });
  await settled();
  assert.equal(network.requests[0]?.signal?.aborted, false, "it is not known whether there are any");
  page.reportPeers(true);
  assert.deepEqual(await bytesIn((await asking).response), VIDEO_BYTES.slice(100));
  assert.equal(network.requests[0]?.signal?.aborted, true);
  assert.deepEqual(ranges(), ["bytes=100-", ONE_BYTE]);
  assert.deepEqual(page.asked, [[VIDEO, `bytes=100-${LAST}`]]);
});

test("a player's request goes to the origin as it was made if peers have only a part of its small file", async (t) => {
  const { lead, ask, ranges } = stage(t);
  const page = lead("a", engine(VIDEO_BYTES, listed), { availability: "some" });
  assert.deepEqual(await bytesIn((await ask({ range: "bytes=0-", isPlayer: true })).response), VIDEO_BYTES);
  assert.deepEqual([ranges(), page.asked], [["bytes=0-"], []]);
});

test("a leader that was too busy for the request takes over from the network once it replies again", async (t) => {
  const { lead, leaders, network, ask } = stage(t);
  const [resume, busy] = [deferred(), deferred()];
  Object.assign(network, { waitsAt: 80_000, resume: resume.promise });
  const page = lead("a", engine(VIDEO_BYTES, listed), { busyUntil: busy.promise, waitsForPeers: true });
  const body = readerOf((await ask()).response);
  await body.atLeast(80_000);
  busy.resolve();
  await waitFor(() => leaders.get(MANIFEST)?.isSilent === false);
  resume.resolve();
  await body.atLeast(2 * PIECE_BYTES + 1);
  await repliesOf(page, 2);
  assert.deepEqual(await body.rest(), VIDEO_BYTES);
  assert.deepEqual(page.asked, [[VIDEO, `bytes=${3 * PIECE_BYTES}-${LAST}`]]);
});

test("a busy leader gets more time for its own page's files than for another page's", async (t) => {
  const { lead, leaders, ask } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed));
  const asked = t.mock.method(leaders.get(MANIFEST)?.remote ?? assert.fail(), "fetch");
  for (const asking of [{ pageId: "a" }, {}]) await (await ask(asking)).response.arrayBuffer();
  assert.deepEqual(
    asked.mock.calls.map((call) => call.arguments[1]),
    [2500, 1000],
  );
});

test("a leader that stays silent is not asked again", async (t) => {
  const { lead, ask, ranges } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed), { busyUntil: new Promise(() => undefined) });
  assert.deepEqual(await bytesIn((await ask()).response), VIDEO_BYTES);
  assert.deepEqual(ranges(), [null]);
});

test("a page without other viewers does not take over what the network is asked for", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  const delay = deferred();
  network.delay = delay.promise;
  const asking = ask();
  await waitFor(() => network.requests.length === 1);
  const page = lead("a", engine(VIDEO_BYTES, listed), { hasPeers: false });
  await settled();
  delay.resolve();
  assert.deepEqual(await bytesIn((await asking).response), VIDEO_BYTES);
  assert.deepEqual([ranges(), page.asked], [[null], []]);
});

for (const [availability, asked] of [
  ["all", [[VIDEO, `bytes=${3 * PIECE_BYTES}-${LAST}`]]],
  ["some", []],
  ["none", []],
] as const)
  test(`with patienceMs, a download is ${asked.length ? "" : "not "}given up for peers that have ${availability} of the rest`, async (t) => {
    const { lead, network, ask, ranges } = stage(t);
    const body = readerOf((await ask()).response);
    await body.atLeast(80_000);
    const page = lead("a", engine(VIDEO_BYTES, listed), { availability, waitsForPeers: true });
    await body.atLeast(2 * PIECE_BYTES + 1);
    await repliesOf(page, 1);
    assert.deepEqual(await body.rest(), VIDEO_BYTES);
    assert.deepEqual([page.asked, ranges()], [asked, [null]]);
    if (asked.length) assert.equal(network.requests[0]?.cancelled, true);
  });

test("a download is given up without peers too, where the store has all of the rest", async (t) => {
  const { lead, ask } = stage(t);
  const body = readerOf((await ask()).response);
  await body.atLeast(80_000);
  const page = lead("a", engine(VIDEO_BYTES, listed), {
    hasPeers: false,
    availability: "all",
    waitsForPeers: true,
  });
  await body.atLeast(2 * PIECE_BYTES + 1);
  await repliesOf(page, 1);
  assert.deepEqual([await body.rest(), page.asked.length], [VIDEO_BYTES, 1]);
});

for (const [origin, stepMs, asked] of [
  ["fast", 0, 0],
  ["slow", 1_000_000, 1],
] as const)
  test(`by default a ${origin} origin's response is ${asked ? "" : "not "}given up for peers`, async (t) => {
    const { lead, ask } = stage(t);
    const now = performance.now.bind(performance);
    let reads = 0;
    t.mock.method(performance, "now", () => (stepMs ? now() + stepMs * reads++ : 0));
    const body = readerOf((await ask()).response);
    await body.atLeast(80_000);
    const page = lead("a", engine(VIDEO_BYTES, listed));
    await body.atLeast(2 * PIECE_BYTES + 1);
    await repliesOf(page, asked);
    await settled();
    assert.deepEqual(await body.rest(), VIDEO_BYTES);
    assert.equal(page.asked.length, asked);
  });

test("a slow origin is not given up for peers that lack the file", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  const delay = deferred();
  network.delay = delay.promise;
  const asking = ask();
  const page = lead("a", engine(VIDEO_BYTES, listed), { availability: "none" });
  await repliesOf(page, 2);
  delay.resolve();
  assert.deepEqual(await bytesIn((await asking).response), VIDEO_BYTES);
  assert.deepEqual([ranges(), page.asked], [[null], []]);
});

test("when the leader fails, the network resumes with whole, verified pieces", async (t) => {
  const { lead, network, ask } = stage(t);
  const page = lead("a", engine(VIDEO_BYTES, listed, { breaksAt: 70_000, waits: true }));
  const { response } = await ask();
  lead("b");
  assert.deepEqual(await bytesIn(response), VIDEO_BYTES);
  assert.equal(page.asked.length, 1);
  const [, rest] = network.requests;
  assert.ok(rest);
  const start = Number(/^bytes=(\d+)-/.exec(rest.range ?? "")?.[1]);
  assert.equal(start % PIECE_BYTES, 0);
  assert.deepEqual([rest.range, rest.cache], [`bytes=${start}-${LAST}`, "no-store"]);
});

test("when the leader closes mid-body, the next one resumes, without the network", async (t) => {
  const { leaders, lead, ask, ranges } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed, { breaksAt: 100_000, waits: true }));
  const body = readerOf((await ask()).response);
  await body.atLeast(1);
  const next = lead("b", engine(VIDEO_BYTES, listed));
  assert.deepEqual(await body.rest(), VIDEO_BYTES);
  assert.equal(next.asked.length, 1);
  assert.equal(leaders.get(MANIFEST)?.pageId, "b");
  assert.deepEqual(ranges(), [ONE_BYTE]);
});

for (const [what, fetch] of [
  ["refuses", async () => undefined],
  ["knows another deployment", engine(OTHER_BYTES, other)],
  ["cannot satisfy the range that the worker can", async () => new Response(null, { status: 416 })],
] as const satisfies readonly [string, FetchListed][])
  test(`a leader that ${what} is asked once, and the page's own request follows`, async (t) => {
    const { lead, ask, ranges } = stage(t);
    const page = lead("a", fetch);
    assert.deepEqual(await bytesIn((await ask()).response), VIDEO_BYTES);
    assert.deepEqual([page.asked.length, ranges()], [1, [ONE_BYTE, null]]);
  });

for (const [what, answer] of [
  ["an error", async () => new Response("gone", { status: 404 })],
  ["another size", async () => new Response("short", { headers: { "content-length": "5" } })],
] as const)
  test(`a network response that is ${what} reaches the page`, async (t) => {
    const { network, ask } = stage(t);
    network.answer = answer;
    const { response, isSynthetic } = await ask();
    const expected = await answer();
    assert.deepEqual([response.status, isSynthetic], [expected.status, false]);
    assert.equal(await response.text(), await expected.text());
  });

for (const hasPeers of [undefined, false, true])
  for (const status of [429, 503, undefined])
    test(`${status ?? "a network error"} reaches the page after one request and no timer, with hasPeers ${hasPeers}`, async (t) => {
      const { lead, network, ask, ranges } = stage(t);
      network.answer = async () => (status ? new Response("later", { status }) : assert.fail("It is down."));
      if (hasPeers !== undefined) lead("a", engine(VIDEO_BYTES, listed), { hasPeers, availability: "none" });
      t.mock.timers.enable({ apis: ["setTimeout"] });
      if (status) assert.equal((await ask()).response.status, status);
      else await assert.rejects(ask(), /It is down/);
      assert.deepEqual(ranges(), [null]);
    });

for (const status of [403, 429, 500, 503, undefined])
  test(`${status ?? "a network error"} reaches a visitor who never had the file, also a prefetched one`, async (t) => {
    const { lead, network, heads, ask } = stage(t);
    network.answer = async () =>
      status ? new Response("no", { status }) : Promise.reject(new TypeError("It is down."));
    lead("a", engine(VIDEO_BYTES, listed));
    const outcome = () =>
      ask().then(
        ({ response }) => response.status,
        () => undefined,
      );
    assert.equal(await outcome(), status);
    heads.record(listed, new Headers(), { isListed: true, isCached: false });
    assert.equal(await outcome(), status);
  });

for (const evidence of ["isConfirmed", "wasSent"])
  test(`a file that ${evidence} outlasts an outage if peers have all of it`, async (t) => {
    const { lead, network, heads, ask } = stage(t);
    heads.record(listed, new Headers(), { isListed: true, isCached: false, [evidence]: true });
    network.answer = async () => new Response("later", { status: 503 });
    const page = lead("a", engine(VIDEO_BYTES, listed), { availability: "some", waitsForPeers: true });
    assert.deepEqual([(await ask()).response.status, page.asked], [503, []]);
    page.availability = "all";
    assert.deepEqual(await bytesIn((await ask()).response), VIDEO_BYTES);
  });

for (const control of ["max-age=0, must-revalidate", "no-cache", "no-store"])
  test(`a file with ${control} is not served stale while the origin fails`, async (t) => {
    const { lead, network, ask } = stage(t);
    network.headers = { "cache-control": control };
    lead("a", engine(VIDEO_BYTES, listed));
    await (await ask()).response.arrayBuffer();
    network.answer = async () => new Response("later", { status: 503 });
    assert.equal((await ask()).response.status, 503);
    network.answer = () => Promise.reject(new TypeError("It is down."));
    await assert.rejects(ask(), /It is down/);
  });

test("the engine is not asked for a pre-compressed file, which it would call stale", async (t) => {
  const { lead, network, heads, ask } = stage(t);
  network.headers = { "content-encoding": "gzip" };
  const page = lead("a", engine(VIDEO_BYTES, listed));
  heads.lastWasListed = true;
  const { isSynthetic } = await ask({ as: { listedUrl: `${VIDEO}.gz`, isOptedIn: true } });
  await (await ask({ as: { url: `${VIDEO}?2` }, range: "bytes=0-9" })).response.arrayBuffer();
  assert.deepEqual([isSynthetic, page.asked], [false, []]);
});

test("a part that is shorter than the range is the page's as it is", async (t) => {
  const { network, ask } = stage(t);
  network.headers = { "content-range": `bytes 0-999/${VIDEO_BYTES.length}` };
  const { response } = await ask({ range: "bytes=0-" });
  assert.equal(response.headers.get("content-range"), network.headers["content-range"]);
});

test("bytes of another deployment never follow the leader's: the body fails instead", async (t) => {
  const { lead, network, ask } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed, { breaksAt: 70_000, waits: true }));
  network.bytes = OTHER_BYTES;
  const body = readerOf((await ask()).response);
  await body.atLeast(1);
  lead("b");
  await assert.rejects(body.rest(), /does not match the manifest/);
  const { length } = body.got();
  assert.deepEqual(body.got(), VIDEO_BYTES.slice(0, length));
  assert.ok(length <= 70_000);
});

for (const [what, breaksAt] of [
  ["a piece", PIECE_BYTES + 5000],
  ["its first piece", 5000],
] as const)
  test(`the leader's bytes never follow those of another deployment, which broke off after ${what}`, async (t) => {
    const { lead, network, ask } = stage(t);
    Object.assign(network, { bytes: OTHER_BYTES, breaksAt });
    const body = readerOf((await ask()).response);
    await body.atLeast(1);
    const page = lead("a", engine(VIDEO_BYTES, listed));
    await assert.rejects(body.rest(), /The line broke/);
    assert.deepEqual(body.got(), OTHER_BYTES.slice(0, breaksAt));
    assert.deepEqual(page.asked, []);
  });

test("a body that breaks off does so for the page, and is not requested again", async (t) => {
  const { network, ask, ranges } = stage(t);
  network.breaksAt = PIECE_BYTES + 5000;
  await assert.rejects(bytesIn((await ask()).response), /The line broke/);
  assert.deepEqual(ranges(), [null]);
});

test("the Service Worker does not retry what the engine could not get from the origin", async (t) => {
  const { lead, ask, ranges } = stage(t);
  lead("a", engine(VIDEO_BYTES, listed, { breaksAt: 70_000 }), { availability: "some", waitsForPeers: true });
  await assert.rejects(bytesIn((await ask()).response), /It broke/);
  assert.deepEqual(ranges(), [ONE_BYTE]);
});

for (const isSame of [true, false])
  test(`peers ${isSame ? "continue" : "do not continue"} a body that broke off within a piece of ${isSame ? "the listed" : "another"} version`, async (t) => {
    const { lead, network, ask, ranges } = stage(t);
    const bytes = VIDEO_BYTES.map((byte, at) => (isSame || at < PIECE_BYTES ? byte : byte ^ 1));
    Object.assign(network, { bytes, breaksAt: PIECE_BYTES + 7000 });
    const body = readerOf((await ask()).response);
    await body.atLeast(PIECE_BYTES + 1);
    lead("a", engine(VIDEO_BYTES, listed));
    if (isSame) assert.deepEqual(await body.rest(), VIDEO_BYTES);
    else await assert.rejects(body.rest(), /The line broke/);
    assert.deepEqual(ranges(), [null]);
  });

test("the whole file in response to the probe is not given up for peers", async (t) => {
  const { lead, network, ask, ranges } = stage(t);
  const resumed = deferred();
  Object.assign(network, { ranges: false, waitsAt: 10_000, resume: resumed.promise });
  const page = lead("a", engine(VIDEO_BYTES, listed));
  const body = readerOf((await ask()).response);
  await body.atLeast(1);
  await page.flush();
  resumed.resolve();
  assert.deepEqual(await body.rest(), VIDEO_BYTES);
  assert.deepEqual([ranges(), page.asked], [[ONE_BYTE], []]);
});

for (const availability of ["none", "some"] as const)
  for (const [choice, waitsForPeers, isOptedIn] of [
    ["by default", false, false],
    ["with patienceMs", true, false],
    ["with data-rivulet", false, true],
  ] as const) {
    const isSplit = waitsForPeers || isOptedIn;
    test(`${choice}, a file of which peers have ${availability} goes to the ${isSplit ? "engine" : "page's own request"}`, async (t) => {
      const { lead, ask, ranges } = stage(t);
      const page = lead("a", engine(VIDEO_BYTES, listed), { availability, waitsForPeers });
      assert.deepEqual(await bytesIn((await ask({ as: { isOptedIn } })).response), VIDEO_BYTES);
      assert.deepEqual([ranges(), page.asked.length], isSplit ? [[ONE_BYTE], 1] : [[null], 0]);
    });
  }

test("a page that goes away ends it all", async (t) => {
  const { lead, ask } = stage(t);
  const page = lead("a", engine(VIDEO_BYTES, listed, { breaksAt: 100_000, waits: true }));
  const body = readerOf((await ask()).response);
  await body.atLeast(1);
  await body.cancel();
  await waitFor(() => page.cancels === 1);
});

test("while discovery has no result, only a site with patienceMs gives a file to the engine", async (t) => {
  for (const waitsForPeers of [false, true]) {
    const { lead, ask, ranges } = stage(t);
    lead("a", engine(VIDEO_BYTES, listed), { hasPeers: null, waitsForPeers });
    assert.deepEqual(await bytesIn((await ask()).response), VIDEO_BYTES);
    assert.deepEqual(ranges(), [waitsForPeers ? ONE_BYTE : null]);
  }
});

test("a small range of which peers have only a part goes to the origin unchanged", async (t) => {
  const { lead, ask, ranges } = stage(t);
  const page = lead("page", undefined, { availability: "some" });
  const range = `bytes=${PIECE_BYTES - 10}-${PIECE_BYTES + 10}`;
  await (await ask({ range })).response.arrayBuffer();
  assert.deepEqual([ranges(), page.asked], [[range], []]);
});
