import assert from "node:assert/strict";
import { createPublicKey, generateKeyPairSync, verify } from "node:crypto";
import { utimesSync, writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { MemoryHub } from "#signaling/cluster/memory.ts";
import { fullTest } from "#test/support/full.ts";
import { liveEvent as event, SOURCES, type Viewer } from "#test/support/signaling/live-event.ts";
import {
  hashesIn,
  liveViewer,
  packager,
  rightHashes,
  segmentBytes,
  waitForCluster,
} from "#test/support/signaling/live-stage.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";
import { storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";
import { waitFor } from "#test/support/wait-for.ts";

const VIEWERS = 8;

for (const source of SOURCES) {
  test(`${source}: once a viewer has requested a segment that the playlist names, all followers get one signed list`, async (t) => {
    const { audience, publish, server } = await event(t, source);
    const [ann, bob, ...others] = await audience(5);
    publish("1.ts");
    await ann.ask("1.ts");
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

  test(`${source}: an unfinished segment reaches nobody else, however many addresses name it`, async (t) => {
    const { audience, write, publish } = await event(t, source);
    const [ann, bob, ...early] = await audience(6);
    write("1.ts", segmentBytes("1.ts").subarray(0, 2000));
    for (const live of [false, true, false]) for (const one of early) await one.ask("1.ts", { live });
    publish("1.ts");
    assert.deepEqual([await ann.pushed(), await ann.ask("1.ts")], [{}, rightHashes("1.ts")]);
    for (const one of [bob, ...early]) assert.deepEqual(await one.pushed(), rightHashes("1.ts"));
  });

  test(`${source}: a viewer whom the CDN refuses gets no ticket, and none of the track's hashes`, async (t) => {
    const { audience, viewer, publish } = await event(t, source);
    const [ann, bob] = await audience(3);
    const thief = await viewer(9, { signature: "?token=forged" });
    assert.deepEqual(await thief.ask("0.ts"), {});
    publish("1.ts");
    for (const one of [ann, bob]) await one.ask("1.ts");
    assert.deepEqual([await thief.ask("1.ts"), await thief.messages()], [{}, []]);
  });

  test(`${source}: a signature that has expired holds up no other viewer`, async (t) => {
    const { audience, publish, revoked } = await event(t, source);
    const [ann, bob, cem] = await audience(3);
    publish("1.ts");
    revoked.add("paid-1");
    // With a map, the CDN is not asked again while her admission lasts.
    assert.deepEqual(await ann.ask("1.ts"), source === "mapped" ? rightHashes("1.ts") : {});
    for (const one of [bob, cem]) assert.deepEqual(await one.ask("1.ts"), rightHashes("1.ts"));
  });

  test(`${source}: a slate that the CDN sends for expired signatures reaches nobody else`, async (t) => {
    let isExpired = false;
    const { audience, publish } = await event(t, source, {
      gate: ({ search, pathname }, response) =>
        isExpired &&
        /paid-[4-6]/.test(search) &&
        pathname.endsWith(".ts") &&
        response.end(segmentBytes("slate", 4000)),
    });
    const [ann, bob, cem, ...expired] = await audience(6);
    isExpired = true;
    for (const name of ["1.ts", "2.ts"]) {
      publish(name);
      for (const one of expired) await one.ask(name);
      assert.deepEqual(await ann.ask(name), rightHashes(name));
      for (const one of [bob, cem])
        assert.deepEqual(
          (await one.messages()).map(({ list }) => hashesIn(list)),
          [rightHashes(name)],
        );
    }
  });

  test(`${source}: signed viewers without a WebSocket cost the CDN a few requests for each segment, not one each`, async (t) => {
    const site = await packager(t);
    const { originMap = [] } = source === "mapped" ? site.sources.mapped : {};
    const { post, clock } = await titleStage(t, source === "mapped" ? [] : [site.cdn], { originMap });
    const loaded = [{ folder: site.base, files: [], originBytes: 0, peerBytes: 20_000 }];
    const requestsFor = async (name: string) => {
      const playlist = `${name.slice(0, 4)}.m3u8`;
      site.publish(name, { playlist });
      site.requests.length = 0;
      for (let n = 0; n < VIEWERS; n++) {
        const listed = await post([`/live/${name}?token=${n}`], {
          live: true,
          playlist: `/live/${playlist}?token=${n}`,
          viewer: `${n}`,
          address: `${n}`,
          loaded,
        });
        assert.deepEqual(Object.values(listed), Object.values(rightHashes(name)));
      }
      return site.requests.filter((line) => line.includes(".ts")).length;
    };
    assert.equal(await requestsFor("cam1-100.ts"), VIEWERS);
    assert.equal(await requestsFor("cam1-101.ts"), source === "mapped" ? 0 : 2);
    assert.equal(await requestsFor("cam2-101.ts"), VIEWERS, "another channel");
    clock.pass(120_000);
    assert.equal(await requestsFor("cam1-102.ts"), VIEWERS, "the admission has ended");
  });
}

test("with a map, the CDN is asked only when an admission ends, and then refuses a revoked viewer", async (t) => {
  const { audience, publish, requests, revoked, serviceClock } = await event(t);
  const [ann, bob] = await audience(2);
  revoked.add("paid-1");
  for (const name of ["1.ts", "2.ts", "3.ts"]) {
    serviceClock.pass(39_000);
    publish(name);
    for (const one of [ann, bob]) assert.deepEqual(await one.ask(name), rightHashes(name));
  }
  assert.deepEqual(requests, []);
  serviceClock.pass(3000);
  publish("4.ts");
  assert.deepEqual([await bob.ask("4.ts"), await ann.ask("4.ts")], [rightHashes("4.ts"), {}]);
});

test("the CDN is still asked for a file that is newer or much older than its playlist, and for a name of another kind", async (t) => {
  const { audience, viewer, publish, requests, folder } = await event(t);
  const [ann] = await audience(2);
  publish("1.ts");
  utimesSync(join(folder, "1.ts"), new Date(), new Date(Date.now() + 1000));
  await ann.ask("1.ts");
  assert.deepEqual(requests.splice(0), ["HEAD 1.ts?token=paid-1"]);
  publish("2.ts");
  utimesSync(join(folder, "2.ts"), new Date(), new Date(Date.now() - 60_000));
  await ann.ask("2.ts");
  assert.deepEqual(requests.splice(0), ["HEAD 2.ts?token=paid-1"]);
  const uploader = await viewer(9, { playlist: "own.m3u8", signature: "?token=a1" });
  for (const name of ["a1.ts", "b2.ts"]) publish(name, { playlist: "own.m3u8" });
  assert.deepEqual([await uploader.ask("a1.ts"), await uploader.ask("b2.ts")], [rightHashes("a1.ts"), {}]);
});

test("viewers whose URLs get different bytes are sent no hashes of another's", async (t) => {
  const { viewer, publish } = await event(t, "downloaded", {
    gate: ({ pathname, search }, response) =>
      pathname.endsWith(".ts") && response.end(segmentBytes(pathname + search)),
  });
  const viewers = await Promise.all([1, 2, 3].map((n) => viewer(n, { signature: `?token=${n}` })));
  for (const name of ["0.ts", "1.ts", "2.ts"]) {
    publish(name);
    for (const [at, one] of viewers.entries())
      assert.deepEqual(
        Object.values(await one.ask(name)),
        Object.values(rightHashes(`/live/${name}?token=${at + 1}`)),
      );
  }
  assert.deepEqual(
    Object.values((await viewers[2]?.pushed()) ?? {}),
    Object.values(rightHashes("/live/1.ts?token=3", "/live/2.ts?token=3")),
  );
});

test("a ticket ends within five minutes, or with its signature, and the page is told", async (t) => {
  const { audience, viewer, publish, clock } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const brief = await viewer(4, { signature: `?token=paid&expires=${Math.round(Date.now() / 1000) + 100}` });
  await brief.ask("0.ts");
  publish("1.ts");
  await ann.ask("1.ts");
  await cem.messages();
  const isEnded = async (one: Viewer) =>
    (await one.messages()).some(({ list, oneIn }) => list === "" && oneIn === 1);
  clock.aheadMs = 101_000;
  await waitFor(() => isEnded(brief));
  publish("2.ts");
  await bob.ask("2.ts");
  assert.deepEqual([await brief.pushed(), await cem.pushed()], [{}, rightHashes("2.ts")]);
  clock.aheadMs = 300_000;
  await waitFor(() => isEnded(cem));
});

test("a ticket ends with its viewer's token, although the viewer keeps sending requests", async (t) => {
  const options = { tokenSecret: TOKEN_SECRET, manifestRequireToken: true };
  const { viewer, publish, clock, base } = await event(t, "mapped", options);
  const withToken = async (n: number, lifeSeconds: number) =>
    viewer(n, {
      socketToken: await signedToken({}),
      token: await signedToken({ streams: [base] }, lifeSeconds),
    });
  const [ann, brief] = [await withToken(1, 3600), await withToken(2, 100)];
  for (const name of ["0.ts", "1.ts"]) {
    publish(name);
    for (const one of [brief, ann]) await one.ask(name);
  }
  assert.deepEqual(await brief.pushed(), rightHashes("1.ts"));
  clock.aheadMs = 110_000;
  await waitFor(async () => (await brief.messages()).some(({ list }) => list === ""));
  publish("2.ts");
  for (const one of [ann, brief]) await one.ask("2.ts");
  assert.deepEqual(await brief.pushed(), {});
});

test("the log says when the CDN fails over to other bytes than the map has", async (t) => {
  const gate = ({ pathname }: URL, response: ServerResponse) =>
    /[12]\.ts/.test(pathname) &&
    response
      .setHeader("content-length", pathname.includes("1.ts") ? 4000 : 5000)
      .end(segmentBytes("backup", 4000));
  for (const name of ["1.ts", "2.ts"]) {
    const { audience, publish, base, problems } = await event(t, "mapped", { gate });
    const [ann] = await audience(2);
    publish(name);
    await ann.ask(name, { check: { url: `${base}${name}?token=paid-1`, root: "the backup's" } });
    assert.match(problems(), /--origin-map.*(failed over|failover) to another encoder/, name);
  }
});

test("a forged ticket follows nothing, and another rendition replaces the one before", async (t) => {
  const { audience, viewer, publish, base } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const forger = await viewer(4);
  const ticket = (await forger.post(["0.ts"])).headers.get("rivulet-ticket") ?? assert.fail();
  for (const forged of ["", "...", ticket.replace(/\.1/, ".2"), ticket.slice(0, -1), `${ticket}é`])
    forger.client.send({ type: "follow", ticket: forged });
  publish("hd0.ts");
  await cem.ask("hd0.ts", { follow: { track: `${base}hd*.ts`, group: "video" } });
  publish("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual([await forger.pushed(), await cem.pushed()], [{}, {}]);
});

test("a page that stops following is sent no more, and a ticket holds on its next connection", async (t) => {
  const { audience, viewer, publish } = await event(t);
  const [ann, bob, cem] = await audience(3);
  const ticket = (await cem.post(["0.ts"])).headers.get("rivulet-ticket") ?? assert.fail();
  const returning = await viewer(4);
  cem.client.send({ type: "follow", ticket, stop: true });
  returning.client.send({ type: "follow", ticket });
  for (const one of [cem, returning]) await one.messages();
  publish("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual([await cem.pushed(), await returning.pushed()], [{}, rightHashes("1.ts")]);
});

test("a segment that grows within the second of its only validator is hashed again", async (t) => {
  const date = new Date().toUTCString();
  let bytes = segmentBytes("0.ts").subarray(0, 2000);
  const site = await packager(t, ({ pathname }, response, { headers }) => {
    if (!pathname.endsWith(".ts")) return false;
    const head = { date, "last-modified": date };
    if (headers["if-modified-since"]) return response.writeHead(304, head).end();
    return response.writeHead(200, { ...head, "content-length": bytes.length }).end(bytes);
  });
  stopServiceClock(t);
  const server = await runningServer(t, site.sources.downloaded);
  await (await liveViewer(t, server.url, { base: site.base, n: 1 })).ask("0.ts");
  bytes = segmentBytes("0.ts");
  assert.deepEqual(
    await (await liveViewer(t, server.url, { base: site.base, n: 2 })).ask("0.ts"),
    rightHashes("0.ts"),
  );
});

test("once a viewer's check shows that watermarks differ, every viewer's URL is checked again", async (t) => {
  const markOf = (name: string, n: number) => (name === "0.ts" ? name : `${name} ${n % 2}`);
  const { audience, publish, base, problems } = await event(t, "downloaded", {
    gate: ({ pathname, search }, response, { headers }) => {
      if (!pathname.endsWith(".ts")) return false;
      const mark = markOf(pathname.slice(-4), Number(search.at(-1)));
      response.writeHead(headers["if-none-match"] === `"${mark}"` ? 304 : 200, { etag: `"${mark}"` });
      return response.end(segmentBytes(mark));
    },
  });
  const viewers = await audience(4);
  const [ann, bob] = viewers;
  publish("1.ts");
  await ann.ask("1.ts");
  await bob.ask("1.ts", { check: { url: `${base}1.ts?token=paid-2`, root: "other" } });
  publish("2.ts");
  for (const [at, one] of viewers.entries())
    assert.deepEqual(
      Object.values(await one.ask("2.ts")),
      Object.values(rightHashes(markOf("2.ts", at + 1))),
    );
  assert.match(problems(), /give different bytes/);
});

test("a mapped folder's new segment is pushed within 50 ms, also to a small audience", async (t) => {
  const { audience, publish, write, serviceClock, requests } = await event(t);
  const [ann, bob] = await audience(2);
  publish("1.ts");
  await ann.ask("1.ts");
  await bob.messages();
  const isPushed = async (name: string) => (await bob.pushed())[name] === rightHashes(name)[name];
  publish("2.ts");
  serviceClock.pass(30);
  await waitFor(() => isPushed("2.ts"));
  write("3.ts");
  const text = mediaPlaylist(["0.ts", "1.ts", "2.ts", "3.ts"]);
  // A packager that writes in place.
  for (const length of [0, 70, text.length - 3]) {
    write("index.m3u8", text.slice(0, length));
    serviceClock.pass(50);
    await waitFor(() => serviceClock.nextInMs <= 50);
    assert.deepEqual(await bob.messages(), []);
  }
  write("index.m3u8", text);
  serviceClock.pass(50);
  await waitFor(() => isPushed("3.ts"));
  assert.deepEqual(requests, []);
});

test("a CDN is not polled for a small audience", async (t) => {
  const { audience, publish, serviceClock } = await event(t, "downloaded");
  const [ann, bob] = await audience(2);
  publish("1.ts");
  for (const one of [ann, bob]) await one.ask("1.ts");
  assert.deepEqual(await bob.pushed(), rightHashes("1.ts"));
  assert.ok(serviceClock.nextInMs > 2000);
});

fullTest("followers who never request a segment cost the others none", async (t) => {
  const { audience, publish, viewer, serviceClock } = await event(t);
  const [ann, bob] = await audience(130);
  publish("1.ts");
  await ann.ask("1.ts");
  await bob.messages();
  for (const name of ["2.ts", "3.ts"]) {
    publish(name);
    serviceClock.pass(50);
    await waitFor(async () => (await bob.pushed())[name] === rightHashes(name)[name]);
  }
  const late = await viewer(200);
  await late.ask("2.ts");
  assert.deepEqual(await late.pushed(), rightHashes("3.ts"), "a newcomer is sent the last list");
});

fullTest("a segment of 40 MB is pushed too", async (t) => {
  const { audience, publish, problems } = await event(t);
  const [ann, bob] = await audience(2);
  publish("1.ts", { bytes: segmentBytes("1.ts", 40e6) });
  await ann.ask("1.ts");
  assert.deepEqual([Object.keys(await bob.pushed()), problems()], [["1.ts"], ""]);
});

fullTest(
  "in a large audience only some pages are to request a segment, and each is sent it once",
  async (t) => {
    const { audience, publish } = await event(t);
    const [ann, bob, ...others] = await audience(130);
    publish("1.ts");
    for (const one of [ann, bob, ann]) await one.ask("1.ts");
    for (const one of [ann, bob, ...others])
      assert.deepEqual(
        (await one.messages()).map(({ oneIn }) => oneIn),
        [2],
      );
  },
);

for (const hasOneKey of [true, false])
  test(`two processes ${hasOneKey ? "send what one has hashed to all followers" : "with different keys say so"}`, async (t) => {
    const site = await packager(t);
    stopServiceClock(t);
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
    site.publish("0.ts");
    await cem?.ask("0.ts");
    site.publish("1.ts");
    for (const one of [ann, bob]) await one?.ask("1.ts");
    if (hasOneKey) await waitFor(async () => (await cem?.pushed())?.["1.ts"]);
    assert.equal(
      lines.some((line) => /ticket.*--manifest-key-file/.test(line)),
      !hasOneKey,
    );
  });
