import { h } from "preact";
import type { Percentiles, Totals } from "../../../../monitoring/status.ts";
import { bitrate, bytes, count, counted, duration, percent } from "../format.ts";
import { connectionSuccess, offload, stalledShare, sum } from "../ratios.ts";
import { card, stat, type View } from "./parts.ts";

export function totalsView(totals: Totals): View {
  const { viewers, peerBytes, storeBytes, uploadedBytes, wastedBytes, dials } = totals;
  const visits = sum(totals.visits);
  const uploads = [
    visits > 0 && `${bytes(uploadedBytes / visits)} per visit`,
    wastedBytes > 0 && `${bytes(wastedBytes)} wasted`,
  ];
  const connected = `${count(Math.min(dials, totals.dialsOpened))} of ${count(dials)} opened`;
  return h(
    "dl",
    { class: "card totals", key: "totals" },
    stat("Viewers now", count(viewers), counted(visits, "visit")),
    stat("Offload", percent(offload(totals)), `${bytes(peerBytes)} from peers`),
    stat("From the origin", bytes(sum(totals.originBytes)), `${bytes(storeBytes)} from local cache`),
    stat("Uploaded by visitors", bytes(uploadedBytes), uploads.filter(Boolean).join(", ")),
    stat("Connection success", percent(connectionSuccess(totals)), dials > 0 ? connected : "No attempts"),
  );
}

export function qualityView(totals: Totals): View {
  const { playedMs, stalls, startMs, lcpMs } = totals;
  const ifPlayed = (text: string) => (playedMs > 0 ? text : "No video played");
  return card(
    "quality",
    "Playback and page quality",
    h(
      "dl",
      null,
      percentilesStat("Start time", startMs, "No video started"),
      stat(
        "Stalled time",
        percent(stalledShare(totals)),
        ifPlayed(`${counted(stalls, "stall")} in ${duration(playedMs)}`),
      ),
      stat("Bit rate", bitrate(totals.bitrate), ifPlayed("Mean over the time played")),
      percentilesStat("Largest Contentful Paint", lcpMs, "Not reported"),
    ),
  );
}

function percentilesStat(name: string, values: Percentiles | undefined, ifNone: string): View {
  const detail = values && `Median; p75\u00a0${duration(values.p75)}, p95\u00a0${duration(values.p95)}`;
  return stat(name, duration(values?.p50), detail ?? ifNone);
}
