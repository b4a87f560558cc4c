import assert from "node:assert/strict";
import { test } from "node:test";
import { pathsOf, serve, stage } from "../../../../../support/signaling/manifest-stage.ts";
import {
  mpd,
  NUMBERED,
  period,
  readerStage,
  timeline,
} from "../../../../../support/signaling/reader-stage.ts";

const CDN = "https://cdn.example";

test("each way to address segments gives the URLs and ranges that a player requests", async (t) => {
  const { read, namesOf } = await readerStage(t);
  const template = (attributes: string) => `<SegmentTemplate ${attributes}/>`;
  const cases: Readonly<Record<string, readonly string[]>> = {
    [NUMBERED]: ["/1.m4s", "/2.m4s", "/3.m4s"],
    [template(
      'timescale="10" duration="40" startNumber="0" media="$RepresentationID$/$Bandwidth%05d$-$Number%03d$$$"',
    )]: ["/v/00500-000$", "/v/00500-001$"],
    [template('duration="1" startNumber="9" endNumber="10" media="$Number$?a=1&amp;b=2&c=3"')]: [
      "/9?a=1&b=2&c=3",
      "/10?a=1&b=2&c=3",
    ],
    [template('duration="PT3S" media="$Number$"')]: ["/1", "/2"],
    [template('duration="3" presentationTimeOffset="100" media="$Time$"')]: ["/100", "/103"],
    [timeline('<S t="10" d="2" r="1"/><S d="1"/><S t="20" d="1"/>')]: [
      "/10.m4s",
      "/12.m4s",
      "/14.m4s",
      "/20.m4s",
    ],
    [timeline('<S d="1" r="-1"/><S t="2" d="3" r="-1"/>')]: ["/0.m4s", "/1.m4s", "/2.m4s", "/5.m4s"],
    [timeline('<S t="17000000000000001" d="20000001" r="1"/>')]: [
      "/17000000000000001.m4s",
      "/17000000020000002.m4s",
    ],
    [timeline('<S t="500" d="2" r="1"/>', 'startNumber="4" media="$Number$"')]: ["/4", "/5"],
    [timeline('<S n="7" d="2"/><S d="2"/><S n="20" d="2"/>', 'media="$Number$"')]: ["/7", "/8", "/20"],
    '<SegmentList duration="2"><SegmentURL media="a"/><SegmentURL media="//other.example/b"/><SegmentURL media="/c" mediaRange="1-2"/></SegmentList>':
      ["/a", "/c 1-2"],
    '<BaseURL>a.mp4</BaseURL><SegmentList duration="2"><SegmentURL mediaRange="10-19"/><SegmentURL mediaRange="20-49"/></SegmentList>':
      ["/a.mp4 10-19", "/a.mp4 20-49"],
    "<BaseURL><![CDATA[en.vtt?a&b]]></BaseURL>": ["/en.vtt?a&b"],
    '<BaseURL>/a.mpd.mp4</BaseURL><SegmentBase indexRange="0-9"/>': ["/a.mpd.mp4"],
  };
  for (const [addressing, names] of Object.entries(cases))
    assert.deepEqual(namesOf((await read("/a.mpd", mpd(period(addressing))))[0]), names, addressing);
});

test("a Representation inherits its template, and its own timeline replaces the inherited one", async (t) => {
  const { read, namesOf, nameOf } = await readerStage(t);
  const shared = timeline(
    '<S d="3" r="1"/>',
    'initialization="$RepresentationID$.mp4" media="$RepresentationID$$Time$"',
  );
  const text = mpd(`<Period>
    <AdaptationSet contentType="image">${NUMBERED}<Representation id="thumbnails"/></AdaptationSet>
    <AdaptationSet mimeType="application/mp4" codecs="stpp">${shared}<Representation id="t"/></AdaptationSet>
    <AdaptationSet contentType="audio">${shared}<Representation id="a">${timeline('<S t="1" d="6"/>', "")}</Representation></AdaptationSet>
  </Period>`);
  const readings = await read("/a.mpd", text);
  assert.deepEqual(
    readings.map((one) => [one.track.kind, ...one.inits.map(nameOf), ...namesOf(one)]),
    [
      ["audio", "/a.mp4", "/a1"],
      ["text", "/t.mp4", "/t0", "/t3"],
    ],
  );
});

test("a track runs through all periods, which end by their duration, the next start or the MPD's duration", async (t) => {
  const { read, nameOf, warnings } = await readerStage(t);
  const inFolder = (name: string, attributes: string) =>
    period(`<BaseURL>${name}/</BaseURL>${NUMBERED}`, attributes);
  const remote = '<Period start="PT6S" xlink:href="/remote.xml" xmlns:xlink="http://www.w3.org/1999/xlink"/>';
  const periods = [
    inFolder("a", 'duration="PT4S"'),
    inFolder("ad", ""),
    remote,
    inFolder("b", 'start="PT20S"'),
  ];
  const readings = await read("/a.mpd", mpd(periods.join(""), 'mediaPresentationDuration="PT21S"'));
  assert.deepEqual(
    readings.flatMap(({ segments }) =>
      [...segments].map((one) => [nameOf(one), one.init && nameOf(one.init)]),
    ),
    [
      ["/a/1.m4s", "/a/init.mp4"],
      ["/a/2.m4s", "/a/init.mp4"],
      ["/ad/1.m4s", "/ad/init.mp4"],
      ["/b/1.m4s", "/b/init.mp4"],
    ],
  );
  assert.equal(readings.length, 1);
  assert.match(warnings.join(), /remote elements/);
});

test("BaseURLs nest; further ones and Location give mirrors, and those on other origins are reported", async (t) => {
  const { read, namesOf, warnings, refusal } = await readerStage(t, { alsoAllowed: [CDN] });
  const firsts = async (content: string) =>
    (await read("/x/a.mpd", mpd(content))).map((one) => [namesOf(one)[0], one.track.isMirror]);
  const nested = period(`<BaseURL>../v/</BaseURL>${NUMBERED}`);
  const foreign = "<BaseURL>https://other.example/</BaseURL>";
  assert.deepEqual(await firsts(`${foreign}<BaseURL>a/b/</BaseURL><BaseURL>${CDN}/c/d/</BaseURL>${nested}`), [
    ["/x/a/v/1.m4s", undefined],
    [`${CDN}/c/v/1.m4s`, true],
  ]);
  assert.deepEqual(await firsts(`<Location>/y/a.mpd</Location>${period(NUMBERED)}`), [
    ["/x/1.m4s", undefined],
    ["/y/1.m4s", true],
  ]);
  assert.deepEqual(warnings, []);
  assert.match(await refusal("/a.mpd", mpd(foreign + nested)), /^resource-origin-not-allowed/);
  assert.match(warnings.join(), /not in --origins: "video\/v"/);
});

test("a template cannot lead to a host or port that is not allowed", async (t) => {
  const { refusal } = await readerStage(t, {
    alsoAllowed: ["https://cdn0.example", "https://cdn.example:80"],
  });
  for (const media of [
    "https://cdn$Number$.example/a",
    "https://cdn.example:8$Number$/a",
    "h$Number$://a.example/",
  ])
    assert.match(
      await refusal("/a.mpd", mpd(period(`<SegmentTemplate duration="2" media="${media}"/>`))),
      /^resource-origin-not-allowed/,
      media,
    );
});

test("an MPD is read in UTF-8 and UTF-16, with or without a byte order mark or a namespace prefix", async (t) => {
  const { read, namesOf } = await readerStage(t);
  const text = mpd(period('<SegmentTemplate duration="6" media="é$Number$"/>'));
  const spellings = [text, `\uFEFF${text}`, `\n ${text}`, text.replace(/<(\/?)(?=[A-Z])/g, "<$1dash:")];
  for (const one of spellings)
    for (const bytes of [Buffer.from(one), Buffer.from(one, "utf16le"), Buffer.from(one, "utf16le").swap16()])
      assert.deepEqual(namesOf((await read("/stream", bytes))[0]), ["/%C3%A91"]);
});

test("/manifest knows an MPD by its name, its type or its content, and other XML stays a file", async (t) => {
  const site = await serve(t, ({ url = "" }, response) => {
    response.setHeader(
      "content-type",
      { "/typed": "application/dash+xml", "/a.xml": "text/xml", "/feed.xml": "text/xml" }[url] ?? "video/mp4",
    );
    response.end(/feed|\.m4s|\.mp4/.test(url) ? "<rss/>" : mpd(period(NUMBERED)));
  });
  const { manifest, failure } = await stage(t, { alsoAllowed: [site] });
  for (const path of ["/a.mpd", "/typed", "/a.xml"])
    assert.equal(await failure(site + path), "400 playlist-not-live", path);
  assert.deepEqual(pathsOf(await manifest(`${site}/feed.xml`)), ["feed.xml"]);
});
