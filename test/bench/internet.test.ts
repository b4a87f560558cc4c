import assert from "node:assert/strict";
import { test } from "node:test";
import { requestCount, sentBytes } from "#bench/support/internet/access-log.ts";
import { audienceResults, latencyResults } from "#bench/support/internet/audience-results.ts";
import { evening } from "#bench/support/internet/audiences.ts";
import { internetOptions } from "#bench/support/internet/options.ts";
import { PROFILES } from "#bench/support/internet/profiles.ts";
import { fieldsOf, isAsFast } from "#bench/support/internet/return-cells.ts";
import { bytesFromPeers, cpuPerMb, reportedPerSaved } from "#bench/support/internet/savings.ts";

test("without arguments the internet bench runs page and vod in the city", () => {
  const { scenarios, world } = internetOptions([]);
  assert.deepEqual(scenarios, ["page", "vod"]);
  assert.deepEqual(world, PROFILES.city);
});

test("an option changes one property of the network profile, also to no loss", () => {
  const { scenarios, world } = internetOptions(["channel", "--world", "far", "--loss", "0", "--up", "20"]);
  assert.deepEqual(scenarios, ["channel"]);
  assert.deepEqual(world, { ...PROFILES.far, lossPercent: 0, upMbit: 20 });
});

test("video is on another host unless --cdn says otherwise", () => {
  assert.equal(internetOptions([]).cdn, "other");
  assert.equal(internetOptions(["--cdn", "same"]).cdn, "same");
  assert.throws(() => internetOptions(["--cdn", "none"]), /not one of other, same/);
});

test("--sizes and --browser select the cells of returning, which name its fields", () => {
  assert.equal(internetOptions([]).returnCells.length, 8);
  const { returnCells } = internetOptions(["--sizes", "5M,40M", "--browser", "chromium"]);
  assert.deepEqual(
    returnCells.map((cell) => fieldsOf(cell, { plainMs: 1 })),
    [{ chromium5MPlainMs: 1 }, { plainMs: 1 }],
  );
  assert.throws(() => internetOptions(["--sizes", "1G"]), /not one of 200k, 5M, 40M, 500M/);
});

test("a return is as fast within a tenth or 30 ms, whichever is more", () => {
  assert.deepEqual([isAsFast(130, 100), isAsFast(131, 100)], [true, false]);
  assert.deepEqual([isAsFast(1100, 1000), isAsFast(1101, 1000)], [true, false]);
});

test("savings are what the players loaded, less what the origin sent", () => {
  const segments = [
    { path: "/a", bytes: 100 },
    { path: "/b", bytes: 50 },
  ];
  const viewers = [
    { peerBytes: 0, loadedPaths: ["/a", "/b"] },
    { peerBytes: 100, loadedPaths: ["/a"] },
  ];
  assert.equal(reportedPerSaved(viewers, segments, 150), 1);
  assert.equal(reportedPerSaved(viewers, segments, 200), 2);
  assert.equal(reportedPerSaved(viewers, segments, 400), 100);
});

test("an evening has ten viewers in five seats, of which two do not upload", () => {
  const { seats, kbits } = evening(internetOptions([]));
  assert.deepEqual(kbits, [800, 2000, 4000]);
  assert.deepEqual(
    seats.map(({ upMbit, uploads, arrivalMs, departuresMs }) => [
      upMbit,
      uploads,
      arrivalMs,
      ...departuresMs,
    ]),
    [
      [20, true, 0, 60_000, 120_000],
      [10, true, 4000, 69_000, 120_000],
      [5, true, 8000, 78_000, 120_000],
      [5, false, 12_000, 87_000, 120_000],
      [5, false, 16_000, 96_000, 120_000],
    ],
  );
});

test("--scale changes an evening's bit rates and uplinks alike, and nobody arrives just before its end", () => {
  const { seats, kbits } = evening(internetOptions(["--scale", "0.375", "--seconds", "85"]));
  assert.deepEqual(kbits, [300, 750, 1500]);
  assert.deepEqual(
    seats.map(({ upMbit }) => upMbit),
    [7.5, 3.75, 1.875, 1.875, 1.875],
  );
  assert.deepEqual(
    seats.map(({ departuresMs }) => departuresMs.length),
    [2, 1, 1, 1, 1],
  );
  assert.throws(() => internetOptions(["--scale", "3/8"]), /no factor/);
});

test("an audience's offload counts a segment once for each viewer who loaded it, and its bit rate what was played", () => {
  const segments = new Map([
    ["/low", { bytes: 100, kbit: 800 }],
    ["/high", { bytes: 300, kbit: 4000 }],
  ]);
  const viewer = { firstFrameMs: 400, stalls: 0, stallMs: 0, playedPaths: ["/low"] };
  const viewers = [
    { ...viewer, loadedPaths: ["/low", "/low", "/high"] },
    { ...viewer, loadedPaths: ["/low", "/high"], playedPaths: ["/low", "/high"] },
    { ...viewer, firstFrameMs: null, loadedPaths: [], playedPaths: [] },
  ];
  const sent = { bytes: 600, requests: 6 };
  const { offload, requestRatio, kbit, firstFrameMs, neverStarted } = audienceResults(
    viewers,
    segments,
    sent,
  );
  assert.deepEqual([offload, requestRatio, kbit, firstFrameMs, neverStarted], [0.25, 1.5, 1867, 400, 1]);
});

test("unknown scenarios and profiles, and impossible links, are refused", () => {
  assert.throws(
    () => internetOptions(["video"]),
    /"video" is not one of page, first-visit, vod, live, low-latency, office, channel/,
  );
  assert.throws(() => internetOptions(["--world", "moon"]), /not one of city, continent, far/);
  assert.throws(() => internetOptions(["--loss", "100"]), /no percentage below 100/);
  assert.throws(() => internetOptions(["--up", "0"]), /not a positive integer/);
});

test("the origin's log is summed by path, for one home or for all", () => {
  const log = [
    "198.18.1.2 100 /a.png",
    "198.18.2.2 30 /a.png",
    "198.18.2.2 5 /a.png",
    "198.18.2.2 7 /a.png.map",
  ]
    .map((start) => `${start} 999 200 10.000 0.001 -\n`)
    .join("");
  assert.equal(sentBytes(log, { paths: ["/a.png"] }), 135);
  assert.equal(sentBytes(log, { paths: ["/a.png"], address: "198.18.2.2" }), 35);
});

test("an access check without a body counts as a request, also from the service", () => {
  const log = [
    "198.19.0.2 0 /0.ts 200 200 1.000 0.000 -",
    "198.18.1.2 1 /0.ts 201 206 1.000 0.000 bytes=0-0",
    "",
  ];
  assert.equal(requestCount(log.join("\n"), { paths: ["/0.ts"] }), 2);
});

test("latency is the packager's clock less the playhead, and each viewer counts once", () => {
  const stream = { startedAt: 1_000_000, segmentSeconds: 4 };
  const stalled = [1_024_000, 1_026_000].map((at) => ({ at, segment: 3, offsetSeconds: 1 }));
  const late = [{ at: 1_040_000, segment: 5, offsetSeconds: 0 }];
  const viewers = [{ playheads: stalled }, { playheads: late }, { playheads: [] }];
  assert.deepEqual(latencyResults(viewers, stream), { latencyS: 16 });
  assert.deepEqual(latencyResults([{}], stream), {});
});

test("a player has from peers what it loaded and the origin did not send", () => {
  const segments = ["/a", "/b", "/c", "/d"].map((path) => ({ path, bytes: 100 }));
  const responses = ["/a", "/a", "/b", "/d"].map((path) => ({ path, bodyBytes: 70 }));
  assert.equal(bytesFromPeers(["/a", "/b", "/c", "/c"], segments, responses), 130);
});

test("CPU time for each MB is that beyond the plain player's, for both directions", () => {
  const rivulet = { plainCpuS: 4, peerCpuS: 10, peerFromPeersMB: 20, peerToPeersMB: 10 };
  assert.deepEqual(cpuPerMb({ ...rivulet, p2pmlCpuS: 9, p2pmlFromPeersMB: 10, p2pmlToPeersMB: 10 }), {
    peerCpuMsPerMB: 200,
    p2pmlCpuMsPerMB: 250,
    cpuPerMBRatio: 0.8,
  });
  assert.throws(() => cpuPerMb(rivulet), /"p2pml" exchanged no video/);
});
