import assert from "node:assert/strict";
import { test } from "node:test";
import { adviceForAudience, CAUSES, FALLBACK_REASONS, rankCauses } from "#sdk/protocol/index.ts";

test("a mistake comes before those that it hides, and the fallback reasons follow by their bytes", () => {
  const found = (["peers-unreachable", "no-hashes", "origin-refused", "no-hashes"] as const).map(
    adviceForAudience,
  );
  assert.deepEqual(
    rankCauses({ found, originBytes: { alone: 1, "no-route": 9 } }).map(({ cause }) => cause),
    ["origin-refused", "no-hashes", "peers-unreachable", "no-route", "alone"],
  );
});

test("a reason's advice is for the content at hand, names no flag that may be set, and calls nothing normal", () => {
  const originBytes = Object.fromEntries(FALLBACK_REASONS.map((reason) => [reason, 1]));
  const adviceFor = (content: "video" | "files") =>
    rankCauses({ originBytes, content })
      .map(({ fix }) => fix)
      .join("\n");
  assert.doesNotMatch(
    adviceFor("video"),
    /Service Worker|patienceMs|maxSlowdown|manifest|--origin|--allow|normal/,
  );
  assert.doesNotMatch(adviceFor("files"), /player|playlist|live edge|--origin|--allow|normal/);
});

test("each cause that a page can report has its own words, and a fix", () => {
  const all = CAUSES.map(adviceForAudience);
  assert.equal(new Set(all.map(({ why }) => why)).size, CAUSES.length);
  assert.deepEqual(
    all.filter(({ why, fix }) => !fix || /undefined/.test(why + fix)),
    [],
  );
});
