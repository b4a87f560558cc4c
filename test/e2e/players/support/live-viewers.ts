// Viewers of a live channel that goes on only when the test says so. They are paused, so no deadline comes closer.

import { withhold } from "#test/support/withhold.ts";
import type { LiveChannel } from "../../../support/live-channel.ts";
import type { Viewer } from "../../../support/pages/stage.ts";
import { stats, waitForStats } from "../../../support/pages/visit.ts";
import type { TestOrigin } from "../../../support/test-origin.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { receivedBytes } from "./peer-bytes.ts";

/** A viewer's position stays in a playlist of this length, and its page in the swarm. */
export const WINDOW_SEGMENTS = 20;

/** A paused hls.js that stays with the lowest rendition. It follows the script tags. */
export function pausedPlayer(playlist: string, config: object = {}): string {
  return `<video muted></video>
<script>
  const hls = new Hls({ startLevel: 0, maxBufferLength: 120, ...${JSON.stringify(config)} });
  let newest = -1;
  hls.on(Hls.Events.MANIFEST_PARSED, () => { hls.loadLevel = 0; });
  hls.on(Hls.Events.FRAG_BUFFERED, (_, { frag }) => { newest = Math.max(newest, frag.sn); });
  hls.loadSource("${playlist}");
  hls.attachMedia(document.querySelector("video"));
</script>`;
}

export async function untilAtEdge({ page }: Viewer, { published }: LiveChannel): Promise<void> {
  const until = (newest: unknown) => newest === published.length - 1;
  await waitFor(() => page.evaluate("newest"), { until, seconds: 60, otherwise: "Not at the live edge" });
}

/**
 * Until `run` has settled, the follower loads only segments that the leader has had for a segment's duration. Otherwise the phase
 * of their playlist reloads decides who is first, and stays the same for minutes.
 */
export async function following<Result>(
  leader: Viewer,
  follower: Viewer,
  run: () => Promise<Result>,
): Promise<Result> {
  let isOver = false;
  await follower.page.evaluate("hls.on(Hls.Events.FRAG_BUFFERED, () => hls.pauseBuffering())");
  const step = async () => {
    const ahead = await leader.page.evaluate("newest");
    await follower.page.evaluate(`newest + 2 <= ${ahead} && hls.resumeBuffering()`);
    return isOver;
  };
  const running = run().finally(() => {
    isOver = true;
  });
  const [result] = await Promise.all([running, waitFor(step, { seconds: 600 })]);
  return result;
}

/** Plays the last seconds that the viewer has loaded. */
export async function playNewest({ page }: Viewer): Promise<void> {
  const end = await page.evaluate("hls.media.buffered.end(hls.media.buffered.length - 1)");
  await page.evaluate(`Object.assign(hls.media, { currentTime: ${end} - 3, playbackRate: 4 }).play()`);
  await waitFor(() => page.evaluate(`hls.media.currentTime > ${end} - 1`), { seconds: 60 });
}

/** New segments appear. The first viewer loads them, and then the second, to whom the CDN does not send the last three. */
export async function assertSharedLive(
  cdn: TestOrigin,
  channel: LiveChannel,
  [first, second]: readonly [Viewer, Viewer],
): Promise<void> {
  for (const viewer of [first, second]) {
    await untilAtEdge(viewer, channel);
    await waitForStats(viewer, ({ peers }) => peers.length > 0, 60);
  }
  await second.page.evaluate("hls.pauseBuffering()");
  await channel.add(6);
  await untilAtEdge(first, channel);

  const before = await stats(second);
  const names = channel.published.slice(-3).map(({ name }) => name);
  const release = withhold(cdn, (path) => names.some((name) => path.endsWith(`/${name}`)));
  await second.page.evaluate("hls.resumeBuffering()");
  await untilAtEdge(second, channel).finally(release);
  await waitForStats(second, (now) => receivedBytes(now) > receivedBytes(before));
}
