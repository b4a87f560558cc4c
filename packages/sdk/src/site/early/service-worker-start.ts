import { hasRivuletName } from "../../page/tag/service-worker-name.ts";
import { trustedUrl } from "../../platform/trusted-url.ts";
import { queueRegistration } from "../registration-queue.ts";
import type { ToPage, ToServiceWorker } from "../service-worker/messages.ts";
import { startedMedia } from "../started-media.ts";

/**
 * Installs the Service Worker without waiting for `rivulet-site.js`, which reports what goes wrong. Settles when it controls the
 * page, or will not.
 */
export async function startServiceWorker(url: string): Promise<void> {
  const container = navigator.serviceWorker;
  if (container.controller || !location.href.startsWith(new URL(".", url).href)) return;
  const found = await queueRegistration(
    container,
    async () => (await container.getRegistration()) ?? container.register(trustedUrl(url, "rivulet-early")),
  );
  // The site's own Service Worker stays.
  if (!hasRivuletName(found.installing ?? found.waiting ?? found.active)) return;
  const { active } = await container.ready;
  if (container.controller || !hasRivuletName(active)) return;
  active?.postMessage({ rivulet: "claim", media: startedMedia(), keep: true } satisfies ToServiceWorker);
  await new Promise((resolve) => container.addEventListener("controllerchange", resolve, { once: true }));
}

/** It may be sending a stored file to a page without an engine (keep-alive.ts). */
export function keepServiceWorkerAlive(): void {
  const container = navigator.serviceWorker;
  container.addEventListener("message", ({ data }: MessageEvent<ToPage | undefined>) => {
    if (data?.rivulet === "wake")
      container.controller?.postMessage({ rivulet: "awake" } satisfies ToServiceWorker);
  });
}
