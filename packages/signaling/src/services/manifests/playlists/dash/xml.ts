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

const MAX_DEPTH = 32;
const MAX_ELEMENTS = 200_000;
const MAX_ATTRIBUTES = 256;
/** Characters that are parsed before other work gets a turn. */
const SLICE = 32 * 1024;

/**
 * Parses the XML of an MPD. No entity is expanded and nothing is fetched: remote elements (XLink) are skipped.
 * @throws MpdError
 */
export async function parseXml(
  text: string,
): Promise<{ readonly root: XmlElement; readonly hasXlink: boolean }> {
  const parser = new SaxesParser({ position: false });
  const top: XmlElement = { name: "", attributes: {}, children: [], text: "" };
  /** Undefined for an element that is skipped. */
  const open: (XmlElement | undefined)[] = [top];
  let elements = 0;
  let attributeCount = 0;
  let hasXlink = false;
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
  parser.on("opentag", (tag) => {
    attributeCount = 0;
    if (open.length > MAX_DEPTH) throw tooLarge(`more than ${MAX_DEPTH} levels of elements`);
    if (++elements > MAX_ELEMENTS) throw tooLarge(`more than ${MAX_ELEMENTS} elements`);
    const name = tag.name.slice(tag.name.indexOf(":") + 1);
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
  let rest = text.trimStart();
  while (rest !== "") {
    // A slice does not end inside a reference.
    const end = SLICE + (/^#?\w{0,16};/.exec(rest.slice(SLICE, SLICE + 18))?.[0].length ?? 0);
    parser.write(rest.slice(0, end).replace(/&(?!#?\w{1,16};)/g, "&amp;"));
    rest = rest.slice(end);
    if (rest !== "") await setImmediate();
  }
  parser.close();
  const [root] = top.children;
  if (root?.name !== "MPD") throw new MpdError("playlist-malformed", "is not an HLS playlist or an MPD");
  return { root, hasXlink };
}

function bounded(value: string): string {
  if (value.length > MAX_PATH_LENGTH) throw tooLarge(`a value of more than ${MAX_PATH_LENGTH} characters`);
  return value;
}

function tooLarge(what: string): MpdError {
  return new MpdError("resource-too-large", `has ${what}`);
}
