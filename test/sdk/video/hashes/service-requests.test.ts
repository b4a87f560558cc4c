import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "#sdk/platform/timers.ts";
import { openStreamSite, SEGMENT_BYTES } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";

const openStream = inVirtualTime(openStreamSite);

const FILM = "/film/index.m3u8";
const COUNT = 8;

test("the second viewer of a mapped video costs the CDN one request for each segment, the service's included, and one access check", async (t) => {
  const { film, viewer, origin } = await openStream(t, (url) => ({
    origins: [],
    originMap: [`${url}/film/=${url}/packager/`],
  }));
  const all = film("/film", COUNT);
  for (const { path, bytes } of all) origin.files.set(path.replace("film", "packager"), bytes);
  const named = all.map(({ path }) => ({ url: path }));
  const segments = all.map((one, at) => ({ ...one, segments: named.slice(at) }));
  await viewer().load(FILM, segments);
  origin.log.reset();
  const bob = viewer();
  await bob.follow(FILM, segments.slice(0, 1));
  for (const one of segments.slice(1)) {
    // Longer than the service takes a mapped file for unchanged.
    await sleep(600);
    await bob.play(FILM, [one]);
  }
  const requested = origin.log.requests().flatMap(({ path }) => (path.startsWith("/film/") ? path : []));
  // With a URL as the target, the viewer's check of its own segment costs one more. The access check is of the last.
  const first = all[0]?.path;
  assert.deepEqual(
    [requested.sort(), bob.rivulet.stats.peerBytes],
    [[first, ...all.map(({ path }) => path), all.at(-1)?.path], (COUNT - 1) * SEGMENT_BYTES],
  );
});
