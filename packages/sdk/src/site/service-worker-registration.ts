import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { hasRivuletName } from "../page/tag/service-worker-name.ts";
import { warnInConsole } from "../platform/console.ts";
import { within } from "../platform/timers.ts";
import { trustedUrl } from "../platform/trusted-url.ts";
import { loadUnderCsp } from "./csp.ts";
import { queueRegistration } from "./registration-queue.ts";
import type { ToServiceWorker } from "./service-worker/messages.ts";
import { callServiceWorker } from "./service-worker-call.ts";
import { yieldToSiteServiceWorker } from "./service-worker-yield.ts";

/** How long to wait for a Service Worker's reply, or for the script of one that is being registered. */
const REPLY_TIMEOUT_MS = second;

export interface ServiceWorkerOptions {
  readonly container: ServiceWorkerContainer;
  /** URL of the Service Worker's script. */
  readonly url: string;
  /** False: nothing may be written on disk. */
  readonly mayStore: boolean;
  /** URLs of what the page's players have started to load. */
  readonly startedMedia: () => readonly string[];
}

/**
 * Registers the Service Worker, unless that would replace the site's own, and has it take control of this page. True when
 * it controls the page, false when it will not.
 */
export async function registerServiceWorker(options: ServiceWorkerOptions): Promise<boolean> {
  const registered = register(options);
  // If Rivulet's Service Worker already controls the page, this is only an update check, which nothing waits for.
  return hasRivuletName(options.container.controller) || registered;
}

async function register({ container, url, mayStore, startedMedia }: ServiceWorkerOptions): Promise<boolean> {
  const scope = scopeOf(url);
  try {
    const registration = await queueRegistration(container, async () => {
      const found = await container.getRegistration().catch(() => null);
      const isNeeded = found === undefined || (found && (await isOutdated(found, url)));
      return isNeeded ? loadUnderCsp(url, () => container.register(trustedUrl(url), { scope })) : found;
    });
    // Browsers forbid Service Workers where they forbid storage, which the engine reports.
    if (!registration) return false;
    yieldToSiteServiceWorker({ container, registration, onSiteWorker: siteWorkerStays });
    const ready = await Promise.race([container.ready, installationFailed(registration, url)]);
    if (!ready) {
      // The site registered its own concurrently, and Rivulet's refused to replace it.
      const own = registration.waiting ?? registration.active;
      if (own && !hasRivuletName(own)) return siteWorkerStays(own.scriptURL);
      return fail(
        `The Service Worker ${url} was not installed, because its script's Content-Security-Policy header blocks same-origin requests: add 'self' to connect-src.`,
      );
    }
    const worker = container.controller ?? ready.active;
    if (!worker) return false;
    if (!(await includesRivulet(worker, url))) return siteWorkerStays(worker.scriptURL);
    if (container.controller) return true;
    const controlled = new Promise<void>((resolve) => {
      container.addEventListener("controllerchange", () => resolve(), { once: true });
    });
    // A Service Worker does not control pages that were loaded before it, unless it claims them.
    const claim: ToServiceWorker = { rivulet: "claim", media: startedMedia(), keep: mayStore };
    worker.postMessage(claim);
    await controlled;
    return true;
  } catch (cause) {
    if (cause instanceof RivuletError) return fail(cause.message);
    const advice =
      scope === new URL(".", url).href
        ? `cannot be registered: ${cause}. Serve rivulet-sw.js there, from the page's own origin.`
        : `does not have this page in its scope: serve it in ${scope}, or with the header Service-Worker-Allowed: ${new URL(scope).pathname}`;
    return fail(`The Service Worker ${url} ${advice}`, cause);
  }
}

function siteWorkerStays(scriptUrl: string): false {
  const { pathname } = new URL(scriptUrl);
  return fail(
    `The site's own Service Worker ${pathname} stays active, so Rivulet runs without one. To use both, begin ${pathname} with try { importScripts("/rivulet-sw.js"); } catch (error) {} and set data-worker="${pathname}".`,
  );
}

function fail(message: string, cause?: unknown): false {
  warnInConsole(new RivuletError("worker-unavailable", message, { cause }));
  return false;
}

/**
 * The Service Worker's scope: the script's own folder, or the next one above it that contains this page. Browsers allow the
 * latter only when the script comes with a `Service-Worker-Allowed` header.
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

/** Settles when the Service Worker at `url` fails to install, as it does when its CSP blocks same-origin requests. */
function installationFailed({ installing }: ServiceWorkerRegistration, url: string): Promise<undefined> {
  return new Promise((resolve) => {
    if (installing?.scriptURL !== url) return;
    installing.addEventListener("statechange", () => {
      if (installing.state === "redundant") resolve(undefined);
    });
  });
}

/** Whether Rivulet's Service Worker is registered for this page under another URL. False for the site's own. */
async function isOutdated(found: ServiceWorkerRegistration, url: string): Promise<boolean> {
  const workers = () => [found.installing, found.waiting, found.active].filter((worker) => worker !== null);
  // Another script is registering a Service Worker, whose script is still loading.
  if (workers().length === 0)
    await within(
      REPLY_TIMEOUT_MS,
      new Promise((resolve) => found.addEventListener("updatefound", resolve, { once: true })),
    );
  return workers().every((worker) => worker.scriptURL !== url && hasRivuletName(worker));
}

/** Whether a Service Worker is Rivulet's own, or a site's that imports it. */
async function includesRivulet(worker: ServiceWorker, url: string): Promise<boolean> {
  if (hasRivuletName(worker)) return true;
  // One that `data-worker` does not name is unlikely to import Rivulet, and elements with `data-rivulet` wait for this.
  const timeoutMs = worker.scriptURL === url ? REPLY_TIMEOUT_MS : REPLY_TIMEOUT_MS / 4;
  return (await callServiceWorker(worker, { rivulet: "here" }, timeoutMs)) !== undefined;
}
