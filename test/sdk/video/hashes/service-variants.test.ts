import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { bytesIn } from "#test/support/client/site.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { casesOf } from "#test/support/full.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openStream = inVirtualTime(openStreamSite);

const SEGMENTS = 6;
const FILM = "/film/index.m3u8";

/** What an origin can tell viewers apart by. `x-region` stands for their address. */
interface Traits {
  readonly cookie?: string | undefined;
  readonly "x-region"?: string | undefined;
  readonly accept?: string | undefined;
  readonly token?: string | undefined;
}

const bytesOf = (path: string, version: string) =>
  createHash("shake256", { outputLength: SEGMENT_BYTES }).update(`${path} ${version}`).digest();

interface Habits {
  /** Undefined is a 403. */
  versionOf(traits: Traits): string | undefined;
  readonly etag?: "of the bytes" | "of the path" | "none";
  readonly headers?: Readonly<Record<string, string>>;
}

async function openVaryingSite(t: TestContext, { versionOf, etag = "of the bytes", headers }: Habits) {
  let sentBytes = 0;
  const cdn = await serve(t, (request: IncomingMessage, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", cdn);
    const version = versionOf({ ...request.headers, token: searchParams.get("token") ?? undefined });
    if (version === undefined) return void response.writeHead(403).end();
    const tag = etag === "none" ? undefined : `"${pathname}${etag === "of the path" ? "" : version}"`;
    const head = { ...headers, ...(tag && { etag: tag }) };
    if (tag && request.headers["if-none-match"] === tag) return void response.writeHead(304, head).end();
    if (request.method === "GET") sentBytes += SEGMENT_BYTES;
    response.writeHead(200, { ...head, "content-length": SEGMENT_BYTES }).end(bytesOf(pathname, version));
  });
  const site = await openStream(t, { origins: [cdn] });
  const paths = Array.from({ length: SEGMENTS }, (_, n) => `/film/${n}.ts`);
  const viewer = ({ token, ...own }: Traits) => {
    // As a browser adds them: to the CDN's requests only, and unseen by the page.
    const withTraits = (input: RequestInfo | URL, init: RequestInit = {}) => {
      const request = new Request(input, init);
      if (request.url.startsWith(cdn))
        for (const [name, value] of Object.entries(own)) request.headers.set(name, `${value}`);
      return fetch(request);
    };
    const visitor = site.viewer({}, { fetch: withTraits });
    const query = token ? `?token=${token}` : "";
    const playlist = cdn + FILM + query;
    const segments = () =>
      paths.map((path) => ({
        path: cdn + path + query,
        bytes: bytesOf(path, versionOf({ ...own, token }) ?? ""),
      }));
    return { ...visitor, playlist, segments, urls: paths.map((path) => cdn + path + query) };
  };
  return { ...site, cdn, viewer, sentCopies: () => sentBytes / SEGMENT_BYTES / SEGMENTS };
}

const TRAITS = ["cookie", "x-region", "accept", "token"] as const;

for (const seed of seedsOf({ pinned: [995379736, 995379742] }))
  test(`each viewer gets the bytes that the origin has for that viewer, seed ${seed}`, async (t) => {
    const random = seededRandom(seed);
    const pick = <Item>(items: readonly Item[]) => items[random.below(items.length)] as Item;
    const selecting = TRAITS.filter(() => random.below(3) === 0);
    const etag = pick(["of the bytes", "of the path", "none"] as const);
    const headers = pick<Record<string, string>>([
      {},
      {},
      {},
      { vary: "Cookie" },
      { "cache-control": "private" },
    ]);
    const isAlike = (traits: Traits) => selecting.map((name) => traits[name] === "member").join();
    const site = await openVaryingSite(t, { versionOf: isAlike, etag, headers });
    const isSameForAll = selecting.length === 0 && Object.keys(headers).length === 0;
    // The service believes a 304. A false one shows only in a viewer's first segment: see docs/signed-urls.md.
    const isEtagFalse = etag === "of the path" && selecting.includes("token");
    const viewers: ReturnType<typeof site.viewer>[] = [];
    for (let n = 0; n < 4; n++) {
      const traits = Object.fromEntries(TRAITS.map((name) => [name, pick(["member", "guest", `guest${n}`])]));
      const viewer = site.viewer(traits);
      viewers.push(viewer);
      // Each checks every segment's bytes.
      const start = random.below(2);
      const segments = viewer.segments().slice(isEtagFalse ? 0 : start);
      await viewer.load(viewer.playlist, segments.slice(0, 1));
      const hasStayed = (other: typeof viewer) => other !== viewer && other.of("problem").length === 0;
      if (viewers.some(hasStayed))
        await waitFor(() => viewer.rivulet.stats.peers.length > 0 || viewer.of("problem").length > 0);
      // Where peers may have nothing for it, a viewer waits for them only briefly.
      await viewer.play(viewer.playlist, segments.slice(1), isSameForAll ? 60_000 : 2000);
    }
    const peerBytes = viewers.reduce((sum, { rivulet }) => sum + rivulet.stats.peerBytes, 0);
    t.diagnostic(
      `by ${selecting.join("+") || "nothing"}, ETag ${etag}, ${JSON.stringify(headers)}: ${peerBytes} bytes from peers`,
    );
    if (isSameForAll) assert.ok(peerBytes > 0);
  });

test("a member does not get the guests' version, leaves the stream to the origin, and is told why", async (t) => {
  const { viewer } = await openVaryingSite(t, { versionOf: ({ cookie = "" }) => cookie });
  const [guest, member] = [viewer({}), viewer({ cookie: "member" })];
  await guest.load(guest.playlist, guest.segments());
  await member.follow(member.playlist, member.segments());
  assert.deepEqual(
    [member.rivulet.stats.peerBytes, member.of("problem").map(({ code }) => code)],
    [0, ["segments-differ"]],
  );
});

test("a viewer whom the origin refuses gets its refusal, though a peer has the segment", async (t) => {
  const valid = new Set(["ann", "eve"]);
  const { viewer } = await openVaryingSite(t, {
    versionOf: ({ token = "" }) => (valid.has(token) ? "" : undefined),
  });
  const ann = viewer({ token: "ann" });
  await ann.load(ann.playlist, ann.segments());
  const eve = viewer({ token: "eve" });
  await eve.follow(eve.playlist, eve.segments().slice(0, 2));
  assert.equal(eve.rivulet.stats.peerBytes, SEGMENT_BYTES);
  valid.delete("eve");
  for (const one of [eve, viewer({}), viewer({ token: "forged" })]) {
    const before = one.rivulet.stats.peerBytes;
    const response = await one.rivulet.fetch(one.urls.at(-1) ?? "", {
      playback: { dueInMs: 2000, playlist: one.playlist },
    });
    assert.deepEqual([response.status, one.rivulet.stats.peerBytes], [403, before]);
  }
});

test("viewers with a session id in each URL share, with no rule", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = film("/film");
  const own = (id: string) =>
    [
      `${FILM}?session=${id}`,
      segments.map((one) => ({ ...one, path: `${one.path}?session=${id}` })),
    ] as const;
  await viewer().load(...own("5f2c91aa"));
  const bob = viewer();
  await bob.follow(...own("0be47d13"));
  assert.equal(bob.rivulet.stats.peerBytes, 7 * SEGMENT_BYTES);
});

test("each group's first segment comes from the origin, as audio says nothing about video", async (t) => {
  const { film, viewer } = await openStream(t, {});
  const segments = [...film("/video", 3), ...film("/audio", 3)].map((one) => ({
    ...one,
    group: one.path.slice(1, 6),
  }));
  await viewer().load(FILM, segments);
  const bob = viewer();
  await bob.follow(FILM, segments);
  assert.equal(bob.rivulet.stats.peerBytes, 4 * SEGMENT_BYTES);
});

for (const [where, onServer, onPage] of casesOf(
  [
    ["a prefix on the server", "/film/", undefined],
    ["a title on the page", undefined, "film/index.m3u8"],
    ["a title on the server", FILM, undefined],
    ["a prefix on the page", undefined, "film/"],
  ],
  2,
))
  test(`with ${where} excluded, its viewers neither meet nor request hashes, and other titles are shared`, async (t) => {
    const { film, viewer, server, origin } = await openStream(t, (origin) => ({
      manifestExclude: onServer ? [origin + onServer] : [],
    }));
    const [excluded, other] = [film("/film", 3), film("/other", 3)];
    const exclude = onPage ? [onPage] : [];
    const [ann, bob] = [viewer({ exclude }), viewer({ exclude })];
    const playback = { dueInMs: 60_000, playlist: origin.url + FILM };
    for (const { rivulet } of [ann, bob])
      for (const { path, bytes } of excluded)
        assert.deepEqual(await bytesIn(await rivulet.fetch(path, { playback })), bytes);
    assert.deepEqual([server.stats().rooms, bob.serviceRequests(), bob.of("problem")], [0, [], []]);
    await ann.load("/other/index.m3u8", other);
    await bob.follow("/other/index.m3u8", other);
    assert.equal(bob.rivulet.stats.peerBytes, 2 * SEGMENT_BYTES);
  });

test("viewers whom content steering moves to another CDN share there too, after one segment from it", async (t) => {
  const bytes = new Map<string, Uint8Array>();
  const second = await serve(t, ({ url = "" }, response) => response.end(bytes.get(url)));
  const { film, viewer } = await openStream(t, (origin) => ({ origins: [origin, second] }));
  const segments = film("/film").map((one, at) => {
    bytes.set(one.path, one.bytes);
    return at < 4 ? one : { ...one, path: second + one.path };
  });
  await viewer().load(FILM, segments);
  const bob = viewer();
  await bob.follow(FILM, segments);
  assert.deepEqual([bob.rivulet.stats.peerBytes, bob.of("problem")], [6 * SEGMENT_BYTES, []]);
});
