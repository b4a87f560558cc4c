import { basename } from "node:path/posix";
import { someOf } from "../../base/names.ts";
import { normalizePath } from "../../content/url-path.ts";
import { parseUrl } from "../../platform/urls.ts";
import { attributeOf } from "../prepare/html-page.ts";
import { MIN_LARGE_BYTES } from "../prepare/large-files.ts";
import { absoluteUrlsIn, absoluteUrlsOf, splitAtListed } from "../routes/absolute-urls.ts";
import { elementRequests } from "../routes/element-requests.ts";
import type { ListedFile, SiteManifest } from "./manifest-reader.ts";
import { readPageScripts } from "./page-scripts.ts";
import type { Setup } from "./setup.ts";

/** A listed file, and where the page requests it. */
export interface FileRequest {
  readonly file: ListedFile;
  readonly url: URL;
  /** Whether Rivulet can serve it on another origin than the page's. */
  readonly isShareable: boolean;
  /** False for a URL in a script or an attribute, which a script may request. */
  readonly isElement: boolean;
}

export interface NamedFiles {
  /** At their listed URLs, or on a mirror. */
  readonly known: readonly FileRequest[];
  /** On another host, below a `folder` that `data-mirrors` lacks. Without one, only a large file's name is the same. */
  readonly foreign: readonly (FileRequest & { readonly folder?: string | undefined })[];
}

/** A script with more absolute URLs is data. */
const MAX_URLS = 2000;

/** The listed files that the page's elements load, and the large ones that its own scripts name by an absolute URL. */
export async function findNamedFiles(setup: Setup, manifest: SiteManifest): Promise<NamedFiles> {
  const { folder } = manifest.index;
  const byUrl = new Map(manifest.files.map((file) => [file.url.href, file]));
  const large = manifest.files.filter(isLarge);
  const locate = (
    url: URL,
  ): { file: ListedFile; isForeign: boolean; folder?: string | undefined } | undefined => {
    const [file] = manifest.find([url.href]);
    if (file) return { file, isForeign: false };
    // A query that Rivulet does not ignore is no matter of the host.
    if (url.origin === setup.url.origin || manifest.find([url.origin + url.pathname])[0]) return undefined;
    const found = splitAtListed(url, (path) => byUrl.has(folder + path));
    const meant = found
      ? byUrl.get(folder + found.path)
      : large.find((one) => nameOf(one.url) === nameOf(url));
    return meant && { file: meant, isForeign: true, folder: found?.folder };
  };
  const resolve = (written: string) => {
    const url = parseUrl(written.replace(/#.*/s, ""), setup.base);
    const found = url && /^https?:$/.test(url.protocol) ? locate(url) : undefined;
    return url && found?.file.isServed && !found.file.isPage ? [{ ...found, url }] : [];
  };

  const ofElements = elementRequests(setup.html)
    .slice(0, MAX_URLS)
    .flatMap(({ url, isShareable }) => resolve(url).map((one) => ({ ...one, isShareable, isElement: true })));
  const isOwn = (src: string) => src.startsWith(`${setup.url.origin}/`) || resolve(src).length > 0;
  const scripts = large.length > 0 ? await readPageScripts(setup, (src) => !isOwn(src)) : [];
  const written = new Set([
    ...setup.html.elements.flatMap(absoluteUrlsOf),
    ...scripts.flatMap(({ src, code, imported }) => absoluteUrlsIn(src ? `${code}\n${imported}` : imported)),
  ]);
  const ofScripts = [...written]
    .slice(0, MAX_URLS)
    .flatMap(resolve)
    .filter(({ file, url }) => isLarge(file) && !ofElements.some((one) => one.url.href === url.href))
    .map((one) => ({ ...one, isShareable: isUsuallyShareable(one.file), isElement: false }));

  const all = [...ofElements, ...ofScripts];
  const known = all.filter(({ isForeign }) => !isForeign);
  // A small file that the page also loads from a known host only shares its name with a third party's.
  const isNamesake = (file: ListedFile) => !isLarge(file) && known.some((one) => one.file === file);
  return { known, foreign: all.filter(({ file, isForeign }) => isForeign && !isNamesake(file)) };
}

export function foreignFix(foreign: NamedFiles["foreign"]): string {
  const flags = [...new Set(foreign.flatMap(({ folder }) => (folder ? `--cdn ${folder}` : [])))];
  return flags.length > 0
    ? `Name your CDN: pass ${someOf(flags)} to rivulet prepare, or add that URL to data-mirrors.`
    : "Give the files the same paths on the CDN as in the site's folder, and pass --cdn to rivulet prepare.";
}

/** Those that the tag of `rivulet-early.js` names. */
export function earlyFiles(setup: Setup, manifest: SiteManifest): ListedFile[] {
  const tag = setup.html.all("script").find((one) => /rivulet-early/.test(attributeOf(one, "src") ?? ""));
  const names = (tag && attributeOf(tag, "data-files")?.match(/\S+/g)) ?? [];
  const urls = names.flatMap((name) => parseUrl(name, setup.base)?.href ?? []);
  const isInFolder = ({ url }: ListedFile) =>
    urls.some((one) => one.endsWith("/") && url.href.startsWith(one));
  return [...manifest.find(urls).filter((file) => file !== undefined), ...manifest.files.filter(isInFolder)];
}

/** Unless a page says otherwise, it loads images and style sheets without CORS. */
export function isUsuallyShareable({ mediaType = "" }: ListedFile): boolean {
  return !/^(image\/|text\/css)/.test(mediaType);
}

function isLarge({ sizeBytes }: ListedFile): boolean {
  return sizeBytes >= MIN_LARGE_BYTES;
}

function nameOf({ pathname }: URL): string {
  return normalizePath(basename(pathname));
}
