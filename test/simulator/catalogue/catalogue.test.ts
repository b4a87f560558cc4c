import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import { link } from "../scenarios.ts";
import { ladderOf, Recording } from "../video/playlist.ts";
import { measureCatalogue, offloadOf } from "./measure.ts";
import { Pasts } from "./past.ts";
import { SegmentStore } from "./segment-store.ts";
import { Title } from "./title.ts";
import { TITLE_CAUSES, type TitleCause, UNAVOIDABLE } from "./title-bytes.ts";
import { type CataloguePlan, catalogueWorld, type TitleVisit } from "./world.ts";

const LARGE = catalogueWorld({ seed: 1, viewers: 2000 }, { titleMinutes: 10, seconds: 600 });

test("viewers choose among 200 titles by Zipf's law with exponent 0.8", () => {
  const { titles, visits } = LARGE;
  assert.equal(titles.length, 200);
  for (const [from, to, share] of [
    [0, 1, 0.1],
    [1, 10, 0.257],
    [100, 200, 0.186],
  ] as const) {
    const some = new Set(titles.slice(from, to));
    const count = visits.filter(({ title }) => some.has(title)).length;
    assert.ok(Math.abs(count / visits.length - share) < 0.015, `${count} from title ${from}`);
  }
});

test("the audience keeps its size, and is as far into its titles at the start as at the end", () => {
  const { visits, span } = LARGE;
  const [first, last] = [span.fromMs, span.untilMs - 1].map((at) => {
    const present = visits.filter(({ joinsAt, leavesAt }) => joinsAt <= at && at < leavesAt);
    assert.equal(present.length, 2000);
    return present.reduce((sum, { joinsAt }) => sum + at - joinsAt, 0);
  }) as [number, number];
  assert.ok(Math.abs(first / last - 1) < 0.08, `${first / last}`);
});

test("70 % of the viewers return, after about eight viewings of other titles", () => {
  const returning = LARGE.visits.filter(({ earlier }) => earlier.length > 0);
  const viewings = returning.flatMap(({ title, earlier }) => earlier.filter((one) => one.title !== title));
  assert.ok(Math.abs(returning.length / LARGE.visits.length - 0.7) < 0.02);
  assert.ok(Math.abs(viewings.length / returning.length - 8) < 0.4);
  assert.equal(viewings.length, returning.flatMap(({ earlier }) => earlier).length);
});

test("the offload stays below its bound, and each origin byte has one cause", () => {
  const settings = { kbit: [100, 200], titleMinutes: 1, seconds: 1, watched: "on" } as const;
  const plan = catalogueWorld({ seed: 1, viewers: 40 }, settings);
  const visits = plan.visits.filter(({ title }) => plan.titles.indexOf(title) < 2);
  const { all } = measureCatalogue({ ...plan, visits, span: { fromMs: 0, untilMs: 20 * second } });
  const bytesOf = (causes: object) =>
    (Object.keys(causes) as TitleCause[]).reduce((sum, cause) => sum + all[cause], 0);
  const savedBytes = all.loadedBytes - all.originBytes;
  const bound = all.boundBytes / all.loadedBytes;
  assert.ok(savedBytes > 0 && savedBytes <= all.boundBytes, `${offloadOf(all)} of ${bound}`);
  assert.equal(bytesOf(TITLE_CAUSES), all.originBytes);
  assert.ok(Math.abs(bytesOf(UNAVOIDABLE) / all.loadedBytes + bound - 1) < 0.02);
});

const RECORDING = new Recording(ladderOf([1000]), 300);
const TITLES = Array.from({ length: 12 }, (_, rank) => new Title(rank, RECORDING));
const [TITLE, OTHER] = TITLES as [Title, Title];
const VIEWER = { host: { link: link(50, 10, 5) }, maxRendition: 0, shares: true };

function visitOf(joinsAt: number, rest: Partial<TitleVisit> = {}): TitleVisit {
  const stay = { joinsAt, leavesAt: Number.POSITIVE_INFINITY, watchedMs: 0, vanishes: false };
  return { viewer: VIEWER, title: TITLE, earlier: [], ...stay, ...rest };
}

function planOf(visits: TitleVisit[], rest: Partial<CataloguePlan> = {}): CataloguePlan {
  const span = { fromMs: 0, untilMs: 10 * second };
  return { seed: 1, titles: TITLES, visits, quotaBytes: 64 * MIB, seedsWatched: true, span, ...rest };
}

/** It has loaded 135 MB when the simulation begins. */
const EARLY = visitOf(-10 * minute);
const RETURNING = visitOf(-10 * minute, { title: OTHER, earlier: [{ title: TITLE, watchedMs: minute }] });
const LARGE_QUOTA = { quotaBytes: 512 * MIB };

/** A newcomer's first seconds. */
function newcomerBeside(other: TitleVisit, rest: Partial<CataloguePlan> = {}) {
  return measureCatalogue(planOf([other, visitOf(4 * second)], rest));
}

test("a newcomer wakes a lone viewer, and gets the title's beginning from it", () => {
  const { all } = newcomerBeside(EARLY);
  assert.ok(offloadOf(all) > 0.2, `${offloadOf(all)}`);
  assert.ok(all.firstSegments > 0 && all.notPlayed > 0);
  assert.equal(all.notKept, 0);
});

test("a newcomer wakes a viewer who has watched its title before, and gets it from there, but only with the option", () => {
  const { all, pages } = newcomerBeside(RETURNING, LARGE_QUOTA);
  assert.ok(offloadOf(all) > 0.2, `${offloadOf(all)}`);
  assert.deepEqual(
    pages.map(({ hasEngine, hasMetPeer }) => [hasEngine, hasMetPeer]),
    [
      [true, false],
      [true, true],
    ],
  );
  const without = newcomerBeside(RETURNING, { ...LARGE_QUOTA, seedsWatched: false });
  assert.equal(without.all.boundBytes, 0);
  assert.ok(!without.pages.some(({ hasEngine }) => hasEngine));
});

test("a viewer who has evicted a title counts for the bound, and sends nothing", () => {
  const { all } = newcomerBeside(RETURNING);
  assert.ok(offloadOf(all) <= 0);
  assert.ok(all.boundBytes > 0 && all.notKept >= all.boundBytes);
});

test("a viewer who does not upload does not count for the bound", () => {
  const { all } = newcomerBeside({ ...EARLY, viewer: { ...VIEWER, shares: false } });
  assert.equal(all.boundBytes, 0);
  assert.ok(all.unreachable > 0);
});

test("a page offers the eight titles of which it has most", () => {
  const earlier = TITLES.slice(1).map((title, at) => ({ title, watchedMs: (24 - 2 * at) * second }));
  const visit = visitOf(0, { earlier });
  const { watched } = new Pasts(planOf([visit], LARGE_QUOTA)).of(visit, 0);
  assert.deepEqual(watched.map(({ title }) => TITLES.indexOf(title)).sort(), [1, 2, 3, 4, 5, 6, 7, 8]);
});

test("a store evicts the least recently played, except the open page's beginning and what no peer has read after it", () => {
  const recording = new Recording({ bytesPerSecond: [MIB], segmentMs: second }, 20);
  const files = Array.from({ length: 20 }, (_, index) => recording.fileOf({ rendition: 0, index }));
  const store = new SegmentStore(8 * MIB);
  const kept = () => files.flatMap((file, at) => (store.has(file) ? at : []));
  for (const file of files.slice(0, 10)) store.add(file);
  assert.deepEqual(kept(), [0, 1, 2, 3, 4, 5, 8, 9]);
  for (const file of files.slice(0, 4)) store.read(file);
  for (const file of files.slice(10, 16)) store.add(file);
  assert.deepEqual(kept(), [0, 1, 4, 5, 10, 11, 14, 15]);
  store.closePage();
  for (const file of files.slice(16, 20)) store.add(file);
  assert.deepEqual(kept(), [10, 11, 14, 15, 16, 17, 18, 19]);
});

test("what a peer has read before the simulation began has made room for later segments", () => {
  const hasMiddle = (...visits: TitleVisit[]) =>
    new Pasts(planOf(visits)).of(EARLY, 0).store.has(TITLE.fileOf({ rendition: 0, index: 200 }));
  assert.equal(hasMiddle(EARLY), false);
  assert.equal(hasMiddle(EARLY, visitOf(-520 * second, { leavesAt: -190 * second })), true);
});
