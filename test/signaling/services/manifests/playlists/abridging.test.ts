import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { assemble } from "#signaling/services/manifests/assembly.ts";
import { ManifestSigner } from "#signaling/services/manifests/common/signer.ts";
import { openMappings } from "#signaling/services/manifests/origin/origin-map.ts";
import type { TrackReading } from "#signaling/services/manifests/playlists/presentation.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { packager } from "#test/support/signaling/live-stage.ts";
import { HandClock } from "#test/support/signaling/manifest-stage.ts";
import { readAll } from "#test/support/signaling/reader-stage.ts";

const SOURCES = ["mapped", "downloaded"] as const;
const caller = { address: "192.0.2.1", site: undefined, charge: () => undefined };

async function stage(t: TestContext, source: (typeof SOURCES)[number]) {
  const site = await packager(t);
  const options = { ...DEFAULTS, manifestAllowPrivate: true };
  const mappings = await openMappings(
    source === "mapped" ? site.sources.mapped.originMap : [],
    options,
    undefined,
  );
  const clock = new HandClock();
  const signer = ManifestSigner.withFreshKey();
  const { reader, client, positions } = assemble({
    origins: [site.cdn],
    mappings,
    options,
    clock,
    signer,
    warn() {},
  });
  t.after(() => {
    client.close();
    for (const mapping of mappings) if (mapping.type === "folder") mapping.folder.close();
  });
  const playlist = new URL(`${site.base}index.m3u8?token=x`);
  /** Repeats until the file has another tag, as the kernel's timestamps may be coarse. */
  const write = (name: string, content: Uint8Array | string) => {
    const changedAt = () => statSync(join(site.folder, name), { throwIfNoEntry: false })?.ctimeMs;
    for (const before = changedAt(); changedAt() === before;) site.write(name, content);
  };
  /** With the bytes that it took from the folder or the CDN. */
  const read = async (isAtEdge: boolean, url = playlist) => {
    let bytes = 0;
    const [mapping] = mappings;
    const reads = mapping?.type === "folder" ? t.mock.method(mapping.folder, "read") : undefined;
    const onBytes = (more: number) => {
      bytes += more;
    };
    const reading = { caller, reader: "", maxAgeMs: 0, isWitness: true, isAtEdge, onBytes };
    const found = await reader.use(url, reading, readAll);
    for (const { arguments: given, result } of reads?.mock.calls ?? []) {
      const [stats, { range, knownTag }] = [await result, given[1]];
      if (stats && "tag" in stats && stats.tag !== knownTag)
        bytes += Math.min(
          range?.sizeBytes ?? Number.POSITIVE_INFINITY,
          stats.sizeBytes - (range?.offset ?? 0),
        );
    }
    reads?.mock.restore();
    return { ...(("type" in found ? assert.fail(found.message) : found[0]) as TrackReading), bytes };
  };
  /** The whole is read from a second file, so that neither reading has the other's cache. */
  const compare = async (content: Uint8Array | string, what: string) => {
    for (const name of ["index.m3u8", "whole.m3u8"]) write(name, content);
    const [edge, whole] = [await read(true), await read(false, new URL("whole.m3u8?token=x", playlist))];
    const { length } = edge.segments;
    const view = ({ isEnded, inits, parts, segments }: TrackReading) =>
      JSON.stringify({ isEnded, inits, parts, segments: segments.slice(-length) });
    assert.equal(view(edge), view(whole), what);
    assert.ok(length >= Math.min(65, whole.segments.length), what);
    return length < whole.segments.length;
  };
  return { ...site, write, clock, positions, playlist, read, compare };
}

const dated = (n: number) =>
  `#EXT-X-PROGRAM-DATE-TIME:${new Date(2000 * n).toISOString()}\n#EXTINF:2,\n${n}.ts\n`;

function windowOf(first: number, count: number, lines = dated, head = ""): string {
  const segments = Array.from({ length: count }, (_, at) => lines(first + at));
  return `#EXTM3U\n#EXT-X-MEDIA-SEQUENCE:${first}\n${head}${segments.join("")}`;
}

const RARE: readonly ((n: number) => string)[] = [
  () => "#EXT-X-DISCONTINUITY\n",
  (n) => `#EXT-X-MAP:URI="init${n}.mp4",BYTERANGE="9@${n}"\n`,
  // It names a later segment as a key.
  (n) => `  #EXT-X-KEY:METHOD=AES-128,URI="${n + 700}.ts?k"\n`,
  (n) => `#EXT-X-DEFINE:NAME="v",VALUE="é${n}"\n`,
  () => "#EXT-X-GAP\n",
  () => '# #EXTINF:2, #EXT-X-ENDLIST\n#EXTINFO\n\n#EXT-X-DATERANGE:ID="#EXT-X-KEY:URI=a"\n',
  () => "#EXTINF:9,\n//ads.example/a.ts\n",
];

for (const source of SOURCES) {
  for (const seed of seedsOf())
    test(`${source}: the newest segments of a changing playlist are those of a full parse, seed ${seed}`, async (t) => {
      const { compare } = await stage(t, source);
      const random = seededRandom(seed);
      const rare = Array.from({ length: 997 }, () => RARE[random.below(150)]);
      const lines = (n: number) =>
        (rare[n % rare.length]?.(n) ?? "") +
        (n % 5 === 0 ? `#EXT-X-BYTERANGE:10@${n}\n` : "") +
        dated(n).replace(".ts", n % 3 === 0 ? ".ts?{$v}{$token}" : ".ts");
      let [first, count, abridged] = [1000, 900, 0];
      let encode = (text: string) => Buffer.from(text);
      const changes: Record<string, () => void> = {
        slides: () => (first += 1),
        jumps: () => (first += random.below(400)),
        grows: () => (count += 1 + random.below(40)),
        shrinks: () => (count = Math.max(700, count - random.below(40))),
        restarts: () => (first = random.below(3)),
        "gets CRLF and a BOM": () =>
          (encode = (text) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`)),
        "gets CR": () => (encode = (text) => Buffer.from(text.replaceAll("\n", "\r"))),
        "gets UTF-16": () => (encode = (text) => Buffer.from(`\uFEFF${text}`, "utf16le")),
        "gets LF": () => (encode = (text) => Buffer.from(text)),
      };
      for (const [name, change] of Object.entries(changes))
        for (const step of [change, changes.slides]) {
          step?.();
          const parts = `#EXT-X-PART:DURATION=1,URI="p.mp4",BYTERANGE="5@0"\n#EXT-X-PART:DURATION=1,URI="p.mp4",BYTERANGE="5"\n`;
          const end = ["", parts, "#EXT-X-ENDLIST\n", "#EXTINF:2,\n12"][random.below(4)];
          const text = windowOf(first, count, lines, '#EXT-X-DEFINE:QUERYPARAM="token"\n') + end;
          abridged += Number(await compare(encode(text), name));
        }
      assert.equal(abridged, 18);
    });

  test(`${source}: an unchanged playlist is neither read nor parsed again`, async (t) => {
    const { write, read } = await stage(t, source);
    write("index.m3u8", windowOf(0, 5000));
    const [first, second] = [await read(true), await read(true)];
    assert.deepEqual([second.bytes, second.segments === first.segments], [0, true]);
    assert.equal((await read(false)).segments.length, 5000);
  });
}

test("only the ends of a changed file are read, whether its window slides or grows", async (t) => {
  const { write, read } = await stage(t, "mapped");
  write("index.m3u8", windowOf(0, 5000));
  await read(true);
  for (const [first, count] of [
    [1, 5000],
    [100, 5000],
    [100, 5050],
  ] as const) {
    write("index.m3u8", windowOf(first, count));
    const { bytes, segments } = await read(true);
    assert.equal(segments.slice(-1)[0]?.position, first + count - 1);
    assert.ok(bytes > 0 && bytes < 70_000, `${bytes} bytes`);
  }
});

test("playlists that defy the usual cut are read as a whole is", async (t) => {
  const { compare } = await stage(t, "mapped");
  const cases: Record<string, (first: number) => string> = {
    "ranges without offsets": (first) =>
      windowOf(first, 1500, () => "#EXTINF:2,\n#EXT-X-BYTERANGE:100\nall.mp4\n"),
    "parts throughout": (first) =>
      windowOf(first, 700, (n) => `#EXT-X-PART:DURATION=2,URI="${n}.0.ts"\n${dated(n)}`),
    "a ring of names": (first) => windowOf(first, 2500, (n) => `#EXTINF:2,\n${n % 7}.ts\n`),
    "a sequence number that stays": (first) => windowOf(first, 800).replace(/SEQUENCE:\d+/, "SEQUENCE:0"),
    "half written": (first) => windowOf(0, 900).slice(0, 55_000 - 9000 * first),
    "an advert put into the middle": (first) =>
      windowOf(0, 900, (n) => dated(n).repeat(n === 450 ? 1 + first : 1)),
  };
  for (const [name, textOf] of Object.entries(cases))
    for (const first of [0, 1]) await compare(textOf(first), name);
});

test("a token for a long playlist finds its newest segments, and the oldest with one download", async (t) => {
  const { write, positions, playlist, base, requests, clock } = await stage(t, "downloaded");
  write("index.m3u8", windowOf(0, 2000));
  const find = async (n: number) => {
    clock.pass(1000);
    const segment = new URL(`${base}${n}.ts`);
    const found = await positions.find(
      { playlist, segment, offset: undefined, viewer: "", isLive: true },
      caller,
    );
    return found?.type === "position" && found.segments[0]?.url.href === segment.href;
  };
  assert.deepEqual([await find(1999), await find(2000), requests.length], [true, false, 2]);
  assert.ok(await find(5));
  requests.length = 0;
  assert.deepEqual([await find(6), await find(60), requests], [true, true, []]);
});
