import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import type { PageStorage } from "#sdk/client/page-storage.ts";
import { PagePolicy } from "#sdk/plugins/policy/page-policy.ts";
import { OPEN_POLICY, type SitePolicy } from "#sdk/protocol/signaling/policy.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";

function visit(site: Partial<SitePolicy>, storage?: PageStorage, random = seededRandom(1)): PagePolicy {
  const policy = new PagePolicy(random, storage);
  policy.adopt({ ...OPEN_POLICY, ...site });
  policy.review();
  return policy;
}

test("each policy has its group, and takes away what it names", () => {
  const rows = [
    [{}, "peers", undefined, true, true],
    [{ mode: "off" }, "off", "site-policy", false, false],
    [{ sharePercent: 0, controlPercent: 100 }, "off", "site-policy", false, false],
    [{ mode: "dry-run", controlPercent: 100 }, "dry-run", "dry-run", true, false],
    [{ mode: "dry-run", sharePercent: 0 }, "off", "site-policy", false, false],
    [{ controlPercent: 100 }, "control", "control-group", false, false],
    [{ controlPercent: 1e-9 }, "treatment", undefined, true, true],
    [{ uploads: false }, "peers", undefined, true, false],
  ] as const;
  for (const [site, ...expected] of rows) {
    const { group, limit, announces, seeds } = visit(site);
    assert.deepEqual([group, limit, announces, seeds], expected, JSON.stringify(site));
  }
});

test("a visitor keeps the lot for the share, and a larger share only adds visitors", () => {
  const random = seededRandom(2);
  const visitors = Array.from({ length: 500 }, () => memoryStorage());
  const inShare = (sharePercent: number) =>
    new Set(visitors.filter((storage) => visit({ sharePercent }, storage, random).announces));
  let before = inShare(0);
  for (const percent of [0.5, 10, 50, 100]) {
    const now = inShare(percent);
    assert.ok(Math.abs(now.size - 5 * percent) <= 3 * Math.sqrt(5 * percent), `${now.size} at ${percent} %`);
    assert.ok([...before].every((visitor) => now.has(visitor)));
    before = now;
  }
  const half = inShare(50);
  inShare(100);
  assert.ok([...inShare(50)].every((visitor) => half.has(visitor)));
});

test("each visit of one visitor is drawn into the control group independently, and stays in its group", () => {
  const [random, storage] = [seededRandom(3), memoryStorage({ "rollout lot": "0" })];
  const visits = Array.from({ length: 2000 }, () =>
    visit({ sharePercent: 1, controlPercent: 30 }, storage, random),
  );
  const drawn = visits.map(({ group }) => group === "control");
  assert.ok(Math.abs(drawn.filter(Boolean).length - 600) < 70);
  assert.ok(Math.abs(drawn.filter((one, at) => one && drawn[at + 1]).length - 180) < 50);
  for (const one of visits) one.adopt({ ...OPEN_POLICY, controlPercent: 30, minViewers: 2 });
  assert.deepEqual(
    visits.map(({ group }) => group === "control"),
    drawn,
  );
});

test("the next page starts with the last policy; a site without one stores nothing", () => {
  const storage = memoryStorage();
  visit({}, storage);
  assert.equal(storage.entries.size, 0);
  visit({ mode: "off" }, storage);
  assert.equal(new PagePolicy(seededRandom(1), storage).group, "off");
  visit({}, storage);
  assert.equal(storage.entries.size, 0);
});

test("a stored policy that cannot be read is ignored, and such a lot is drawn again", () => {
  for (const stored of ["", "{", "null", "[]", '{"mode":"off"}', "-1", "1000", "NaN"]) {
    const storage = memoryStorage({ "site policy": stored, "rollout lot": stored });
    assert.equal(new PagePolicy(seededRandom(1), storage).group, "peers", stored);
    assert.match(visit({ sharePercent: 50 }, storage).group, /^(peers|off)$/);
    assert.match(storage.read("rollout lot") ?? "", /^\d{1,3}$/);
  }
});
