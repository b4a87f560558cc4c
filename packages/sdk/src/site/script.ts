import { RivuletError } from "../base/errors.ts";
import { VERSION } from "../base/version.ts";
import { fixedWaitMs } from "../client/deadlines.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageQuality } from "../client/quality/page-quality.ts";
import { readScriptTag, readSiteTag } from "../client/script-attributes.ts";
import { warnInConsole, warnOfOtherVersion } from "../platform/console.ts";
import { type AssetSource, serveElements } from "./elements/elements.ts";
import { Consent, forget } from "./forget.ts";
import type { RivuletGlobal } from "./global.ts";
import { ownTag } from "./own-tag.ts";
import { type BuiltScripts, ScriptLoader } from "./script-loader.ts";
import { SharedRivulet } from "./shared-rivulet.ts";
import { Site } from "./site.ts";

/*
 * `rivulet.js`, which pages load with a script tag. It stays small by leaving the engine to `rivulet-engine.js`, which only
 * the leader tab loads. The build fills in the names and hashes of the other scripts.
 */
declare const BUILT_SCRIPTS: BuiltScripts;

const tag = ownTag();
const scripts = new ScriptLoader(BUILT_SCRIPTS, tag);
const consent = new Consent();

/** For pages that create their own instances. All instances for one manifest share one engine. */
class Rivulet extends SharedRivulet {
  constructor(options: GivenOptions) {
    super(options, new Site(scripts, options, {}).environment(Promise.resolve()));
  }
}

const rivuletGlobal: RivuletGlobal = {
  version: VERSION,
  Rivulet,
  RivuletError,
  current: undefined,
  controlled: Promise.resolve(false),
  allow: () => consent.give(),
  forget: () => forget(rivuletGlobal.current),
  panel: async () => undefined,
};

/** Without an instance, elements with `data-rivulet` load from the origin. */
const BROWSER: AssetSource = {
  ready: Promise.resolve(),
  controlled: Promise.resolve(false),
  fetch: (url) => fetch(url),
  sizeOf: () => undefined,
};

// A page that only wants the class uses a tag without attributes.
const hasAttributes = tag !== undefined && Object.keys(tag.dataset).some((name) => name !== "engine");
const existing = (window as { readonly Rivulet?: Partial<RivuletGlobal> }).Rivulet;
if (existing?.RivuletError) warnOfOtherVersion("rivulet.js", existing.version);
if (!existing?.current) {
  Object.assign(window, { Rivulet: rivuletGlobal });
  if (hasAttributes) start(tag);
  else if (document.readyState === "loading")
    document.addEventListener("DOMContentLoaded", serveWithoutInstance);
  else serveWithoutInstance();
} else if (hasAttributes)
  warnInConsole("rivulet.js is on this page twice: only the first script tag is used.");

function start(tag: HTMLScriptElement): void {
  try {
    const options = readScriptTag(tag.dataset);
    const siteOptions = readSiteTag(tag.dataset);
    if (siteOptions.consent !== "required") consent.give();
    const site = new Site(scripts, options, siteOptions);
    const environment = site.environment(consent.given);
    // What happened before the visitor's consent is never reported.
    if (!consent.isGiven) void consent.given.then(() => environment.quality?.take());
    const current = new SharedRivulet(options, environment);
    rivuletGlobal.current = current;
    const served = consent.given.then(() => site.start(current));
    rivuletGlobal.controlled = consent.given.then(() => site.controlled(served));
    rivuletGlobal.panel = () => site.togglePanel(current);
    serveElements(
      {
        ready: consent.isGiven ? current.ready : Promise.reject(new Error("The visitor has not consented.")),
        controlled: consent.isGiven ? served : Promise.resolve(false),
        patienceMs: fixedWaitMs(options),
        servesAtOnce: () => consent.isGiven && site.servesAtOnce,
        isFirstVisit: wasDownloaded(tag),
        fetch: (url) => current.fetch(url),
        sizeOf: (url) => current.sizeOf(url),
        lookUp: (url) => current.lookUp(url),
        onNeeded: () => site.needEngine(),
        mark: (urls) => site.mark(urls),
        serviceWorker: () => site.serviceWorker,
        storeBytes: site.storeBytes,
        quality: pageQuality(),
      },
      document,
    );
  } catch (error) {
    // An unknown attribute, or an invalid site attribute. The instance reports invalid options itself.
    warnInConsole(error);
    serveElements(BROWSER, document);
  }
}

/** False for a script from the browser's cache, and where its server does not allow Resource Timing. */
function wasDownloaded({ src }: HTMLScriptElement): boolean {
  const [timing] = performance.getEntriesByName(src) as PerformanceResourceTiming[];
  return timing !== undefined && timing.encodedBodySize > 0 && timing.transferSize > timing.encodedBodySize;
}

/** Without this, elements with `data-rivulet` would stay empty. */
function serveWithoutInstance(): void {
  if (!document.querySelector("[data-rivulet]")) return;
  warnInConsole(
    "Some elements have data-rivulet, but the script tag has neither data-signal nor data-manifest.",
  );
  serveElements(BROWSER, document);
}
