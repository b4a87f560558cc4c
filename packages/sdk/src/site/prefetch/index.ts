import type { Hooks, Plugin, PluginSession } from "../../client/session/plugin.ts";
import { PrefetchLedger } from "./ledger.ts";
import { Prefetcher } from "./prefetcher.ts";
import { RouteTables } from "./route-tables.ts";
import { ManifestsSource } from "./source.ts";

export const prefetch: Plugin = { start };

/** Fetches the files of the visitor's next pages from peers. */
function start({ parts, manifests, contents, engine }: PluginSession): Hooks {
  const { options, environment, emitter } = parts;
  const ledger = new PrefetchLedger(parts.storage);
  const prefetcher = new Prefetcher({
    source: new ManifestsSource(manifests, engine),
    budgetBytes: options.prefetchBytes,
    // Whatever the site allows for uploads, a visitor who pays for data pays for no guesses.
    conditions: environment.conditions({
      ...options,
      saveData: "no-peers",
      metered: "no-peers",
      battery: "ignore",
    }),
    ledger,
    routes: new RouteTables(manifests, parts.sources.download),
    site: environment.prefetchSite,
  });
  emitter.on("manifests", () => prefetcher.onManifests());
  for (const [tab, hints] of parts.hints) prefetcher.want(tab, hints);
  return {
    onPrefetchHints: (tab, hints) => prefetcher.want(tab, hints),
    onEvent(event) {
      if (event.type === "peer-connected" || event.type === "peer-disconnected") prefetcher.replan();
      if (event.type !== "piece") return;
      const { manifest, live } = contents.get(event.content) ?? {};
      if (manifest && !live)
        prefetcher.onPiece(manifest.listedUrl(event.resource), event.bytes, event.source.from === "peer");
    },
    onDelivered(manifest, { resource, bytes, source }) {
      if (source.from !== "origin" && !manifest.live) ledger.delivered(manifest.listedUrl(resource), bytes);
    },
    stats: () => ledger.stats,
    close: () => prefetcher.close(),
  };
}
