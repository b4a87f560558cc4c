import { NAMED_SEGMENTS, type NamedSegment } from "../../content/segment-query.ts";
import { withoutQuery } from "../../content/url-query.ts";
import type { DashFragmentRequest, DashListedSegment, DashSegmentTemplate } from "./dash-api.ts";

/** Durations in an MPD are rounded: a segment that would begin this close to the end of its period does not exist, s. */
const ROUNDING = 0.01;
const IDENTIFIER = /\$(\w+)(?:%0(\d+)d)?\$/g;

/** A segment of a static MPD and the next ones. `url`: that of the request. */
export function dashSegments(url: string, request: DashFragmentRequest): NamedSegment[] {
  const { representation, index = 0 } = request;
  const { adaptation, segments, startNumber } = representation ?? {};
  const period = adaptation?.period;
  const { SegmentTemplate, SegmentList } =
    period?.mpd?.manifest.Period[period.index ?? -1]?.AdaptationSet[adaptation?.index ?? -1]?.Representation[
      representation?.index ?? -1
    ] ?? {};
  // dash.js counts the entries of a `SegmentList` from its start number.
  const first = SegmentList ? Math.max(0, index - Math.max(0, (startNumber || 1) - 1)) : index;
  const listed = SegmentTemplate
    ? fromTemplate(SegmentTemplate, request)
    : (SegmentList?.SegmentURL ?? segments ?? []).slice(first, first + NAMED_SEGMENTS);
  const pathOf = (one?: DashListedSegment) => (one?.media ?? "").replace(/^(\.+\/)+|\?.*/g, "");
  const own = pathOf(listed[0]);
  const at = withoutQuery(url).lastIndexOf(own);
  if (at < 0) return [];
  return listed.map((one) => {
    const [offset = 0, last] = one.mediaRange?.split("-").map(Number) ?? [];
    return {
      url: url.slice(0, at) + pathOf(one) + url.slice(at + own.length),
      ...(last && { range: { offset, sizeBytes: last + 1 - offset } }),
    };
  });
}

function fromTemplate(template: DashSegmentTemplate, request: DashFragmentRequest): DashListedSegment[] {
  const { representation, index = 0, mediaStartTime = 0, startTime, timescale = 1 } = request;
  const { id, bandwidth, adaptation } = representation ?? {};
  const period = adaptation?.period;
  const { media = "", startNumber = 1, endNumber = Number.POSITIVE_INFINITY } = template;
  const time = Math.round(mediaStartTime * timescale);
  const leftTicks = ((period?.start ?? 0) + (period?.duration ?? 0) - startTime - ROUNDING) * timescale;
  return timesFrom(template, time)
    .filter((one, ahead) => media && one - time < leftTicks && startNumber + index + ahead <= endNumber)
    .map((Time, ahead) => {
      const values: Record<string, unknown> = {
        RepresentationID: id,
        Bandwidth: bandwidth,
        Number: startNumber + index + ahead,
        Time,
      };
      return {
        media: media.replace(IDENTIFIER, (_, name, width) => `${values[name]}`.padStart(width ?? 0, "0")),
      };
    });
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
