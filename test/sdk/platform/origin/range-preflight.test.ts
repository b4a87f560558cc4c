import assert from "node:assert/strict";
import { test } from "node:test";
import { preflightsRanges } from "#sdk/platform/origin/range-preflight.ts";
import { CHROMIUM_87, playBrowser } from "#test/support/platform/played-browser.ts";

const Path2D = { prototype: { roundRect: Math.round } };
const firefox = (version: number) => ({
  Path2D,
  navigator: { userAgent: `Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/${version}.0` },
});

for (const [where, globals, expected] of [
  ["Chromium 87", CHROMIUM_87, true],
  [
    "Chromium 87 with a polyfill of roundRect",
    { Path2D: { prototype: { roundRect: () => undefined } } },
    true,
  ],
  ["a worker of Safari 15", { importScripts: () => undefined }, true],
  ["Firefox 116", firefox(116), true],
  ["Firefox 117", firefox(117), false],
  ["Chromium 99 and Safari 16", { Path2D }, false],
  ["Node", {}, false],
] as const)
  test(`Range needs ${expected ? "a" : "no"} preflight in ${where}`, (t) => {
    playBrowser(t, globals);
    assert.equal(preflightsRanges(), expected);
  });
