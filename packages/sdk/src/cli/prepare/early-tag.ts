import { fixedWaitMs } from "../../client/deadlines.ts";
import { readScriptTag, readSiteTag } from "../../page/script-attributes.ts";
import { hasRivuletName } from "../../page/tag/service-worker-name.ts";
import { formatAttributes } from "./html-page.ts";
import type { PageLoads } from "./large-files.ts";
import { isDeferred, type PageHead } from "./page-head.ts";
import type { PageUrls } from "./page-urls.ts";

/** What the early tag takes over from Rivulet's own. */
const SHARED = ["data-manifest", "data-mirrors", "nonce", "charset", "data-rivulet-prepared"];

/**
 * Adds the tag for `rivulet-early.js`, before the page's own scripts. False if it would be of no use.
 * @param tag the attributes of the page's tag for `rivulet.js`
 */
export function addEarlyTag(
  head: PageHead,
  urls: PageUrls,
  loads: PageLoads,
  tag: ReadonlyMap<string, string>,
): boolean {
  if (loads.paths.length === 0 || tag.has("data-auth-headers")) return false;
  const { consent, worker = "" } = readSiteTag({
    consent: tag.get("data-consent"),
    worker: tag.get("data-worker"),
  });
  const patienceMs = fixedWaitMs(
    readScriptTag({
      patienceMs: tag.get("data-patience-ms"),
      minBytesPerSecond: tag.get("data-min-bytes-per-second"),
    }),
  );
  // The script registers the Service Worker by itself, and that writes to the disk.
  const mayRegister = !consent && tag.get("data-store") !== "memory" && hasRivuletName({ scriptURL: worker });
  if (!(loads.marked.length > 0 && mayRegister) && loads.scripts.length === 0) return false;

  const attributes = new Map([
    ["src", urls.urlOf("rivulet-early.js")],
    ["data-files", loads.paths.map((path) => urls.urlOf(path)).join(" ")],
  ]);
  // A script may add a marked player too.
  if (loads.hasMedia && mayRegister) attributes.set("data-worker", worker);
  if (patienceMs && !consent) attributes.set("data-patience-ms", String(patienceMs));
  for (const [name, value] of tag) if (SHARED.includes(name)) attributes.set(name, value);
  const isBlocking = !loads.scripts.every(isDeferred);
  // A marked player has no source until `rivulet.js` runs, which need not wait for the document's end.
  if (!isBlocking) attributes.set(loads.scripts.length === 0 ? "async" : "defer", "");
  const html = `<script${formatAttributes(attributes)}></script>`;
  if (isBlocking) head.insertBeforeScripts(html);
  else head.insertBeforeDeferred(html);
  return true;
}
