import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { holdResponses } from "../../support/hold-responses.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { withholdMedia } from "../../support/withhold.ts";
import { SEGMENT_SECONDS, tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import {
  assertShown,
  type HlsStage,
  loadThrough,
  mediaBytes,
  openHlsStage,
  openViewer,
  playThrough,
} from "./support/hls-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

const SEGMENTS = Array.from({ length: 4 }, (_, i) => `seg-${i}.ts`);
const SECONDS = SEGMENTS.length * SEGMENT_SECONDS;
const signed = (signature: string) => tsPlaylist(SEGMENTS.map((name) => `${name}?signature=${signature}`));

/** The formats that a video has beside MPEG-TS in segments, each with the playlist and the files that are its own. */
const FORMATS = {
  "fragmented MP4 in segments, the audio apart": ["segments.m3u8", /^(video|audio)-\d\.m4s$/],
  "fragmented MP4 in byte ranges of one file": ["ranges.m3u8", /^(video|audio)\.mp4$/],
  "MPEG-TS in byte ranges of one file": ["stream-ranges.m3u8", /^stream\.ts$/],
} as const;

describe("a video that hls.js plays through Rivulet", () => {
  let stage: HlsStage;
  /** The URLs of segments as the origin was asked for them: its log leaves the query out. */
  const asked: string[] = [];
  before(async () => {
    const segments = Object.fromEntries(SEGMENTS.map((name, i) => [name, tsSegment(i)]));
    stage = await openHlsStage({
      media: { ...mediaFiles(), ...segments },
      playlists: { ...mediaPlaylists(), "signed-a.m3u8": signed("A"), "signed-b.m3u8": signed("B") },
    });
    stage.origin.server.on("request", ({ url = "" }) => asked.push(url));
  });
  afterEach(() => {
    stage.origin.faults.clear();
    return stage.closeViewers();
  });
  after(() => stage.close());

  it("comes in MPEG-TS to a second viewer, whose URLs are signed otherwise, from the first one", async () => {
    const first = await openViewer(stage);
    await loadThrough(first, "signed-a.m3u8", { seconds: SECONDS });
    await waitForStats(first, ({ originBytes }) => originBytes === mediaBytes(stage, SEGMENTS));
    const askedBefore = asked.length;

    const second = await openViewer(stage);
    await waitForStats(second, ({ peers }) => peers.length > 0);
    holdResponses(stage.origin, ...SEGMENTS.map((name) => `/assets/${name}`));
    const shown = await playThrough(second, "signed-b.m3u8", { rate: 8 });
    assertShown(stage, shown);
    assert.ok(shown.handed.every(({ url }) => url.endsWith("?signature=B")));
    const whole = mediaBytes(stage, SEGMENTS);
    await untilReceived(second, whole);
    const { storeBytes } = await waitForStats(second, (now) => now.originBytes + now.peerBytes === whole);
    assert.equal(storeBytes, 0);
    // Playback waits for the first segment, so that is requested from the origin too.
    const askedBySecond = asked.slice(askedBefore).filter((url) => url.includes("/seg-"));
    assert.deepEqual(
      askedBySecond.filter((url) => !url.endsWith("?signature=B")),
      [],
    );
  });

  it("plays in fragmented MP4 and in byte ranges too, and comes from peers in each format", async (t) => {
    const first = await openViewer(stage);
    const second = await openViewer(stage);
    await waitForStats(second, ({ peers }) => peers.length > 0);
    for (const [playlist, pattern] of Object.values(FORMATS)) {
      const files = Object.keys(stage.media).filter((name) => pattern.test(name));
      await loadThrough(first, playlist, { seconds: SECONDS });
      t.after(withholdMedia(stage.origin, files));
      assertShown(stage, await playThrough(second, playlist, { rate: 8 }));
    }
  });

  it("plays in a page with an fpsController of its own, every segment then being due immediately", async () => {
    const viewer = await openViewer(stage);
    const usual = await loadThrough(viewer, "stream.m3u8", { seconds: SECONDS });
    assert.ok(usual.dues.some((due) => due > 0));
    const own = await playThrough(viewer, "signed-a.m3u8", { rate: 8, ownFpsController: true });
    assertShown(stage, own);
    assert.deepEqual(new Set(own.dues), new Set([0]));
  });
});
