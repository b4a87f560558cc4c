import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import {
  countPendingWork,
  type PendingWork,
  pendingWork,
  waitForPendingWork,
} from "./support/hls-pending-work.ts";
import { tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import { type HlsStage, openHlsStage, openViewer, show, waitForReport } from "./support/hls-stage.ts";

const VIDEOS = ["old", "new"];
const SEGMENTS = 4;
const SEGMENT_BYTES = 600_000;
/** The old video's second segment stops half way: each test acts in mid-load. */
const STUCK = "old-1.ts";

interface PlayerWindow {
  readonly showing: {
    readonly hls: { loadSource(url: string): void };
    readonly video: HTMLVideoElement;
  };
  readonly playback: { leave(): void };
  readonly opened: WeakRef<object>;
  readonly Rivulet: { readonly current: { destroy(): Promise<void> } };
}

declare const window: PlayerWindow;

describe("what hls.js leaves behind in Rivulet", () => {
  let stage: HlsStage;
  before(async () => {
    const names = (video: string) => Array.from({ length: SEGMENTS }, (_, i) => `${video}-${i}.ts`);
    const all = VIDEOS.flatMap(names);
    stage = await openHlsStage({
      media: Object.fromEntries(all.map((name, i) => [name, tsSegment(i, SEGMENT_BYTES)])),
      playlists: Object.fromEntries(VIDEOS.map((video) => [`${video}.m3u8`, tsPlaylist(names(video))])),
    });
  });
  afterEach(() => stage.closeViewers());
  after(() => stage.close());

  /** A viewer who plays the old video's first segment and loads its second, and is connected to another one. */
  async function inMidLoad(): Promise<{ viewer: Viewer; before: PendingWork }> {
    stage.origin.log.reset();
    // The engine requests the rest again after a while.
    const fault = { stallAfterBytes: SEGMENT_BYTES / 2, times: 1, afterwards: { silent: true } };
    stage.origin.faults.set(`/assets/${STUCK}`, fault);
    await openViewer(stage, { store: "memory" });
    const viewer = await openViewer(stage, { store: "memory", prepare: countPendingWork });
    await waitForStats(viewer, ({ peers }) => peers.length > 0);
    const before = await pendingWork(viewer);
    await show(viewer, "old.m3u8");
    await waitForReport(viewer, ({ position }) => position > 0);
    await untilAsked(STUCK);
    await waitFor(() => requests(STUCK).some(({ closed }) => !closed));
    return { viewer, before };
  }

  /** Until the origin has sent something of it. */
  async function untilAsked(name: string): Promise<void> {
    await waitFor(() => requests(name).some(({ bytes }) => bytes > 0), {
      otherwise: `No request for ${name}`,
    });
  }

  const requests = (name: string) => stage.origin.log.requests(`/assets/${name}`);

  /** The requests for the segment that is stuck were given up in the page, and are over at the origin. */
  async function assertGivenUp(viewer: Viewer): Promise<void> {
    await waitForPendingWork(viewer, ({ requests }) => !requests.some((url) => url.includes(STUCK)));
    await waitFor(() => requests(STUCK).every(({ closed }) => closed));
  }

  it("is no request for a segment that a seek in mid-load left", async () => {
    const { viewer } = await inMidLoad();
    await viewer.page.evaluate(() => {
      window.showing.video.currentTime = 6.5;
    });
    await assertGivenUp(viewer);
    await untilAsked("old-3.ts");
  });

  it("is no request for the old source after loadSource in mid-load", async () => {
    const { viewer } = await inMidLoad();
    await viewer.page.evaluate(() => window.showing.hls.loadSource("/assets/new.m3u8"));
    await assertGivenUp(viewer);
    await untilAsked("new-0.ts");
    assert.ok((await pendingWork(viewer)).requests.every((url) => !url.includes("/old-")));
  });

  it("is neither a request nor a timer nor the player itself after destroy in mid-load", async () => {
    const { viewer, before } = await inMidLoad();
    await viewer.page.evaluate(() => window.playback.leave());
    await assertGivenUp(viewer);
    await waitForPendingWork(
      viewer,
      ({ requests, timers }) => requests.length === 0 && noneMore(timers, before.timers),
    );
    await untilCollected(viewer);
  });

  it("is neither a timer nor a connection nor a socket once Rivulet is destroyed too", async () => {
    const { viewer, before } = await inMidLoad();
    assert.ok(before.connections > 0 && before.sockets > 0 && Object.keys(before.timers).length > 0);
    await viewer.page.evaluate(() => window.Rivulet.current.destroy());
    await viewer.page.evaluate(() => window.playback.leave());
    const nothing = { timers: {}, connections: 0, sockets: 0, requests: [] };
    await waitForPendingWork(viewer, (left) => JSON.stringify(left) === JSON.stringify(nothing));
  });

  /** No script has more timers than before: Rivulet's own go on. */
  function noneMore(timers: PendingWork["timers"], before: PendingWork["timers"]): boolean {
    return Object.entries(timers).every(([script, count]) => count <= (before[script] ?? 0));
  }

  async function untilCollected({ page }: Viewer): Promise<void> {
    const devtools = await page.createCDPSession();
    await waitFor(async () => {
      await devtools.send("HeapProfiler.collectGarbage");
      return page.evaluate(() => window.opened.deref() === undefined);
    });
  }
});
