import assert from "node:assert/strict";
import { test } from "node:test";
import { noCors, originRefused } from "#sdk/protocol/advice/server-advice.ts";

test("the owner of a page without an origin is never told to allow `null`", () => {
  assert.doesNotMatch(originRefused("null").fix + noCors("https://cdn.example", "null").fix, /null/);
  assert.match(originRefused("file://").fix, /--allow-origin file:\/\/$/);
});
