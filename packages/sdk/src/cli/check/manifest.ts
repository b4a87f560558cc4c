import { formatBytes } from "../../base/bytes.ts";
import { counted, someOf } from "../../base/names.ts";
import { isIpfs, parseUrl } from "../../platform/urls.ts";
import { attributeOf, type Element } from "../prepare/html-page.ts";
import { type Found, fail, failed, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import { missingAs } from "./http-client.ts";
import { fetchHashes, readManifest, type SiteManifest } from "./manifest-reader.ts";
import { missingFolder } from "./scripts.ts";
import type { Setup } from "./setup.ts";
import { markedElements } from "./tag.ts";

const MAX_PAGE_URLS = 200;

/** What these elements load, or link to. */
export function urlsOf({ base }: Setup, elements: readonly Element[]): string[] {
  const urls = elements.map((one) => {
    const text = ["data-rivulet", "src", "href"].map((name) => attributeOf(one, name)).find(Boolean);
    return (text && parseUrl(text, base)?.href.replace(/#.*/s, "")) ?? "";
  });
  return [...new Set(urls.filter((url) => /^https?:/.test(url)))].slice(0, MAX_PAGE_URLS);
}

/** The files that the page's HTML names, those with `data-rivulet` first. */
export function urlsOfPage(setup: Setup): { readonly marked: string[]; readonly all: string[] } {
  const marked = markedElements(setup);
  const others = setup.html
    .all("img", "video", "audio", "source", "script", "link")
    .filter((one) => !/canonical|alternate/i.test(attributeOf(one, "rel") ?? ""));
  return { marked: urlsOf(setup, marked), all: urlsOf(setup, [...marked, ...others]) };
}

export async function checkManifest(setup: Setup): Promise<Found<SiteManifest>> {
  const { options } = setup;
  if (setup.computed.includes("manifest"))
    stop(skipped("The page computes the manifest's URL. Pass it with --manifest."));
  if (!options.manifest) stop(skipped("The page names no manifest. Pass --manifest if it uses one."));
  if (isIpfs(options.manifest)) stop(skipped("IPFS content is not checked."));
  const url = new URL(options.manifest);
  const response = await fetchHashes(setup, url, { what: "the manifest" });
  if (options.authHeaders && [401, 403].includes(response.status))
    stop(skipped("Access to the manifest was denied, and the page has authHeaders."));
  if (missingAs(response))
    fail(
      `${url} returned ${missingAs(response)}.`,
      "Deploy the file that `rivulet prepare` or `rivulet manifest` wrote, or correct the manifest's URL.",
      missingFolder(url),
    );
  const { marked, all } = urlsOfPage(setup);
  const manifest = await readManifest(setup, response, all);
  const { index, lists, files } = manifest;
  if (isIpfs(index.base)) stop(skipped("IPFS content is not checked."));

  const served = files.filter(({ isServed }) => isServed);
  const isKnown = (one: string) =>
    lists.some(({ content }) => content === (index.partFor(one)?.id ?? index.content));
  const found = manifest.find(all);
  const unlisted = all.filter((one, at) => !found[at] && isKnown(one));
  const moved = (one: string) => new URL(index.base).origin + new URL(one).pathname;
  const foreign = found.some(Boolean) ? [] : unlisted.filter((one) => !one.startsWith(moved(one)));
  const elsewhere = foreign[manifest.find(foreign.map(moved)).findIndex(Boolean)];
  const missing = unlisted.filter((one) => marked.includes(one));
  const leftOut = Number(response.headers.get("rivulet-left-out"));
  const findings = [
    served.length === 0 &&
      !index.live &&
      (files.length === 0
        ? failed("The manifest lists no files.", "Generate it from your build's output folder.")
        : warning("The page's options exclude all listed files.", "Check include, exclude and min-bytes.")),
    elsewhere
      ? warning(
          `The page names ${elsewhere}, but the manifest lists it as ${moved(elsewhere)}`,
          "Pass the second host to `rivulet prepare --cdn` or name it in data-mirrors, or correct `rivulet manifest --base`.",
        )
      : missing.length > 0 &&
        warning(
          `Marked with data-rivulet, but not listed: ${someOf(missing)}`,
          "Regenerate the manifest. For URLs with a query, set data-ignore-query.",
        ),
    leftOut > 0 &&
      warning(`The manifest service left out ${leftOut} of the files.`, "Its log says which, and why."),
  ];
  const bytes = formatBytes(served.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0));
  const kind = `${index.live ? ", live" : ""}${options.manifestKey ? ", signed" : ""}`;
  const parts = index.parts.length > 0 ? ` in ${lists.length - 1} of ${index.parts.length} parts` : "";
  const fine = ok(`${url} lists ${counted(served.length, "file")} (${bytes})${parts}${kind}.`);
  return { ...worstOf(findings, fine), value: manifest };
}
