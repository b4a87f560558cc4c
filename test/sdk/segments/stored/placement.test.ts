import assert from "node:assert/strict";
import { test } from "node:test";
import { canonicalNames } from "#sdk/client/media/canonical-names.ts";
import { NO_RULES } from "#sdk/content/stream-urls.ts";
import { placeSegment, type ReceivedSegment } from "#sdk/segments/stored/placement.ts";

const SITE = "https://site.example";
const WRITER = {
  names: canonicalNames(`${SITE}/index.m3u8`, NO_RULES, { ignoreQuery: ["v"] }),
  options: {},
  canReadHttpCache: (url: string) => url.startsWith(SITE),
};

function place(url: string, given: Partial<ReceivedSegment> = {}, range?: { start: number; end: number }) {
  const received = { headers: new Headers(), responseUrl: url, mayCopy: true, ageMs: 0, ...given };
  return placeSegment({ url, range }, received as ReceivedSegment, WRITER);
}

test("the store gets what peers have sent, and a copy of what the HTTP cache does not give back", () => {
  const placed = {
    readable: place(`${SITE}/1.ts`),
    fromPeer: place(`${SITE}/1.ts`, { responseUrl: undefined }),
    onCdn: place("https://cdn.example/1.ts"),
    signed: place(`${SITE}/1.ts?token=secret`),
    range: place(`${SITE}/all.mp4`, {}, { start: 0, end: 10 }),
    notSeeded: place("https://cdn.example/1.ts", { mayCopy: false }),
  };
  assert.deepEqual(
    Object.values(placed).map(({ keptIn }) => keptIn),
    ["http-cache", "store", "both", "both", "both", "http-cache"],
  );
});

test("below public prefixes, the store gets a copy from the page's own origin too", () => {
  const writer = { ...WRITER, options: { seedWatched: [`${SITE}/free/`] } };
  const keptIn = (url: string) => {
    const received = { headers: new Headers(), responseUrl: url, mayCopy: true, ageMs: 0 } as ReceivedSegment;
    return placeSegment({ url, range: undefined }, received, writer).keptIn;
  };
  assert.deepEqual([keptIn(`${SITE}/free/1.ts`), keptIn(`${SITE}/members/1.ts`)], ["both", "http-cache"]);
});

test("the key follows the page's rules, and the service's place only the service's", () => {
  const { key, place: at } = place(`${SITE}/1.ts?v=2&token=secret`);
  assert.deepEqual([key, at.folder + at.file], [`${SITE}/1.ts`, `${SITE}/1.ts?v=2`]);
});
