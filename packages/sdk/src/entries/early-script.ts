import { attempt } from "../base/attempt.ts";
import type { RivuletGlobal } from "../page/global.ts";
import { guarded } from "../platform/guard.ts";
import { deferred, within } from "../platform/timers.ts";
import { webRtcSupported } from "../platform/webrtc/support.ts";
import { watchFetches } from "../site/early/fetches.ts";
import { KeptDownloads } from "../site/early/kept-downloads.ts";
import { LargeFiles } from "../site/early/large-files.ts";
import { EARLY_SCRIPT, type EarlyScript, earlyScript } from "../site/early/link.ts";
import { holdPlayers } from "../site/early/players.ts";

/*
 * `rivulet-early.js`, for pages that load a large file as they open. It runs before the page's own scripts, and keeps those
 * downloads and players within reach of an engine that starts later.
 */

guarded(() => {
  const tag = document.currentScript;
  const canShare = webRtcSupported() && attempt(() => navigator.serviceWorker);
  const isFirstScript = document.scripts[0] === tag;
  // A framework that hydrates the whole document expects only its own elements before the end of the head.
  tag?.remove();
  if (tag && canShare && !earlyScript()) start(tag.dataset, isFirstScript);
});

function start(dataset: DOMStringMap, isFirstScript: boolean): void {
  const files = new LargeFiles(dataset);
  const started = deferred();
  const patienceMs = Number(dataset.patienceMs);
  const patience = patienceMs > 0 ? within(patienceMs, started.promise) : undefined;
  // If `rivulet.js` is missing or has failed, nothing is worth waiting for.
  if (patience)
    addEventListener("load", () => {
      const { Rivulet } = window as { readonly Rivulet?: RivuletGlobal };
      void Promise.resolve(Rivulet?.controlled).then(started.resolve);
    });

  const downloads = new KeptDownloads();
  watchFetches({ files, patience, onDownload: (download) => downloads.add(download) });
  const { worker } = dataset;
  // Safari's players decide for themselves when to load.
  const hasPlayers = worker && !navigator.vendor.startsWith("Apple");
  const held = hasPlayers ? holdPlayers({ files, worker, patience, isFirstScript }) : undefined;
  const link: EarlyScript = {
    files: dataset.files,
    started: started.resolve,
    lead: (leading) => downloads.lead(leading),
    holds: (player) => held?.has(player) ?? false,
  };
  Object.assign(window, { [EARLY_SCRIPT]: link });
}
