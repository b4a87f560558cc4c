import { h } from "preact";
import type { AudienceStatus, Percentiles, Totals } from "../../../../monitoring/status.ts";
import { bitrate, bytes, count, counted, duration, percent, stalledTime } from "../format.ts";
import { connectionSuccess, offload, stalledShare, sum } from "../ratios.ts";
import { card, stat, type View } from "./parts.ts";

/** Amounts of zero are left out. A share of 0 % is a finding, and stays. */
export function totalsView({ totals, causes = {} }: Pick<AudienceStatus, "totals" | "causes">): View {
  const { viewers, peerBytes, storeBytes, uploadedBytes, dials } = totals;
  const visits = sum(totals.visits);
  const originBytes = sum(totals.originBytes);
  const share = offload(totals);
  const noWebRtc = causes["no-webrtc"] ?? 0;
  const originOnly = noWebRtc + (causes["not-running"] ?? 0);
  const connected = `${count(Math.min(dials, totals.dialsOpened))} of ${count(dials)} opened`;
  return h(
    "dl",
    { class: "card totals", key: "totals" },
    viewers > 0
      ? stat("Viewers now", count(viewers), visits > 0 && counted(visits, "visit"))
      : visits > 0 && stat("Visits", count(visits), "No viewers now"),
    originOnly > 0 &&
      stat("Cannot use peers", count(originOnly), noWebRtc > 0 && `${count(noWebRtc)} without WebRTC`),
    share !== undefined && stat("Offload", percent(share), peerBytes > 0 && `${bytes(peerBytes)} from peers`),
    originBytes > 0
      ? stat("From the origin", bytes(originBytes), storeBytes > 0 && `${bytes(storeBytes)} from local cache`)
      : storeBytes > 0 && stat("From local cache", bytes(storeBytes), false),
    uploadedBytes > 0 &&
      stat(
        "Uploaded by visitors",
        bytes(uploadedBytes),
        visits > 0 && `${bytes(uploadedBytes / visits)} per visit`,
      ),
    dials > 0 && stat("Connection success", percent(connectionSuccess(totals)), connected),
  );
}

export function qualityView(totals: Totals): View {
  const { startMs, lcpMs } = totals;
  const stats = [
    startMs && percentilesStat("Start time", startMs),
    stallsStat(totals),
    totals.bitrate && stat("Bit rate", bitrate(totals.bitrate), "Mean over the time played"),
    lcpMs && percentilesStat("Largest Contentful Paint", lcpMs),
  ].filter(Boolean);
  return stats.length > 0 && card("quality", "Playback and page quality", h("dl", null, stats));
}

function stallsStat(totals: Totals): View {
  const { playedMs, stalls } = totals;
  const share = stalledShare(totals);
  if (share === undefined) return undefined;
  const detail =
    stalls > 0 ? `${counted(stalls, "stall")} in ${duration(playedMs)}` : `${duration(playedMs)} played`;
  return stat("Stalled time", stalledTime(share), playedMs > 0 && detail);
}

function percentilesStat(name: string, { p50, p75, p95 }: Percentiles): View {
  return stat(name, duration(p50), `Median; p75\u00a0${duration(p75)}, p95\u00a0${duration(p95)}`);
}
