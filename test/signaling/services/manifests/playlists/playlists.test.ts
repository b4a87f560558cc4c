import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { mainOrigin, segmentsOf } from "#signaling/services/manifests/playlists/playlists.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { readerStage } from "#test/support/signaling/reader-stage.ts";

async function pathReader(t: TestContext) {
  const { read } = await readerStage(t);
  return async (uris: readonly string[], manifestIgnoreQuery: readonly string[] = []) => {
    const [reading = assert.fail()] = await read("/live/index.m3u8", mediaPlaylist(uris));
    const { segments } = segmentsOf(reading, { ...DEFAULTS, manifestIgnoreQuery }, uris.length);
    return segments.map(({ path }) => path.replace("live/", ""));
  };
}

test("a query that tells segments apart stays in their names", async (t) => {
  const paths = await pathReader(t);
  assert.deepEqual(await paths(["get?n=1", "get?n=2", "other?token=1", "../caf%c3%a9@2x", "caf%C3%A9"]), [
    "get?n=1",
    "get?n=2",
    "other",
    "caf%C3%A9@2x",
    "caf%C3%A9",
  ]);
});

test("a segment is listed without a CDN's signature and the ignored parameters, and with all others", async (t) => {
  const paths = await pathReader(t);
  assert.deepEqual(await paths(["a?quality=low"]), ["a?quality=low"]);
  assert.deepEqual(await paths(["a?Expires=1&v=2&Signature=x&Key-Pair-Id=k", "b?expires=1"]), [
    "a?v=2",
    "b?expires=1",
  ]);
  assert.deepEqual(await paths(["get?n=1&token=x", "get?n=2&token=y"]), ["get?n=1", "get?n=2"]);
  assert.deepEqual(await paths(["get?token=x", "get?token=y"]), ["get?token=x", "get?token=y"]);
  assert.deepEqual(await paths(["a?auth=x&v=2&utm_id=3", "b?auth=x"], ["auth", "utm_*"]), ["a?v=2", "b"]);
});

test("a stream's origin is that of most segments, wherever its adverts stand", () => {
  for (const origins of ["ads film film", "film ads film", "film film ads"])
    assert.equal(mainOrigin(origins.split(" ")), "film");
  assert.equal(mainOrigin([]), undefined);
});
