import assert from "node:assert/strict";
import { test } from "node:test";
import { cdn, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const SIZE = 1000;
const byPath = ({ pathname }: URL) => pathname.padEnd(SIZE);
const report = (folder: string, files: string[], more = {}) => [
  { folder, files, originBytes: 0, peerBytes: 0, ...more },
];

test("where peers deliver nothing, four viewers cost at most 2 % more in five minutes of 2 s segments", async (t) => {
  const origin = await cdn(t, byPath);
  const { post, clock } = await titleStage(t, [origin.url]);
  const [viewers, segments] = [["a", "b", "c", "d"], 150];
  for (let n = 0; n < segments; n++) {
    for (const viewer of viewers) {
      const loaded = report(`${origin.url}/`, [`${n - 1}.ts`], { originBytes: SIZE });
      await post([`/${n}.ts`], { viewer, address: viewer, live: true, loaded });
    }
    clock.pass(2000);
  }
  const downloads = origin.downloads().length;
  assert.ok(downloads > 0 && downloads <= 0.02 * viewers.length * segments, `${downloads} downloads`);
});

test("a slow moment of the origin starts no download for a viewer whose earlier ones are late, and pauses nothing", async (t) => {
  let release = () => {};
  const delay = new Promise<void>((resolve) => {
    release = resolve;
  });
  const origin = await cdn(t, (url) => delay.then(() => byPath(url)));
  const { post, service, warnings } = await titleStage(t, [origin.url]);
  const folder = `${origin.url}/`;
  await post([], {
    viewer: "first",
    loaded: report(
      folder,
      Array.from({ length: 30 }, (_, n) => `${n}.ts`),
    ),
  });
  const late = [post(["/0.ts"]), post(["/1.ts"])];
  await waitFor(() => service.load().fetchesRunning === 2);
  for (let n = 2; n < 10; n++) late.push(post([`/${n}.ts`]));
  await Promise.all(late.slice(2, -1));
  release();
  await Promise.all(late);
  assert.deepEqual(origin.downloads(), ["/0.ts", "/1.ts", "/9.ts"]);
  for (let n = 10; n < 30; n++) {
    const loaded = report(folder, [], { peerBytes: n > 10 ? SIZE : 0 });
    assert.deepEqual(Object.keys(await post([`/${n}.ts`], { loaded })), [`/${n}.ts`]);
  }
  assert.doesNotMatch(warnings.join(), /paused/);
});

test("viewers of one playlist count as having a segment on any of its CDNs, but not in another rendition or title", async (t) => {
  const [one, other] = [await cdn(t, byPath), await cdn(t, byPath)];
  const { post } = await titleStage(t, [one.url, other.url]);
  await post([], { viewer: "first", loaded: report(`${one.url}/a/720p/`, ["0.ts"]) });
  await post([`${other.url}/b/1080p/0.ts`]);
  await post([`${other.url}/c/720p/0.ts`], { playlist: "/other.m3u8" });
  await post([`${other.url}/b/720p/0.ts`]);
  assert.deepEqual(other.downloads(), ["/b/720p/0.ts"]);
});
