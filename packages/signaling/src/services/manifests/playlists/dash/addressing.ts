import { MAX_PATH_LENGTH } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import type { ByteRange, Section } from "../../common/section.ts";
import type { AllowedOrigins } from "../../origin/allowed-origins.ts";
import { isRelativePath, type MediaSegment } from "../presentation.ts";
import { durationOf, type Representation } from "./mpd.ts";
import { MpdError } from "./mpd-error.ts";
import { countWhile, Timeline } from "./timeline.ts";

/** The segments of a Representation in one period. */
export interface Span {
  readonly inits: readonly Section[];
  readonly length: number;
  at(index: number): MediaSegment;
  /** See `TrackReading.early`. */
  readonly early?: readonly MediaSegment[];
}

/** A Representation under one of its base URLs. */
export interface Source {
  readonly representation: Representation;
  readonly baseUrl: string;
}

/** The part of a live MPD's timeline that is available. */
export interface Window {
  readonly fromMs: number;
  readonly nowMs: number;
}

/** Durations in an MPD are rounded: a segment that would begin this close to the end of its period does not exist. */
const ROUNDING_MS = 1;
/** A packager lists a segment when it is written, which may be a little before its nominal end. */
const LISTED_EARLY_MS = second;
/** See `TrackReading.early`. */
export const MAX_EARLY = 32;

/** Where a Representation's segments are, if on an allowed origin: a list is judged by its first one. */
export function firstUrl(source: Source, origins: AllowedOrigins): URL | undefined {
  const { attributes, list } = source.representation.addressing;
  if (attributes.media === undefined) return resolve(list?.[0]?.attributes.media ?? "", source, origins);
  // A number in the host or port could lead to any server; unreplaced, it makes a host that is not allowed.
  const isFixed = resolve(fill(attributes.media, source), source, origins) !== undefined;
  return isFixed
    ? resolve(fill(attributes.media, source, { Number: 0, Time: 0n }), source, origins)
    : undefined;
}

export function initOf(source: Source, origins: AllowedOrigins): Section | undefined {
  const { sourceURL, range } = source.representation.addressing.initialization;
  if (sourceURL === undefined && range === undefined) return undefined;
  const isTemplate = source.representation.addressing.attributes.media !== undefined;
  const url = resolve(isTemplate ? fill(sourceURL ?? "", source) : (sourceURL ?? ""), source, origins);
  return url && { url, range: rangeOf(range) };
}

/** The segments of a `SegmentTemplate` or a `SegmentList`. Undefined for a single file. @throws MpdError */
export function listedSpan(
  source: Source,
  origins: AllowedOrigins,
  window: Window | undefined,
): Span | undefined {
  const { addressing, startMs, endMs, isLowLatency } = source.representation;
  const { attributes, list } = addressing;
  const { media } = attributes;
  if (media === undefined && !list) return undefined;
  const integer = (name: string, absent: string) => Number.parseInt(attributes[name] ?? absent, 10);
  const [timescale, startNumber] = [integer("timescale", "1"), integer("startNumber", "1")];
  const presentationTimeOffset = integer("presentationTimeOffset", "0");
  const duration = Math.ceil(durationOf(attributes) ?? 0);
  const numbers = [timescale, presentationTimeOffset, startNumber, duration, startMs];
  if (!numbers.every((value) => value >= 0 && value < 2 ** 64) || timescale === 0 || Number.isNaN(endMs))
    throw new MpdError(
      "playlist-malformed",
      "has an invalid timescale, duration, startNumber or presentationTimeOffset",
    );
  const origin = BigInt(presentationTimeOffset);
  const toMs = (ticks: number) => (ticks * second) / timescale;
  // Without durations there is one segment (ISO/IEC 23009-1 §5.3.9.2.1).
  const isTimed = addressing.timeline !== undefined || Boolean(duration);
  const timeline = addressing.timeline ?? Timeline.regular(origin, duration);
  const timesAt = (index: number) => {
    const { time, duration: ticks } = timeline.at(index);
    return { time, startMs: startMs + toMs(Number(time - origin)), durationMs: toMs(ticks) };
  };
  const endAt = (index: number) => {
    const times = timesAt(index);
    return Math.min(endMs, times.startMs + times.durationMs);
  };

  const numbered = Number(attributes.endNumber) - startNumber + 1;
  let end = Math.min(
    list?.length ?? (isTimed ? timeline.length : 1),
    timeline.length,
    numbered >= 0 ? numbered : Number.POSITIVE_INFINITY,
  );
  const isWritten = list !== undefined || Number.isFinite(timeline.length);
  if (!isWritten) end = countWhile(end, (index) => timesAt(index).startMs < endMs - ROUNDING_MS);
  let [first, earlyCount] = [0, 0];
  if (window) {
    // `availabilityTimeOffset` lets players request a segment while it grows. Only complete ones can be hashed.
    const listedEnd = isWritten && !isLowLatency ? end : 0;
    const untilMs = window.nowMs + (listedEnd > 0 ? LISTED_EARLY_MS : 0);
    end = countWhile(end, (index) => endAt(index) <= untilMs);
    earlyCount = Math.max(0, Math.min(MAX_EARLY, listedEnd - end));
    if (!isWritten) first = countWhile(end, (index) => endAt(index) < window.fromMs);
  }

  const init = initOf(source, origins);
  const isBaseAllowed = list !== undefined && resolve("", source, origins) !== undefined;
  const entries = list?.slice(0, end + earlyCount).flatMap(({ attributes }, index) => {
    const { media: uri = "", mediaRange } = attributes;
    const isAllowed =
      uri === "" || isRelativePath(uri) ? isBaseAllowed : resolve(uri, source, origins) !== undefined;
    return isAllowed && (mediaRange === undefined || rangeOf(mediaRange)) ? index : [];
  });
  // A live list without a timeline slides by its `startNumber`, as ffmpeg writes it and players read it.
  const slidCount = window && list && !addressing.timeline ? Math.max(0, startNumber - 1) : 0;
  const at = (place: number): MediaSegment => {
    const index = entries?.[place] ?? first + place;
    const { time, durationMs, startMs } = timesAt(index);
    const position = startMs + slidCount * durationMs;
    const sequence = timeline.at(index).number ?? startNumber + index;
    const entry = list?.[index]?.attributes;
    const uri = entry ? (entry.media ?? "") : fill(media ?? "", source, { Number: sequence, Time: time });
    const url = new URL(uri.replace(/#.*/s, ""), source.baseUrl);
    return { url, range: rangeOf(entry?.mediaRange), durationMs, position, init };
  };
  const length = entries?.filter((index) => index < end).length ?? end - first;
  const early = Array.from({ length: entries ? entries.length - length : earlyCount }, (_, n) =>
    at(length + n),
  );
  return { inits: init ? [init] : [], length, at, early };
}

/** `FIRST-LAST`, both included. */
export function rangeOf(text: string | undefined): ByteRange | undefined {
  const [, first, last] = /^\s*(\d{1,15})-(\d{1,15})\s*$/.exec(text ?? "") ?? [];
  const sizeBytes = Number(last) - Number(first) + 1;
  return sizeBytes > 0 ? { offset: Number(first), sizeBytes } : undefined;
}

function resolve(uri: string, { baseUrl }: Source, origins: AllowedOrigins): URL | undefined {
  if (uri.length > 2 * MAX_PATH_LENGTH || !URL.canParse(baseUrl)) return undefined;
  const read = origins.read(uri, new URL(baseUrl));
  return read.type === "allowed" ? read.url : undefined;
}

const IDENTIFIER = /\$(?:(RepresentationID|Bandwidth|Number|Time)(?:%0?(\d{0,2})([diuxXo]))?)?\$/g;
const RADIX: Readonly<Record<string, number>> = { x: 16, X: 16, o: 8 };

/** Replaces the identifiers of a template (ISO/IEC 23009-1 §5.3.9.4.4). Those without a value stay. */
function fill(
  template: string,
  { representation }: Source,
  segment?: { Number: number; Time: bigint },
): string {
  const values: Readonly<Record<string, number | bigint | undefined>> = {
    Bandwidth: representation.bandwidth,
    ...segment,
  };
  return template.replace(IDENTIFIER, (written, name?: string, width?: string, format = "d") => {
    if (name === undefined) return "$";
    if (name === "RepresentationID") return representation.id;
    const digits = values[name]?.toString(RADIX[format] ?? 10).padStart(Number(width ?? 0), "0");
    return (format === "X" ? digits?.toUpperCase() : digits) ?? written;
  });
}
