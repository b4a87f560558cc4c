import { type DefaultTreeAdapterMap, parseFragment } from "parse5";
import { type HlsSection, readHlsPlaylist, type Variables } from "../../content/hls-playlist.ts";
import { parseUrl } from "../../platform/urls.ts";
import { attributeOf, type Element, textOf } from "../prepare/html-page.ts";

/** A file, or a byte range of it. */
export interface Segment {
  readonly url: URL;
  readonly range: HlsSection["range"];
}

/** Where a player goes from a playlist. */
export type Next =
  | { readonly kind: "playlist"; readonly url: URL; readonly variables: Variables }
  | {
      readonly kind: "segment";
      readonly format: "HLS" | "DASH";
      readonly segment: Segment;
      /** Low-latency DASH: players load a live segment while it is being written. */
      readonly isChunked?: true;
      /** The MPD has players stay less than two segments behind the live edge. */
      readonly hasShortDelay?: true;
      /** Of a live HLS playlist. */
      readonly isLive?: true;
    };

/** Players start this many segments before the live edge (RFC 8216, 6.3.3). */
const LIVE_SEGMENTS = 3;

/** Undefined for a text that is no playlist, or names no segment. */
export function readPlaylist(text: string, url: URL, variables?: Variables): Next | undefined {
  const segments: HlsSection[] = [];
  const visitor = {
    init: () => {},
    playlist: () => {},
    segment: (one: HlsSection) => void segments.push(one),
  };
  const playlist = readHlsPlaylist(text, { url, ...(variables && { variables }) }, visitor);
  if (!playlist) return readMpd(text, url);
  const section = segments[playlist.isEnded ? 0 : Math.max(0, segments.length - LIVE_SEGMENTS)];
  const uri = section?.uri ?? playlist.playlists[0];
  const next = uri === undefined ? undefined : parseUrl(uri, url.href);
  if (!next) return undefined;
  return section
    ? {
        kind: "segment",
        format: "HLS",
        segment: { url: next, range: section.range },
        ...(!playlist.isEnded && { isLive: true }),
      }
    : { kind: "playlist", url: next, variables: playlist.variables };
}

/** The initialization segment of the first Representation, which needs no timeline; without one, its first segment. */
function readMpd(text: string, url: URL): Next | undefined {
  // Inside `<svg>` the HTML parser honours self-closing tags, as XML does. It puts names in lower case.
  // A timeline's `<S>` would be taken for HTML, and end the `<svg>`.
  const [root] = parseFragment(`<svg>${text.replace(/<(\/?)S\b/g, "<$1timeline-s")}`).childNodes;
  /** The innermost first. */
  const levels: Element[] = [];
  for (const name of ["mpd", "period", "adaptationset", "representation"]) {
    const level = childOf(levels[0] ?? root, name);
    if (!level) return undefined;
    levels.unshift(level);
  }
  const [representation] = levels as [Element];
  const base = levels.reduceRight((outer, level) => {
    const own = childOf(level, "baseurl");
    return (own && parseUrl(textOf(own).trim(), outer.href)) ?? outer;
  }, url);
  const inherited = (name: string) => levels.flatMap((level) => childOf(level, name) ?? []);
  const template = (name: string) =>
    inherited("segmenttemplate")
      .map((one) => attributeOf(one, name))
      .find(Boolean);
  const [init] = [...inherited("segmentlist"), ...inherited("segmentbase")].flatMap(
    (one) => childOf(one, "initialization") ?? [],
  );
  const [listed] = inherited("segmentlist").flatMap((one) => childOf(one, "segmenturl") ?? []);
  const [source, byteRange] = init
    ? [attributeOf(init, "sourceurl"), attributeOf(init, "range")]
    : [listed && attributeOf(listed, "media"), listed && attributeOf(listed, "mediarange")];
  const values: Readonly<Record<string, string | undefined>> = {
    "": "$",
    RepresentationID: attributeOf(representation, "id"),
    Bandwidth: attributeOf(representation, "bandwidth"),
    Number: template("startnumber") ?? "1",
  };
  const path = (template("initialization") ?? template("media"))?.replace(
    /\$(\w*)(?:%0(\d{1,2})d)?\$/g,
    (_, name: string, width = "0") => String(values[name] ?? 0).padStart(Number(width), "0"),
  );
  const [, first, last] = /^(\d+)-(\d+)$/.exec((!path && byteRange) || "") ?? [];
  const range = first ? { offset: Number(first), sizeBytes: Number(last) - Number(first) + 1 } : undefined;
  const segment = parseUrl(path ?? source ?? "", base.href);
  if (!segment || segment.href === url.href) return undefined;
  const isLive = attributeOf(levels.at(-1) as Element, "type") === "dynamic";
  const isChunked = isLive && template("availabilitytimecomplete") === "false";
  const delay = /^PT([\d.]+)S$/.exec(
    attributeOf(levels.at(-1) as Element, "suggestedpresentationdelay") ?? "",
  )?.[1];
  const hasShortDelay =
    isLive && Number(delay) < (2 * Number(template("duration"))) / Number(template("timescale") ?? 1);
  return {
    kind: "segment",
    format: "DASH",
    segment: { url: segment, range },
    ...(isChunked && { isChunked }),
    ...(hasShortDelay && { hasShortDelay }),
  };
}

function childOf(parent: DefaultTreeAdapterMap["node"] | undefined, name: string): Element | undefined {
  const children = parent && "childNodes" in parent ? parent.childNodes : [];
  return children.find((child): child is Element => child.nodeName.toLowerCase().replace(/.*:/, "") === name);
}
