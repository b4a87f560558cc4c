import { asRivuletError, RivuletError } from "../base/errors.ts";
import { statsOf } from "../client/stats/statistics.ts";
import { warnInConsole } from "../platform/console.ts";
import { isOldBrowser } from "../platform/guard.ts";
import type { BaseRivulet } from "./base-rivulet.ts";

/** Call it first in a constructor that returns `standIn` after an exception. */
export function refuseOldBrowser(): void {
  if (isOldBrowser())
    throw new RivuletError(
      "unsupported-browser",
      "This browser is older than Chromium 85, so everything comes from the origin.",
    );
}

/**
 * Stands in for an instance whose constructor has failed, with the state `origin-only`. It uses only ES2015, because any other API
 * may be the one that is missing.
 */
export function standIn<Instance>({ prototype }: { readonly prototype: Instance }, cause: unknown): Instance {
  const error = asRivuletError(cause, "unsupported-browser", `Rivulet cannot run here: ${cause}`);
  const ready = Promise.reject(error);
  const listeners = new Set<unknown>();
  const nothing = (): undefined => undefined;
  const done = async (): Promise<undefined> => undefined;
  warnInConsole(error);
  ready.catch(() => {
    for (const listener of listeners) (listener as (problem: unknown) => void)(error);
  });
  const members: Pick<BaseRivulet, keyof BaseRivulet> = {
    ready,
    error,
    state: "origin-only",
    stats: statsOf({}),
    sharing: { downloads: false, uploads: false, because: [] },
    company: false,
    role: undefined,
    line: undefined,
    authHeaders: undefined,
    fetch: (input, init) => fetch(input, init),
    on(name, listener) {
      if (name === "problem") listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    off: (_, listener) => void listeners.delete(listener),
    destroy: async () => listeners.clear(),
    addManifest: () => ready,
    search: async () => [],
    lists: () => false,
    has: () => false,
    adopt: async () => 0,
    isCurrent: async () => true,
    fetchListed: done,
    keep: done,
    lookUp: done,
    removeManifest: done,
    bypassed: nothing,
    measure: nothing,
    pausePrefetch: nothing,
    prefetch: nothing,
    prefetchFromEnd: nothing,
    setPeers: nothing,
    setUpload: nothing,
    sizeOf: nothing,
    stopSeeding: nothing,
  };
  return Object.setPrototypeOf(members, prototype as object);
}
