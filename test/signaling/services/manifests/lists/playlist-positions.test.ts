import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type NamedSegment, PUBLIC_HEADER } from "#sdk/content/segment-query.ts";
import { cdn, multivariant, paths, type Site, titleStage, vod } from "#test/support/signaling/title-stage.ts";

/** `has`: whether the service finds a segment by `/master.m3u8`. */
async function title(t: TestContext, site: Site) {
  const origin = await cdn(t, site);
  const { ask } = await titleStage(t, [origin.url]);
  const has = async (path: string, range?: NamedSegment["range"]) => {
    const { headers } = await ask([], {
      playlist: "/master.m3u8",
      public: { url: origin.url + path, range },
    });
    return headers[PUBLIC_HEADER] === "1";
  };
  return { origin, has };
}

test("any of 40 renditions is found, without reading the others", async (t) => {
  const { origin, has } = await title(t, ({ pathname }) =>
    pathname === "/master.m3u8"
      ? multivariant(paths(0, 40, (n) => `stream_${n}.m3u8`))
      : vod(50, (n) => pathname.replace(".m3u8", `_${n}.ts`)),
  );
  assert.ok(await has("/stream_39_3.ts"));
  assert.deepEqual(origin.playlists(), ["/master.m3u8", "/stream_39.m3u8"]);
});

test("a rendition whose URL is unlike its segments' is found too, past one that cannot be read", async (t) => {
  const playlists: Record<string, string> = {
    "/master.m3u8": multivariant(["a.m3u8", "gone.m3u8", "b.m3u8"]),
    "/a.m3u8": vod(1, () => "x.ts"),
    "/b.m3u8": vod(1, () => "y.ts"),
  };
  const { origin, has } = await title(t, ({ pathname }) => playlists[pathname]);
  assert.deepEqual([await has("/y.ts"), await has("/x.ts")], [true, true]);
  for (const n of [1, 2, 3]) assert.equal(await has(`/secret-${n}.ts`), false);
  assert.equal(origin.playlists().length, 4);
});

test("a byte range is found by its first byte, also that of an initialization section", async (t) => {
  const { has } = await title(t, () =>
    vod(
      20,
      (n) => `#EXT-X-BYTERANGE:100@${100 * (n + 1)}\nfilm.mp4`,
      '#EXT-X-MAP:URI="film.mp4",BYTERANGE="100@0"\n',
    ),
  );
  const found = await Promise.all(
    [0, 500, 550].map((offset) => has("/film.mp4", { offset, sizeBytes: 100 })),
  );
  assert.deepEqual(found, [true, true, false]);
});
