import assert from "node:assert/strict";
import { createPublicKey, generateKeyPairSync, verify } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MemoryHub } from "#signaling/cluster/memory.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import {
  liveViewer,
  packager,
  rightHashes,
  segmentBytes,
  waitForCluster,
} from "#test/support/signaling/live-stage.ts";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

type Source = "mapped" | "downloaded";
const SOURCES: readonly Source[] = ["mapped", "downloaded"];

/** Its CDN serves a URL whose `token` begins with "paid", or with the channel's name. */
async function event(t: TestContext, source: Source = "mapped", options: Partial<SignalingOptions> = {}) {
  const revoked = new Set<string>();
  const site = await packager(t, ({ searchParams, pathname }, response) => {
    const token = searchParams.get("token") ?? "";
    const isValid = token.startsWith("paid") || (token !== "" && pathname.endsWith(`${token}.ts`));
    return (!isValid || revoked.has(token)) && response.writeHead(403).end();
  });
  const clock = { aheadMs: 0 };
  const server = await runningServer(
    t,
    { ...site.sources[source], ...options },
    { epochNow: () => Date.now() + clock.aheadMs },
  );
  const viewer = (n: number, more = {}) =>
    liveViewer(t, server.url, { base: site.base, n, signature: `?token=paid-${n}`, ...more });
  /** Viewers who have each requested segment 0, and follow its track. */
  const audience = async (count: number) => {
    site.write("0.ts");
    const viewers = [];
    for (let n = 1; n <= count; n++) viewers.push(await viewer(n));
    for (const one of viewers) assert.deepEqual(await one.ask("0.ts"), rightHashes("0.ts"));
    for (const one of viewers) await one.messages();
    site.requests.length = 0;
    return viewers as [Viewer, Viewer, Viewer, ...Viewer[]];
  };
  return { ...site, server, clock, revoked, viewer, audience };
}

type Viewer = Awaited<ReturnType<typeof liveViewer>>;

for (const source of SOURCES) {
  test(`${source}: once two addresses have requested a segment, all followers get one signed list`, async (t) => {
    const { audience, write, server } = await event(t, source);
    const [ann, bob, ...others] = await audience(5);
    write("1.ts");
    await ann.ask("1.ts");
    assert.deepEqual(await bob.pushed(), {});
    await bob.ask("1.ts");
    const got = await Promise.all([ann, bob, ...others].map((one) => one.messages()));
    const { list, signature } = got[0]?.[0] ?? assert.fail();
    assert.deepEqual(got, Array(5).fill(got[0]?.slice(0, 1)));
    assert.doesNotMatch(list, /token/);
    const key = createPublicKey({
      key: await (await fetch(httpUrl(server, "/manifest-key"))).json(),
      format: "jwk",
    });
    assert.ok(
      verify(null, Buffer.from(`rivulet manifest 1\n${list}`), key, Buffer.from(signature, "base64url")),
    );
  });

  test(`${source}: an unfinished segment that one client names reaches no other address`, async (t) => {
    const { audience, write } = await event(t, source);
    const [early, ann, bob] = await audience(3);
    write("1.ts", { bytes: segmentBytes("1.ts").subarray(0, 2000) });
    for (const live of [false, true, false]) await early.ask("1.ts", { live });
    write("1.ts", { ageMs: 200 });
    // A look at a file that has been at rest is shared for a moment.
    await new Promise((resolve) => setTimeout(resolve, 25));
    assert.deepEqual([await ann.pushed(), await ann.ask("1.ts")], [{}, rightHashes("1.ts")]);
    assert.deepEqual(await bob.ask("1.ts"), rightHashes("1.ts"));
    assert.deepEqual(await early.pushed(), rightHashes("1.ts"));
  });

  test(`${source}: a viewer whom the CDN refuses gets no ticket, and none of the track's hashes`, async (t) => {
    const { audience, viewer, write } = await event(t, source);
    const [ann, bob] = await audience(3);
    const thief = await viewer(9, { signature: "?token=forged" });
    assert.deepEqual(await thief.ask("0.ts"), {});
    write("1.ts");
    for (const one of [ann, bob]) await one.ask("1.ts");
    assert.deepEqual([await thief.ask("1.ts"), await thief.messages()], [{}, []]);
  });

  test(`${source}: a signature that has expired holds up no other viewer`, async (t) => {
    const { audience, write, revoked } = await event(t, source);
    const [ann, bob, cem] = await audience(3);
    write("1.ts");
    revoked.add("paid-1");
    assert.deepEqual(await ann.ask("1.ts"), {});
    for (const one of [bob, cem]) assert.deepEqual(await one.ask("1.ts"), rightHashes("1.ts"));
  });

  test(`${source}: a segment that was written long ago admits to no live track`, async (t) => {
    const { viewer, write } = await event(t, source);
    write("0.ts", { ageMs: 600_000 });
    const response = await (await viewer(1)).post(["0.ts"]);
    assert.deepEqual(
      [response.headers.get("rivulet-ticket"), (await response.json()).segments.length],
      [null, 1],
    );
  });

  test(`${source}: signed viewers without a WebSocket cost the CDN a few requests for each segment, not one each`, async (t) => {
    const site = await packager(t);
    const { originMap = [] } = source === "mapped" ? site.sources.mapped : {};
    const { post, clock } = await titleStage(t, source === "mapped" ? [] : [site.cdn], { originMap });
    const loaded = [{ folder: site.base, files: [], originBytes: 0, peerBytes: 20_000 }];
    const requestsFor = async (name: string) => {
      site.write(name);
      site.requests.length = 0;
      for (let n = 0; n < 30; n++) {
        const listed = await post([`/live/${name}?token=${n}`], {
          live: true,
          viewer: `${n}`,
          address: `${n}`,
          loaded,
        });
        assert.deepEqual(Object.values(listed), Object.values(rightHashes(name)));
      }
      return site.requests.length;
    };
    assert.equal(await requestsFor("cam1-100.ts"), 30);
    assert.ok((await requestsFor("cam1-101.ts")) <= 3);
    assert.equal(await requestsFor("cam2-101.ts"), 30, "another channel");
    clock.pass(120_000);
    assert.equal(await requestsFor("cam1-102.ts"), 30, "the admission has ended");
  });
}

test("a client that takes the channel's number for the segment's gets nothing of another channel", async (t) => {
  const { viewer, write } = await event(t);
  const paying = await Promise.all([1, 2].map((n) => viewer(n, { track: "*_chan9.ts" })));
  const other = await viewer(3, { track: "100_chan*.ts", signature: "?token=chan7" });
  for (const name of ["100_chan7.ts", "100_chan9.ts"]) write(name);
  assert.deepEqual(await other.ask("100_chan7.ts"), rightHashes("100_chan7.ts"));
  for (const one of paying) await one.ask("100_chan9.ts");
  assert.deepEqual([await other.ask("100_chan9.ts"), await other.pushed()], [{}, {}]);
});

test("viewers whose URLs get different bytes are sent no hashes of another's", async (t) => {
  const site = await packager(t, ({ pathname, search }, response) =>
    response.end(segmentBytes(pathname + search)),
  );
  const server = await runningServer(t, site.sources.downloaded);
  const viewers = await Promise.all(
    [1, 2, 3].map((n) => liveViewer(t, server.url, { base: site.base, n, signature: `?token=${n}` })),
  );
  for (const name of ["0.ts", "1.ts", "2.ts"])
    for (const [at, one] of viewers.entries())
      assert.deepEqual(
        Object.values(await one.ask(name)),
        Object.values(rightHashes(`/live/${name}?token=${at + 1}`)),
      );
  assert.deepEqual(
    Object.values((await viewers[2]?.pushed()) ?? {}),
    Object.values(rightHashes("/live/1.ts?token=3", "/live/2.ts?token=3")),
  );
});

test("a ticket ends within five minutes, or with its signature, and the page is told", async (t) => {
  const { audience, viewer, write, clock } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const brief = await viewer(4, { signature: `?token=paid&expires=${Math.round(Date.now() / 1000) + 100}` });
  await brief.ask("0.ts");
  const isEnded = async (one: Viewer) =>
    (await one.messages()).some(({ list, oneIn }) => list === "" && oneIn === 1);
  clock.aheadMs = 101_000;
  await waitFor(() => isEnded(brief));
  write("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual([await brief.pushed(), await cem.pushed()], [{}, rightHashes("1.ts")]);
  clock.aheadMs = 300_000;
  await waitFor(() => isEnded(cem));
});

test("a forged ticket follows nothing, and another rendition replaces the one before", async (t) => {
  const { audience, viewer, write, base } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const forger = await viewer(4);
  const ticket = (await forger.post(["0.ts"])).headers.get("rivulet-ticket") ?? assert.fail();
  for (const forged of ["", "...", ticket.replace(/\.1/, ".2"), ticket.slice(0, -1), `${ticket}é`])
    forger.client.send({ type: "follow", ticket: forged });
  write("hd0.ts");
  await cem.ask("hd0.ts", { follow: { track: `${base}hd*.ts`, group: "video" } });
  write("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual([await forger.pushed(), await cem.pushed()], [{}, {}]);
});

test("a page that stops following is sent no more, and a ticket holds on its next connection", async (t) => {
  const { audience, viewer, write } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const ticket = (await cem.post(["0.ts"])).headers.get("rivulet-ticket") ?? assert.fail();
  const returning = await viewer(4);
  cem.client.send({ type: "follow", ticket, stop: true });
  returning.client.send({ type: "follow", ticket });
  for (const one of [cem, returning]) await one.messages();
  write("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual([await cem.pushed(), await returning.pushed()], [{}, rightHashes("1.ts")]);
});

test("a slate that the CDN sends to an admitted viewer reaches nobody else", async (t) => {
  let isRevoked = false;
  const site = await packager(
    t,
    ({ search }, response) => isRevoked && search === "?token=1" && response.end(segmentBytes("slate", 6000)),
  );
  const server = await runningServer(t, site.sources.downloaded);
  const join = (n: number) => liveViewer(t, server.url, { base: site.base, n, signature: `?token=${n}` });
  const [revoked, ...others] = [await join(1), await join(2), await join(3), await join(4)] as const;
  for (const name of ["0.ts", "1.ts"]) site.write(name);
  for (const one of [revoked, ...others]) await one.ask("0.ts");
  isRevoked = true;
  await revoked.ask("1.ts");
  for (const one of others.slice(0, 2)) assert.deepEqual(await one.ask("1.ts"), rightHashes("1.ts"));
  assert.equal((await others[2].pushed())["1.ts"], rightHashes("1.ts")["1.ts"]);
});

test("a segment that grows within the second of its only validator is hashed again", async (t) => {
  const date = new Date().toUTCString();
  let bytes = segmentBytes("0.ts").subarray(0, 2000);
  const site = await packager(t, (_url, response, { headers }) => {
    const head = { date, "last-modified": date };
    if (headers["if-modified-since"]) return response.writeHead(304, head).end();
    return response.writeHead(200, { ...head, "content-length": bytes.length }).end(bytes);
  });
  const server = await runningServer(t, site.sources.downloaded);
  await (await liveViewer(t, server.url, { base: site.base, n: 1 })).ask("0.ts");
  bytes = segmentBytes("0.ts");
  assert.deepEqual(
    await (await liveViewer(t, server.url, { base: site.base, n: 2 })).ask("0.ts"),
    rightHashes("0.ts"),
  );
});

test("once two watermarks have each gone to two addresses, every viewer's URL is checked again", async (t) => {
  const markOf = (name: string, n: number) => (name === "0.ts" ? name : `${name} ${n % 2}`);
  const site = await packager(t, ({ pathname, searchParams }, response, { headers }) => {
    const mark = markOf(pathname.slice(-4), Number(searchParams.get("token")));
    response.writeHead(headers["if-none-match"] === `"${mark}"` ? 304 : 200, { etag: `"${mark}"` });
    return response.end(segmentBytes(mark));
  });
  const server = await runningServer(t, site.sources.downloaded);
  const join = (n: number) => liveViewer(t, server.url, { base: site.base, n, signature: `?token=${n}` });
  const early = await Promise.all([1, 2, 3, 4].map(join));
  for (const one of early) await one.ask("0.ts");
  for (const n of [5, 6, 7, 8]) await (await join(n)).ask("1.ts");
  for (const [at, one] of early.entries())
    assert.deepEqual(
      Object.values(await one.ask("2.ts")),
      Object.values(rightHashes(markOf("2.ts", at + 1))),
    );
});

test("in a large audience only some pages are to request a segment, and each is sent it once", async (t) => {
  const { audience, write } = await event(t);
  const [ann, bob, ...others] = await audience(130);
  write("1.ts");
  for (const one of [ann, bob, ann]) await one.ask("1.ts");
  for (const one of [ann, bob, ...others])
    assert.deepEqual(
      (await one.messages()).map(({ oneIn }) => oneIn),
      [2],
    );
});

for (const hasOneKey of [true, false])
  test(`two processes ${hasOneKey ? "send what one has hashed to all followers" : "with different keys say so"}`, async (t) => {
    const site = await packager(t);
    const manifestKeyFile = join(storeFolder(t), "key.pem");
    writeFileSync(
      manifestKeyFile,
      generateKeyPairSync("ed25519").privateKey.export({ format: "pem", type: "pkcs8" }),
    );
    const [hub, { logger, lines }] = [new MemoryHub(), keptLog()];
    const options = { ...site.sources.mapped, ...(hasOneKey && { manifestKeyFile }) };
    const start = () => runningServer(t, options, { logger }, hub.connect);
    const [first, second] = [await start(), await start()];
    const joining = { base: site.base, httpUrl: httpUrl(first, "") };
    const [ann, bob, cem] = await Promise.all(
      [1, 2, 3].map((n) => liveViewer(t, second.url, { ...joining, n })),
    );
    for (const server of [first, second]) await waitForCluster(server, 2);
    for (const name of ["0.ts", "1.ts"]) site.write(name);
    await cem?.ask("0.ts");
    for (const one of [ann, bob]) await one?.ask("1.ts");
    if (hasOneKey) await waitFor(async () => (await cem?.pushed())?.["1.ts"]);
    assert.equal(
      lines.some((line) => /ticket.*--manifest-key-file/.test(line)),
      !hasOneKey,
    );
  });
