import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { CallerInit } from "#sdk/client/http.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { pageNotes } from "#sdk/client/page-notes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { deferred, sleep } from "#sdk/platform/timers.ts";
import type { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { memoryStorage } from "../../support/client/memory-storage.ts";
import { replaceFor } from "../../support/client/replace-for.ts";
import { bytesOf, PIECE_BYTES, resourceOf } from "../../support/client/sample.ts";
import { bytesIn, peersHave } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import type { Fault, TestOriginOptions } from "../../support/test-origin.ts";
import { isLastByteProbe } from "../../support/test-origin-log.ts";
import { waitFor } from "../../support/wait-for.ts";

const FILE = bytesOf(3 * PIECE_BYTES, 5);
const PATH = "/members/chart.png";
const LOGIN_PAGE = "/other.txt";
const SEGMENT = { playback: { dueInMs: 8000 } };

interface Visit {
  readonly isMember?: boolean;
  readonly options?: Partial<RivuletOptions>;
  readonly environment?: Partial<Environment>;
}

/** Below `/members/`, a request without the cookie gets what `refuse` returns. */
async function openClub(
  t: TestContext,
  files: Record<string, Uint8Array> = {},
  originOptions: TestOriginOptions = {},
) {
  const site = await openVirtualSite(t, { [PATH.slice(1)]: FILE, ...files }, originOptions);
  const warn = t.mock.method(console, "warn", () => undefined);
  t.after(() => {
    for (const name of ["advice", "bypassed"]) Reflect.deleteProperty(pageNotes(), name);
  });
  const anonymous: { url: string; init: RequestInit }[] = [];
  const club = {
    ...site,
    anonymous,
    warnings: () => warn.mock.calls.map((call) => String(call.arguments[0])),
    refuse: async (_url: string, _init: RequestInit) => new Response("no", { status: 403 }),
    open({ isMember = false, options, environment }: Visit = {}): TestRivulet {
      const send = (input: RequestInfo | URL, init: RequestInit = {}) => {
        const url = String(input);
        if (init.credentials === "omit") anonymous.push({ url, init });
        const isAdmitted = (isMember && init.credentials !== "omit") || !url.includes("/members/");
        return isAdmitted ? fetch(url, init) : club.refuse(url, init);
      };
      const origin = () => new FetchOrigin({ fetch: send, random: seededRandom(1), retries: 0 });
      const given = { patienceMs: 60_000, ...options };
      return site.visit({ options: given, environment: { fetch: send, origin, ...environment } }).rivulet;
    },
    async holder(path = PATH, visit: Visit = {}, init = {}): Promise<TestRivulet> {
      const rivulet = club.open({ isMember: true, ...visit });
      await bytesIn(await rivulet.fetch(path, init));
      return rivulet;
    },
    /** The bytes that peers send to a member who requests the file. */
    async fromPeers(path = PATH, init = {}): Promise<number> {
      const rivulet = club.open({ isMember: true, options: { upload: false } });
      await waitFor(() => rivulet.stats.peers.length > 0);
      assert.deepEqual(await bytesIn(await rivulet.fetch(path, init)), FILE);
      return rivulet.stats.peerBytes;
    },
  };
  return club;
}

/** A browser whose store and `localStorage` outlive its pages. */
function browser(): Partial<Environment> {
  const store = Object.assign(new MemoryStore({ quotaBytes: 2 ** 26 }), { close: async () => undefined });
  return { store: async () => store, storage: memoryStorage() };
}

// ---- the holder

test("a public file is checked once, by one byte past the HTTP cache, and only when a peer wants it", async (t) => {
  const club = await openClub(t, { "open.png": FILE });
  await club.holder("/open.png");
  await peersHave(club.open({ options: { upload: false } }), "/open.png", 0, FILE.length);
  assert.equal(club.anonymous.length, 0);
  const sent = [await club.fromPeers("/open.png"), await club.fromPeers("/open.png")];
  assert.deepEqual(sent, [FILE.length, FILE.length]);
  const checks = club.anonymous.map(({ init }) => [init.cache, new Headers(init.headers).get("range")]);
  assert.deepEqual(checks, [["no-store", `bytes=${FILE.length - 1}-${FILE.length}`]]);
  assert.deepEqual(club.warnings(), []);
});

test("an origin that has offered no ranges is checked by HEAD, so that it sends no file", async (t) => {
  const club = await openClub(t, { "open.png": FILE }, { ranges: false });
  await club.holder("/open.png");
  assert.equal(await club.fromPeers("/open.png"), FILE.length);
  assert.deepEqual(
    club.anonymous.map(({ init }) => init.method),
    ["HEAD"],
  );
});

test("what a release without records has stored is served during an outage, unless it prefetched anything", async (t) => {
  const club = await openClub(t, { "open.png": FILE });
  const environment = browser();
  await (await club.holder("/open.png", { environment })).destroy();
  club.origin.faults.set("/open.png", { status: 503 });
  for (const [prefetched, status] of [
    [undefined, 200],
    ["[]", 503],
  ] as const) {
    environment.storage?.write("confirmed files", undefined);
    environment.storage?.write("prefetched", prefetched);
    const rivulet = club.open({ environment });
    assert.equal((await rivulet.fetch("/open.png")).status, status);
    await rivulet.destroy();
  }
});

const REFUSALS: Record<
  string,
  [refuse: (url: string, init: RequestInit) => Promise<Response>, isLogin: boolean]
> = {
  "a 401": [async () => new Response("no", { status: 401 }), true],
  "a 503": [async () => new Response("later", { status: 503 }), false],
  "a network error": [() => Promise.reject(new TypeError("It is down.")), true],
  "a login page": [(url) => fetch(new URL(LOGIN_PAGE, url)), true],
  "a login page without a length": [async () => new Response("Sign in"), true],
  "a range of a longer login page": [(url, init) => fetch(new URL("/video.bin", url), init), false],
  "no response": [() => new Promise(() => undefined), false],
};
for (const [what, [refuse, isLogin]] of Object.entries(REFUSALS))
  test(`a file is withheld after ${what}, and its peer loads it from the origin long before its deadline`, async (t) => {
    const club = Object.assign(await openClub(t), { refuse });
    const holder = await club.holder();
    const since = performance.now();
    assert.deepEqual([await club.fromPeers(), await club.fromPeers()], [0, 0]);
    assert.ok(performance.now() - since < 10_000);
    assert.deepEqual([holder.stats.uploadedBytes, club.anonymous.length], [0, 1]);
    assert.equal(club.warnings().filter((text) => text.includes("data-share-behind-login")).length, +isLogin);
    assert.equal(pageNotes().advice?.cause, isLogin ? "login-required" : undefined);
  });

test("a guest that skips its own probe gets nothing, also from the store of an earlier page", async (t) => {
  const club = await openClub(t);
  const environment = browser();
  await (await club.holder(PATH, { environment })).destroy();
  const holder = club.open({ isMember: true, environment });
  const guest = club.open();
  await peersHave(guest, PATH, 0, FILE.length);
  assert.equal(await guest.fetchListed(PATH, { caller: "worker" } as CallerInit), undefined);
  assert.deepEqual(
    [holder.stats.uploadedBytes, await guest.client.availability(PATH, 0, FILE.length)],
    [0, "none"],
  );
});

test("a check that succeeds late offers the file again", async (t) => {
  const club = await openClub(t);
  club.refuse = (url, init) => sleep(5000).then(() => fetch(url, init));
  await club.holder();
  assert.equal(await club.fromPeers(), 0);
  await sleep(5000);
  assert.equal(await club.fromPeers(), FILE.length);
});

test("bytes that are public under another path are uploaded", async (t) => {
  const club = await openClub(t, { "copy.png": FILE });
  await club.holder();
  assert.equal(await club.fromPeers(), FILE.length);
});

test("a file that only a mirror serves is uploaded", async (t) => {
  const club = await openClub(t);
  club.origin.files.set(`/cdn${PATH}`, FILE);
  club.refuse = (url, init) => (url.includes("/cdn/") ? fetch(url, init) : Promise.reject(new TypeError()));
  await club.holder(PATH, { options: { mirrors: [`${club.origin.url}/cdn/`] } });
  assert.equal(await club.fromPeers(), FILE.length);
});

test("a holder whose own probe had no credentials sends no check", async (t) => {
  const club = await openClub(t, { "open.png": FILE });
  const holder = await club.holder("/open.png");
  await bytesIn(await holder.fetch("/open.png", { credentials: "omit" }));
  club.anonymous.length = 0;
  assert.deepEqual([await club.fromPeers("/open.png"), club.anonymous], [FILE.length, []]);
});

test("under the site's own Service Worker the check is a HEAD, which its caches do not respond to", async (t) => {
  const club = await openClub(t, { "open.png": FILE });
  replaceFor(t, globalThis, { navigator: { serviceWorker: { controller: { scriptURL: "/sw.js" } } } });
  await club.holder("/open.png");
  assert.equal(await club.fromPeers("/open.png"), FILE.length);
  assert.deepEqual(
    club.anonymous.map(({ init }) => init.method),
    ["HEAD"],
  );
});

test("with shareBehindLogin members share without a check, and a guest's page still gets the refusal", async (t) => {
  const club = await openClub(t);
  await club.holder(PATH, { options: { shareBehindLogin: true } });
  assert.deepEqual([await club.fromPeers(), club.anonymous], [FILE.length, []]);
  const guest = club.open();
  await peersHave(guest, PATH, 0, FILE.length);
  assert.equal((await guest.fetch(PATH)).status, 403);
});

for (const name of ["members/part-7.mp4", "members/part-7.m4s"])
  test(`a player's ${name} is not checked by its holder, also after a reload, but a guest's plain fetch is refused`, async (t) => {
    const path = `/${name}`;
    const club = await openClub(t, { [name]: FILE });
    const environment = browser();
    const first = await club.holder(path, { environment }, SEGMENT);
    assert.equal(await club.fromPeers(path, SEGMENT), FILE.length);
    await first.destroy();
    club.open({ isMember: true, environment });
    assert.equal(await club.fromPeers(path, SEGMENT), FILE.length);
    // The download, and each viewer's check of its own access.
    assert.deepEqual([club.anonymous, club.origin.log.requests(path).length], [[], 3]);
    const guest = club.open();
    await peersHave(guest, path, 0, FILE.length);
    assert.equal((await guest.fetch(path)).status, 403);
  });

// ---- the receiver

const OPEN = "/open.png";

/** A holder that checks nothing, so that the origin's log has only the receiver's requests. */
async function receiver(t: TestContext, originOptions: TestOriginOptions = {}, visit: Visit = {}) {
  const club = await openClub(t, { "open.png": FILE }, originOptions);
  const holder = await club.holder(OPEN, { options: { shareBehindLogin: true } });
  const rivulet = club.open(visit);
  await peersHave(rivulet, OPEN, 0, FILE.length);
  club.origin.log.reset();
  const probes = () => club.origin.log.requests(OPEN).filter(({ range }) => isLastByteProbe(range)).length;
  return { ...club, holder, rivulet, probes };
}

const outcomeOf = (fetching: Promise<Response>) =>
  fetching.then(
    ({ status }) => status,
    () => "error",
  );

for (const fault of [{ status: 403 }, { status: 429 }, { status: 500 }, { down: true }] as Fault[])
  test(`${JSON.stringify(fault)} reaches a visitor who never had the file, also an immutable one in its store`, async (t) => {
    const { origin, rivulet } = await receiver(t, { cacheControl: "max-age=600, immutable" });
    origin.faults.set(OPEN, fault);
    assert.equal(await outcomeOf(rivulet.fetch(OPEN)), fault.status ?? "error");
    await rivulet.adopt(OPEN, FILE);
    assert.equal(await outcomeOf(rivulet.fetch(OPEN)), fault.status ?? "error");
  });

for (const [cacheControl, status, expected] of [
  ["max-age=0", 503, 200],
  ["max-age=0", 403, 403],
  ["no-cache", 503, 503],
] as const)
  test(`after a reload, a confirmed file with ${cacheControl} gets ${expected} at the origin's ${status}`, async (t) => {
    const environment = browser();
    const { origin, rivulet, open } = await receiver(t, { cacheControl }, { environment });
    await bytesIn(await rivulet.fetch(OPEN));
    await rivulet.destroy();
    origin.faults.set(OPEN, { status });
    assert.equal(await outcomeOf(open({ environment }).fetch(OPEN)), expected);
  });

test("a fresh file is probed once, and again only with no-cache; the origin's own response needs no probe", async (t) => {
  const { holder, rivulet, probes } = await receiver(t, { cacheControl: "max-age=600" });
  for (const page of [holder, rivulet, rivulet]) await bytesIn(await page.fetch(OPEN));
  assert.deepEqual([probes(), rivulet.stats.peerBytes], [1, FILE.length]);
  await bytesIn(await rivulet.fetch(OPEN, { cache: "no-cache" }));
  assert.equal(probes(), 2);
});

test("peers send the file while the probe is on its way, and the page gets it only afterwards", async (t) => {
  const { origin, rivulet } = await receiver(t);
  const probed = deferred();
  origin.faults.set(OPEN, { until: probed.promise });
  let response: Response | undefined;
  const fetching = rivulet.fetch(OPEN).then((one) => (response = one));
  await waitFor(() => rivulet.has(OPEN));
  assert.equal(response, undefined);
  probed.resolve();
  assert.deepEqual(await bytesIn(await fetching), FILE);
});

test("a peer that connects after the request serves no refused visitor", async (t) => {
  const club = await openClub(t);
  await club.holder(PATH, { options: { shareBehindLogin: true } });
  club.network.link = { latencyMs: 200, bytesPerSecond: 1e7 };
  assert.equal((await club.open().fetch(PATH)).status, 403);
});

/** Only the last byte differs. */
const EDITED = FILE.map((byte, at) => (at === FILE.length - 1 ? byte ^ 1 : byte));
const dated = (year: number): Fault => ({ headers: { "last-modified": new Date(year, 0).toUTCString() } });
const DEPLOYED = { faults: { [OPEN]: dated(2019), "/rivulet.json": dated(2020) } };

test("a file of another length comes from the origin, for fetch and for a media file's player", async (t) => {
  const { origin, rivulet } = await receiver(t);
  const longer = bytesOf(FILE.length + 1);
  origin.files.set(OPEN, longer);
  assert.deepEqual(await bytesIn(await rivulet.fetch(OPEN)), longer);
  assert.deepEqual(
    await bytesIn(await rivulet.fetch(OPEN, { playback: { dueInMs: 8000, bytes: 1 } })),
    longer,
  );
  assert.equal(pageNotes().bypassed?.bypass, "differs");
});

test("a file that is newer than the manifest comes from the origin", async (t) => {
  const { origin, rivulet } = await receiver(t, DEPLOYED);
  origin.files.set(OPEN, EDITED);
  origin.faults.set(OPEN, dated(2021));
  assert.deepEqual(await bytesIn(await rivulet.fetch(OPEN)), EDITED);
});

test("the origin's response with a newer file is not continued by a peer that connects later", async (t) => {
  const club = await openClub(t, { "open.png": FILE }, DEPLOYED);
  const holder = await club.holder(OPEN, { options: { shareBehindLogin: true, upload: false } });
  club.origin.files.set(OPEN, EDITED);
  club.origin.faults.set(OPEN, dated(2021));
  club.origin.pace.bytesPerSecond = PIECE_BYTES / 5;
  const response = await club.open({ options: { patienceMs: undefined } }).fetch(OPEN);
  holder.setUpload(true);
  assert.deepEqual(await bytesIn(response), EDITED);
});

for (const [what, bytes, peerBytes] of [
  ["changes comes from the origin", EDITED, 0],
  ["keeps still comes from peers", FILE, FILE.length],
] as const)
  test(`a file that a new manifest ${what}`, async (t) => {
    const { origin, rivulet } = await receiver(t);
    const resources = [await resourceOf("open.png", bytes)];
    origin.files.set(OPEN, bytes);
    origin.files.set(
      "/rivulet.json",
      new TextEncoder().encode(formatManifest({ base: undefined, resources })),
    );
    assert.deepEqual([await bytesIn(await rivulet.fetch(OPEN)), rivulet.stats.peerBytes], [bytes, peerBytes]);
  });
