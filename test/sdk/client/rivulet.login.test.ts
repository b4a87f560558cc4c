import assert from "node:assert/strict";
import { test } from "node:test";
import { checkOptions } from "#sdk/client/option-checks.ts";
import { openGuardedSite, PAID, PAID_PIECES, swarmOf } from "../../support/client/guarded-site.ts";
import { bytesIn, peersHave, VIDEO, type Visitor } from "../../support/client/site.ts";
import { inVirtualTime } from "../../support/client/virtual-site.ts";
import { fullTest } from "../../support/full.ts";
import { signedToken } from "../../support/signaling/tokens.ts";
import { waitFor } from "../../support/wait-for.ts";

const openLoginSite = inVirtualTime(openGuardedSite);

type Site = Awaited<ReturnType<typeof openLoginSite>>;
type Outsider = Awaited<ReturnType<Site["outsider"]>>;

const PATIENT = { patienceMs: 60_000 };
const FREE_PIECES = 10;

/** The type of the response to a request for the beginning of a content. */
async function responseTo(outsider: Outsider, handle: number): Promise<string> {
  const request = 1000 + outsider.frames.length;
  outsider.send({ type: "request", handle, request, piece: 0, offset: 0, length: 100 });
  const find = () => outsider.frames.find((frame) => frame.request === request);
  await waitFor(find);
  return find()?.type ?? "";
}

function offered({ rivulet }: Visitor): Promise<unknown> {
  return peersHave(rivulet, "/paid/video.bin", 0, PAID.byteLength);
}

async function connect(outsider: Outsider, title: Site["free"]): Promise<void> {
  const swarm = swarmOf(title);
  await waitFor(() => {
    outsider.announce(swarm, title);
    return outsider.listed.length > 0;
  });
  await outsider.dial(outsider.listed[0] ?? assert.fail(), swarm);
}

test("a second admitted viewer takes the video from the first, and each sends only its own login", async (t) => {
  const site = await openLoginSite(t);
  const ann = await site.member("ann");
  assert.deepEqual(await bytesIn(await ann.watch()), PAID);
  assert.deepEqual(
    new Set(site.requests.map(({ headers }) => headers.authorization)),
    new Set(["Bearer member ann"]),
  );
  site.requests.length = 0;
  const bob = await site.member("bob", PATIENT);
  await offered(bob);
  assert.deepEqual(await bytesIn(await bob.watch()), PAID);
  assert.equal(bob.rivulet.stats.peerBytes, PAID.byteLength);
  assert.deepEqual(
    site.requests.map(({ path, headers }) => `${path} ${headers.authorization}`),
    ["/paid/trailer.bin Bearer member bob", "/paid/rivulet.json Bearer member bob"],
  );
  assert.deepEqual([...ann.of("problem"), ...bob.of("problem")], []);
});

test("a segment that a player loaded before Rivulet ran brings the login for the manifest beside it", async (t) => {
  const site = await openLoginSite(t);
  const { rivulet } = site.visit();
  const url = `${site.origin.url}/paid/video.bin`;
  await rivulet.keep(url, new Uint8Array(1), {
    playback: { dueInMs: 0, playlist: `${url}.m3u8` },
    request: { headers: { authorization: "Bearer member ann" } },
  });
  const manifestRequest = () => site.requests.find(({ path }) => path === "/paid/rivulet.json");
  await waitFor(manifestRequest);
  assert.equal(manifestRequest()?.headers.authorization, "Bearer member ann");
});

test("a guarded page keeps its pieces in memory, where no unguarded page finds them", () => {
  const options = { signal: "wss://signal.example", token: "token", store: "indexeddb" } as const;
  assert.equal(checkOptions(options, "https://site.example").store, "indexeddb");
  assert.equal(checkOptions({ ...options, authHeaders: [] }, "https://site.example").store, "memory");
});

test("a 401 reaches the page, and the next request has the renewed login", async (t) => {
  const site = await openLoginSite(t);
  const { rivulet } = await site.member("ann");
  const get = (authorization: string) => rivulet.fetch("/paid/video.bin", { headers: { authorization } });
  site.requests.length = 0;
  const refused = await get("Bearer expired");
  assert.deepEqual([refused.status, await refused.text()], [401, "Log in."]);
  assert.deepEqual(await bytesIn(await get("Bearer member again")), PAID);
  assert.ok(rivulet.has("/paid/video.bin"));
  assert.deepEqual(
    site.requests.map(({ headers }) => headers.authorization),
    ["Bearer expired", "Bearer member again"],
  );
});

test("a request with a header that the option does not name is left to the browser", async (t) => {
  const site = await openLoginSite(t);
  const { rivulet } = await site.member("ann");
  const headers = { authorization: "Bearer member ann", "x-watermark": "ann" };
  assert.deepEqual(await bytesIn(await rivulet.fetch("/paid/video.bin", { headers })), PAID);
  assert.ok(!rivulet.has("/paid/video.bin"));
});

test("a peer without a token, with an expired one or with one for another title finds nobody", async (t) => {
  const site = await openLoginSite(t);
  const { paid, free } = site;
  await bytesIn(await (await site.member("ann")).watch());
  const tokens = [
    ["", ["token-missing"]],
    [await signedToken({}, -60), ["token-expired"]],
    [await signedToken({ streams: [free.url] }), ["content-not-allowed"]],
    [await signedToken({ contents: [free.content] }), ["content-not-allowed"]],
  ] as const;
  for (const [token, refusals] of tokens)
    for (const title of [paid, free, { ...paid, url: free.url }, undefined]) {
      const outsider = await site.outsider(token);
      outsider.announce(swarmOf(paid), title);
      await waitFor(() => outsider.refusals.length > 0);
      assert.deepEqual([outsider.refusals, outsider.listed], [refusals, []]);
    }
});

test("a peer that is connected for a public content gets that, and nothing of the video", async (t) => {
  const site = await openLoginSite(t);
  const ann = await site.member("ann");
  await bytesIn(await ann.watch());
  assert.deepEqual(await bytesIn(await ann.rivulet.fetch("/video.bin")), VIDEO);
  const eve = await site.outsider(await signedToken({ streams: [site.free.url] }));
  await connect(eve, site.free);
  eve.wants(1, site.free.content, FREE_PIECES);
  eve.wants(2, site.paid.content, PAID_PIECES);
  await waitFor(() => eve.got("unchoke").length > 0 && eve.got("open").length > 0);
  assert.equal(await responseTo(eve, 1), "chunk");
  assert.equal(await responseTo(eve, 2), "reject");
  assert.deepEqual(
    eve.got("open").map(({ content }) => content),
    [site.free.content],
  );
});

test("a token with content ids admits to a guarded manifest too", async (t) => {
  const site = await openLoginSite(t);
  await bytesIn(await (await site.member("ann")).watch());
  const bob = await site.outsider(await signedToken({ contents: [site.paid.content] }));
  await connect(bob, site.paid);
  bob.wants(1, site.paid.content, PAID_PIECES);
  await waitFor(() => bob.got("unchoke").length > 0 && bob.got("open").length > 0);
  assert.equal(await responseTo(bob, 1), "chunk");
});

test("without a token, or with super peers, the option is refused and the origin serves all", async (t) => {
  const site = await openLoginSite(t);
  for (const [options, message] of [
    [{ token: "" }, /needs a `token`/],
    [{ superPeers: ["address"] }, /cannot be combined with `superPeers`/],
  ] as const) {
    const { rivulet } = site.visit(options);
    await assert.rejects(rivulet.ready, { code: "bad-option", message });
    const response = await rivulet.fetch("/paid/video.bin", { headers: { authorization: "Bearer member" } });
    assert.deepEqual(await bytesIn(response), PAID);
  }
  assert.equal(site.server.stats().peers, 0);
});

test("against a server that checks no tokens, the page says so once, joins nothing, and uses the origin", async (t) => {
  const site = await openLoginSite(t, {});
  const ann = await site.member("ann");
  await ann.first("problem");
  assert.deepEqual(await bytesIn(await ann.watch()), PAID);
  assert.deepEqual(
    ann.of("problem").map(({ code }) => code),
    ["guard-unavailable"],
  );
  assert.equal(ann.rivulet.stats.tracker, "down");
  await waitFor(() => site.server.stats().peers === 0);
});

fullTest(
  "a connected peer is disconnected when its token expires, and viewers who renew theirs stay",
  async (t) => {
    const site = await openLoginSite(t);
    let issued = 0;
    const token = () => {
      issued++;
      return signedToken({ streams: [site.origin.url] }, 5);
    };
    const ann = await site.member("ann", { token });
    await bytesIn(await ann.watch());
    const bob = await site.member("bob", { token, ...PATIENT });
    await offered(bob);
    const eve = await site.outsider(await signedToken({}, 8));
    await connect(eve, site.paid);
    await waitFor(() => eve.got("open").length > 0);
    await waitFor(() => eve.got("bye").length > 0, { seconds: 30 });
    assert.ok(issued >= 4);
    const ended = [...ann.of("peer-disconnected"), ...bob.of("peer-disconnected")];
    assert.deepEqual(
      ended.map(({ reason }) => reason),
      ["its admission has ended"],
    );
    assert.deepEqual(await bytesIn(await bob.watch()), PAID);
    assert.equal(bob.rivulet.stats.peerBytes, PAID.byteLength);
  },
);
