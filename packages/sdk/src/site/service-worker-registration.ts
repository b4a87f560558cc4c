import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { warnInConsole } from "../platform/console.ts";
import { within } from "../platform/timers.ts";
import { trustedUrl } from "../platform/trusted-url.ts";
import { loadUnderCsp } from "./csp.ts";
import type { ToServiceWorker } from "./service-worker/messages.ts";
import { handOverToSiteServiceWorker } from "./service-worker-handover.ts";
import { hasRivuletName } from "./service-worker-name.ts";

/** How long to wait for a worker to answer, or for the script of one that is being registered. */
const ANSWER_TIMEOUT_MS = second;

export interface ServiceWorkerOptions {
  readonly container: ServiceWorkerContainer;
  /** URL of the worker's script. */
  readonly url: string;
  /** False: nothing may be written on disk. */
  readonly mayStore: boolean;
  /** URLs of what the page's players have started to load. */
  readonly startedMedia: () => readonly string[];
}

/**
 * Registers the worker, unless that would replace a worker of the site's own, and has it take control of this page. True
 * when it controls the page, false when it will not.
 */
export async function registerServiceWorker(options: ServiceWorkerOptions): Promise<boolean> {
  const registered = register(options);
  // Where Rivulet's worker controls the page already, this only looks for a newer one, and nobody has to wait for that.
  return hasRivuletName(options.container.controller) || registered;
}

async function register({ container, url, mayStore, startedMedia }: ServiceWorkerOptions): Promise<boolean> {
  const scope = scopeOf(url);
  try {
    const found = await container.getRegistration().catch(() => null);
    // Browsers forbid workers where they forbid storage, which the engine reports.
    if (found === null) return false;
    const isNeeded = !found || (await isOutdated(found, url));
    const registration =
      isNeeded && (await loadUnderCsp(url, () => container.register(trustedUrl(url), { scope })));
    const watched = registration || found;
    if (watched)
      handOverToSiteServiceWorker({ container, registration: watched, onSiteWorker: siteWorkerStays });
    const ready = await Promise.race([
      container.ready,
      ...(registration ? [installationFailed(registration)] : []),
    ]);
    if (!ready) {
      // The site registered its worker at the same time, and Rivulet's refused to replace it.
      const own = watched?.waiting ?? watched?.active;
      if (own && !hasRivuletName(own)) return siteWorkerStays(own.scriptURL);
      return fail(
        `The Service Worker ${url} may ask the site for nothing, and was not installed: in the Content-Security-Policy that its own script comes with, let connect-src allow 'self'.`,
      );
    }
    const worker = container.controller ?? ready.active;
    if (!worker) return false;
    if (!(await includesRivulet(worker, url))) return siteWorkerStays(worker.scriptURL);
    if (container.controller) return true;
    const controlled = new Promise<void>((resolve) => {
      container.addEventListener("controllerchange", () => resolve(), { once: true });
    });
    // A worker does not control pages that were loaded before it, unless it claims them.
    const claim: ToServiceWorker = { rivulet: "claim", media: startedMedia(), keep: mayStore };
    worker.postMessage(claim);
    await controlled;
    return true;
  } catch (cause) {
    if (cause instanceof RivuletError) return fail(cause.message);
    const advice =
      scope === new URL(".", url).href
        ? `cannot be registered: ${cause}. Serve rivulet-sw.js there, from the page's own origin.`
        : `is not allowed to answer for this page: serve it in ${scope}, or with the header Service-Worker-Allowed: ${new URL(scope).pathname}`;
    return fail(`The Service Worker ${url} ${advice}`, cause);
  }
}

function siteWorkerStays(scriptUrl: string): false {
  const { pathname } = new URL(scriptUrl);
  return fail(
    `The site's own Service Worker ${pathname} stays, and Rivulet does without one. For both, begin ${pathname} with importScripts("/rivulet-sw.js") and set data-worker="${pathname}".`,
  );
}

function fail(message: string, cause?: unknown): false {
  warnInConsole(new RivuletError("worker-unavailable", message, { cause }));
  return false;
}

/**
 * The worker's scope: the script's own folder, or the next one above it that contains this page. Browsers allow the latter
 * only when the script comes with a `Service-Worker-Allowed` header.
 */
function scopeOf(url: string): string {
  let folder = new URL(".", url).href;
  while (!location.href.startsWith(folder)) {
    const parent = new URL("..", folder).href;
    if (parent === folder) break;
    folder = parent;
  }
  return folder;
}

/** Settles when the new worker fails to install, as it does when it may not send requests to its site. */
function installationFailed({ installing }: ServiceWorkerRegistration): Promise<undefined> {
  return new Promise((resolve) => {
    installing?.addEventListener("statechange", () => {
      if (installing.state === "redundant") resolve(undefined);
    });
  });
}

/** Whether Rivulet's worker is registered for this page, but not the one at `url`. False for a worker of the site's own. */
async function isOutdated(found: ServiceWorkerRegistration, url: string): Promise<boolean> {
  const workers = () => [found.installing, found.waiting, found.active].filter((worker) => worker !== null);
  // Another script is registering a worker, whose own script is still loading.
  if (workers().length === 0)
    await within(
      ANSWER_TIMEOUT_MS,
      new Promise((resolve) => found.addEventListener("updatefound", resolve, { once: true })),
    );
  return workers().every((worker) => worker.scriptURL !== url && hasRivuletName(worker));
}

/** Whether a worker is Rivulet's own, or a site's that imports it. */
async function includesRivulet(worker: ServiceWorker, url: string): Promise<boolean> {
  if (hasRivuletName(worker)) return true;
  // A worker that `data-worker` does not name hardly imports Rivulet, and the page's marked elements wait for this.
  const timeoutMs = worker.scriptURL === url ? ANSWER_TIMEOUT_MS : ANSWER_TIMEOUT_MS / 4;
  return (await callServiceWorker(worker, { rivulet: "here" }, timeoutMs)) !== undefined;
}

/** The worker's answer, which comes over a port that is sent with the message; undefined when there is none in time. */
export async function callServiceWorker(
  worker: Pick<ServiceWorker, "postMessage"> | null,
  message: ToServiceWorker,
  timeoutMs: number,
): Promise<unknown> {
  const { port1, port2 } = new MessageChannel();
  let answer: unknown;
  const answered = new Promise<void>((resolve) => {
    port1.onmessage = ({ data }) => {
      answer = data;
      resolve();
    };
  });
  worker?.postMessage(message, [port2]);
  await within(timeoutMs, answered);
  port1.close();
  return answer;
}
