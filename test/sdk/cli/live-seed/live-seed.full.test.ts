import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { setMaxListeners } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { formatManifest } from "#sdk/content/manifest.ts";
import { openNodePlatform } from "#sdk/platform/node/peer-platform.ts";
import type { TestRivulet } from "#test/support/client/test-rivulet.ts";
import { openLiveSeedStage } from "../../../support/cli/live-seed-stage.ts";
import { plant } from "../../../support/cli/run-cli.ts";
import { put } from "../../../support/cli/watch-stage.ts";
import { bytesOf } from "../../../support/client/sample.ts";
import { endSoon } from "../../../support/end-soon.ts";
import { waitFor } from "../../../support/wait-for.ts";

// All viewers listen to the one platform.
setMaxListeners(200);
const platform = await openNodePlatform();
after(() => platform.close().then(endSoon));

async function openBroadcast(t: TestContext, options?: Parameters<typeof openLiveSeedStage>[2]) {
  const stage = await openLiveSeedStage(t, platform, options);
  for (let count = 0; count < 4; count++) stage.write();
  const watcher = stage.watch();
  await stage.listed();
  const seeder = stage.seed("--manifest", stage.manifest);
  await seeder.said(/"live"/);
  await waitFor(() => stage.server.stats().members === 1);
  /** Publishes a segment, which all play together once the seeder has it. Returns how many copies of it left the origin. */
  const advance = async (viewers: readonly TestRivulet[], rendition = "lo") => {
    const path = `${rendition}/${stage.write()}`;
    await Promise.all(viewers.map((viewer) => stage.playSeeded(viewer, path)));
    return stage.origin.log.copies(`/${path}`);
  };
  /** Viewers fetch the first segment of a track themselves, which tells the seeder that they play it. */
  const tuneIn = async (viewers: readonly TestRivulet[], rendition = "lo") => {
    const path = `${rendition}/${stage.write()}`;
    await stage.listed();
    await Promise.all(viewers.map((viewer) => stage.play(viewer, path)));
    await advance(viewers, rendition);
  };
  return { ...stage, watcher, seeder, advance, tuneIn };
}

test("a seeder fetches what its viewers play once, relays the chain, and fetches nothing else", async (t) => {
  const { join, write, listed, advance, tuneIn, seeder, seederRequests, origin } = await openBroadcast(t);
  write();
  await listed();
  const viewers = [await join(), await join(), await join()];
  assert.deepEqual(seederRequests(/\.ts$/), []);
  await tuneIn(viewers);
  origin.log.reset();
  for (let count = 0; count < 4; count++) assert.equal(await advance(viewers), 1);
  assert.deepEqual(seederRequests(/\.ts$/), ["/lo/s7.ts", "/lo/s8.ts", "/lo/s9.ts", "/lo/s10.ts"]);
  const entries = origin.log.requests().filter(({ path }) => path.includes(".chain/"));
  assert.ok(entries.length >= 4);
  assert.equal(seederRequests(/\.chain\//).length, entries.length);

  // Viewers prefetch the old rendition for four more requests, and the seeder stays three segments ahead of them.
  await tuneIn(viewers, "hi");
  for (let count = 0; count < 6; count++) await advance(viewers, "hi");
  origin.log.reset();
  for (let count = 0; count < 2; count++) assert.equal(await advance(viewers, "hi"), 1);
  assert.deepEqual(seederRequests(/\.ts$/), ["/hi/s19.ts", "/hi/s20.ts"]);
  const { status, stdout } = await seeder.stop("SIGTERM");
  assert.equal(status, 0);
  assert.match(
    stdout,
    /"track":"[^"]*\/lo\/s\*\.ts","seeded":true.*\/hi\/s\*\.ts","seeded":true.*"stopped"/s,
  );
  assert.doesNotMatch(stdout, /"problem"/);
});

test("a seeder outlives restarts of the watcher and the encoder, and moves to a new stream", async (t) => {
  const stage = await openBroadcast(t);
  const { tuneIn, seeder } = stage;
  const viewers = [await stage.join(), await stage.join()];
  await tuneIn(viewers);
  /** Nobody requests the segment until the seeder has found it by itself. */
  const assertSeeded = async () => {
    stage.origin.log.reset();
    const path = `lo/${stage.write()}`;
    await waitFor(() => stage.seederRequests(/\.ts$/).includes(`/${path}`));
    // After a restart, viewers learn of a segment only when they request it.
    for (const viewer of viewers) await stage.play(viewer, path);
    assert.equal(stage.origin.log.copies(`/${path}`), 1);
  };

  await stage.watcher.stop("SIGKILL");
  const watcher = stage.watch();
  await watcher.said(/resumes/);
  await assertSeeded();
  await assertSeeded();

  stage.restartEncoder();
  await assertSeeded();
  await assertSeeded();

  await watcher.stop("SIGTERM");
  rmSync(join(stage.directory, "rivulet.json"));
  await seeder.said(/returned HTTP 404/);
  stage.watch();
  await seeder.said(/"live".*"live"/s);
  const later = [await stage.join(), await stage.join()];
  await waitFor(async () => {
    const path = `lo/${stage.write()}`;
    await waitFor(async () => (await stage.published()).includes(path));
    const before = later.map(({ stats }) => stats.peerBytes);
    for (const viewer of later) await stage.play(viewer, path);
    return later.every(({ stats }, at) => stats.peerBytes > (before[at] ?? 0));
  });
});

test("a segment that differs from the manifest is reported, and not seeded", async (t) => {
  const { join, tuneIn, advance, write, origin, seeder } = await openBroadcast(t);
  const viewer = await join();
  await tuneIn([viewer]);
  origin.files.set("/lo/s6.ts", bytesOf(100_000, 999));
  write();
  await seeder.said(/"stale-manifest".*lo\/s6\.ts/);
  assert.equal(await advance([viewer]), 1);
  assert.equal(await viewer.client.availability("/lo/s6.ts", 0, 100_000), "none");
});

test("a seeder waits for a broadcast beside a playlist, and ends on a manifest that is not live", async (t) => {
  const stage = await openLiveSeedStage(t, platform);
  const seeder = stage.seed("--playlist", `${stage.origin.url}/master.m3u8`);
  await seeder.said(/rivulet\.json returned HTTP 404.*Retrying/);
  put(stage.directory, "rivulet.json", formatManifest({ base: undefined, resources: [] }));
  const { status, stdout } = await stage.seed("--manifest", stage.manifest).ended;
  assert.equal(status, 2);
  assert.match(stdout, /not the manifest of a live stream/);
  await seeder.said(/"waiting"/);
  stage.watch();
  await seeder.said(/"live"/);
});

/** Far more than a page accepts, and than the smallest sample that the signaling server draws from a swarm. */
const CROWD = 70;

test(`${CROWD} viewers who can reach only the seeder stay connected to it, and cost one copy`, async (t) => {
  const folder = plant(t, { "groups.json": JSON.stringify({ office: { networks: ["127.0.0.0/8"] } }) });
  const { join, tuneIn, write, playSeeded, origin, seederRequests } = await openBroadcast(t, {
    siteGroupsFile: `${folder}/groups.json`,
  });
  const viewers = [await join()];
  await tuneIn(viewers);
  const path = `lo/${write()}`;
  await waitFor(() => seederRequests(/\.ts$/).includes(`/${path}`));
  // In turn: together they would miss their deadlines, because they share one thread.
  while (viewers.length < CROWD) {
    const viewer = await join();
    viewers.push(viewer);
    await playSeeded(viewer, path);
  }
  assert.equal(viewers.filter(({ stats }) => stats.peers.length === 1).length, CROWD);
  assert.equal(origin.log.copies(`/${path}`), 1);
});
