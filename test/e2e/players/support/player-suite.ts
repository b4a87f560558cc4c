import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { casesOf, fullTest } from "../../../support/full.ts";
import { fetchAll, segmentBytes, stats, waitForStats } from "../../../support/pages/visit.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { withholdMedia } from "../../../support/withhold.ts";
import { complaints } from "./cdn-stage.ts";
import { untilReceived } from "./peer-bytes.ts";
import {
  assertPlayed,
  mediaBytesSent,
  openPlayer,
  openPlayerStage,
  type Played,
  type PlayerName,
  type PlayerStage,
  play,
  seek,
  start,
  stop,
} from "./player-page.ts";

/**
 * The tests that every player integration must pass. Tests that are not about formats use the first playlist, and only that
 * one is played without `--full`.
 */
export function testPlayer(player: PlayerName, playlists: Readonly<Record<string, string>>): void {
  const [anyPlaylist = ""] = Object.values(playlists);
  async function openStage(t: TestContext, signaling: boolean): Promise<PlayerStage> {
    const stage = await openPlayerStage(player, { signaling });
    t.after(() => stage.close());
    return stage;
  }

  it("plays each format to its end, with all segments from another viewer", async (t) => {
    const stage = await openStage(t, true);
    const names = Object.keys(stage.media);
    const seeder = await stage.open("/bench.html");
    await seeder.page.evaluate("Rivulet.current.ready");
    await fetchAll(seeder, names);
    // Init segments are too small for peers.
    const segments = names.filter((name) => !name.includes("head"));
    withholdMedia(stage.origin, segments);
    for (const [format, playlist] of casesOf(Object.entries(playlists)))
      await t.test(format, async (t) => {
        const viewer = await openPlayer(stage);
        t.after(() => viewer.close());
        await viewer.page.evaluate("Rivulet.current.ready");
        await waitForStats(viewer, ({ peers }) => peers.length > 0);
        assertPlayed(stage, await play(viewer, playlist));
        await untilReceived(viewer);
        assert.deepEqual(complaints(viewer), []);
      });
  });

  fullTest(
    "costs the origin one copy without a signaling server, and leaves a second player alone",
    async (t) => {
      const stage = await openStage(t, false);
      const viewer = await openPlayer(stage);
      const played = await play(viewer, anyPlaylist);
      assertPlayed(stage, played);
      // A player may request a segment again, which the origin does not see.
      const once = new Map(played.loads.map((load) => [`${load.url} ${load.range}`, load]));
      assert.equal(mediaBytesSent(stage), bytesOf({ ...played, loads: [...once.values()] }));

      // From now on, all that Rivulet serves comes from the store.
      const before = segmentBytes(await stats(viewer)).storeBytes;
      const [mine, other] = await Promise.all([
        play(viewer, anyPlaylist),
        play(viewer, anyPlaylist, { withRivulet: false }),
      ]);
      assertPlayed(stage, mine);
      assertPlayed(stage, other);
      const { storeBytes } = segmentBytes(await stats(viewer));
      assert.equal(storeBytes - before, bytesOf(mine), "one video came through Rivulet");
    },
  );

  fullTest(
    "retries, by the player's own rules, a segment that the origin did not have at first",
    async (t) => {
      const stage = await openStage(t, false);
      const path = "/assets/video-3.m4s";
      stage.origin.faults.set(path, { status: 404, times: 1 });
      const viewer = await openPlayer(stage);
      assertPlayed(stage, await play(viewer, "segments.mpd"));
      const statuses = stage.origin.log.requests(path).map(({ status }) => status);
      assert.deepEqual(statuses, [404, 200]);
    },
  );

  fullTest("leaves no request behind when it is stopped, even in the middle of a seek", async (t) => {
    const stage = await openStage(t, false);
    const { log, faults } = stage.origin;
    const viewer = await openPlayer(stage);
    for (const number of [2, 3, 4]) faults.set(`/assets/video-${number}.m4s`, { silent: true });
    const isLoading = (...numbers: readonly number[]) =>
      numbers.some((number) => log.requests(`/assets/video-${number}.m4s`).some(({ closed }) => !closed));
    await start(viewer, anyPlaylist);
    await waitFor(() => isLoading(2));
    // A player that is still starting seeks to its own start position.
    await waitFor(() => viewer.page.evaluate("document.querySelector('video').readyState >= 2"));
    await seek(viewer, 7);
    await waitFor(() => isLoading(3, 4), { seconds: 60 });
    await stop(viewer);
    // What it had sent by then reaches the origin before this does.
    await viewer.page.evaluate("fetch('/blank.html').then(() => undefined)");
    await waitFor(() => log.requests().every(({ closed }) => closed));
    // Rivulet loads its advice by a timer of its own.
    const paths = () => log.requests().flatMap(({ path }) => (path === "/sdk/rivulet-advice.js" ? [] : path));
    const before = paths();
    // What was left behind, such as a retry, would be due within this time.
    await sleep(2500);
    assert.deepEqual(paths(), before);
  });
}

/** What a player was given in all. */
function bytesOf(played: Played): number {
  return played.loads.reduce((sum, { bytes }) => sum + bytes, 0);
}
