/** Whether a Service Worker is Rivulet's by the name of its script. */
export function hasRivuletName(worker: Pick<ServiceWorker, "scriptURL"> | null | undefined): boolean {
  return /\/rivulet-sw[^/]*$/.test(worker?.scriptURL ?? "");
}

/** Query parameter of a temporary Service Worker that only takes pages off another one (service-worker-yield.ts). */
export const STAND_IN = "stand-in";
