import assert from "node:assert/strict";
import { test } from "node:test";
import { sentBytes } from "#bench/support/internet/access-log.ts";
import { internetOptions } from "#bench/support/internet/options.ts";
import { PROFILES } from "#bench/support/internet/profiles.ts";
import { reportedPerSaved } from "#bench/support/internet/savings.ts";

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
