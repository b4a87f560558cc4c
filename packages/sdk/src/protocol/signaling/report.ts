import { CAUSES, type CauseName } from "../advice/causes.ts";
import { Fields, isRecord, malformed } from "./fields.ts";
import { MAX_DURATION_MS } from "./limits.ts";

/*
 * peer -> server, only after a welcome with `reportMs`; there is no response
 *
 *   { "type": "report", "group": "peers", "sequence"?: 3, "title"?: "cdn.example/alps/index.m3u8",
 *     "originBytes": { "alone": 900000 }, "originDecodedBytes": 900000, "peerBytes": 0, "storeBytes": 0,
 *     "uploadedBytes": 0, "wastedBytes": 0, "dials": 2, "dialsOpened": 1, "cause"?: "adapter-missing",
 *     "quality": { "playedMs": 15000, "stalledMs": 0, "stalls": 0, "bitrate"?: 2500000, "startMs"?: 420, "lcpMs"?: 800 } }
 *
 * Every count is the change since the page's last report.
 */
export interface ReportMessage extends Record<(typeof REPORT_COUNTS)[number], number> {
  readonly type: "report";
  readonly group: VisitGroup;
  /** How many reports the page has sent before, on any connection. No second server process then counts its visit. */
  readonly sequence?: number;
  /** The video that the page plays: its URL without scheme and query. */
  readonly title?: string;
  /** Why the page saves nothing, for as long as that holds. One that only a later release knows is left out. */
  readonly cause?: CauseName;
  /** As on the wire. Reasons without bytes are left out. */
  readonly originBytes: Partial<OriginBytesByReason>;
  readonly quality: QualityChange;
}

export const REPORT_COUNTS = [
  "originDecodedBytes",
  "peerBytes",
  "storeBytes",
  "uploadedBytes",
  "wastedBytes",
  "dials",
  "dialsOpened",
] as const;

/** Why bytes came from the origin; see docs/reference/stats.md#fallback-reasons. */
export const FALLBACK_REASONS = [
  "alone", // The server names no visitor that does not upload, such as a phone.
  "no-signaling",
  "no-route", // No dial opened within 3 s.
  "not-on-peers",
  "too-early",
  "too-slow",
  "too-small", // At most 16 KiB.
  "not-listed", // Also if a player bypassed Rivulet, or the file had changed.
  "visitor-policy",
  "site-policy",
  "control-group",
  "dry-run",
  "site-group",
  "low-bandwidth",
] as const;
export type FallbackReason = (typeof FALLBACK_REASONS)[number];
export type OriginBytesByReason = Readonly<Record<FallbackReason, number>>;

/**
 * What the site's policy makes of a visit. While a control group runs, the visits that may use peers are drawn into
 * `treatment` and `control`, and only these two are compared. Otherwise they are in `peers`. A page that cannot use peers is `off`.
 */
export const VISIT_GROUPS = ["peers", "treatment", "control", "dry-run", "off"] as const;
export type VisitGroup = (typeof VISIT_GROUPS)[number];

/** Playback and page quality over a period. */
export interface QualityChange {
  /** Time during which video played. */
  readonly playedMs: number;
  /** Time spent rebuffering. Startup and seeks do not count. */
  readonly stalledMs: number;
  readonly stalls: number;
  /** The mean bit rate over `playedMs`, bits per second, if it is known. */
  readonly bitrate?: number;
  /** Time to first frame of a video that started in this period; until the viewer left, if that was earlier. */
  readonly startMs?: number;
  /** Largest Contentful Paint of a page, once it is final. */
  readonly lcpMs?: number;
}

export const MAX_TITLE_LENGTH = 200;

export function decodeReportMessage(fields: Fields): ReportMessage {
  const group = VISIT_GROUPS.find((known) => known === fields.raw("group"));
  if (!group) throw malformed(`"group" must be one of ${VISIT_GROUPS.join(", ")}.`);
  const counts = REPORT_COUNTS.map((name) => [name, count(fields, name)]);
  const cause = CAUSES.find((known) => known === fields.raw("cause"));
  return {
    type: "report",
    group,
    ...(cause && { cause }),
    ...fields.maybe("sequence", () => count(fields, "sequence")),
    ...fields.maybe("title", () => fields.text("title", MAX_TITLE_LENGTH)),
    originBytes: decodeOriginBytes(fields.raw("originBytes")),
    ...(Object.fromEntries(counts) as Record<(typeof REPORT_COUNTS)[number], number>),
    quality: decodeQuality(new Fields(fields.raw("quality"))),
  };
}

/** A reason that only a later release knows is left out. */
function decodeOriginBytes(value: unknown): Partial<OriginBytesByReason> {
  if (!isRecord(value)) throw malformed(`"originBytes" must be an object with the bytes for each reason.`);
  const fields = new Fields(value);
  const given = FALLBACK_REASONS.filter((reason) => fields.has(reason));
  return Object.fromEntries(given.map((reason) => [reason, count(fields, reason)]));
}

function decodeQuality(fields: Fields): QualityChange {
  const duration = (name: string) => fields.integer(name, 0, MAX_DURATION_MS);
  return {
    playedMs: duration("playedMs"),
    stalledMs: duration("stalledMs"),
    stalls: count(fields, "stalls"),
    ...fields.maybe("bitrate", () => count(fields, "bitrate")),
    ...fields.maybe("startMs", () => duration("startMs")),
    ...fields.maybe("lcpMs", () => duration("lcpMs")),
  };
}

function count(fields: Fields, name: string): number {
  return fields.integer(name, 0, Number.MAX_SAFE_INTEGER);
}
