import { attempt } from "../../base/attempt.ts";

/* The files that this tab's earlier pages loaded without an engine. A later engine seeds them from the HTTP cache. */

export type EarlierLoad = readonly [url: string, decodedBytes: number];

const KEY = "rivulet: loaded";
const MAX_LOADS = 200;

/** `personal`: URLs that were requested with credentials, and must not be seeded. */
export function addEarlierLoads(
  loads: readonly EarlierLoad[],
  personal: Pick<ReadonlySet<string>, "has">,
): void {
  attempt(() => {
    const all: EarlierLoad[] = [...JSON.parse(sessionStorage[KEY] ?? "[]"), ...loads];
    sessionStorage[KEY] = JSON.stringify(all.filter(([url]) => !personal.has(url)).slice(-MAX_LOADS));
  });
}

export function takeEarlierLoads(): EarlierLoad[] {
  const loads = attempt(() => [...new Map<string, number>(JSON.parse(sessionStorage[KEY]))]);
  attempt(() => sessionStorage.removeItem(KEY));
  return loads ?? [];
}
