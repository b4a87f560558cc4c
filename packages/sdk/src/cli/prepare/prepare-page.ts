import { basename } from "node:path/posix";
import { attempt } from "../../base/attempt.ts";
import { RivuletError } from "../../base/errors.ts";
import { readScriptTag, readSiteTag } from "../../page/script-attributes.ts";
import { isShareable } from "../routes/element-requests.ts";
import { addEarlyTag } from "./early-tag.ts";
import { type FileHosts, type ForeignFile, foreignLargeFiles, hostsOf } from "./file-hosts.ts";
import { type FirstVisit, firstVisitOf } from "./first-visit.ts";
import { attributeOf, type Element, formatAttributes, type HtmlPage } from "./html-page.ts";
import type { LargeFiles } from "./large-files.ts";
import { countImages, replaceMarks } from "./marks.ts";
import type { OwnServiceWorker } from "./own-service-worker.ts";
import { PageHead } from "./page-head.ts";
import { PagePolicy } from "./page-policy.ts";
import { PageUrls } from "./page-urls.ts";
import { SITE_SCRIPT } from "./scripts.ts";
import { mirrorsIn } from "./tag-options.ts";

export interface SiteSetup {
  /** The URL of the site's folder, or its path; undefined for relative URLs. */
  readonly root: string | undefined;
  /** The tag's attributes that are the same on every page. They replace `data-worker`. */
  readonly attributes: ReadonlyMap<string, string>;
  readonly ownWorkers: readonly OwnServiceWorker[];
  /** `Infinity`: nothing of that kind is marked. */
  readonly minImageBytes: number;
  readonly minLinkBytes: number;
  /** Of the files that may be marked, by path. */
  readonly sizes: ReadonlyMap<string, number>;
  readonly isListed: (path: string) => boolean;
  readonly largeFiles?: LargeFiles | undefined;
}

export interface PreparedPage {
  /** How many are marked. */
  readonly images: number;
  readonly links: number;
  /** The site's Service Worker that keeps Rivulet's from this page. */
  readonly rival?: string | undefined;
  readonly hasTag: boolean;
  readonly hasWorker?: boolean;
  readonly firstVisit?: FirstVisit | undefined;
  /** The large files that cannot come from peers, because the page names them on a host that was not given. */
  readonly foreignFiles?: readonly ForeignFile[];
  readonly hosts?: FileHosts;
  /** What the site's owner should know; each is followed by the names of its pages. */
  readonly notes: readonly string[];
}

/** Marks the scripts that a later run may replace. */
const PREPARED = "data-rivulet-prepared";

/** Edits a page. The result depends only on the setup and on the page as it was built, not on earlier runs. */
export function preparePage(page: HtmlPage, path: string, setup: SiteSetup): PreparedPage {
  const refusal = whyNoTag(page, path);
  if (refusal) return { hasTag: false, images: 0, links: 0, notes: [refusal] };
  const policy = new PagePolicy(page);
  const nonce = policy.nonce === undefined ? [] : [["nonce", policy.nonce] as const];
  const { earlier, byHand } = tagsIn(page);
  const mirrors = [
    setup.attributes.get("data-mirrors"),
    byHand && attributeOf(byHand, "data-mirrors"),
  ].flatMap(mirrorsIn);
  const urls = new PageUrls(page, path, { root: setup.root, mirrors });
  const hosts = hostsOf(page, urls, setup.isListed);
  const head = new PageHead(page, earlier);
  const sizeOf = (url: string) => setup.sizes.get(urls.pathOf(url) ?? "") ?? 0;
  const isServed = !byHand || attributeOf(byHand, "data-manifest") !== undefined;
  // A download from another host does not reach the Service Worker.
  const links = replaceMarks(
    page,
    (url) => isServed && !urls.onOtherHost(url) && sizeOf(url) >= setup.minLinkBytes,
  );
  if (byHand) {
    const hasWorker = namesWorker(attributeOf(byHand, "data-worker"));
    return { hasTag: true, hasWorker, hosts, images: 0, links, notes: handTagNotes(byHand, setup) };
  }

  // One scope has one Service Worker, so Rivulet's would compete with the site's own.
  const own = setup.ownWorkers.find(({ scope }) => path.startsWith(scope));
  const rival = own?.importsRivulet || setup.attributes.has("data-worker") ? undefined : own?.path;
  // A site that waits for peers runs its modules after the tag, so that they find `Rivulet.controlled`.
  const { patienceMs = 0 } = readScriptTag({ patienceMs: setup.attributes.get("data-patience-ms") });
  const isPatient = patienceMs > 0;
  const attributes = new Map([
    ["src", urls.urlOf("rivulet.js")],
    ["data-manifest", urls.urlOf("rivulet.json")],
    ...(rival ? [] : [["data-worker", urls.urlOf(own?.path ?? "rivulet-sw.js")] as const]),
    ...setup.attributes,
    ...nonce,
    [PREPARED, ""],
    [isPatient ? "defer" : "async", ""],
  ]);
  // Unless its response names a charset, a script is decoded in the page's encoding.
  if (page.isUtf16) attributes.set("charset", "utf-8");
  // No element changes: the page prefetches those of its own files that the browser has not loaded yet.
  const hasWorker = namesWorker(attributes.get("data-worker")) && !urls.lacksOwnHost;
  const isWorthPrefetching = (url: string, image: Element) =>
    sizeOf(url) >= setup.minImageBytes && (!urls.onOtherHost(url) || isShareable(image));
  const images = hasWorker && setup.isListed(path) ? countImages(page, isWorthPrefetching) : 0;
  if (images > 0) {
    const named = [urls.urlOf(path).replaceAll(",", "%2C"), attributes.get("data-prefetch")];
    attributes.set("data-prefetch", named.filter(Boolean).join());
  }
  const loads = hasWorker ? setup.largeFiles?.loadsOf(page, path, urls, earlier) : undefined;
  // The early tag names them all the same, since that host may be the site's own.
  const foreignFiles = loads ? foreignLargeFiles(loads, urls, setup.isListed) : [];
  const lost = new Set([...foreignFiles.map((file) => file.path), ...hosts.unshared]);
  const firstVisit = loads && firstVisitOf(loads, addEarlyTag(head, urls, loads, attributes), lost);
  const tag = `<script${formatAttributes(attributes)}></script>`;
  if (isPatient) head.insertBeforeDeferred(tag);
  else head.append(tag);
  const notes = [...policyNotes(policy, setup), ...cdnNotes(policy, urls)];
  return { hasTag: true, hasWorker, firstVisit, foreignFiles, hosts, images, links, rival, notes };
}

/**
 * Takes out what any run has added.
 * @throws RivuletError `file-unwritable` if the page would break without Rivulet's scripts.
 */
export function restorePage(page: HtmlPage, path: string): PreparedPage {
  const { earlier, byHand } = tagsIn(page);
  const isDependent = (element: Element) =>
    attributeOf(element, "data-rivulet") || attributeOf(element, "data-rivulet-srcset");
  // Such as `rivulet-hls.js`, which a player's code calls.
  const needed = page
    .all("script")
    .filter((script) => !earlier.includes(script))
    .map((script) => basename(attributeOf(script, "src")?.replace(/[?#].*/s, "") ?? ""))
    .find((name) => SITE_SCRIPT.test(name));
  if (byHand || needed || page.elements.some(isDependent)) {
    const advice =
      byHand || needed
        ? `a tag for ${needed ?? "Rivulet"} that you wrote. Remove it with the code that uses it`
        : "data-rivulet in place of src. Change it back";
    throw new RivuletError("file-unwritable", `"${path}" has ${advice}, and run this again.`);
  }
  new PageHead(page, earlier);
  return { hasTag: false, images: 0, links: replaceMarks(page, () => false), notes: [] };
}

function tagsIn(page: HtmlPage): { readonly earlier: Element[]; readonly byHand: Element | undefined } {
  const scripts = page.all("script");
  const earlier = scripts.filter((script) => attributeOf(script, PREPARED) !== undefined);
  return { earlier, byHand: scripts.find((script) => !earlier.includes(script) && isRivuletTag(script)) };
}

function whyNoTag(page: HtmlPage, path: string): string | undefined {
  // Brotli has no magic number, so binary data is told by its control characters.
  if (!/^\s*<[!?a-z]/i.test(page.text) && /(?!\s)[^ -\uffff]/.test(page.text))
    return "Run this before you compress pages, and save them as UTF-8. There is no tag in the binary data of";
  const isAmp = page
    .all("html")
    .some(({ attrs }) => attrs.some(({ name }) => name === "amp" || name === "⚡"));
  if (isAmp) return "AMP allows no scripts, so there is no tag in";
  // Partials, templates and the files by which search engines verify a site's owner are not pages.
  const isDocument =
    page.doctypeEnd !== undefined ||
    page.all("html", "head", "body", "title", "meta", "base").length > 0 ||
    /(^|\/)index\.html?$/i.test(path);
  return isDocument
    ? undefined
    : "Files without a doctype, <html> or <title> count as fragments. There is no tag in";
}

export function isRivuletTag(script: Element): boolean {
  const source = /(^|\/)(rivulet([.-]min)?\.js|@rivulet\/sdk(@[^/]*)?)([?#]|$)/;
  const has = (name: string) => attributeOf(script, name) !== undefined;
  return (
    source.test(attributeOf(script, "src") ?? "") ||
    (has("data-manifest") && (has("data-signal") || has("data-super-peers")))
  );
}

function handTagNotes(tag: Element, { attributes }: SiteSetup): string[] {
  const other = [...attributes].filter(([name, value]) => attributeOf(tag, name) !== value);
  if (other.length === 0) return [];
  return [`Your own Rivulet tag was kept, although it lacks${formatAttributes(other)}. Edit or remove it in`];
}

function policyNotes(policy: PagePolicy, { attributes }: SiteSetup): string[] {
  const signal = attributes.get("data-signal");
  const socket = signal === undefined ? undefined : new URL(signal);
  return [
    ...(policy.allowsOwnScripts()
      ? []
      : ["Rivulet is blocked: allow rivulet.js in script-src in the CSP of"]),
    ...(!socket || policy.allows({ kind: "connect", url: socket })
      ? []
      : [`Peers are blocked: add ${socket.origin} to connect-src in the CSP of`]),
  ];
}

function cdnNotes(policy: PagePolicy, { cdns, lacksOwnHost }: PageUrls): string[] {
  if (lacksOwnHost)
    return [
      "The Service Worker must be on the site's own host: pass that host's URL as --base, because <base> names the CDN in",
    ];
  return cdns
    .filter((url) => !policy.allows({ kind: "connect", url }))
    .map(({ origin }) => `The CDN's files are not shared: add ${origin} to connect-src in the CSP of`);
}

function namesWorker(worker: string | undefined): boolean {
  return (attempt(() => readSiteTag({ worker }).worker) ?? "off") !== "off";
}
