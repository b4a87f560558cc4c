import { servedResources } from "../../client/manifest/served-resources.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import {
  adapterMissing,
  adapterTooEarly,
  type Library,
  nativePlayback,
  plainVideo,
  playerTooEarly,
  unknownPlayer,
} from "../../protocol/advice/player-advice.ts";
import { rankCauses } from "../../protocol/advice/rank.ts";
import { isPlaylist, isWholeMedia } from "../../site/media-urls.ts";
import { attributeOf, type Element } from "../prepare/html-page.ts";
import { type Finding, warning } from "./checklist.ts";
import { type PageScript, readPageScripts, runsBefore } from "./page-scripts.ts";
import type { Setup } from "./setup.ts";

export const ADAPTER_SCRIPT = /(^|\/)rivulet-(hls|videojs)\.js([?#]|$)/;

/** By the URLs of their scripts, also a CDN's short ones, such as `/npm/hls.js@1`. */
const LIBRARIES: Readonly<Record<Library, RegExp>> = {
  "hls.js": /(^|\/)hls(\.light)?(\.min)?\.js(@[^/]*)?([?#]|$)/,
  "Video.js": /(^|\/)video(\.min\.js|\.js[@/])/,
  "Shaka Player": /(^|\/)shaka-player[.@/]/,
  "dash.js": /(^|\/)dash\.(all|mediaplayer)\./,
};
/** In a page's own code. Minifiers rename the functions, and keep the adapters' messages. */
const ADAPTER_USE = /rivulet(Hls|Shaka|Dash|Videojs)|player's own loader takes over|dueInMs/i;
/** Code that may create its player later, which only a browser can tell. */
const LATER = /=>|\bfunction\b|\bawait\b|\bclass\b/;

/** The first mistake that keeps the page's video from passing through Rivulet. It reads code and runs none, so it only warns. */
export async function checkPlayer(setup: Setup, hasPlaylist: boolean): Promise<Finding | undefined> {
  const hasPlayer =
    hasPlaylist || setup.html.all("script").some((one) => isOfPlayer(attributeOf(one, "src") ?? ""));
  const scripts = hasPlayer ? await readPageScripts(setup, isOfPlayer) : [];
  if (scripts.some(({ code, imported }) => ADAPTER_USE.test(code + imported))) return undefined;
  const namesStream = scripts.some(({ code }) => /\.(m3u8|mpd)\b|\bnew\s+Hls\b|\bvideojs\(/.test(code));
  // It shares what the browser plays itself.
  const hasServiceWorker = (setup.site.worker ?? "off") !== "off";
  const element = namesStream || hasServiceWorker ? undefined : elementMistake(setup);
  const [first] = rankCauses({
    found: element ? [element] : scriptMistakes(scripts, namesStream && !hasServiceWorker),
  });
  return first && warning(first.why, first.fix);
}

/** Whether the page's code may override an MPD's `suggestedPresentationDelay`, in dash.js or Shaka Player. */
export async function setsLiveDelay(setup: Setup): Promise<boolean> {
  return (await readPageScripts(setup, isOfPlayer)).some(({ code }) =>
    /liveDelay|PresentationDelay/.test(code),
  );
}

function isOfPlayer(src: string): boolean {
  return [ADAPTER_SCRIPT, ...Object.values(LIBRARIES)].some((one) => one.test(src));
}

function scriptMistakes(scripts: readonly PageScript[], namesStream: boolean): (Advice | undefined)[] {
  const find = (pattern: RegExp) => scripts.find(({ src }) => pattern.test(src));
  const libraries = (Object.keys(LIBRARIES) as Library[]).filter((name) => find(LIBRARIES[name]));
  const adapter = find(ADAPTER_SCRIPT);
  const isHls = adapter?.src.includes("rivulet-hls");
  const name = isHls ? "hls.js" : "Video.js";
  const library = adapter && find(LIBRARIES[name]);
  if (!adapter || !library) {
    // A script of another name may set the global.
    if (adapter && scripts.some(({ code }) => (isHls ? /\bnew\s+Hls\b/ : /\bvideojs\(/).test(code)))
      return [];
    return [...libraries.map((one) => adapterMissing(one, true)), namesStream ? unknownPlayer() : undefined];
  }
  const isEarly = (script: PageScript) => isHls && createsHls(script.code) && !runsBefore(adapter, script);
  return [
    runsBefore(library, adapter)
      ? undefined
      : adapterTooEarly(name, `rivulet-${isHls ? "hls" : "videojs"}.js`),
    scripts.some(isEarly) ? playerTooEarly(adapter.delayedBy) : undefined,
  ];
}

/** Whether the code creates a player as it runs. */
function createsHls(code: string): boolean {
  const at = code.search(/\bnew\s+Hls\b/);
  return at >= 0 && !LATER.test(code.slice(0, at));
}

/** A `<video>` that the browser loads itself. One without controls may be decoration, or be taken over by a player. */
function elementMistake({ html, base, options }: Setup): Advice | undefined {
  if (options.manifest) return undefined;
  const isContent = (video: Element) => attributeOf(video, "controls") !== undefined;
  for (const video of html.all("video").filter(isContent)) {
    const sources = [video, ...html.all("source").filter(({ parentNode }) => parentNode === video)];
    const src = sources.map((one) => attributeOf(one, "src")).find(Boolean);
    const url = src && parseUrl(src, base)?.href;
    if (!url || !servedResources(options)(url)) continue;
    if (isWholeMedia(url, undefined)) return plainVideo(url);
    if (isPlaylist(url) && attributeOf(video, "data-setup") === undefined) return nativePlayback();
  }
  return undefined;
}
