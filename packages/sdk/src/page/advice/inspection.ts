// What keeps a video or a file from peers, by the page's elements, its globals, its player's requests and Resource Timing.

import { servedResources } from "../../client/manifest/served-resources.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { Playback } from "../../client/playback.ts";
import { decoded } from "../../content/url-path.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { adviceOfBypass } from "../../protocol/advice/file-advice.ts";
import {
  adapterMissing,
  adapterTooEarly,
  fileUnlisted,
  type Library,
  nativePlayback,
  personalRequest,
  plainVideo,
  playerBypass,
  playerTooEarly,
  shortBuffer,
  unknownPlayer,
} from "../../protocol/advice/player-advice.ts";
import type { AdviceTrigger } from "./trigger.ts";

type Request = PerformanceResourceTiming & { readonly contentType?: string };

const PLAYLIST = /^[^?#]*\.(m3u8?|mpd)([?#]|$)/i;
const SEGMENT = /^[^?#]*\.(ts|m4[sv]|mp4|cmfv|webm)([?#]|$)/i;
/** By default, browsers keep no more entries. */
const TIMING_BUFFER = 250;
/** With a buffer target of fewer segments, a peer at the live edge gets each one too late to pass it on. */
const MIN_TARGET_SEGMENTS = 1.5;

export function inspectBuffer(playback: Playback | undefined): Advice | undefined {
  const { live, durationMs = 0, targetMs = Number.POSITIVE_INFINITY } = playback ?? {};
  return targetMs < MIN_TARGET_SEGMENTS * durationMs ? shortBuffer(live) : undefined;
}

/** The playlists and segments that scripts have requested, the oldest first. */
export function streamRequests(): Request[] {
  return (performance.getEntriesByType("resource") as Request[]).filter(
    ({ name, initiatorType, contentType = "" }) =>
      /fetch|xml/.test(initiatorType) &&
      (PLAYLIST.test(name) || SEGMENT.test(name) || /mpegurl|^video/i.test(contentType)),
  );
}

export function inspectPlayer({ video, page }: AdviceTrigger): Advice | undefined {
  const requests = streamRequests();
  // A `blob:` may also be a recording, a local file, or one file that was downloaded as a whole.
  const isStream = requests.length > 1 || performance.getEntriesByType("resource").length >= TIMING_BUFFER;
  const serves = servedResources({ exclude: page.options.exclude ?? [] });
  if (!video || !isStream || video.closest("[data-rivulet]") || requests.some(({ name }) => !serves(name)))
    return undefined;
  // Beside the element of a player that has not begun, another one plays an advert.
  if (page.hasPlayer) return document.querySelectorAll("video").length > 1 ? undefined : playerBypass();

  const { hlsAt } = pageNotes();
  const library = libraryOf(video, requests);
  if (!library) return unknownPlayer();
  if (library !== "hls.js" || !("rivuletHls" in window)) return adapterMissing(library, "Rivulet" in window);
  if (hlsAt === undefined) return adapterTooEarly(library, "rivulet-hls.js");
  const advice = playerTooEarly(delayOf(document.querySelector('script[src*="rivulet-hls"]')));
  if (requests.some(({ startTime }) => startTime < hlsAt)) return advice;
  return {
    ...advice,
    fix: `${advice.fix} If the player has its own copy of hls.js, pass it (window.rivuletHls ? rivuletHls() : {}).`,
  };
}

/** Undefined for a library that sets no global, as in a bundle. */
function libraryOf(video: HTMLVideoElement, requests: readonly Request[]): Library | undefined {
  const isDash = requests.some(({ name }) => PLAYLIST.exec(name)?.[1] === "mpd");
  if (video.matches(".vjs-tech")) return "Video.js";
  if (isDash && "dashjs" in window) return "dash.js";
  if (!isDash && "Hls" in window) return "hls.js";
  return "shaka" in window ? "Shaka Player" : undefined;
}

function delayOf(script: Element | null): string | undefined {
  return ["defer", "async", 'type="module"'].find((attribute) => script?.matches(`[${attribute}]`));
}

export function inspectRequest({ file, personalHeader, page }: AdviceTrigger): Advice | undefined {
  const { bypassed } = pageNotes();
  if (bypassed && servedResources(page.options)(bypassed.url))
    return adviceOfBypass(bypassed.bypass, withoutQueryOrFragment(bypassed.url), location.origin);
  return file && personalHeader
    ? personalRequest(withoutQueryOrFragment(file.url), personalHeader)
    : undefined;
}

/** Either may be a credential. */
function withoutQueryOrFragment(url: string): string {
  return url.replace(/[?#].*/s, "");
}

export async function inspectFile({
  unlistedFile: file,
  page,
  rivulet,
}: AdviceTrigger): Promise<Advice | undefined> {
  if (!file) return undefined;
  const { manifest, mirrors, ignorePath } = page.options;
  const { originBytes, storeBytes, peer } = rivulet.stats;
  // With a script tag, the Service Worker may share it, and the tag says so itself where there is none.
  if (PLAYLIST.test(file.url)) return "Rivulet" in window ? undefined : nativePlayback(false);
  const url = withoutQueryOrFragment(file.url);
  if (!manifest) {
    if (originBytes + storeBytes > 0) return undefined;
    if (file.isVideo) return plainVideo(url);
    // The page has Rivulet for a video that has not begun.
    return document.querySelector("video") ? undefined : fileUnlisted(url);
  }
  // The manifest may still be loading, and only an engine applies the rules for URLs.
  const isUnlisted = page.waiting
    ? page.waiting.presence.swarms.size > 0 && !mirrors && !ignorePath
    : peer !== "" && (await rivulet.lookUp(file.url)) === undefined;
  return isUnlisted ? fileUnlisted(url, pathBelow([manifest, ...(mirrors ?? [])], url)) : undefined;
}

/** Relative to the nearest of the folders that these URLs are in; outside all of them, to its host. */
function pathBelow(bases: readonly string[], url: string): string {
  const folders = [...bases.map((base) => new URL(".", new URL(base, document.baseURI))), new URL("/", url)];
  const lengths = folders.map(({ href }) => (url.startsWith(href) ? href.length : 0));
  return decoded(url.slice(Math.max(...lengths)));
}
