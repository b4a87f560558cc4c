import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { versionsOf } from "../../support/older/versions.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { type HlsChannel, startHlsChannel } from "./support/hls-live-channel.ts";
import {
  assertRightBytes,
  type HlsStage,
  openHlsStage,
  openViewer,
  report,
  show,
  waitForReport,
} from "./support/hls-stage.ts";

/** How many segments are counted. */
const COUNTED = 6;
/**
 * Between two players' requests for the playlist, which they repeat every one or two seconds. Viewers who learn of a segment
 * in the same instant may both have it from the origin before they hear of each other.
 */
const APART_MS = 500;

for (const { title, folder } of versionsOf("hls.js"))
  describe(`a live channel that ${title} plays through Rivulet`, { concurrency: true }, () => {
    let stage: HlsStage;
    const channels: HlsChannel[] = [];
    before(async () => {
      stage = await openHlsStage({ hls: folder, latencyMs: 20, bytesPerSecond: 4_000_000 });
    });
    after(async () => {
      for (const channel of channels) await channel.stop();
      await stage.close();
    });

    async function startChannel(folder: string, manifestDelayMs = 0): Promise<HlsChannel> {
      const started = await startHlsChannel({ origin: stage.origin, folder, manifestDelayMs });
      channels.push(started);
      return started;
    }

    async function tuneIn({ manifest, playlist }: HlsChannel, { isSecond = false } = {}): Promise<Viewer> {
      const viewer = await openViewer(stage, { manifest });
      if (isSecond) {
        const asked = stage.origin.log.requests(playlist).length;
        await waitFor(() => stage.origin.log.requests(playlist).length > asked);
        await sleep(APART_MS);
      }
      await show(viewer, playlist);
      await waitForReport(viewer, ({ position }) => position > 0);
      return viewer;
    }

    it("leaves the origin once for two viewers, segment by segment, and the second one keeps up with it", async (t) => {
      const started = await startChannel("/prompt");
      const { channel } = started;
      const first = await tuneIn(started);
      const second = await tuneIn(started, { isSecond: true });
      await waitForStats(second, ({ peers }) => peers.length > 0);
      // Earlier segments may have been requested before the two were connected.
      const from = channel.published.length;
      const counted = () =>
        channel.published.slice(from, from + COUNTED).map(({ name }) => `/prompt/${name}`);
      await channel.until(from + COUNTED + 1);
      const has =
        (path: string) =>
        ({ handed }: { handed: readonly { url: string }[] }) =>
          handed.some(({ url }) => url.endsWith(path));
      for (const viewer of [first, second]) await waitForReport(viewer, has(counted().at(-1) ?? ""));

      const copies = counted().map((path) => stage.origin.log.copies(path));
      const average = copies.reduce((sum, each) => sum + each, 0) / copies.length;
      const shown = await report(second);
      t.diagnostic(`copies ${copies.map((each) => each.toFixed(2)).join(" ")}; ${shown.stalls} stalls`);
      assert.ok(average <= 1.25, `${average} copies of each segment`);
      // How far behind it begins is the player's choice. It plays as fast as the channel goes on, so it falls back only
      // where it stands still.
      assert.equal(shown.stalls, 0);
      for (const viewer of [first, second]) {
        const { handed, errors } = await report(viewer);
        assert.deepEqual(errors, []);
        for (const one of handed) assertRightBytes(stage, one);
      }
    });

    it("plays on without a stall or an error while its manifest comes after its playlist", async (t) => {
      const started = await startChannel("/late", 600);
      const { channel } = started;
      const viewer = await tuneIn(started);
      await channel.until(channel.published.length + COUNTED);
      const { stalls, errors, handed, position } = await report(viewer);
      t.diagnostic(`${handed.length} segments to ${position} s`);
      assert.deepEqual(errors, []);
      assert.equal(stalls, 0);
      // It waited for the manifest: segments that no manifest lists do not go through Rivulet.
      const { resources } = await stats(viewer);
      for (const one of handed) {
        assertRightBytes(stage, one);
        const through = resources.find(({ path }) => one.url.endsWith(`/${path}`));
        assert.equal(through?.originBytes, one.bytes, `bytes of ${one.url} through Rivulet`);
      }
    });
  });
