import type { RivuletOptions } from "./options.ts";

/** Whether a page may write to disk. A guarded one may not: the site's unguarded pages would seed its pieces. */
export function mayStore({ store, authHeaders }: Pick<RivuletOptions, "store" | "authHeaders">): boolean {
  return store !== "memory" && !authHeaders;
}
