import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { SignalingOptions } from "#signaling/index.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { waitFor } from "#test/support/wait-for.ts";

const FILM = "/film/index.m3u8";
const [COUNT, FREE] = [8, 3];

type Source = "the manifest service" | "a manifest beside the playlist" | "the page's manifest";
const SOURCES: readonly Source[] = [
  "the manifest service",
  "a manifest beside the playlist",
  "the page's manifest",
];

interface Setting {
  readonly cacheControl?: string;
  readonly server?: (origin: string) => Partial<SignalingOptions>;
}

/** A first viewer has the whole film. The origin refuses a guest all but its beginning. */
async function openFilm(
  t: TestContext,
  source: Source,
  { cacheControl = "no-cache", server = () => ({}) }: Setting = {},
) {
  const site = await inVirtualTime(openStreamSite)(
    t,
    source === "the manifest service" ? server : undefined,
    {
      cacheControl,
      admits: ({ url = "", headers }) => !(headers["x-guest"] && Number(/seg-(\d+)/.exec(url)?.[1]) >= FREE),
    },
  );
  const all = site.film("/film", COUNT);
  const segments = all.map((one, at) => ({
    ...one,
    segments: all.slice(at).map(({ path }) => ({ url: path })),
  }));
  if (source !== "the manifest service") await site.listBeside("/film", all);
  const options = source === "the page's manifest" ? { manifest: "/film/rivulet.json" } : {};
  const member = (more = {}) => site.viewer({ ...options, ...more });
  // As the viewer's address does, it tells the origin who sends a request, unseen by the page.
  const asGuest = (input: RequestInfo | URL, init?: RequestInit) => {
    const request = new Request(input, init);
    request.headers.set("x-guest", "1");
    return fetch(request);
  };
  const guest = () => site.viewer(options, { fetch: asGuest });
  return { ...site, segments, member, guest };
}

for (const source of SOURCES) {
  test(`with ${source}, a guest's preview ends where the origin ends it`, async (t) => {
    const { origin, segments, member, guest } = await openFilm(t, source);
    await member().load(FILM, segments);
    const { rivulet, follow } = guest();
    await follow(FILM, segments.slice(0, FREE));
    for (const { path, segments: named } of segments.slice(FREE)) {
      const playback = { dueInMs: 60_000, playlist: origin.url + FILM, segments: named };
      assert.equal((await rivulet.fetch(path, { playback })).status, 403);
    }
    assert.equal(rivulet.stats.peerBytes, 0);
  });

  test(`with ${source}, an admitted viewer costs the origin one request for one byte`, async (t) => {
    const { origin, segments, member } = await openFilm(t, source);
    await member().load(FILM, segments);
    const second = member();
    await second.follow(FILM, segments);
    const sent = origin.log.requests().filter(({ range }) => range);
    assert.deepEqual(
      [
        second.rivulet.stats.peerBytes >= (COUNT - 1) * SEGMENT_BYTES,
        sent.map(({ path, bytes }) => [path, bytes]),
      ],
      [true, [[segments.at(-1)?.path, 1]]],
    );
  });

  test(`with ${source}, no-store keeps the page's own origin's segments from peers, and the owner is told`, async (t) => {
    const { segments, member } = await openFilm(t, source, { cacheControl: "no-store" });
    await member().load(FILM, segments);
    const second = member();
    await second.load(FILM, segments.slice(0, 1));
    await second.play(FILM, segments.slice(1));
    const { message } = await second.first("problem");
    assert.match(message, /seg-\d\.ts has "Cache-Control: no-store".*--manifest-share-private/);
    assert.equal(second.rivulet.stats.peerBytes, 0);
  });
}

test("--manifest-share-private shares segments with no-store", async (t) => {
  const server = (origin: string) => ({ manifestSharePrivate: [`${origin}/film/`] });
  const { segments, member } = await openFilm(t, "the manifest service", {
    cacheControl: "no-store",
    server,
  });
  await member().load(FILM, segments);
  const second = member();
  await second.follow(FILM, segments);
  assert.equal(second.rivulet.stats.peerBytes, (COUNT - 1) * SEGMENT_BYTES);
});

test("a private segment that the player has loaded is not seeded", async (t) => {
  const { origin, segments, member } = await openFilm(t, "the page's manifest");
  const { rivulet } = member();
  for (const [at, cacheControl] of ["max-age=60", "private"].entries()) {
    const { path, bytes } = segments[at] ?? assert.fail();
    const playback = { dueInMs: 0, playlist: origin.url + FILM };
    await rivulet.keep(path, bytes.slice(), { playback, headers: [["cache-control", cacheControl]] });
  }
  await waitFor(() => rivulet.stats.originBytes === 2 * SEGMENT_BYTES);
  assert.deepEqual(
    segments.slice(0, 2).map(({ path }) => rivulet.has(path)),
    [true, false],
  );
});
