import { FALLBACK_REASONS, second, VISIT_GROUPS } from "@rivulet/sdk/protocol";
import { by, metric, type Sample } from "../../monitoring/metrics.ts";
import type { Counter, CounterValues } from "./counters.ts";
import { AT, BUCKETS_MS, bucketsOf, type HistogramName, type Tally } from "./tally.ts";

type Read = (counter: Counter) => Sample[];

/** Fewer buckets than the status page has, as each is a series. 2.5 s and 4 s are the thresholds of LCP. */
const EXPORTED_BUCKETS_MS = new Set([100, 250, 500, 1000, 1500, 2500, 4000, 6000, 10_000, 30_000]);

const at = (tally: Tally, slot: number) => tally[slot] ?? 0;
const viewers: Read = (counter) => [[{}, counter.viewers]];
const visits: Read = ({ tally }) => [
  [{}, VISIT_GROUPS.reduce((sum, one) => sum + at(tally, AT.visits[one]), 0)],
];
const byReason: Read = ({ tally }) =>
  FALLBACK_REASONS.map((reason) => [{ reason }, at(tally, AT.reason[reason])]);
const bySource: Read = ({ tally }) => [
  [{ source: "origin" }, at(tally, AT.originDecodedBytes)],
  [{ source: "peers" }, at(tally, AT.peerBytes)],
  [{ source: "store" }, at(tally, AT.storeBytes)],
];

function count(slot: number, unit = 1): Read {
  return ({ tally }) => [[{}, at(tally, slot) / unit]];
}

function seconds(slot: number): Read {
  return count(slot, 1000);
}

function histogram(name: HistogramName): Read {
  return ({ tally }) => {
    const buckets = bucketsOf(tally, name);
    const samples: Sample[] = [];
    let total = 0;
    for (const [index, bound] of BUCKETS_MS.entries()) {
      total += buckets[index] ?? 0;
      if (EXPORTED_BUCKETS_MS.has(bound)) samples.push([{ le: String(bound / 1000) }, total, "_bucket"]);
    }
    const sum = at(tally, AT[name]) / 1000;
    return [...samples, [{ le: "+Inf" }, total, "_bucket"], [{}, sum, "_sum"], [{}, total, "_count"]];
  };
}

function samplesOf(counters: readonly Counter[], read: Read): Sample[] {
  return counters.flatMap((counter) =>
    read(counter).map(([own, ...rest]): Sample => [{ ...counter.labels, ...own }, ...rest]),
  );
}

export function audienceMetrics({ results, groups, titles }: CounterValues): string[] {
  const ofGroups = (name: string, help: string, read: Read) =>
    metric(`rivulet_audience_${name}`, help, samplesOf(groups, read));
  const ofTitles = (name: string, help: string, read: Read) =>
    metric(`rivulet_title_${name}`, help, samplesOf(titles, read));
  return [
    metric(
      "rivulet_reports_total",
      "Reports of pages, by result; all but accepted ones are dropped.",
      by("result", results),
    ),
    ofGroups("viewers", "Open pages that have reported.", viewers),
    ofGroups("origin_only_viewers", "Those of them that cannot use peers.", (counter) => [
      [{}, counter.originOnly],
    ]),
    ofGroups("visits_total", "Visits that began to report.", visits),
    ofGroups("delivered_bytes_total", "Decoded bytes, by source: origin, peers or store.", bySource),
    ofGroups("origin_bytes_total", "Bytes on the wire, by reason.", byReason),
    ofGroups("uploaded_bytes_total", "Bytes uploaded to peers.", count(AT.uploadedBytes)),
    ofGroups("wasted_bytes_total", "Bytes received and not used.", count(AT.wastedBytes)),
    ofGroups("dials_total", "Attempts to connect to a peer.", count(AT.dials)),
    ofGroups("dials_opened_total", "Attempts that succeeded.", count(AT.dialsOpened)),
    ofGroups("played_seconds_total", "Time of video played.", seconds(AT.playedMs)),
    ofGroups("stalled_seconds_total", "Time spent rebuffering.", seconds(AT.stalledMs)),
    ofGroups("stalls_total", "Rebuffering events.", count(AT.stalls)),
    ofGroups("rated_seconds_total", "Time played at a known bit rate.", seconds(AT.ratedMs)),
    ofGroups("rated_bytes_total", "Bytes played in that time.", count(AT.playedBits, 8)),
    ofGroups("start_seconds", "Time to first frame.", histogram("startMs")),
    ofGroups("lcp_seconds", "Largest Contentful Paint.", histogram("lcpMs")),
    ofTitles("viewers", "Open pages that play the title.", viewers),
    ofTitles("delivered_bytes_total", "Decoded bytes, by source.", bySource),
    ofTitles("played_seconds_total", "Time of video played.", seconds(AT.playedMs)),
    ofTitles("stalled_seconds_total", "Time spent rebuffering.", seconds(AT.stalledMs)),
  ];
}

/** With this many series and viewers together, the text takes milliseconds. */
const COSTLY = 2000;
const REUSE_MS = 2 * second;

/** For metrics without a token. Anybody can request them in a loop, so a costly text is reused. */
export function publicAudienceMetrics(read: () => CounterValues, now: () => number): () => string[] {
  let last = { text: "", until: Number.NEGATIVE_INFINITY };
  return () => {
    if (now() < last.until) return [last.text];
    const counters = read();
    // A title is a URL, perhaps of an unlisted video.
    const text = audienceMetrics({ ...counters, titles: [] }).join("");
    const cost = counters.groups.reduce((sum, counter) => sum + counter.viewers, text.split("\n").length);
    last = { text, until: cost < COSTLY ? Number.NEGATIVE_INFINITY : now() + REUSE_MS };
    return [text];
  };
}
