import { VERSION } from "../base/version.ts";
import type { GivenOptions } from "../client/options.ts";
import { listen } from "../platform/abort.ts";
import { pageUrl, parseUrl } from "../platform/urls.ts";

/** The name of the leader's lock, and of the channel of the tabs that share its engine. Each release has its own. */
export function tabsName({ manifest, signal = "/", seedWatched }: Partial<GivenOptions>): string {
  // A leader would list the titles of other tabs by its own setting. The Service Worker knows tabs by their manifest alone.
  return `rivulet ${VERSION} ${parseUrl(manifest ?? signal, pageUrl())?.href}${seedWatched && !manifest ? ` watched ${seedWatched}` : ""}`;
}

/** A page in the back/forward cache, or frozen in the background, must not hold up other tabs or peers. */
export function watchPageAway(onAway: () => void, onBack: () => void, signal: AbortSignal): void {
  let isAway = false;
  for (const type of ["pagehide", "pageshow", "freeze", "resume"]) {
    const leaves = type === "pagehide" || type === "freeze";
    const listener = () => {
      if (leaves === isAway) return;
      isAway = leaves;
      (leaves ? onAway : onBack)();
    };
    listen(globalThis, type, listener, { until: signal, capture: !type.startsWith("page") });
  }
}
