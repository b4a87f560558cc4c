import type { QualityChange } from "../../protocol/signaling/report.ts";

/** A mean is missing while it has no sample. */
export interface QualityStats {
  /** Time during which video played. */
  readonly playedMs: number;
  /** Time spent rebuffering. Startup, seeks, pauses and hidden pages do not count. */
  readonly stalledMs: number;
  /** Waits for data, and playheads that stood still for a second. */
  readonly stalls: number;
  /** The mean time from `play()`, or the start of loading with autoplay, to the first frame, over `starts`. */
  readonly startMs?: number;
  /** Videos started; each source of an element counts once. */
  readonly starts: number;
  /** The part of `starts` that ended before the first frame. They count with the time waited. */
  readonly abandonedStarts: number;
  /** The mean bit rate over `bitrateKnownMs`, bits per second. */
  readonly bitrate?: number;
  /** The part of `playedMs` whose bit rate is known. */
  readonly bitrateKnownMs: number;
  /** The mean Largest Contentful Paint over `pageViews`. */
  readonly lcpMs?: number;
  /** Page views whose Largest Contentful Paint is final. */
  readonly pageViews: number;
}

export const NO_QUALITY: QualityStats = {
  playedMs: 0,
  stalledMs: 0,
  stalls: 0,
  starts: 0,
  abandonedStarts: 0,
  bitrateKnownMs: 0,
  pageViews: 0,
};

const COUNTS = /* @__PURE__ */ Object.keys(NO_QUALITY) as (keyof QualityStats)[];
/** Each mean, with the count that weighs it. */
const MEANS = [
  ["startMs", "starts"],
  ["bitrate", "bitrateKnownMs"],
  ["lcpMs", "pageViews"],
] as const;

/** The stats of two periods together. With `sign` -1: those of `total` without its part `other`. */
export function addQuality(total: QualityStats, other: Partial<QualityStats>, sign = 1): QualityStats {
  const sum = { ...NO_QUALITY };
  for (const count of COUNTS) sum[count] = (total[count] ?? 0) + sign * (other[count] ?? 0);
  for (const [mean, count] of MEANS) {
    const weighted = (total[mean] ?? 0) * total[count] + sign * (other[mean] ?? 0) * (other[count] ?? 0);
    if (sum[count] > 0) sum[mean] = weighted / sum[count];
  }
  return sum;
}

export function isEmptyQuality(stats: QualityStats): boolean {
  return COUNTS.every((count) => !stats[count]);
}

/** What happened between two readings of `stats.quality`, in integers. Several starts or page views give their mean. */
export function qualityChange(now: QualityStats, before: QualityStats = NO_QUALITY): QualityChange {
  const period = addQuality(now, before, -1);
  const { playedMs, stalledMs, stalls } = period;
  const change: { -readonly [Key in keyof QualityChange]: QualityChange[Key] } = {
    playedMs,
    stalledMs,
    stalls,
  };
  for (const [mean] of MEANS) {
    const value = period[mean];
    if (value !== undefined) change[mean] = Math.max(0, Math.round(value));
  }
  return change;
}
