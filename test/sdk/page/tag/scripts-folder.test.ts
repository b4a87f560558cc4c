import assert from "node:assert/strict";
import { test } from "node:test";
import { scriptsFolder } from "#sdk/page/tag/scripts-folder.ts";

const PAGE = "https://site.example/a/page.html";
const CDN = "https://cdn.example";

for (const [src, engine, expected] of [
  [`${CDN}/js/rivulet.js?v=2`, undefined, `${CDN}/js/x.js`],
  [`${CDN}/npm/@rivulet/sdk@0`, undefined, `${CDN}/npm/@rivulet/sdk@1.2.3/dist/x.js`],
  ["", undefined, "https://site.example/a/x.js"],
  [`${CDN}/all.js`, "/sdk/", "https://site.example/sdk/x.js"],
  ["", "sdk", "https://site.example/a/sdk/x.js"],
  ["", `${CDN}/1.2/dist`, `${CDN}/1.2/dist/x.js`],
  ["", CDN, `${CDN}/x.js`],
  ["", `${CDN}/js/rivulet-engine.js?v=2`, `${CDN}/js/x.js`],
] as const)
  test(`a tag with src "${src}" and data-engine ${engine} loads ${expected}`, () => {
    assert.equal(new URL("x.js", scriptsFolder({ src, engine, version: "1.2.3" }, PAGE)).href, expected);
  });
