import { MIB } from "@rivulet/sdk/content";
import { type Failure, isTransient } from "../../common/failure.ts";
import type { Section } from "../../common/section.ts";
import { type Fetched, lazySegments, type ReaderParts, type TrackReading } from "../presentation.ts";
import {
  firstUrl,
  initOf,
  listedSpan,
  MAX_EARLY,
  rangeOf,
  type Source,
  type Span,
  type Window,
} from "./addressing.ts";
import type { Mpd } from "./mpd.ts";
import { MpdError } from "./mpd-error.ts";
import { readCues, readSidx } from "./segment-index.ts";
import { lastFrom } from "./timeline.ts";
import type { DashTrack } from "./tracks.ts";

/** 27 hours in segments of 2 s. */
const MAX_SEGMENTS = 50_000;
/** A live template may stand for all segments since 1970. */
const MAX_LIVE_SEGMENTS = 1024;
/** Each one is a request to the origin. */
const MAX_INDEXES = 100;
/** A `sidx` has at most 65,535 entries of 12 bytes. */
const MAX_INDEX_BYTES = MIB;

/** @throws MpdError */
export async function readTrack(
  { track, sources }: DashTrack,
  {
    mpd,
    originTimeMs,
    writtenAt,
    file,
  }: Pick<Fetched, "originTimeMs" | "writtenAt" | "file"> & { readonly mpd: Mpd },
  parts: ReaderParts,
): Promise<TrackReading | Failure> {
  const { live } = mpd;
  if (
    sources.filter(({ representation }) => representation.addressing.attributes.indexRange).length >
    MAX_INDEXES
  )
    throw new MpdError("too-many-segments", `has more than ${MAX_INDEXES} periods with a SegmentBase`);
  const nowMs = originTimeMs - (live?.startMs ?? 0);
  const window: Window | undefined = live && { nowMs, fromMs: nowMs - live.timeShiftMs };
  const spans: { readonly span: Span; readonly firstIndex: number }[] = [];
  let length = 0;
  for (const source of sources) {
    const listed = listedSpan(source, parts.origins, window);
    // A live file grows until its period ends.
    if (!listed && window && source.representation.endMs > nowMs) continue;
    const span = listed ?? (await readSingleFile(source, parts));
    if ("type" in span) return span;
    spans.push({ span, firstIndex: length });
    length += span.length;
    if (length > (live ? Number.MAX_SAFE_INTEGER : MAX_SEGMENTS))
      throw new MpdError(
        "too-many-segments",
        `has a Representation of more than ${MAX_SEGMENTS} segments, or without an end`,
      );
  }
  const skipped = live ? Math.max(0, length - MAX_LIVE_SEGMENTS) : 0;
  const segments = lazySegments(length - skipped, (position) => {
    const index = skipped + position;
    const { span, firstIndex } = lastFrom(spans, index);
    return span.at(index - firstIndex);
  });
  const current = spans.filter(
    ({ span, firstIndex }) => span.length > 0 && firstIndex + span.length > skipped,
  );
  const inits = new Map<string, Section>();
  for (const init of current.flatMap(({ span }) => span.inits))
    inits.set(`${init.url} ${init.range?.offset} ${init.range?.sizeBytes}`, init);
  const early = spans.flatMap(({ span }) => span.early ?? []).slice(0, MAX_EARLY);
  return { track, isEnded: !live, inits: [...inits.values()], segments, early, writtenAt, file };
}

/** The segments of a single file: those of its index, or else the whole file as one. */
async function readSingleFile(source: Source, parts: ReaderParts): Promise<Span | Failure> {
  const { addressing, startMs, endMs } = source.representation;
  const url = firstUrl(source, parts.origins) as URL;
  const init = initOf(source, parts.origins);
  const inits = init ? [init] : [];
  const durationMs = Number.isFinite(endMs) ? endMs - startMs : 0;
  const whole = { inits, length: 1, at: () => ({ url, durationMs, init }) };
  const range = rangeOf(addressing.attributes.indexRange);
  if (!range) return whole;
  const load = (section: Section) => parts.fetch({ ...section, maxBytes: MAX_INDEX_BYTES });
  const index = await load({ url, range });
  if (index.type === "failed") return isTransient(index) ? index : whole;
  let subsegments = readSidx(index.bytes, range.offset);
  if (!subsegments && init) {
    const head = await load(init);
    if (head.type === "failed") return isTransient(head) ? head : whole;
    subsegments = readCues(index.bytes, head.bytes);
  }
  if (!subsegments?.length) return whole;
  const at = (position: number) => ({ url, range: subsegments[position], init });
  return { inits: [...inits, { url, range }], length: subsegments.length, at };
}
