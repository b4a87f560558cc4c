import { NAMED_SEGMENTS, type NamedSegment } from "../../content/segment-query.ts";
import type { DashFragmentRequest, DashSegmentTemplate } from "./dash-api.ts";

/** Durations in an MPD are rounded: a segment that would begin this close to the end of its period does not exist, s. */
const ROUNDING = 0.01;
const IDENTIFIER = /\$(\w+)(?:%0(\d+)d)?\$/g;

/** A segment of a static MPD and the next ones, as its `SegmentTemplate` names them. `url`: that of the request. */
export function dashSegments(url: string, request: DashFragmentRequest): NamedSegment[] {
  const { representation, index = 0, mediaStartTime = 0, startTime, timescale = 1 } = request;
  const { id, bandwidth, adaptation } = representation ?? {};
  const period = adaptation?.period;
  const template =
    period?.mpd?.manifest.Period[period.index ?? -1]?.AdaptationSet[adaptation?.index ?? -1]?.Representation[
      representation?.index ?? -1
    ]?.SegmentTemplate;
  if (!template?.media) return [];
  const { media, startNumber = 1, endNumber = Number.POSITIVE_INFINITY } = template;
  const time = Math.round(mediaStartTime * timescale);
  const leftTicks = ((period?.start ?? 0) + (period?.duration ?? 0) - startTime - ROUNDING) * timescale;
  const names = timesFrom(template, time)
    .filter((one, ahead) => one - time < leftTicks && startNumber + index + ahead <= endNumber)
    .map((Time, ahead) => {
      const values: Record<string, unknown> = {
        RepresentationID: id,
        Bandwidth: bandwidth,
        Number: startNumber + index + ahead,
        Time,
      };
      const path = media.replace(/^(\.+\/)+|\?.*/g, "");
      return path.replace(IDENTIFIER, (_, name, width) => `${values[name]}`.padStart(width ?? 0, "0"));
    });
  const [own = ""] = names;
  const at = url.replace(/\?.*/, "").lastIndexOf(own);
  return at < 0 ? [] : names.map((name) => ({ url: url.slice(0, at) + name + url.slice(at + own.length) }));
}

/** When the segments from this one on begin, in ticks. Audio segments differ in length, so only the timeline can tell. */
function timesFrom({ SegmentTimeline, duration = 0 }: DashSegmentTemplate, from: number): number[] {
  const runs = SegmentTimeline?.S ?? [{ t: from, d: duration, r: -1 }];
  const times: number[] = [];
  let time = 0;
  for (const [at, { t = time, d, r = 0 }] of runs.entries()) {
    const end = r < 0 ? (runs[at + 1]?.t ?? Number.POSITIVE_INFINITY) : t + (r + 1) * d;
    for (time = Math.max(t, from); d > 0 && time < end; time += d)
      if (times.push(time) === NAMED_SEGMENTS) return times;
    time = end;
  }
  return times;
}
