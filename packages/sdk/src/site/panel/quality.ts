import { NO_QUALITY } from "../../client/quality/quality-stats.ts";
import type { PanelContext, Part } from "./context.ts";
import { addFigure, html, section, setText } from "./frame.ts";

/** Playback and page quality. A figure without a sample is left out, and so is the part without any. */
export function qualityPart({ words, label, count, seconds, bitrate }: PanelContext): Part {
  const group = html("span");
  const list = html("dl");
  const figure = (name: string, format: (value: number) => string) => {
    const element = addFigure(list, name);
    return (value: number | undefined) => {
      (element.parentElement as HTMLElement).hidden = value === undefined;
      setText(element, format(value ?? 0), value);
    };
  };
  const show = {
    start: figure(words.start, seconds),
    played: figure(words.played, seconds),
    bitrate: figure(words.bitrate, bitrate),
    stalls: figure(words.stalls, count),
    stalled: figure(words.stalled, seconds),
    lcp: figure(words.lcp, seconds),
  };
  const element = section(words.quality, group, list);
  return {
    element,
    update({ stats }) {
      const quality = stats.quality ?? NO_QUALITY;
      const hasVideo = quality.starts + quality.playedMs > 0;
      element.hidden = !hasVideo && quality.lcpMs === undefined;
      setText(group, stats.group && stats.group !== "peers" ? label("group", stats.group) : "");
      show.start(quality.startMs);
      show.played(hasVideo ? quality.playedMs : undefined);
      show.bitrate(quality.bitrate);
      show.stalls(hasVideo ? quality.stalls : undefined);
      show.stalled(hasVideo ? quality.stalledMs : undefined);
      show.lcp(quality.lcpMs);
    },
  };
}
