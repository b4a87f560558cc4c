import { minute, second } from "../base/time.ts";
import { hasRivuletName, STAND_IN } from "../page/tag/service-worker-name.ts";
import { sleep } from "../platform/timers.ts";
import { trustedUrl } from "../platform/trusted-url.ts";
import { callServiceWorker } from "./service-worker-call.ts";

/*
 * A scope has one registration. A Service Worker that the site registers after Rivulet's counts as an update, and waits as
 * long as Rivulet's controls a page. Unregistering does not help: Chromium revives a registration that has pages.
 */

/** A Service Worker that calls `skipWaiting` has taken over by then. */
const SKIPS_WAITING_WITHIN_MS = second;

interface YieldParts {
  readonly container: ServiceWorkerContainer;
  readonly registration: ServiceWorkerRegistration;
  /** Gets the URL of the site's Service Worker. */
  readonly onSiteWorker: (scriptUrl: string) => void;
}

/** Activates the site's own Service Worker when any page registers it after Rivulet's, now or later. */
export function yieldToSiteServiceWorker(parts: YieldParts): void {
  // If it fails, the site's Service Worker becomes active when the site's tabs are closed.
  const check = () => void activateWaiting(parts).catch(() => undefined);
  parts.registration.addEventListener("updatefound", check);
  check();
}

async function activateWaiting({ container, registration, onSiteWorker }: YieldParts): Promise<void> {
  const worker = registration.installing ?? registration.waiting;
  if (!worker || hasRivuletName(worker)) return;
  if (worker.state === "installing")
    await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
  const own = registration.active;
  if (worker.state === "redundant" || !own || !hasRivuletName(own)) return;
  onSiteWorker(worker.scriptURL);
  // Workbox's convention, which many other Service Workers follow.
  worker.postMessage({ type: "SKIP_WAITING" });
  await sleep(SKIPS_WAITING_WITHIN_MS);
  if (registration.waiting !== worker) return;

  // A page belongs to a scope by the URL with which it was loaded, whatever `pushState` made of it.
  const loadedAs = performance.getEntriesByType("navigation").map(({ name }) => name.replace(/#.*/s, ""));
  // No scope is narrower than the registration's and has its root page.
  if (loadedAs.includes(registration.scope)) return;
  const clients = await callServiceWorker<string[]>(own, { rivulet: "clients" }, minute);
  const urls = [...loadedAs, ...(clients ?? [])].map((url) => url.replace(/#.*/s, ""));
  const scopes = new Set(urls.filter((url) => url.startsWith(registration.scope)));
  scopes.delete(registration.scope);
  // A stand-in is Rivulet's Service Worker in a narrower scope. It claims the clients there, and unregisters itself.
  const standIn = new URL(own.scriptURL);
  standIn.searchParams.set(STAND_IN, "");
  await Promise.all(Array.from(scopes, (scope) => container.register(trustedUrl(standIn), { scope })));
}
