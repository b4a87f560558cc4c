import { setImmediate } from "node:timers/promises";
import { MIB } from "@rivulet/sdk/content";
import { second } from "@rivulet/sdk/protocol";
// @ts-expect-error It has no type declarations; `MpdParser` below has what is used.
import untypedParser from "mpd-parser";
import type { TrackKind } from "../presentation.ts";
import { MpdError } from "./mpd-error.ts";
import { Timeline } from "./timeline.ts";
import { parseXml, type XmlElement } from "./xml.ts";

export interface Mpd {
  /** Set for a dynamic MPD. `startMs`: the wall-clock time at which its timeline begins. */
  readonly live: { readonly startMs: number; readonly timeShiftMs: number } | undefined;
  /** It is static, and shows no sign of having been live. */
  readonly isVod: boolean;
  readonly periods: readonly (readonly Representation[])[];
  readonly hasXlink: boolean;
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
  readonly timeline: Timeline | undefined;
  /** The `SegmentURL` elements of a `SegmentList`. */
  readonly list: readonly XmlElement[] | undefined;
}

/** The attributes of `SegmentTemplate`, `SegmentList` or `SegmentBase`. */
interface Addressing {
  readonly media?: string;
  readonly initialization?: { readonly sourceURL?: string; readonly range?: string };
  readonly indexRange?: string;
  readonly timescale?: number;
  readonly duration?: number;
  readonly presentationTimeOffset?: number;
  readonly startNumber?: number;
  readonly endNumber?: string;
}

interface Availability {
  readonly availabilityTimeOffset?: string;
  readonly availabilityTimeComplete?: string;
}

/** What mpd-parser reads of a DOM element. */
interface DomElement {
  readonly tagName: string;
  readonly attributes: readonly { readonly name: string; readonly value: string | undefined }[];
  readonly childNodes: readonly DomElement[];
  readonly textContent: string;
}

/** A Representation under one `BaseURL`. Times are in seconds. `…Ref`: see `Lifted`. */
interface Inherited {
  readonly attributes: Availability & {
    readonly baseUrl: string;
    readonly periodRef: string;
    readonly representationRef?: string;
    readonly periodStart: number | null;
    readonly periodDuration?: number;
    readonly type: string;
    readonly mediaPresentationDuration?: number;
    readonly availabilityStartTime?: number;
    readonly timeShiftBufferDepth?: number;
    readonly id?: string;
    readonly bandwidth?: number;
    readonly contentType?: string;
    readonly mimeType?: string;
    readonly codecs?: string;
  };
  readonly segmentInfo: Partial<
    Record<
      "template" | "list" | "base",
      Addressing & Availability & { timelineRef?: string; listRef?: string }
    >
  >;
}

interface MpdParser {
  inheritAttributes(mpd: DomElement, options: { manifestUri: string }): { representationInfo: Inherited[] };
}

const mpdParser: MpdParser = untypedParser;

/** Representations of all periods, counted once for each combination of `BaseURL`s. */
const MAX_REPRESENTATIONS = 5000;
const MAX_BASE_URL_CHARACTERS = 8 * MIB;

/**
 * mpd-parser resolves inheritance, `BaseURL`s, period starts, dates and durations. Its own segment lists are not used: it
 * expands all of them without a limit, and rounds times above 2^53.
 * @throws MpdError
 */
export async function parseMpd(text: string, foundAt: URL): Promise<Mpd> {
  const { root, hasXlink } = await parseXml(text);
  checkExpansion(root, foundAt);
  const written = root.children.find(({ name }) => name === "Location")?.text;
  const location = written && URL.canParse(written, foundAt) ? new URL(written, foundAt) : undefined;
  const lifted = new Lifted();
  const dom = lifted.toDom(root);
  // At first, Shaka Player resolves URLs against `Location`, and dash.js against the MPD's own URL.
  const isMoved = location?.protocol.startsWith("http") && folderOf(location) !== folderOf(foundAt);
  const roots = location && isMoved ? [foundAt, location] : [foundAt];
  if (root.attributes.type === "dynamic") roots.reverse();
  const inherited: Inherited[] = [];
  for (const { href } of roots) {
    await setImmediate();
    inherited.push(...inherit(dom, href));
  }
  const { type, availabilityStartTime, timeShiftBufferDepth } = inherited[0]?.attributes ?? {};
  const live =
    type === "dynamic"
      ? {
          startMs: (availabilityStartTime ?? 0) * second,
          timeShiftMs: (timeShiftBufferDepth || Number.POSITIVE_INFINITY) * second,
        }
      : undefined;
  if (Number.isNaN(live?.startMs))
    throw new MpdError("playlist-malformed", "has an invalid availabilityStartTime");
  return {
    live,
    isVod: !live && availabilityStartTime === undefined,
    periods: periodsOf(inherited, lifted).map((period) => period.filter((one) => hasFile(one, roots))),
    hasXlink,
  };
}

/** Without a template or a list, the base URL has to name the file. */
function hasFile(
  { addressing, list, baseUrls: [baseUrl = ""] }: Representation,
  roots: readonly URL[],
): boolean {
  if (addressing.media !== undefined || list) return true;
  return !baseUrl.endsWith("/") && !roots.some(({ href }) => href === baseUrl);
}

function folderOf({ origin, pathname }: URL): string {
  return origin + pathname.slice(0, pathname.lastIndexOf("/"));
}

function inherit(dom: DomElement, manifestUri: string): readonly Inherited[] {
  try {
    return mpdParser.inheritAttributes(dom, { manifestUri }).representationInfo;
  } catch {
    throw new MpdError("playlist-malformed", "has no Period, or an invalid BaseURL");
  }
}

const LEVELS: readonly string[] = ["MPD", "Period", "AdaptationSet", "Representation"];

/** The `BaseURL`s of each level multiply with those above it. @throws MpdError */
function checkExpansion(root: XmlElement, foundAt: URL): void {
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
}

/** Long lists stay out of the DOM. An attribute with their index is inherited in their place. */
class Lifted {
  readonly timelines: Timeline[] = [];
  readonly lists: (readonly XmlElement[])[] = [];
  #serial = 0;

  toDom({ name, attributes, children, text }: XmlElement): DomElement {
    const refs: Record<string, string> = {};
    const timeline = children.find((child) => child.name === "SegmentTimeline");
    const list = children.filter((child) => child.name === "SegmentURL");
    if (timeline) refs.timelineRef = String(this.timelines.push(Timeline.of(timeline)) - 1);
    if (list.length > 0) refs.listRef = String(this.lists.push(list) - 1);
    if (name === "Representation") refs.representationRef = String(this.#serial++);
    const childNodes = children
      .filter((child) => child.name !== "SegmentTimeline" && child.name !== "SegmentURL")
      .map((child) => this.toDom(child));
    return element(
      name,
      { ...attributes, ...refs },
      name === "Period" ? this.#marked(childNodes) : childNodes,
      text,
    );
  }

  /** Names the period in its AdaptationSets. One is added, so that an empty period still ends the one before it. */
  #marked(childNodes: readonly DomElement[]): readonly DomElement[] {
    const mark = { name: "periodRef", value: String(this.#serial++) };
    const placeholder = element("AdaptationSet", {}, [element("Representation", {}, [])]);
    return [...childNodes, placeholder].map((child) =>
      child.tagName === "AdaptationSet" ? { ...child, attributes: [...child.attributes, mark] } : child,
    );
  }
}

function element(
  tagName: string,
  attributes: XmlElement["attributes"],
  childNodes: readonly DomElement[],
  textContent = "",
): DomElement {
  return {
    tagName,
    attributes: Object.entries(attributes).map(([name, value]) => ({ name, value })),
    childNodes,
    textContent,
  };
}

function periodsOf(inherited: readonly Inherited[], lifted: Lifted): readonly (readonly Representation[])[] {
  const periods = grouped(inherited, ({ attributes }) => attributes.periodRef);
  return periods.map((period, index) => {
    const { periodStart, periodDuration, mediaPresentationDuration } = period[0].attributes;
    const start = periodStart ?? 0;
    const ownEnd = periodDuration === undefined ? undefined : start + periodDuration;
    const end = periods[index + 1]?.[0].attributes.periodStart ?? ownEnd ?? mediaPresentationDuration;
    const endMs = Math.min(end ?? Number.POSITIVE_INFINITY, ownEnd ?? Number.POSITIVE_INFINITY) * second;
    return grouped(period, ({ attributes }) => attributes.representationRef).flatMap((alternatives) => {
      const [{ attributes, segmentInfo }] = alternatives;
      const kind = kindOf(attributes);
      if (!kind || attributes.representationRef === undefined) return [];
      const addressing = segmentInfo.template ?? segmentInfo.list ?? segmentInfo.base ?? {};
      return {
        id: attributes.id ?? "",
        kind,
        bandwidth: attributes.bandwidth || undefined,
        baseUrls: [...new Set(alternatives.map((one) => one.attributes.baseUrl))],
        startMs: start * second,
        endMs,
        isLowLatency: [attributes, addressing].some(
          (one) =>
            Number.parseFloat(one.availabilityTimeOffset ?? "0") !== 0 ||
            one.availabilityTimeComplete === "false",
        ),
        addressing,
        timeline: lifted.timelines[Number(addressing.timelineRef)],
        list: addressing === segmentInfo.list ? (lifted.lists[Number(addressing.listRef)] ?? []) : undefined,
      };
    });
  });
}

/** Undefined for thumbnails, which players do not load as segments. */
function kindOf({ contentType, mimeType = "", codecs = "" }: Inherited["attributes"]): TrackKind | undefined {
  const type = contentType ?? mimeType.replace(/\/.*/s, "");
  if (type === "image") return undefined;
  if (type === "text" || type === "application" || /^(stpp|wvtt)/.test(codecs)) return "text";
  return type === "audio" ? "audio" : "video";
}

function grouped<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): [Item, ...Item[]][] {
  const groups = new Map<unknown, [Item, ...Item[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return [...groups.values()];
}
