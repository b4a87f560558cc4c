import { setImmediate } from "node:timers/promises";
import { MIB } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
import type { TrackKind } from "../presentation.ts";
import { MpdError } from "./mpd-error.ts";
import { Timeline } from "./timeline.ts";
import { parseXml, type XmlElement } from "./xml.ts";

export interface Mpd {
  /** Set for a dynamic MPD. `startMs`: the wall-clock time at which its timeline begins. */
  readonly live: { readonly startMs: number; readonly timeShiftMs: number } | undefined;
  readonly periods: readonly (readonly Representation[])[];
  readonly hasXlink: boolean;
  /** Its memory, about. */
  readonly sizeBytes: number;
}

/** A Representation in one period, with all that it inherits. */
export interface Representation {
  readonly id: string;
  readonly kind: TrackKind;
  readonly bandwidth: number | undefined;
  /** Absolute, the preferred one first. */
  readonly baseUrls: readonly string[];
  /** Of its period. The end is infinite while it is unknown. */
  readonly startMs: number;
  readonly endMs: number;
  /** Segments are announced before they are complete. */
  readonly isLowLatency: boolean;
  readonly addressing: Addressing;
}

/** A `SegmentTemplate`, `SegmentList` or `SegmentBase`, merged with those above it. */
interface Addressing {
  readonly attributes: Attributes;
  readonly initialization: Attributes;
  readonly timeline: Timeline | undefined;
  /** The `SegmentURL` elements of a `SegmentList`. */
  readonly list: readonly XmlElement[] | undefined;
}

type Attributes = XmlElement["attributes"];

/** What an element passes on to those within it. */
interface Scope {
  readonly attributes: Attributes;
  /** One for each combination of `BaseURL`s, with the attributes of the innermost. */
  readonly bases: readonly { readonly url: string; readonly attributes?: Attributes }[];
  /** In the order of `ADDRESSINGS`. */
  readonly addressings: readonly (Addressing | undefined)[];
}

/** The first that a Representation has or inherits counts. */
const ADDRESSINGS = ["SegmentTemplate", "SegmentList", "SegmentBase"];
const NO_ADDRESSING: Addressing = {
  attributes: {},
  initialization: {},
  timeline: undefined,
  list: undefined,
};

/** Representations of all periods, counted once for each combination of `BaseURL`s. */
const MAX_REPRESENTATIONS = 5000;
const MAX_BASE_URL_CHARACTERS = 8 * MIB;

/**
 * Resolves inheritance, `BaseURL`s and the times of periods. Not by mpd-parser, which expands all segment lists without a
 * limit, and rounds times above 2^53.
 * @throws MpdError
 */
export async function parseMpd(text: string, foundAt: URL): Promise<Mpd> {
  const { root, hasXlink, sizeBytes: elementBytes } = await parseXml(text);
  const sizeBytes = elementBytes + checkExpansion(root, foundAt);
  const written = root.children.find(({ name }) => name === "Location")?.text;
  const location = (written && URL.parse(written, foundAt)) || undefined;
  // At first, Shaka Player resolves URLs against `Location`, and dash.js against the MPD's own URL.
  const isMoved = location?.protocol.startsWith("http") && folderOf(location) !== folderOf(foundAt);
  const roots = location && isMoved ? [foundAt, location] : [foundAt];
  const isLive = root.attributes.type === "dynamic";
  if (isLive) roots.reverse();
  await setImmediate();
  const scope = enter(root, {
    attributes: {},
    bases: roots.map(({ href }) => ({ url: href })),
    addressings: [],
  });
  const periods = periodsOf(root, scope).map((period) => period.filter((one) => hasFile(one, roots)));
  if (periods.length === 0) throw new MpdError("playlist-malformed", "has no Period");
  const { availabilityStartTime: date, timeShiftBufferDepth } = root.attributes;
  if (!isLive) return { live: undefined, periods, hasXlink, sizeBytes };
  // Players read a time without a zone as UTC.
  const startMs = date === undefined ? 0 : Date.parse(date.replace(/T[\d:.]+$/, "$&Z"));
  if (Number.isNaN(startMs)) throw new MpdError("playlist-malformed", "has an invalid availabilityStartTime");
  const timeShiftMs = (secondsOf(timeShiftBufferDepth) || Number.POSITIVE_INFINITY) * second;
  return { live: { startMs, timeShiftMs }, periods, hasXlink, sizeBytes };
}

/** Without a template or a list, the base URL has to name the file. */
function hasFile({ addressing, baseUrls: [baseUrl = ""] }: Representation, roots: readonly URL[]): boolean {
  if (addressing.attributes.media !== undefined || addressing.list) return true;
  return !baseUrl.endsWith("/") && !roots.some(({ href }) => href === baseUrl);
}

function folderOf({ origin, pathname }: URL): string {
  return origin + pathname.slice(0, pathname.lastIndexOf("/"));
}

const LEVELS: readonly string[] = ["MPD", "Period", "AdaptationSet", "Representation"];

/** The `BaseURL`s of each level multiply with those above it. Returns the characters of all. @throws MpdError */
function checkExpansion(root: XmlElement, foundAt: URL): number {
  const counts = LEVELS.map(() => 0);
  let characters = 0;
  const visit = ({ children }: XmlElement, level: number, above: { count: number; length: number }): void => {
    const bases = children.filter(({ name }) => name === "BaseURL");
    const count = above.count * Math.max(1, bases.length);
    const length = above.length + bases.reduce((longest, { text }) => Math.max(longest, text.length), 0);
    counts[level] = (counts[level] ?? 0) + count;
    characters += count * length;
    if ((counts[level] ?? 0) > MAX_REPRESENTATIONS || characters > MAX_BASE_URL_CHARACTERS)
      throw new MpdError(
        "resource-too-large",
        `has too many Representations and BaseURLs; at most ${MAX_REPRESENTATIONS} combinations are read`,
      );
    for (const child of children)
      if (child.name === LEVELS[level + 1]) visit(child, level + 1, { count, length });
  };
  visit(root, 0, { count: 1, length: foundAt.href.length });
  return characters;
}

function named({ children }: XmlElement, name: string): XmlElement[] {
  return children.filter((child) => child.name === name);
}

function enter(element: XmlElement, outer: Scope): Scope {
  const own = named(element, "BaseURL");
  const bases = outer.bases.flatMap(({ url }) =>
    own.map(({ text, attributes }) => ({
      url: URL.parse(text, url)?.href ?? text,
      attributes,
    })),
  );
  const addressings = ADDRESSINGS.map((name, at) => {
    const [child] = named(element, name);
    return child ? addressingOf(child, outer.addressings[at]) : outer.addressings[at];
  });
  // A period's id is not that of its Representations.
  const attributes = { ...outer.attributes, ...(element.name !== "Period" && element.attributes) };
  return { attributes, bases: own.length > 0 ? bases : outer.bases, addressings };
}

function addressingOf(element: XmlElement, outer = NO_ADDRESSING): Addressing {
  const sourceURL = element.attributes.initialization;
  const initialization = named(element, "Initialization")[0]?.attributes ?? (sourceURL ? { sourceURL } : {});
  const [timeline] = named(element, "SegmentTimeline");
  const list = element.name === "SegmentList" ? named(element, "SegmentURL") : undefined;
  return {
    attributes: { ...outer.attributes, ...element.attributes },
    initialization: { ...outer.initialization, ...initialization },
    timeline: timeline ? Timeline.of(timeline) : outer.timeline,
    list: list?.length ? list : (outer.list ?? list),
  };
}

/** A period without `start` begins where the one before it ends (ISO/IEC 23009-1 §5.3.2.1). */
function periodsOf(root: XmlElement, outer: Scope): Representation[][] {
  let ownEnd: number | undefined;
  return named(root, "Period").map((period, index, all) => {
    const start = secondsOf(period.attributes.start) ?? ownEnd ?? 0;
    const seconds = durationOf(period.attributes);
    ownEnd = seconds === undefined ? undefined : start + seconds;
    const end =
      secondsOf(all[index + 1]?.attributes.start) ??
      ownEnd ??
      secondsOf(root.attributes.mediaPresentationDuration);
    const endMs = Math.min(end ?? Number.POSITIVE_INFINITY, ownEnd ?? Number.POSITIVE_INFINITY) * second;
    const ofPeriod = enter(period, outer);
    return named(period, "AdaptationSet").flatMap((set) => {
      const ofSet = enter(set, ofPeriod);
      return named(set, "Representation").flatMap(
        (one) => representationOf(enter(one, ofSet), start * second, endMs) ?? [],
      );
    });
  });
}

function representationOf(scope: Scope, startMs: number, endMs: number): Representation | undefined {
  const attributes = { ...scope.attributes, ...scope.bases[0]?.attributes };
  const addressing = scope.addressings.find(Boolean) ?? NO_ADDRESSING;
  const isLowLatency = [attributes, addressing.attributes].some(
    ({ availabilityTimeOffset = "0", availabilityTimeComplete }) =>
      Number.parseFloat(availabilityTimeOffset) !== 0 || availabilityTimeComplete === "false",
  );
  const kind = kindOf(attributes);
  const { id = "" } = attributes;
  const bandwidth = Number.parseInt(attributes.bandwidth ?? "", 10) || undefined;
  const baseUrls = [...new Set(scope.bases.map(({ url }) => url))];
  return kind && { id, kind, bandwidth, baseUrls, startMs, endMs, isLowLatency, addressing };
}

const DURATION = /P(?:(\d*)Y)?(?:(\d*)M)?(?:(\d*)D)?(?:T(?:(\d*)H)?(?:(\d*)M)?(?:([\d.]*)S)?)?/;
const UNIT_SECONDS = [365 * 86_400, 30 * 86_400, 86_400, 3600, 60, 1];

/** An `xs:duration`; 0 if it is malformed. */
function secondsOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const [, ...counts] = DURATION.exec(text) ?? [];
  return UNIT_SECONDS.reduce((sum, unit, at) => sum + unit * Number.parseFloat(counts[at] || "0"), 0);
}

/** video.js accepts both an integer and an `xs:duration`, on any element. */
export function durationOf({ duration }: Attributes): number | undefined {
  return Number.parseInt(duration ?? "", 10) || secondsOf(duration);
}

/** Undefined for thumbnails, which players do not load as segments. */
function kindOf({ contentType, mimeType = "", codecs = "" }: Attributes): TrackKind | undefined {
  const type = contentType ?? mimeType.replace(/\/.*/s, "");
  if (type === "image") return undefined;
  if (type === "text" || type === "application" || /^(stpp|wvtt)/.test(codecs)) return "text";
  return type === "audio" ? "audio" : "video";
}
