import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { readCues, readSidx } from "#signaling/services/manifests/playlists/dash/segment-index.ts";
import { parseXml } from "#signaling/services/manifests/playlists/dash/xml.ts";
import { fc } from "#test/support/fast-check.ts";
import { fullTest } from "#test/support/full.ts";
import { root } from "../../../../../../scripts/root.ts";
import { stage } from "../../../../../support/signaling/manifest-stage.ts";
import {
  mpd,
  NUMBERED,
  period,
  readerStage,
  timeline,
} from "../../../../../support/signaling/reader-stage.ts";

fullTest(
  "hostile MPDs get a typed refusal and a long one is read, in 128 MB of heap and without further fetches",
  async () => {
    const flags = ["--max-old-space-size=128", "--conditions=rivulet-source"];
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [...flags, "test/support/signaling/hostile-mpds.ts"],
      { cwd: root, timeout: 100_000 },
    );
    assert.deepEqual(JSON.parse(stdout), {
      codes: {
        endless: "resource-too-large",
        huge: "resource-too-large",
        repeats: "too-many-segments",
        duration: "too-many-segments",
        "no end": "too-many-segments",
        "many periods": "too-many-segments",
        "zero duration": "playlist-malformed",
        "zero timescale": "playlist-malformed",
        entities: "playlist-malformed",
        "external entity": "playlist-malformed",
        truncated: "playlist-malformed",
        nesting: "resource-too-large",
        elements: "resource-too-large",
        attributes: "resource-too-large",
        "long value": "resource-too-large",
        "base URLs": "resource-too-large",
        "many indexes": "too-many-segments",
        xlink: "playlist-unsupported",
      },
      paths: ["/a.mpd"],
      lengths: Array(6).fill(5400),
    });
  },
);

test("other work runs while a large MPD is parsed, and no reference is cut in two", async () => {
  let turns = 0;
  const count = () => {
    turns++;
    next = setImmediate(count);
  };
  let next = setImmediate(count);
  const { root: element } = await parseXml(mpd("<BaseURL>&amp;&#38;&</BaseURL>".repeat(20_000))).finally(() =>
    clearImmediate(next),
  );
  assert.ok(turns >= 15, `${turns} turns`);
  assert.deepEqual([...new Set(element.children.map(({ text }) => text))], ["&&&"]);
});

test("Representations beyond manifestMaxRenditions are left out and reported, subtitles first", async (t) => {
  const { open, warnings } = await readerStage(t, { options: { manifestMaxRenditions: 1 } });
  const subtitles = `<AdaptationSet contentType="text">${NUMBERED}<Representation id="en"/></AdaptationSet>`;
  const { tracks } = await open(
    "/a.mpd",
    mpd(period(NUMBERED).replace("<AdaptationSet", `${subtitles}<AdaptationSet`)),
  );
  assert.deepEqual(
    tracks.map(({ kind }) => kind),
    ["video"],
  );
  assert.match(warnings.join(), /manifestMaxRenditions.*"text\/en"/);
});

test("a VOD rendition has up to 50,000 segments or 100 indexes, and an MPD up to 5,000 Representations", async (t) => {
  const { refusal } = await readerStage(t);
  const codeOf = async (content: string) => (await refusal("/a.mpd", mpd(content, ""))).replace(/:.*/s, "");
  const segments = (count: number) => period(NUMBERED, `duration="PT${2 * count}S"`);
  assert.equal(await codeOf(segments(50_000)), "accepted");
  assert.equal(await codeOf(segments(50_001)), "too-many-segments");
  const indexed = period('<BaseURL>none.mp4</BaseURL><SegmentBase indexRange="0-9"/>', 'duration="PT1S"');
  assert.equal(await codeOf(indexed.repeat(101)), "too-many-segments");
  const representations = segments(1).replace("<Representation", `${"<Representation/>".repeat(5000)}$&`);
  assert.equal(await codeOf(representations), "resource-too-large");
});

test("a damaged index gives no segments or valid ranges, and never throws", async () => {
  const after = (hex: string) =>
    fc.uint8Array({ maxLength: 80 }).map((rest) => Buffer.concat([Buffer.from(hex, "hex"), rest]));
  const indexes = fc.oneof(
    after(""),
    after("0000002c7369647800"),
    after("1c53bb6bffbb"),
    after("1c53bb6bffbbffb38100b7fff1"),
  );
  await fc.assert(
    fc.property(indexes, after("18538067ff1549a96680"), (bytes, head) =>
      [...(readSidx(bytes, 0) ?? []), ...(readCues(bytes, head) ?? [])].every(
        (range) => Number.isSafeInteger(range.offset) && range.sizeBytes > 0,
      ),
    ),
    { numRuns: 500 },
  );
});

fullTest(
  "/manifest does not expand the millions of segments of a short MPD",
  { timeout: 60_000 },
  async (t) => {
    const periods = Array.from({ length: 250 }, (_, id) =>
      period(NUMBERED, 'duration="PT27H"').replace('id="v"', `id="${id}"`),
    );
    const files = {
      "/long.mpd": mpd(periods.join("")),
      "/a.mpd": mpd(period(NUMBERED, 'duration="PT2S"') + periods.join("")),
    };
    const { failure } = await stage(t, { files });
    for (const path of Object.keys(files)) assert.equal(await failure(path), "400 playlist-not-live");
  },
);

test("the short cut for a timeline's entries gives what the XML parser does", async () => {
  const entry = fc.constantFrom(
    ...[
      '<S d="2"/>',
      '\n\t<S t="7" d="3" r="4" />',
      '<S r="1" d="2"/>',
      '<S d="2" r="-1"/>',
      '<S d="2"></S>',
      "x",
    ],
    ...[
      '<!-- <SegmentTimeline><S d="9"/> -->',
      '<![CDATA[<SegmentTimeline><S d="9"/>]]>',
      '<S d="1" d="1"/>',
      "<S",
    ],
    '</SegmentTimeline></SegmentTemplate><Other><SegmentTimeline><S d="9"/></SegmentTimeline></Other><SegmentTemplate><SegmentTimeline>',
  );
  const parse = (text: string) => parseXml(text).then(JSON.stringify, String);
  await fc.assert(
    fc.asyncProperty(fc.array(entry, { maxLength: 6 }), async (entries) => {
      const text = mpd(period(timeline(entries.join(""))));
      const [short, long] = [await parse(text), await parse(text.replaceAll("Timeline>", "Timeline >"))];
      assert.equal(short, long);
    }),
  );
});
