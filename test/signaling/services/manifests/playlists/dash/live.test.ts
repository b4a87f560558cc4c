import assert from "node:assert/strict";
import { test } from "node:test";
import { originTime } from "#signaling/services/manifests/playlists/playlist-documents.ts";
import { bytesOf, pathsOf, stage } from "../../../../../support/signaling/manifest-stage.ts";
import {
  mpd,
  NUMBERED,
  period,
  readAll,
  readerStage,
  timeline,
} from "../../../../../support/signaling/reader-stage.ts";
import { waitFor } from "../../../../../support/wait-for.ts";

/** Years from our own clock, so only the origin's `Date` can give the right segments. */
const START = Date.parse("2020-01-01T00:00:00Z");
const live = (content: string, attributes = "") =>
  mpd(content, `type="dynamic" availabilityStartTime="2020-01-01T00:00:00Z" ${attributes}`);

test("a live template lists the complete segments of the time-shift buffer, by the origin's clock", async (t) => {
  const { read, namesOf, setDate } = await readerStage(t);
  setDate(START + 21_000);
  const early = 'availabilityTimeOffset="1.9" availabilityTimeComplete="false"';
  const cases: Readonly<Record<string, readonly string[]>> = {
    [period(NUMBERED)]: ["/8.m4s", "/9.m4s", "/10.m4s"],
    [period(NUMBERED.replace("media", `${early} media`))]: ["/8.m4s", "/9.m4s", "/10.m4s"],
    [period(NUMBERED.replace("media", 'startNumber="100" media'), 'start="PT16S"')]: ["/100.m4s", "/101.m4s"],
    [period(NUMBERED, 'start="PT0S" duration="PT17S"') + period(NUMBERED)]: [
      "/8.m4s",
      "/9.m4s",
      "/1.m4s",
      "/2.m4s",
    ],
    [period(NUMBERED, 'start="PT30S"')]: [],
    [period(timeline('<S t="1" d="4" r="-1"/>'))]: ["/13.m4s", "/17.m4s"],
    [period(timeline('<S t="18" d="2" r="9"/>'))]: ["/18.m4s", "/20.m4s"],
    [period(timeline('<S t="18" d="2" r="9"/>', `${early} media="$Time$.m4s"`))]: ["/18.m4s"],
    [period(`<BaseURL ${early}>/</BaseURL>${timeline('<S t="18" d="2" r="9"/>')}`)]: ["/18.m4s"],
  };
  for (const [periods, names] of Object.entries(cases))
    assert.deepEqual(
      namesOf((await read("/a.mpd", live(periods, 'timeShiftBufferDepth="PT6S"')))[0]),
      names,
      periods,
    );
});

test("a stream that began years ago, without a time-shift limit, has its newest segments", async (t) => {
  const { read, nameOf, setDate } = await readerStage(t);
  setDate(START + 2e11);
  const [{ segments } = assert.fail()] = await read("/a.mpd", live(period(NUMBERED)));
  assert.deepEqual([segments.length, ...segments.slice(-1).map(nameOf)], [1024, "/100000000.m4s"]);
});

test("a segment keeps its position while a live SegmentList slides", async (t) => {
  const { read, setDate } = await readerStage(t);
  setDate(START + 21_000);
  const urls = '<SegmentURL media="a"/><SegmentURL media="b"/>';
  const positionsOf = async (attributes: string, times = "") => {
    const list = `<SegmentList ${attributes}>${times}${urls}</SegmentList>`;
    const [{ segments } = assert.fail()] = await read("/a.mpd", live(period(list)));
    return segments.slice(-2).map(({ position }) => position);
  };
  assert.deepEqual(await positionsOf('duration="2"'), [0, 2000]);
  assert.deepEqual(await positionsOf('duration="2" startNumber="9"'), [16_000, 18_000]);
  const times = '<SegmentTimeline><S t="16" d="2" r="1"/></SegmentTimeline>';
  assert.deepEqual(await positionsOf('startNumber="9"', times), [16_000, 18_000]);
});

test("our own clock counts only while Date and Age agree with it", () => {
  assert.equal(originTime(undefined, 5400), 5400);
  assert.equal(originTime({ timeMs: 5000, ageMs: 0 }, 5400), 5400);
  assert.equal(originTime({ timeMs: 2000, ageMs: 3000 }, 5400), 5400);
  assert.equal(originTime({ timeMs: 2000, ageMs: 0 }, 5400), 2000);
  assert.equal(originTime({ timeMs: 9000, ageMs: 3000 }, 5400), 9000);
});

test("time goes on while an MPD is cached", async (t) => {
  const { open, setDate, clock, origin, namesOf } = await readerStage(t);
  setDate(START + 5000);
  const newest = async () =>
    namesOf((await readAll(await open("/a.mpd", live(period(NUMBERED)), 2000)))[0]).at(-1);
  assert.equal(await newest(), "/2.m4s");
  clock.pass(1000);
  assert.deepEqual([await newest(), origin.log.requests().length], ["/3.m4s", 1]);
});

test("/manifest follows a live MPD that never changes, and into a period with other Representations", async (t) => {
  const headers = { date: new Date(START + 4000).toUTCString() };
  const names = ["init.mp4", "1.m4s", "2.m4s", "3.m4s", "ad/init.mp4", "ad/1.m4s"];
  const files = Object.fromEntries(names.map((name) => [`/${name}`, name]));
  const { manifest, clock, origin } = await stage(t, {
    files: { ...files, "/a.mpd": live(period(NUMBERED)) },
    origin: { headers },
  });
  const lists = (...paths: string[]) =>
    waitFor(async () => {
      clock.pass(500);
      return (
        pathsOf(await manifest("/a.mpd"))
          .sort()
          .join() === paths.join()
      );
    });
  await lists("1.m4s", "2.m4s", "init.mp4");
  headers.date = new Date(START + 6000).toUTCString();
  await lists("1.m4s", "2.m4s", "3.m4s", "init.mp4");
  const advert = period(`<BaseURL>ad/</BaseURL>${NUMBERED}`, 'start="PT6S"').replace('id="v"', 'id="ad"');
  origin.files.set("/a.mpd", bytesOf(live(period(NUMBERED, 'start="PT0S"') + advert)));
  headers.date = new Date(START + 8000).toUTCString();
  await lists("1.m4s", "2.m4s", "3.m4s", "ad/1.m4s", "ad/init.mp4", "init.mp4");
});

test("an unchanged MPD that was parsed earlier still follows the clock", async (t) => {
  const { read, namesOf, setDate } = await readerStage(t, { isAtEdge: true });
  const text = mpd(period(timeline('<S t="0" d="2" r="99"/>')), 'type="dynamic"');
  for (const seconds of [10, 20]) {
    setDate(1000 * seconds);
    assert.equal(namesOf((await read("/a.mpd", text))[0]).at(-1), `/${seconds - 2}.m4s`);
  }
});
