import { setImmediate } from "node:timers/promises";
import { MAX_PATH_LENGTH } from "@rivulet/sdk/content";
import { SaxesParser } from "saxes";
import { MpdError } from "./mpd-error.ts";

/** An element without its namespace prefix. */
export interface XmlElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  readonly children: XmlElement[];
  text: string;
}

/** The elements and attributes that say where segments are. All others are skipped. */
const ELEMENTS: ReadonlySet<string> = new Set(
  "MPD Location BaseURL Period AdaptationSet Representation SegmentBase SegmentList SegmentTemplate Initialization SegmentTimeline S SegmentURL".split(
    " ",
  ),
);
const ATTRIBUTES: ReadonlySet<string> = new Set(
  [
    "type mediaPresentationDuration availabilityStartTime timeShiftBufferDepth start duration",
    "id bandwidth contentType mimeType codecs availabilityTimeOffset availabilityTimeComplete",
    "timescale presentationTimeOffset startNumber endNumber media initialization",
    "indexRange sourceURL range mediaRange t d r n",
  ].flatMap((names) => names.split(" ")),
);

/** What an `Mpd` keeps of an `S`, and of any other element, about. */
const MEMORY = { runBytes: 100, elementBytes: 500 };

const MAX_DEPTH = 32;
const MAX_ELEMENTS = 200_000;
const MAX_ATTRIBUTES = 256;
/** Characters that are parsed before other work gets a turn. */
const SLICE = 32 * 1024;
const TIMELINE = "<SegmentTimeline>";
/** As packagers write it. A DVR window has tens of thousands, for which the XML parser is several times slower. */
const PLAIN_S = /[ \t\r\n]*<S(?: t="(\d{1,20})")? d="(\d{1,20})"(?: r="(\d{1,20})")? ?\/>/y;
const NONE: XmlElement[] = [];

/**
 * Parses the XML of an MPD. No entity is expanded and nothing is fetched: remote elements (XLink) are skipped.
 * @throws MpdError
 */
export async function parseXml(
  text: string,
): Promise<{ readonly root: XmlElement; readonly hasXlink: boolean; readonly sizeBytes: number }> {
  const parser = new SaxesParser({ position: false });
  const top: XmlElement = { name: "", attributes: {}, children: [], text: "" };
  /** Undefined for an element that is skipped. */
  const open: (XmlElement | undefined)[] = [top];
  let elements = 0;
  let attributeCount = 0;
  let hasXlink = false;
  let sizeBytes = 0;
  parser.on("error", () => {
    throw new MpdError("playlist-malformed", "is not well-formed XML");
  });
  parser.on("doctype", () => {
    throw new MpdError("playlist-malformed", "has a DOCTYPE, which could define entities; remove it");
  });
  parser.on("attribute", () => {
    if (++attributeCount > MAX_ATTRIBUTES)
      throw tooLarge(`more than ${MAX_ATTRIBUTES} attributes in one element`);
  });
  const count = (name: string): void => {
    if (open.length > MAX_DEPTH) throw tooLarge(`more than ${MAX_DEPTH} levels of elements`);
    if (++elements > MAX_ELEMENTS) throw tooLarge(`more than ${MAX_ELEMENTS} elements`);
    sizeBytes += name === "S" ? MEMORY.runBytes : MEMORY.elementBytes;
  };
  parser.on("opentag", (tag) => {
    attributeCount = 0;
    const name = tag.name.slice(tag.name.indexOf(":") + 1);
    count(name);
    const parent = open.at(-1);
    if (!parent || !ELEMENTS.has(name)) return void open.push(undefined);
    const attributes: Record<string, string> = {};
    let isRemote = false;
    for (const [key, value] of Object.entries(tag.attributes)) {
      if (ATTRIBUTES.has(key)) attributes[key] = bounded(value);
      isRemote ||= key.endsWith(":href");
    }
    hasXlink ||= isRemote;
    const element: XmlElement = { name, attributes, children: [], text: "" };
    // A remote period still takes its time.
    if (!isRemote || name === "Period") parent.children.push(element);
    open.push(isRemote ? undefined : element);
  });
  parser.on("closetag", () => open.pop());
  const addText = (more: string): void => {
    const element = open.at(-1);
    if (element?.name === "BaseURL" || element?.name === "Location")
      element.text = bounded(element.text + more.trim());
  };
  parser.on("text", addText);
  parser.on("cdata", (data) => addText(data.replaceAll("&amp;", "&")));

  // Players accept white space before the XML declaration, and a bare `&` in a URL.
  let at = text.length - text.trimStart().length;
  /** Set while the parser stands between the children of a `SegmentTimeline`. */
  let timeline: XmlElement | undefined;
  for (let pauseAt = at + SLICE; at < text.length;) {
    if (at >= pauseAt) {
      await setImmediate();
      pauseAt = at + SLICE;
    }
    PLAIN_S.lastIndex = at;
    const plain = timeline && PLAIN_S.exec(text);
    if (plain) {
      count("S");
      timeline?.children.push({
        name: "S",
        attributes: { t: plain[1], d: plain[2], r: plain[3] },
        children: NONE,
        text: "",
      });
      at = PLAIN_S.lastIndex;
      continue;
    }
    const slice = sliceAt(text, at);
    const depth = open.length;
    parser.write(slice.replace(/&(?!#?\w{1,16};)/g, "&amp;"));
    // In a comment it opens nothing.
    timeline = slice === TIMELINE && open.length > depth ? open.at(-1) : undefined;
    at += slice.length;
  }
  parser.close();
  const [root] = top.children;
  if (root?.name !== "MPD") throw new MpdError("playlist-malformed", "is not an HLS playlist or an MPD");
  return { root, hasXlink, sizeBytes };
}

/** The start tag of a timeline is a slice of its own, and no slice ends inside a reference. */
function sliceAt(text: string, at: number): string {
  if (text.startsWith(TIMELINE, at)) return TIMELINE;
  const end = at + SLICE + (/^#?\w{0,16};/.exec(text.slice(at + SLICE, at + SLICE + 18))?.[0].length ?? 0);
  return text.slice(at, end).split(TIMELINE, 1)[0] ?? "";
}

function bounded(value: string): string {
  if (value.length > MAX_PATH_LENGTH) throw tooLarge(`a value of more than ${MAX_PATH_LENGTH} characters`);
  return value;
}

function tooLarge(what: string): MpdError {
  return new MpdError("resource-too-large", `has ${what}`);
}
