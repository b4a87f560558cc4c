import { imageSources } from "../routes/html-references.ts";
import { type Element, type HtmlPage, locationOf } from "./html-page.ts";

/** Its value names the attribute that was added with it, so that a later run can remove both. */
const MARK = "data-rivulet-auto";

/** Files that browsers save even without the attribute `download`. */
export const DOWNLOAD: RegExp =
  /\.(7z|appimage|bz2|deb|dmg|exe|iso|msi|pkg|rar|rpm|tar|tgz|xz|zip|zst)(#|$)/i;

type IsLarge = (url: string) => boolean;

/** Removes all marks, also those that released versions put on images, and marks download links. Returns their number. */
export function replaceMarks(page: HtmlPage, isLarge: IsLarge): number {
  let links = 0;
  // The parser clones an `<a>` that is not closed, and the clones have the same tag.
  const elements = new Map(page.all("img", "a").map((element) => [locationOf(element).startOffset, element]));
  for (const [start, element] of elements) {
    const own = unmark(page, element);
    const href = own.get("href")?.trim() ?? "";
    const isDownload = element.tagName === "a" && (own.has("download") || DOWNLOAD.test(href));
    if (!isDownload || own.has("data-rivulet") || !isLarge(href)) continue;
    const mark = own.has("download") ? `${MARK} data-rivulet` : `${MARK}="download" data-rivulet download`;
    page.replace(start + "<a".length, start + "<a".length, ` ${mark}`);
    links++;
  }
  return links;
}

/** Returns the attributes that the element had before it was marked. */
function unmark(page: HtmlPage, element: Element): ReadonlyMap<string, string> {
  const own = new Map(element.attrs.map(({ name, value }) => [name, value]));
  const added = own.get(MARK);
  if (added === undefined) return own;
  for (const name of new Set([MARK, added, "data-rivulet"])) {
    const location = locationOf(element).attrs?.[name];
    if (!location) continue;
    const { startOffset, endOffset } = location;
    page.replace(page.text[startOffset - 1] === " " ? startOffset - 1 : startOffset, endOffset, "");
    own.delete(name);
  }
  return own;
}

export function countImages(page: HtmlPage, counts: (url: string, image: Element) => boolean): number {
  const candidatesOf = (image: Element) => imageSources(image).flatMap(({ srcset }) => srcset);
  return page.all("img").filter((image) => candidatesOf(image).some(([url]) => counts(url, image))).length;
}
