import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { BodyCopy } from "#sdk/site/early/body-copy.ts";

test("bytes are taken in order, across chunks", () => {
  const copy = new BodyCopy();
  for (const chunk of [[1, 2], [3, 4, 5], [6]]) copy.push(Uint8Array.from(chunk));
  assert.deepEqual([...copy.peek(3)], [1, 2, 3]);
  assert.deepEqual([...copy.take(3)], [1, 2, 3]);
  assert.deepEqual([copy.start, [...copy.take()], copy.byteLength], [3, [4, 5, 6], 0]);
});

test("a copy that nobody takes does not grow with the file, and knows where its bytes lie", () => {
  const copy = new BodyCopy();
  const chunk = new Uint8Array(MIB);
  for (let pushed = 1; pushed <= 1000; pushed++) {
    copy.push(chunk);
    assert.ok(copy.byteLength <= 48 * MIB);
    assert.equal(copy.hasGap, pushed > 48);
  }
  assert.deepEqual([copy.start, copy.end], [960 * MIB, 1000 * MIB]);
});
