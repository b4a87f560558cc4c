import { attempt } from "../../base/attempt.ts";
import { formatBytes, KIB, MIB } from "../../base/bytes.ts";
import { someOf } from "../../base/names.ts";
import { fixedWaitMs } from "../../client/deadlines.ts";
import { withNamed } from "../../client/prefetch-hints.ts";
import { APP_SHELL } from "../../content/routes.ts";
import { filesOf } from "../../site/prefetch/page-files.ts";
import { attributeOf, type Element } from "../prepare/html-page.ts";
import { MIN_LARGE_BYTES } from "../prepare/large-files.ts";
import { earlyElements, fixForEarly, isOfPlayer } from "../routes/element-requests.ts";
import { bypassOf } from "./caching.ts";
import { type Finding, type Findings, ok, skipped, warning } from "./checklist.ts";
import { isRequestShared, samplesFor } from "./file-delivery.ts";
import type { SampledFiles } from "./files.ts";
import { urlsOf, urlsOfPage } from "./manifest.ts";
import { type ListedFile, readManifest, routesOf, type SiteManifest } from "./manifest-reader.ts";
import { earlyFiles, foreignFix } from "./named-files.ts";
import type { Setup } from "./setup.ts";
import { markedElements } from "./tag.ts";

/** What the other checks saw. */
interface Seen extends SampledFiles {
  readonly setup: Setup;
  readonly manifest: SiteManifest;
  readonly findings: Findings;
}

type Saving = { readonly bytes: number; readonly text: string; readonly fix?: string | undefined };

/** Rivulet's scripts for a visitor with peers, gzipped. */
const SCRIPT_BYTES = 180 * KIB;
/** As many as a page prefetches for. */
const MAX_LINKS = 50;
const BY_FETCH =
  "That assumes fetch in the page: a Web Worker or an XMLHttpRequest must wait for Rivulet.controlled.";

const upTo = (bytes: number, what: string) => ({ bytes, text: `up to ${formatBytes(bytes)}, for ${what}.` });
const nothing = (cause: string, fix?: string): Saving => ({ bytes: 0, text: `nothing. ${cause}`, fix });

/** Estimates the origin's bytes that a visitor saves while an earlier one, who has loaded the same files, is online. */
export async function checkSavings(seen: Seen): Promise<Finding> {
  const { setup, manifest, findings } = seen;
  if (!setup.hasTagOptions || manifest.index.live || findings.playlist)
    return skipped("Not estimated for a stream, or for a page that calls Rivulet from its code.");
  if (findings["service-worker"] === undefined) return skipped("It needs the result of service-worker.");
  const none = "A second visitor would save nothing.";
  if (findings.policy?.status === "warning")
    return warning(`${none} ${findings.policy.message}`, findings.policy.fix);
  if (!setup.options.upload)
    return warning(`${none} Visitors do not upload.`, "Remove data-upload, or run a seeder.");
  const [first, next] = [firstPage(seen), await nextPage(seen)];
  const estimate = `First page: ${first.text} Next page: ${next.text} Rivulet's scripts cost about ${formatBytes(SCRIPT_BYTES)} once.`;
  const isWorthIt = first.bytes + next.bytes > SCRIPT_BYTES;
  const message = `${isWorthIt ? "Estimate" : "No net saving was found"} for a second visitor. ${estimate}`;
  if (seen.named.foreign.length > 0) return foreignWarning(seen, message);
  if (isWorthIt) return ok(message);
  const unseen =
    "If scripts load large files, name them in data-files or data-prefetch; for a player, pass --playlist. Otherwise this page does not need Rivulet.";
  const fix = largeFilesFix(seen) ?? first.fix ?? next.fix ?? unseen;
  return warning(message, fix);
}

function foreignWarning({ named: { foreign } }: Seen, estimate: string): Finding {
  const names = someOf([...new Set(foreign.map(({ url }) => url.origin + url.pathname))]);
  return warning(
    `The page names listed files outside data-mirrors, where they are not shared: ${names}. ${estimate}`,
    foreignFix(foreign),
  );
}

/** For listed files that are worth sharing on a first page, and that no tag names. */
function largeFilesFix(seen: Seen): string | undefined {
  if (seen.findings["service-worker"]?.status !== "ok") return undefined;
  const named = new Set([...earlyFiles(seen.setup, seen.manifest), ...missedFiles(seen).keys()]);
  const large = seen.manifest.files
    .filter((file) => file.isServed && !file.isPage && file.sizeBytes >= MIN_LARGE_BYTES && !named.has(file))
    .sort((a, b) => b.sizeBytes - a.sizeBytes);
  if (large.length === 0) return undefined;
  const names = someOf(large.map(({ url, sizeBytes }) => `${url.pathname} (${formatBytes(sizeBytes)})`));
  return `If this page loads ${names}, a tag for rivulet-early.js with the path in data-files shares it. rivulet prepare adds that tag.`;
}

/** The large files that a first page requests too early for peers, each with its player or preload. */
function missedFiles({ setup, manifest }: Seen): Map<ListedFile, Element> {
  return new Map(
    earlyElements(setup.html).flatMap((element) =>
      manifest
        .find(urlsOf(setup, [element]))
        .flatMap((file) => (file && file.sizeBytes >= MIN_LARGE_BYTES ? [[file, element] as const] : [])),
    ),
  );
}

function firstPage(seen: Seen): Saving {
  const { setup, manifest } = seen;
  const filesIn = (elements: readonly Element[]) => manifest.find(urlsOf(setup, elements));
  const isLate = (one: Element) => attributeOf(one, "loading") === "lazy" || isOfPlayer(one);
  const waits = Boolean(fixedWaitMs(setup.options));
  const marked = markedElements(setup).filter((one) => one.tagName !== "a" && (waits || isLate(one)));
  // These begin after the Service Worker has started.
  const isClicked = (one: Element) => attributeOf(one, "download") !== undefined;
  // A download from another origin does not reach the Service Worker.
  const isOwn = (one: Element) => urlsOf(setup, [one]).every((url) => url.startsWith(`${setup.url.origin}/`));
  const reachable = setup.html.elements.filter((one) => one.tagName !== "a" || isOwn(one));
  const archives = filesIn(reachable.filter(({ tagName }) => tagName === "a")).filter((file) =>
    /^$|zip$/.test(file?.mediaType ?? ""),
  );
  const clicked = [...archives, ...filesIn(reachable.filter(isClicked))];
  const optedIn = filesIn(markedElements(setup));
  const large = clicked.filter((file) => file && (file.sizeBytes >= MIB || optedIn.includes(file)));
  const missed = missedFiles(seen);
  const early = earlyFiles(setup, manifest).filter((file) => !missed.has(file));
  const handled = [...large, ...early].filter((file) => isHandled(seen, file));
  const bytes = savedBytes(seen, [...filesIn(marked), ...handled]);
  const [element] = missed.values();
  const names = someOf(Array.from(missed.keys(), ({ url }) => url.pathname));
  const tooEarly = element && `The browser requests ${names} too early for peers.`;
  if (bytes > 0) {
    const isScripted = early.some((file) => handled.includes(file) && !optedIn.includes(file));
    const { text } = upTo(bytes, "its large files, downloads and data-rivulet files");
    const notes = [isScripted && BY_FETCH, element && `${tooEarly} ${fixForEarly(element)}`];
    return { bytes, text: [text, ...notes].filter(Boolean).join(" ") };
  }
  if (element) return nothing(`${tooEarly}`, fixForEarly(element));
  if (early.length > 0)
    return nothing(
      "Its large files cannot be shared as they are served.",
      "Serve them without a redirect, cookies or Cache-Control: private.",
    );
  return nothing(waits ? "No listed file has data-rivulet." : "Its files do not wait for peers to connect.");
}

async function nextPage(seen: Seen): Promise<Saving> {
  const { setup, findings } = seen;
  const { prefetchBytes, store } = setup.options;
  const worker = findings["service-worker"];
  if (worker?.status !== "ok") return nothing(worker?.message ?? "", worker?.fix ?? "Set data-worker.");
  if (prefetchBytes === 0 || store === "memory")
    return nothing("The tag turns prefetching off.", "Remove data-prefetch-bytes and data-store.");
  if (seen.named.foreign.some(({ isElement }) => isElement))
    return nothing("Pages load their files from another host.");
  const { own, pages } = await pagesAhead(seen);
  // Their files may be in other parts than those that were loaded.
  const wanted = pages.flatMap(({ urls }) => urls);
  const manifest = await readManifest(setup, seen.manifest.response, wanted);
  const loaded = new Set(manifest.find(own));
  const estimates = pages.map(({ name, urls }) => {
    const added = manifest.find(urls).filter((file) => file?.isServed && !loaded.has(file));
    const handled = added.filter((file) => isHandled(seen, file));
    return { name, added, handled, bytes: savedBytes(seen, handled, prefetchBytes) };
  });
  const [best] = estimates.sort((a, b) => b.bytes - a.bytes);
  if (best?.bytes) return upTo(best.bytes, best.name);
  if (estimates.some(({ handled }) => savedBytes(seen, handled) > 0))
    return nothing("Its files exceed the prefetch budget.", "Raise data-prefetch-bytes.");
  if (estimates.some(({ added }) => added.length > 0))
    return nothing(
      "The Service Worker bypasses its files.",
      findings.caching?.fix ??
        'Serve them as listed. On a CDN, images, style sheets and classic scripts need crossorigin="anonymous".',
    );
  if (manifest.index.routes === undefined)
    return nothing("The manifest has no routes.", "List your HTML files in it, or set data-prefetch.");
  return nothing("No link in the page's HTML leads to further listed files.");
}

/** The URLs that this page loads, and those that it would prefetch. */
async function pagesAhead({ setup, manifest }: Seen) {
  const routeOf = routesOf(setup, manifest);
  const listing = {
    lists: (url: string) => manifest.find([url]).some(Boolean),
    urls: () => manifest.files.map(({ url }) => url.href),
  };
  const texts = (setup.site.prefetch ?? "").split(",").map((one) => one.trim());
  const hints = texts.flatMap((one) => attempt(() => withNamed([], one, setup.base)) ?? []);
  const named = hints.map((hint) => filesOf(hint, listing));
  const links = urlsOf(setup, setup.html.all("a").filter(isPrefetched)).filter((url) =>
    url.startsWith(`${setup.url.origin}/`),
  );
  const pages = [
    { name: "data-prefetch", urls: named.flatMap(({ urls }) => urls) },
    { name: "all lazy routes together", urls: await routeOf(manifest.index.folder + APP_SHELL, "guesses") },
  ];
  for (const url of [...named.flatMap(({ routes }) => routes), ...links.slice(0, MAX_LINKS)])
    pages.push({ name: new URL(url).pathname, urls: await routeOf(url) });
  return { pages, own: [...(await routeOf(setup.url.href)), ...urlsOfPage(setup).all] };
}

function isPrefetched(link: Element): boolean {
  for (let at: Element["parentNode"] = link; at && "attrs" in at; at = at.parentNode)
    if (attributeOf(at, "data-rivulet-prefetch") === "off") return false;
  return true;
}

/** By the Service Worker. */
function isHandled(seen: Seen, file: ListedFile | undefined): boolean {
  if (!file || seen.findings["service-worker"]?.status !== "ok") return false;
  return isRequestShared(seen, file) && !samplesFor(seen, file).some((one) => bypassOf(one, seen.manifest));
}

/** What the origin would send for the whole files that fit the budget. */
function savedBytes(seen: Seen, files: readonly (ListedFile | undefined)[], budgetBytes = Infinity): number {
  let [saved, spent] = [0, 0];
  for (const file of new Set(files)) {
    if (!file?.isServed || file.isPage || spent + file.sizeBytes > budgetBytes) continue;
    const samples = samplesFor(seen, file);
    spent += file.sizeBytes;
    if (samples.every(({ verdict }) => verdict === "same"))
      saved += Math.ceil(file.sizeBytes * Math.min(1, ...samples.map(({ sentShare }) => sentShare)));
  }
  return saved;
}
