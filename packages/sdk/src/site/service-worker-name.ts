/** Whether a Service Worker is Rivulet's by the name of its script. */
export function hasRivuletName(worker: Pick<ServiceWorker, "scriptURL"> | null): boolean {
  return /\/rivulet-sw[^/]*$/.test(worker?.scriptURL ?? "");
}

/** In the query of a worker's script: it only takes pages off another worker (worker-handover.ts). */
export const STAND_IN = "stand-in";
