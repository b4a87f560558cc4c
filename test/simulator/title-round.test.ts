import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf } from "#test/support/full.ts";
import { titleRound } from "./title-round.ts";

/** Long enough that the first buffer, much of which each viewer takes from the origin, is the smaller part. */
const segments = 20;

test("four viewers with private contents who start together cost about as many copies as with one manifest", () => {
  for (const seed of casesOf([1, 2, 3, 4, 5, 6])) {
    const round = { seed, viewers: 4, apartMs: 1, segments };
    const common = titleRound({ ...round, contents: "manifest" });
    const own = titleRound({ ...round, contents: "private" });
    assert.ok(own.copies < Math.min(2, 1.1 * common.copies), `${own.copies} against ${common.copies} copies`);
    assert.equal(own.stalls, 0);
  }
});

test("a late viewer with a private content takes all but its first segment from an earlier one", () => {
  const { fromPeers } = titleRound({
    seed: 1,
    contents: "private",
    viewers: 2,
    apartMs: 20_000,
    segments: 20,
  });
  assert.ok((fromPeers[1] ?? 0) > 0.94, `${fromPeers[1]}`);
});
