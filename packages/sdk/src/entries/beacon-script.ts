// `rivulet-beacon.js`, for pages with `data-beacon`.

import type { SiteOptions } from "../page/script-attributes.ts";
import { type Beacon, type BeaconSource, startBeacon } from "../page/tag/beacon.ts";
import { hasOtherLoader, type Versioned } from "../platform/other-release.ts";

export { VERSION as version } from "../base/version.ts";

/** See `VisitState`. */
interface BeaconVisit extends Versioned {
  readonly siteOptions: SiteOptions;
  readonly base: string;
  readonly wokenAt: number;
  beacon: Beacon | undefined;
}

export function sendBeacons(visit: BeaconVisit, source: BeaconSource): void {
  if (hasOtherLoader(visit)) return;
  const url = new URL(visit.siteOptions.beacon ?? "", visit.base).href;
  visit.beacon = startBeacon(source, { url, isWaiting: () => !visit.wokenAt });
}
