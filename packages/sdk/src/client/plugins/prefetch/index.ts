import type { Emitter } from "../../../base/emitter.ts";
import type { Environment } from "../../environment.ts";
import type { RivuletEvents } from "../../events.ts";
import type { CheckedOptions } from "../../options.ts";
import { PrefetchLedger } from "./ledger.ts";
import { Prefetcher, type PrefetchSource } from "./prefetcher.ts";
import { browserViewport } from "./srcset.ts";

interface PageParts {
  readonly options: CheckedOptions;
  readonly environment: Environment;
  readonly emitter: Emitter<RivuletEvents>;
}

export function startPrefetcher(
  { options, environment, emitter }: PageParts,
  source: PrefetchSource,
): Prefetcher {
  const prefetcher = new Prefetcher({
    source,
    budgetBytes: options.prefetchBytes,
    // Whatever the site allows for uploads, a visitor who pays for data pays for no guesses.
    conditions: environment.conditions({
      ...options,
      saveData: "no-peers",
      metered: "no-peers",
      battery: "ignore",
    }),
    ledger: new PrefetchLedger(options.store === "indexeddb" ? environment.unusedPrefetches : undefined),
    viewport: browserViewport,
    site: environment.prefetchSite,
  });
  emitter.on("manifests", () => prefetcher.onManifests());
  emitter.on("peer-connected", () => prefetcher.replan());
  emitter.on("peer-disconnected", () => prefetcher.replan());
  return prefetcher;
}
