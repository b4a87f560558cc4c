import { addCopyButtons } from "../copy-buttons.ts";
import { markDemo, markProgress } from "../demo-state.ts";
import { pageElement } from "../page-element.ts";
import { setText } from "../panel/element.ts";
import { bufferedAhead, totalSeconds } from "../player/buffer-ahead.ts";
import { formatSeconds } from "../player/clock-time.ts";
import { playDash } from "../player/dash-player.ts";
import { showFailure } from "../player/playback-failure.ts";
import { Hls, openPlayer, openStage, type Player, type Stage } from "../player/player.ts";
import { RenditionMenu } from "../player/rendition-menu.ts";
import { AUTO, renditionWithRate } from "../player/renditions.ts";

/** Long enough to hold the whole clip, so that a paused viewer is a useful peer, too. */
const BUFFER_SECONDS = 60;
/** Of a longer video, this much shows what the demo can. */
const COMPLETE_AFTER_SECONDS = 40;

function play({ hls, video, panel, playlistUrl }: Player): void {
  let playing: number | undefined;
  let chosen = AUTO;
  const box = pageElement<HTMLFieldSetElement>("#renditions");
  const menu = new RenditionMenu(box, (level) => {
    chosen = level;
    // From the next segment on, also where others are buffered already.
    hls.nextLevel = level;
    showLevels();
  });
  const showLevels = (): void => {
    box.hidden = hls.levels.length < 2;
    if (box.hidden) return showHeight(video);
    menu.show({ levels: hls.levels, chosen, playing });
    if (playing !== undefined) setText(pageElement("#playing"), renditionWithRate(hls.levels, playing));
  };
  video.addEventListener("resize", showLevels);
  hls.on(Hls.Events.MANIFEST_PARSED, showLevels);
  hls.on(Hls.Events.LEVEL_SWITCHED, (_, { level }) => {
    playing = level;
    showLevels();
  });
  hls.on(Hls.Events.ERROR, (_, { fatal, details, error, mimeType }) => {
    if (fatal) void showFailure(panel, { message: `${error.message} (${details})`, playlistUrl, mimeType });
    else panel.log(`Player: ${details}`);
  });
  hls.loadSource(playlistUrl);
  hls.attachMedia(video);
}

function showHeight({ videoWidth, videoHeight }: HTMLVideoElement): void {
  if (videoHeight > 0) setText(pageElement("#playing"), `${Math.min(videoWidth, videoHeight)}p`);
}

function showBuffer({ video, onShow }: Stage): void {
  const ahead = pageElement("#ahead");
  onShow(() => {
    setText(ahead, formatSeconds(bufferedAhead(video)));
    if (!(video.duration > 0)) return;
    // Tracks seldom start and end together.
    const ratio = totalSeconds(video.buffered) / Math.min(video.duration * 0.98, COMPLETE_AFTER_SECONDS);
    markProgress(ratio);
    if (ratio >= 1 && document.documentElement.dataset.demo === "loading") markDemo("complete");
  });
}

addCopyButtons();
const stage = openStage();
showBuffer(stage);
if (/\.mpd$/i.test(stage.playlistUrl)) {
  for (const name of [".provenance", "#renditions"]) pageElement<HTMLElement>(name).hidden = true;
  stage.video.addEventListener("resize", () => showHeight(stage.video));
  playDash(stage);
} else {
  // In a looping video, hls.js would flush the back buffer after an upswitch, and the whole clip might never be buffered.
  const player = openPlayer(stage, { maxBufferLength: BUFFER_SECONDS, loopBackBufferFlush: false });
  if (player) play(player);
}
