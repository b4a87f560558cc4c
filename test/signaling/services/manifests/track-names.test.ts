import assert from "node:assert/strict";
import { test } from "node:test";
import { signatureExpiry, trackPlaceOf, withoutNumber } from "#signaling/services/manifests/track-names.ts";

const BASE = "https://cdn1.example/live/";
const patternOf = (name: string, proposed?: string) =>
  trackPlaceOf(BASE + name, proposed && BASE + proposed)?.pattern.replace(BASE, "");

test("without a page's pattern, the file's last number advances unless another could", () => {
  const names = [
    "index12.ts",
    "chunk-stream0-00100.m4s",
    "7/9.ts?v=3",
    "100_chan7.ts",
    "seg_100_720.ts",
    "init.mp4",
  ];
  assert.deepEqual(
    names.map((name) => patternOf(name)),
    ["index*.ts", "chunk-stream0-*.m4s", "7/*.ts?v=3", undefined, undefined, undefined],
  );
});

test("a page's pattern counts only if the segment has a number there", () => {
  assert.equal(patternOf("seg-4-v1.ts", "seg-*-v1.ts"), "seg-*-v1.ts");
  for (const proposed of ["seg-*-v2.ts", "*-4-v1.ts", "seg-4-v1.ts", "*"])
    assert.equal(patternOf("seg-4-v1.ts", proposed), undefined);
  assert.equal(trackPlaceOf(`${BASE}4.ts`, "https://cdn*.example/live/4.ts"), undefined);
});

test("a signature keeps its own numbers", () => {
  assert.equal(
    withoutNumber(new URL(`${BASE}12.ts?token=12`), { pattern: "", digits: "12" }),
    `${BASE}*.ts?token=12`,
  );
});

test("the expiry of common signatures is read", () => {
  for (const query of [
    "md5=a&expires=1800000000",
    "Expires=1800000000&Signature=a",
    "hdnts=st=1~exp=1800000000~acl=/*",
    "hdnts=exp%3D1800000000",
  ])
    assert.equal(signatureExpiry(new URL(`${BASE}1.ts?${query}`)), 1_800_000_000_000, query);
  assert.equal(signatureExpiry(new URL(`${BASE}1.ts?token=a&expires=60`)), Number.POSITIVE_INFINITY);
});
