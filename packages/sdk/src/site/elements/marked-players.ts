import { second } from "../../base/time.ts";
import { lastByteRange } from "../../client/validation/hidden-range.ts";
import { listen } from "../../platform/abort.ts";
import { marked } from "../../platform/origin/mark.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import { resultWithin } from "../../platform/timers.ts";
import { isCrossOrigin } from "../../platform/urls.ts";
import type { Bypass } from "../../protocol/advice/file-advice.ts";
import { noteBypass } from "../early/large-files.ts";
import type { Named, PlayerUse } from "../service-worker/messages.ts";
import { callServiceWorker } from "../service-worker-call.ts";

/** For the Service Worker's reply, and again for the probe. */
const MAX_WAIT_MS = second;

export interface MarkedFile extends Named, Pick<PlayerUse, "hasPeers"> {
  readonly url: string;
}

/**
 * Call before a `<video>` or `<audio>` with `data-rivulet` gets its source. No script can read another origin's response without
 * CORS, so the player gets `crossorigin` if the Service Worker has a use for its request.
 */
export async function announcePlayer(
  player: HTMLMediaElement,
  file: MarkedFile,
  worker: ServiceWorker,
): Promise<void> {
  const message = { rivulet: "large", ...file, isWaiting: true } as const;
  const sizeBytes = await callServiceWorker(worker, message, MAX_WAIT_MS);
  if (typeof sizeBytes !== "number" || !isCrossOrigin(file.url) || player.crossOrigin !== null) return;
  const found = await resultWithin(MAX_WAIT_MS, probe(file.url, sizeBytes));
  if (found === "readable") loadWithCors(player);
  else if (found) noteBypass(file.url, found);
}

/** Whether CORS, which sends no cookies, brings the listed file. Undefined for an origin that is failing, or ignores ranges. */
async function probe(url: string, sizeBytes: number): Promise<"readable" | Bypass | undefined> {
  const init = {
    headers: { range: lastByteRange(sizeBytes) },
    cache: "no-store",
    redirect: "manual",
  } as const;
  const response = await fetch(marked(url), init).catch(() => undefined);
  if (!response) return "unreadable";
  const { type, status, headers, body } = response;
  void body?.cancel().catch(() => undefined);
  if (type === "opaqueredirect") return "redirected";
  if (status === 401 || status === 403 || isPrivate(headers)) return "cookies";
  if (status !== 206 && status !== 416) return undefined;
  return status === 206 && headers.get("content-length") === "1" ? "readable" : "differs";
}

/** A player keeps the mode in which it began to load, so the attribute need not stay: its next source may have no CORS. */
function loadWithCors(player: HTMLMediaElement): void {
  player.crossOrigin = "anonymous";
  const stop = new AbortController();
  const restore = (earlier: readonly MutationRecord[]) => {
    const isPagesOwn = [...earlier, ...changes.takeRecords()].some(
      (one) => one.attributeName === "crossorigin",
    );
    stop.abort();
    changes.disconnect();
    if (!isPagesOwn) player.removeAttribute("crossorigin");
  };
  const changes = new MutationObserver(restore);
  const observe = () => changes.observe(player, { attributeFilter: ["src", "crossorigin"], subtree: true });
  listen(player, "loadstart", observe, { until: stop.signal });
  for (const type of ["loadedmetadata", "error"])
    listen(player, type, () => restore([]), { capture: true, until: stop.signal });
}
