import { attributeOf, type Element, formatAttributes, type HtmlPage } from "./html-page.ts";
import { MARK_SCRIPT, type MarkCounts, markElements } from "./marks.ts";
import { PageHead } from "./page-head.ts";
import { hashSource, PagePolicy } from "./page-policy.ts";
import { PageUrls } from "./page-urls.ts";

export interface SiteSetup {
  /** The URL path of the site's folder; undefined for relative URLs. */
  readonly root: string | undefined;
  /** The tag's attributes that are the same on every page. They replace `data-worker`. */
  readonly attributes: ReadonlyMap<string, string>;
  /** The path of the Service Worker; undefined for none. */
  readonly worker: string | undefined;
  /** `Infinity`: nothing of that kind is marked. */
  readonly minImageBytes: number;
  readonly minLinkBytes: number;
  /** Of the files that may be marked, by path. */
  readonly sizes: ReadonlyMap<string, number>;
}

export interface PreparedPage extends MarkCounts {
  readonly hasTag: boolean;
  /** What the site's owner should know; each is followed by the names of its pages. */
  readonly notes: readonly string[];
}

/** Marks the scripts that a later run may replace. */
const PREPARED = "data-rivulet-prepared";

/** Edits a page. The result depends only on the setup and on the page as it was built, not on earlier runs. */
export function preparePage(page: HtmlPage, path: string, setup: SiteSetup): PreparedPage {
  const refusal = whyNoTag(page, path);
  if (refusal) return { hasTag: false, images: 0, links: 0, notes: [refusal] };
  const urls = new PageUrls(page, path, setup.root);
  const policy = new PagePolicy(page);
  const nonce = policy.nonce === undefined ? [] : [["nonce", policy.nonce] as const];
  const scripts = page.all("script");
  const earlier = scripts.filter((script) => attributeOf(script, PREPARED) !== undefined);
  const byHand = scripts.find((script) => !earlier.includes(script) && isRivuletTag(script));
  const notes = byHand ? handTagNotes(byHand, setup) : policyNotes(policy, setup);

  const isServed = !byHand || attributeOf(byHand, "data-manifest") !== undefined;
  const mayRun = policy.allows({ kind: "script", url: undefined, inline: MARK_SCRIPT, nonce: policy.nonce });
  if (!mayRun && Number.isFinite(setup.minImageBytes) && page.all("img").length > 0)
    notes.push(`To mark images, add ${hashSource(MARK_SCRIPT)} to script-src in the CSP of`);
  const counts = markElements(page, {
    minImageBytes: isServed && mayRun ? setup.minImageBytes : Number.POSITIVE_INFINITY,
    minLinkBytes: isServed ? setup.minLinkBytes : Number.POSITIVE_INFINITY,
    sizeOf: (url) => setup.sizes.get(urls.pathOf(url) ?? "") ?? 0,
    pathOf: (url) => urls.pathOf(url),
  });

  const head = new PageHead(page, earlier);
  if (counts.images > 0)
    head.prepend(`<script${formatAttributes([[PREPARED, ""], ...nonce])}>${MARK_SCRIPT}</script>`);
  if (!byHand) {
    // A site that waits for peers runs its modules after the tag, so that they find `Rivulet.controlled`.
    const isPatient = Number(setup.attributes.get("data-patience-ms")) > 0;
    const attributes = new Map([
      ["src", urls.urlOf("rivulet.js")],
      ["data-manifest", urls.urlOf("rivulet.json")],
      ...(setup.worker === undefined ? [] : [["data-worker", urls.urlOf(setup.worker)] as const]),
      ...setup.attributes,
      ...nonce,
      [PREPARED, ""],
      [isPatient ? "defer" : "async", ""],
    ]);
    const tag = `<script${formatAttributes(attributes)}></script>`;
    if (isPatient) head.insertBeforeDeferred(tag);
    else head.append(tag);
  }
  return { hasTag: true, ...counts, notes };
}

function whyNoTag(page: HtmlPage, path: string): string | undefined {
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
