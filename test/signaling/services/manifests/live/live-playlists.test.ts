import assert from "node:assert/strict";
import { utimesSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { TICKET_HEADER } from "#sdk/content/segment-query.ts";
import { settled } from "#test/support/client/sample.ts";
import { casesOf } from "#test/support/full.ts";
import { liveEvent, SOURCES } from "#test/support/signaling/live-event.ts";
import {
  hashesIn,
  liveViewer,
  packager,
  rightHashes,
  segmentBytes,
} from "#test/support/signaling/live-stage.ts";
import { mediaPlaylist, serve } from "#test/support/signaling/manifest-stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";
import { cdn, hashOf, multivariant, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const numbered = (count: number, first = 0) => Array.from({ length: count }, (_, n) => `${first + n}.ts`);

for (const source of SOURCES) {
  test(`${source}: only one of a track's newest segments admits to it, whatever the files' dates`, async (t) => {
    const { viewer, publish, folder } = await liveEvent(t, source);
    for (const name of numbered(20)) publish(name);
    utimesSync(join(folder, "19.ts"), 0, 0);
    const ann = await viewer(1);
    const outcomeOf = async (name: string) => {
      const response = await ann.post([name]);
      return [response.headers.has(TICKET_HEADER), hashesIn(await response.text())];
    };
    assert.deepEqual(await outcomeOf("2.ts"), [false, rightHashes("2.ts")]);
    assert.deepEqual(await outcomeOf("19.ts"), [true, rightHashes("19.ts")]);
  });

  test(`${source}: channels whose segments have one pattern are two tracks`, async (t) => {
    const { viewer, publish } = await liveEvent(t, source);
    const watch = async (n: number, channel: string, playlist = `${channel}.m3u8`) => {
      const one = await viewer(n, { track: "channel*.ts", playlist, signature: `?token=${channel}` });
      assert.deepEqual(await one.ask(`${channel}100.ts`), rightHashes(`${channel}100.ts`));
      return one;
    };
    const air = (number: number) => {
      for (const channel of ["channel1", "channel2"])
        publish(`${channel}${number}.ts`, { playlist: `${channel}.m3u8` });
    };
    air(100);
    const [ann, bob] = [await watch(1, "channel2"), await watch(2, "channel2")];
    const others = [await watch(3, "channel1"), await watch(4, "channel1", "channel2.m3u8")];
    air(101);
    await ann.ask("channel2101.ts");
    assert.deepEqual(await bob.pushed(), rightHashes("channel2101.ts"));
    for (const one of others)
      assert.deepEqual([await one.ask("channel2101.ts"), await one.pushed()], [{}, {}]);
  });

  test(`${source}: the renditions of a multivariant playlist and of an MPD are tracks of their own`, async (t) => {
    const { viewer, publish, write, writePlaylist } = await liveEvent(t, source);
    const start = new Date(Date.now() - 3_600_000).toISOString();
    const air = (n: number) => {
      for (const id of [1, 2]) publish(`v${id}-${n}.ts`, { playlist: `r${id}.m3u8` });
      const template = `<SegmentTemplate media="v$RepresentationID$-$Number$.ts" startNumber="0">
        <SegmentTimeline><S t="3590" d="2" r="${n}"/></SegmentTimeline></SegmentTemplate>`;
      writePlaylist(
        "live.mpd",
        `<MPD type="dynamic" availabilityStartTime="${start}"><Period start="PT0S"><AdaptationSet mimeType="video/mp4">
        ${template}<Representation id="1"/><Representation id="2"/></AdaptationSet></Period></MPD>`,
      );
    };
    write("master.m3u8", multivariant(["r1.m3u8?token=paid", "r2.m3u8?token=paid"]));
    air(0);
    const viewers = [];
    for (const playlist of ["master.m3u8", "live.mpd"])
      for (const id of [1, 1, 2]) {
        const one = await viewer(viewers.length + 1, { playlist, track: "v*-*.ts" });
        await one.ask(`v${id}-0.ts`);
        viewers.push(one);
      }
    air(1);
    for (const at of [0, 3]) await viewers[at]?.ask("v1-1.ts");
    const pushed = await Promise.all(viewers.map(async (one) => "v1-1.ts" in (await one.pushed())));
    assert.deepEqual(pushed, [true, true, false, true, true, false]);
  });
}

test("a signature whose playlist stays at a preview admits to nothing later", async (t) => {
  const { viewer, write, writePlaylist } = await liveEvent(t, "downloaded", {
    gate: ({ pathname, search }, response) =>
      pathname.endsWith("m3u8") && search === "?token=free" && response.end(mediaPlaylist(["0.ts"])),
  });
  const air = (n: number) => {
    write(`${n}.ts`);
    writePlaylist("index.m3u8", mediaPlaylist([`${n}.ts`], { sequence: n }));
  };
  const [ann, bob, free] = [await viewer(1), await viewer(2), await viewer(3, { signature: "?token=free" })];
  air(0);
  for (const one of [ann, bob, free]) await one.ask("0.ts");
  for (const n of [100, 200, 201]) {
    air(n);
    await free.ask("0.ts");
    for (const one of [ann, bob]) await one.ask(`${n}.ts`);
  }
  assert.deepEqual(
    [
      Object.keys(await bob.pushed()).at(-1),
      Object.keys(await free.pushed()).filter((name) => name !== "0.ts"),
    ],
    ["201.ts", ["100.ts"]],
  );
});

test("segments that differ only in their signatures get no hashes of each other's", async (t) => {
  const { viewer, writePlaylist, base } = await liveEvent(t, "downloaded", {
    gate: ({ pathname, search }, response) => pathname.endsWith(".ts") && response.end(segmentBytes(search)),
  });
  const [ann, bob] = [await viewer(1), await viewer(2)];
  const hashOfPart = async (one: typeof ann, n: number) =>
    Object.values(await one.ask("", { wanted: [{ url: `${base}part.ts?token=${n}` }] }));
  writePlaylist("index.m3u8", mediaPlaylist([0, 1, 2].map((n) => `part.ts?token=${n}`)));
  for (const one of [ann, bob])
    for (const n of [0, 1, 2]) {
      assert.deepEqual(await hashOfPart(one, n), Object.values(rightHashes(`?token=${n}`)));
      assert.deepEqual(await one.pushed(), {});
    }
});

test("the playlist is read once for each new segment, from the map if that has it", async (t) => {
  for (const source of SOURCES) {
    const { audience, publish, requests } = await liveEvent(t, source);
    const viewers = await audience(3);
    for (const name of numbered(3, 1)) {
      publish(name);
      for (const one of viewers) await one.ask(name);
    }
    assert.equal(requests.filter((line) => line.includes("m3u8")).length, source === "mapped" ? 0 : 3);
  }
});

test("byte ranges of a file that grows are pushed, though the CDN names another length", async (t) => {
  const file = segmentBytes("all.ts", 12_000);
  const { viewer, write, writePlaylist, base } = await liveEvent(t, "mapped", {
    gate: (_url, response, { method }) =>
      method === "HEAD" && response.writeHead(200, { "content-length": 9000 }).end(),
  });
  const ask = (one: typeof ann, n: number) =>
    one.ask("", { wanted: [{ url: `${base}all.ts`, range: { offset: 4000 * n, sizeBytes: 4000 } }] });
  const air = (count: number) => {
    write("all.ts", file.subarray(0, 4000 * count + 2000));
    writePlaylist("index.m3u8", mediaPlaylist(Array(count).fill("#EXT-X-BYTERANGE:4000\nall.ts")));
  };
  const [ann, bob] = [await viewer(1, { track: "all.ts#*" }), await viewer(2, { track: "all.ts#*" })];
  const whole = await viewer(3, { track: "all.ts" });
  air(1);
  for (const one of [ann, bob, whole]) await ask(one, 0);
  air(2);
  await ask(ann, 1);
  assert.deepEqual(
    [await bob.pushed(), await whole.pushed()],
    [{ "all.ts": hashOf(file.subarray(4000, 8000)) }, {}],
  );
});

for (const [why, playlistOf, expected] of casesOf([
  ["the origin refuses it", () => "private.m3u8", /not pushed.*private\.m3u8" responded with HTTP 404/],
  ["a cache has an older copy", () => "cached.m3u8", /not pushed.*older copy of \S*cached\.m3u8/],
  ["it lacks the segments", () => "other.m3u8", /not pushed.*other\.m3u8" .*does not have them/],
  [
    "each viewer has its own",
    (n: number) => `index.m3u8?session=${n}&`,
    /not pushed.*No other viewer has the same URL/,
  ],
] as const))
  test(`where the playlist is of no use because ${why}, viewers request their hashes, and the log says why`, async (t) => {
    const { viewer, publish, requests, problems } = await liveEvent(t, "downloaded", { gate: () => false });
    publish("advert.ts", { playlist: "other.m3u8" });
    const viewers = await Promise.all([1, 2].map((n) => viewer(n, { playlist: playlistOf(n) })));
    for (const name of numbered(2)) publish(name, { playlist: "cached.m3u8" });
    for (const name of numbered(12, 2)) {
      publish(name);
      for (const one of viewers) assert.deepEqual(await one.ask(name), rightHashes(name));
      publish(name, { playlist: "cached.m3u8" });
    }
    assert.match(problems(), expected);
    assert.doesNotMatch(problems(), /token=|ms to load/);
    assert.ok(
      requests.filter((line) => line.includes("m3u8")).length <= 10,
      "the service gives up reading it",
    );
  });

test("the log names a playlist that is slow", async (t) => {
  const { viewer, publish, problems, serviceClock } = await liveEvent(t, "downloaded", {
    gate: ({ pathname }) => pathname.endsWith("m3u8"),
  });
  // Only the waits for the playlist end.
  t.mock.method(serviceClock, "after", (ms: number, callback: () => void) => {
    if (ms <= 500) setImmediate(callback);
    return () => undefined;
  });
  const ann = await viewer(1);
  for (const name of numbered(2)) {
    publish(name);
    await ann.ask(name);
  }
  assert.match(problems(), /not pushed.*index\.m3u8" took more than 500 ms to load/);
});

test("viewers who rewind an event cause no problem and few reads, and get pushes at the live edge", async (t) => {
  const { viewer, write, writePlaylist, problems, requests } = await liveEvent(t, "downloaded");
  const air = (n: number) => {
    write(`${n}.ts`);
    writePlaylist("index.m3u8", mediaPlaylist(numbered(n + 1)));
  };
  const office = { address: "11.0.0.1", signature: "?token=paid" };
  const [ann, bob] = [await viewer(1, office), await viewer(2, office)];
  air(300);
  for (const name of numbered(6)) {
    write(name);
    for (const one of [ann, bob]) assert.deepEqual(await one.ask(name), rightHashes(name));
  }
  assert.deepEqual([problems(), requests.filter((line) => line.includes("m3u8")).length], ["", 1]);
  for (const one of [ann, bob]) await one.ask("300.ts");
  await bob.messages();
  air(301);
  await ann.ask("301.ts");
  assert.deepEqual(await bob.pushed(), rightHashes("301.ts"));
});

test("a rendition is read although its segments' names sort before those of another", async (t) => {
  const { viewer, publish, write } = await liveEvent(t);
  write("master.m3u8", multivariant(["v0.m3u8", "v1.m3u8"]));
  for (const id of [0, 1]) for (const n of [7, 8]) publish(`v${id}-${n}.ts`, { playlist: `v${id}.m3u8` });
  for (const id of [1, 0]) {
    const one = await viewer(1 + id, { playlist: "master.m3u8", track: `v${id}-*.ts` });
    assert.ok((await one.post([`v${id}-8.ts`])).headers.has(TICKET_HEADER), `v${id}`);
  }
});

test("a viewer who lags behind the playlist's parts causes no problem, and is admitted by those that it has had", async (t) => {
  const { viewer, write, writePlaylist, problems, serviceClock } = await liveEvent(t);
  const viewers = [await viewer(1, { track: "p*.ts" }), await viewer(2, { track: "p*.ts" })];
  const tickets = [];
  for (let n = 10; n < 16; n++) {
    for (const name of [`p${n - 3}.ts`, `p${n}.ts`]) write(name);
    const part = `#EXT-X-PART:DURATION=1,URI="p${n}.ts"\n`;
    writePlaylist("index.m3u8", mediaPlaylist([`${n - 1}.ts`], { sequence: n - 1 }) + part);
    serviceClock.pass(n < 13 ? 1000 : 5000);
    for (const one of viewers) tickets.push((await one.post([`p${n - 3}.ts`])).headers.has(TICKET_HEADER));
  }
  assert.deepEqual([tickets.indexOf(true), tickets.lastIndexOf(false), problems()], [6, 5, ""]);
});

for (const source of SOURCES)
  test(`${source}: session ids do not prevent pushes`, async (t) => {
    const { viewer, write, writePlaylist, problems } = await liveEvent(t, source, { gate: () => false });
    const air = (n: number) => {
      write(`${n}.ts`);
      writePlaylist("index.m3u8", mediaPlaylist(numbered(n + 1).map((name) => `${name}?hls_ctx=server`)));
    };
    air(0);
    const playlistOf = (n: number) => (source === "mapped" ? `index.m3u8?hls_ctx=viewer${n}` : "index.m3u8");
    const viewers = await Promise.all(
      [1, 2].map((n) => viewer(n, { signature: "", playlist: playlistOf(n) })),
    );
    for (const [n, one] of viewers.entries()) await one.ask(`0.ts?hls_ctx=viewer${n}`);
    await viewers[1]?.messages();
    air(1);
    await viewers[0]?.ask("1.ts?hls_ctx=viewer0");
    const [{ list } = assert.fail()] = (await viewers[1]?.messages()) ?? [];
    assert.deepEqual(
      [hashesIn(list), list.includes("hls_ctx"), problems()],
      [rightHashes("1.ts"), false, ""],
    );
  });

test("the segments of a timeline that runs ahead of the clock are pushed", async (t) => {
  const { viewer, write, writePlaylist, problems } = await liveEvent(t);
  const start = new Date(Date.now() - 3_600_000).toISOString();
  const air = (n: number) => {
    write(`${n}.ts`);
    writePlaylist(
      "live.mpd",
      `<MPD type="dynamic" availabilityStartTime="${start}"><Period start="PT0S"><AdaptationSet mimeType="video/mp4">
      <SegmentTemplate media="$Number$.ts" startNumber="0"><SegmentTimeline><S t="3630" d="2" r="${n}"/></SegmentTimeline>
      </SegmentTemplate><Representation id="1"/></AdaptationSet></Period></MPD>`,
    );
  };
  air(0);
  const [ann, bob] = [await viewer(1, { playlist: "live.mpd" }), await viewer(2, { playlist: "live.mpd" })];
  for (const one of [ann, bob]) await one.ask("0.ts");
  air(1);
  await ann.ask("1.ts");
  const [{ list } = assert.fail()] = await bob.messages();
  assert.deepEqual(
    [hashesIn(list), JSON.parse(list).segments[0].sequence, problems()],
    [rightHashes("1.ts"), 3632, ""],
  );
});

test("the segments of a mapped playlist are relative to where its target redirects", async (t) => {
  const site = await packager(t);
  site.write("0.ts");
  const target = await serve(t, ({ url = "" }, response) => {
    if (url === "/in/index.m3u8") response.writeHead(302, { location: "today/index.m3u8" }).end();
    else response.end(url.endsWith("m3u8") ? mediaPlaylist(["0.ts"]) : segmentBytes("0.ts"));
  });
  stopServiceClock(t);
  const server = await runningServer(t, { originMap: [`${site.base}=${target}/in/`] });
  const ann = await liveViewer(t, server.url, { base: site.base, n: 1, track: "today/*.ts" });
  assert.ok((await ann.post(["today/0.ts"])).headers.has(TICKET_HEADER));
});

for (const source of SOURCES)
  test(`${source}: of a ring, a page without sequence numbers gets no hashes, and the log says why`, async (t) => {
    const { viewer, write, writePlaylist, problems, base, serviceClock } = await liveEvent(t, source);
    const [ann, old] = [await viewer(1), await viewer(2)];
    const play = async (sequence: number) => {
      const name = `${sequence % 3}.ts`;
      write(name, segmentBytes(`${sequence}`));
      writePlaylist("index.m3u8", mediaPlaylist([name], { sequence }));
      serviceClock.pass(2000);
      const listed = await ann.ask(name, { wanted: [{ url: `${base}${name}?token=paid-1`, sequence }] });
      assert.deepEqual(Object.values(listed), Object.values(rightHashes(`${sequence}`)));
      return Object.keys({ ...(await old.ask(name)), ...(await old.pushed()) }).length;
    };
    const counts = [];
    for (let sequence = 0; sequence < 6; sequence++) counts.push(await play(sequence));
    assert.deepEqual(counts, [1, 1, 1, 0, 0, 0]);
    assert.match(problems(), /reuses a few segment names/);
  });

test("a page without sequence numbers waits for a round where a small name may be of a ring", async (t) => {
  const { viewer, write, writePlaylist, problems, serviceClock } = await liveEvent(t);
  const [old, other] = [await viewer(1), await viewer(2)];
  const served = [];
  for (let sequence = 100; sequence < 120; sequence++) {
    const name = `${(sequence - 90) % 16}.ts`;
    write(name);
    writePlaylist("index.m3u8", mediaPlaylist([name], { sequence }));
    serviceClock.pass(2000);
    await other.ask(name);
    if (name in (await old.ask(name))) served.push(sequence);
  }
  // `15.ts` shows a ring that is long enough.
  assert.deepEqual([served, problems()], [[105, 115, 116, 117, 118, 119], ""]);
});

test("a long playlist is not downloaded for each segment of a small audience, and the log says so", async (t) => {
  const { viewer, write, writePlaylist, problems, requests, serviceClock } = await liveEvent(t, "downloaded");
  const viewers = [await viewer(1), await viewer(2)];
  for (const [n, name] of numbered(8).entries()) {
    write(name);
    writePlaylist("index.m3u8", mediaPlaylist(numbered(n + 1), { head: `#${"x".repeat(600_000)}\n` }));
    serviceClock.pass(2000);
    for (const one of viewers) await one.ask(name);
  }
  assert.equal(requests.filter((line) => line.includes("m3u8")).length, 2);
  assert.match(problems(), /not pushed.*costs too much of what peers save/);
});

test("one address causes few reads of playlists, whatever segments and playlists it makes up", async (t) => {
  const options = { manifestFetchBurst: 5, manifestFetchRate: 1 };
  const origin = await cdn(t, ({ pathname }) =>
    pathname.endsWith("m3u8") ? mediaPlaylist(["0.ts"]) : pathname,
  );
  const { post } = await titleStage(t, [origin.url], options);
  for (const viewer of ["a", "b"]) await post(["/0.ts"], { live: true, viewer, address: viewer });
  const words = Array.from({ length: 40 }, (_, n) => "x".repeat(n + 1));
  for (const _round of [1, 2]) {
    await post(["/0.ts"], { live: true });
    await Promise.all(words.map((word) => post([`/${word}.ts`], { live: true, viewer: word })));
  }
  assert.ok(origin.playlists().length <= 1 + 4, `${origin.playlists().length} reads`);
  const before = origin.playlists().length;
  for (const word of words) await post(["/1.ts"], { live: true, playlist: `/${word}.m3u8` });
  assert.equal(origin.playlists().length - before, 5);
});

test("a playlist is read again if the response that a viewer shared was older than its segment", async (t) => {
  let sendOld: (() => void) | undefined;
  const site = await packager(t, ({ pathname }, response) => {
    if (!pathname.endsWith("m3u8") || sendOld) return false;
    sendOld = () => response.end(mediaPlaylist(["0.ts"]));
    return true;
  });
  const { post } = await titleStage(t, [site.cdn]);
  const ask = (name: string) =>
    post([`/live/${name}`], { live: true, playlist: "/live/index.m3u8", viewer: name, address: name });
  const other = ask("advert.ts");
  await waitFor(() => sendOld);
  site.publish("1.ts");
  const asking = ask("1.ts");
  await settled();
  sendOld?.();
  await Promise.all([other, asking]);
  assert.equal(site.requests.filter((line) => line.includes("m3u8")).length, 2);
});

test("a viewer whom the CDN refuses while it serves others is no problem of the owner's", async (t) => {
  const { audience, viewer, problems } = await liveEvent(t);
  await audience(1);
  const refused = await (await viewer(9, { signature: "?token=forged" })).post(["0.ts"]);
  assert.deepEqual([refused.status, problems()], [502, ""]);
});
