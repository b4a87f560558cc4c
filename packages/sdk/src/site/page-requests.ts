import { second } from "../base/time.ts";
import { servedResources } from "../client/manifest/served-resources.ts";
import { storedUrl } from "../content/decoded-files.ts";
import type { BaseRivulet } from "../page/base-rivulet.ts";
import { watchLargeLoads } from "../page/large-loads.ts";
import type { TagVisit } from "../page/tag/tag-visit.ts";
import { observeTimings } from "../platform/loads.ts";
import { LARGE_FILE_BYTES } from "../platform/origin/http-cache.ts";
import { isMarked } from "../platform/origin/mark.ts";
import { parseUrl } from "../platform/urls.ts";
import { earlyScript } from "./early/link.ts";
import type { PageRequests } from "./missed-files.ts";
import { callServiceWorker } from "./service-worker-call.ts";
import { startedMedia } from "./started-media.ts";

const CLIENTS_TIMEOUT_MS = second;
/** Among the Service Worker's clients, which are pages too. */
const WEB_WORKER = /^blob:|\/(?!rivulet)[^/?#]*\.m?js([?#]|$)/;

/** Call it as soon as the Service Worker serves the page. Resolves with a function that reads what is known by then. */
export async function watchPageRequests(
  visit: TagVisit,
  rivulet: BaseRivulet,
  worker: ServiceWorker | null,
): Promise<() => PageRequests> {
  const { options, requests, controller, base } = visit;
  const servedAt = controller ? 0 : performance.now();
  const earlyMedia = controller ? [] : startedMedia();
  const serves = servedResources(options);
  const sizeOf = (url: string) => {
    const bytes = rivulet.sizeOf(url);
    return bytes && serves(url, bytes) && !requests.personal.has(url) ? bytes : 0;
  };
  const announced = new Set<string>();
  const stops = [
    watchLargeLoads((url) => announced.add(url)),
    // Resource Timing hides the size of another origin's file, so nothing else notices its end.
    observeTimings(({ name }) => sizeOf(name) >= LARGE_FILE_BYTES && visit.adviceTrigger?.lookSoon(), {
      buffered: false,
    }),
  ];
  for (const stop of stops) visit.page.signal.addEventListener("abort", stop);
  const clients = controller
    ? []
    : await callServiceWorker<string[]>(worker, { rivulet: "clients" }, CLIENTS_TIMEOUT_MS);
  const resolved = (urls: readonly string[], from: string) =>
    urls.flatMap((url) => parseUrl(url, from)?.href ?? []);

  return () => ({
    servedAt,
    sizeOf,
    hadWorker: clients?.some((url) => WEB_WORKER.test(url)) ?? false,
    timings: requests.timings.filter(({ name }) => !isMarked(name)),
    preloads: Array.from(
      document.querySelectorAll<HTMLLinkElement>("link[rel~=preload]"),
      ({ href }) => href,
    ),
    players: Array.from(document.querySelectorAll<HTMLMediaElement>("video, audio"), (player) => ({
      url: player.currentSrc,
      isMarked: player.matches("[data-rivulet]") || player.querySelector("[data-rivulet]") !== null,
      hasCors: player.crossOrigin !== null,
      isEarly: earlyMedia.includes(player.currentSrc),
    })),
    named: resolved(earlyScript()?.files?.match(/\S+/g) ?? [], base),
    announced: [...announced],
    counted: resolved(
      rivulet.stats.resources.map(({ path }) => storedUrl(path)),
      options.manifest ?? base,
    ),
  });
}
