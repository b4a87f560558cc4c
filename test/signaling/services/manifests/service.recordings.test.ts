import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { parseManifest } from "#sdk/content/manifest.ts";
import type { ManifestOptions } from "#signaling/config/options.ts";
import { fullTest } from "#test/support/full.ts";
import { cdn, titleStage, vod } from "#test/support/signaling/title-stage.ts";

const LANGUAGES = ["de", "en", "fr"];
const MASTER = [
  "#EXTM3U",
  ...LANGUAGES.map((one) => `#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID="a",NAME="${one}",URI="${one}/index.m3u8"`),
  ...["high", "low"].map((one) => `#EXT-X-STREAM-INF:BANDWIDTH=4000000,AUDIO="a"\n${one}/index.m3u8`),
].join("\n");

async function film(t: TestContext, segments: number, options: Partial<ManifestOptions> = {}) {
  const state = { edition: "first", status: 200 };
  const origin = await cdn(t, ({ pathname }) => {
    if (pathname === "/master.m3u8") return MASTER;
    if (pathname.endsWith(".m3u8")) return vod(segments);
    return state.status === 200 ? state.edition : state.status;
  });
  const stage = await titleStage(t, [origin.url], options);
  const resources = async () => {
    const { body } = await stage.get("/manifest", { url: `${origin.url}/master.m3u8` });
    return parseManifest(Buffer.from(body).toString()).resources;
  };
  const folders = async () => [...new Set((await resources()).map(({ path }) => path.split("/")[0]))];
  return { ...stage, origin, state, resources, folders };
}

fullTest(
  "by default a manifest lists more than 2,000 segments, and video whose bandwidth adds up to more than 2 GiB",
  async (t) => {
    const origin = await cdn(t, ({ pathname }) => {
      if (pathname === "/master.m3u8") return MASTER.replaceAll("4000000", "12000000");
      return pathname.endsWith(".m3u8") ? vod(401) : "x";
    });
    const { get } = await titleStage(t, [origin.url]);
    const { body } = await get("/manifest", { url: `${origin.url}/master.m3u8` });
    assert.equal(parseManifest(Buffer.from(body).toString()).resources.length, 5 * 401);
  },
);

for (const [options, listed] of [
  [{ manifestMaxSegments: 3 }, ["high"]],
  [{ manifestMaxSegments: 6 }, ["de", "high"]],
  [{ manifestMaxSegments: 9 }, ["de", "high", "low"]],
  [{ manifestMaxRenditions: 3 }, ["de", "high", "low"]],
  // Each video is 6 MB by its bandwidth, and each language 0.4 MB.
  [{ manifestMaxTotalBytes: 12_500_000 }, ["de", "high", "low"]],
] as const)
  test(`with ${JSON.stringify(options)} video comes before more languages, and the log says what is left out`, async (t) => {
    const { folders, warnings, origin } = await film(t, 3, options);
    assert.deepEqual(await folders(), listed);
    assert.equal(origin.downloads().length, 3 * listed.length);
    assert.match(warnings.join("\n"), new RegExp(`${Object.keys(options)}.*/fr/index`));
  });

test("a replaced recording is noticed in all its renditions, also when a segment list notices it first", async (t) => {
  const { resources, list, state, clock } = await film(t, 3);
  await resources();
  for (const edition of ["the second", "and the third"]) {
    state.edition = edition;
    clock.pass(500);
    if (edition === "the second") await list(["/high/1.ts"]);
    assert.deepEqual(
      (await resources()).map(({ sizeBytes }) => sizeBytes),
      Array(15).fill(edition.length),
    );
  }
});

test("while the origin fails, a recording keeps its manifest", async (t) => {
  const { resources, state, clock } = await film(t, 3);
  const before = await resources();
  state.status = 503;
  for (const ms of [500, 3_600_000]) {
    clock.pass(ms);
    assert.deepEqual(await resources(), before);
  }
});
