import assert from "node:assert/strict";
import { test } from "node:test";
import { matches, renamed, signatureExpiry } from "#signaling/services/manifests/live/track-names.ts";

const BASE = "https://cdn1.example/live/";

test("a pattern's stars stand for whole numbers, and for a byte range", () => {
  const fitting = (name: string, patterns: string[], range?: { offset: number; sizeBytes: number }) =>
    patterns.filter((pattern) => matches(BASE + pattern, { name: BASE + name, range }));
  const patterns = [
    "seg-*-v1.ts",
    "seg-*-v*.ts",
    "seg-*-v2.ts",
    "seg-4*-v1.ts",
    "*-41-v1.ts",
    "*",
    "seg-*-v1.ts#*",
  ];
  assert.deepEqual(fitting("seg-41-v1.ts", patterns), patterns.slice(0, 2));
  assert.deepEqual(fitting("all.mp4", ["all.mp4", "all.mp4#*"], { offset: 7, sizeBytes: 9 }), ["all.mp4#*"]);
});

test("another segment's URL keeps the numbers of the signature", () => {
  const nameOf = (url: string) => url.replace(/\/s-\w+|\?.*/g, "");
  const next = (path: string, to: string) =>
    renamed(new URL(BASE + path), { from: nameOf(BASE + path), to: BASE + to, nameOf })?.href.replace(
      BASE,
      "",
    );
  assert.equal(next("12.ts?token=12", "13.ts"), "13.ts?token=12");
  assert.equal(next("s-77/seg12.7.m4s", "seg13.0.m4s"), "s-77/seg13.0.m4s");
  assert.equal(next("12.ts?token=1", "advert.ts"), undefined);
});

test("the expiry of common signatures is read", () => {
  for (const query of [
    "md5=a&expires=1800000000",
    "Expires=1800000000&Signature=a",
    "hdnts=st=1~exp=1800000000~acl=/*",
    "hdnts=exp%3D1800000000",
    "X-Amz-Date=20270115T070000Z&X-Amz-Expires=3600&X-Amz-Signature=a",
    "x-goog-date=20270115T075900Z&x-goog-expires=60&x-goog-signature=a",
    "sv=2022-11-02&se=2027-01-15T08%3A00%3A00Z&sig=a",
  ])
    assert.equal(signatureExpiry(new URL(`${BASE}1.ts?${query}`)), 1_800_000_000_000, query);
  assert.equal(signatureExpiry(new URL(`${BASE}1.ts?token=a&expires=60`)), Number.POSITIVE_INFINITY);
});
