import type { CauseName, OriginBytesByReason, SitePolicy, VisitGroup } from "@rivulet/sdk/protocol";

/** What the status page shows: the reports of all processes, for one selection. Its format is public. */
export interface AudienceStatus {
  readonly selection: Selection;
  /** The end of the period, ms since 1970. */
  readonly now: number;
  /** How many processes have contributed. */
  readonly processes: number;
  readonly totals: Totals;
  /** Oldest first, at equal distances. Steps before the first report are left out. */
  readonly series: readonly Step[];
  /** All sites, whatever is selected; most bytes first. */
  readonly sites: readonly (Row & { readonly policy: SitePolicy })[];
  /** The titles of the selected site, or of all sites; most bytes first. */
  readonly titles: readonly (Row & { readonly site: string })[];
  /**
   * How many of the pages that are open now save nothing, by the cause that they report. Those with `no-webrtc` or `not-running`
   * cannot use peers.
   */
  readonly causes?: Readonly<Partial<Record<CauseName, number>>>;
  /** Of the selected site, or of all sites, whatever the period and title. */
  readonly verdict: Verdict;
  /** Bytes of segments that the manifest service downloaded in the period, for all sites. They reduce the saving. */
  readonly fetchedBytes?: number;
}

export interface Selection {
  readonly period: "hour" | "day";
  readonly site?: string;
  /** Only with `site`. In both, `""` selects all that have no row of their own. */
  readonly title?: string;
}

export interface Row {
  /** Untrusted text. Empty: everything that has no row of its own. */
  readonly name: string;
  readonly totals: Totals;
}

export interface Totals {
  /** Pages that are open now. */
  readonly viewers: number;
  /** Pages that began to report in the period. */
  readonly visits: Readonly<Record<VisitGroup, number>>;
  readonly originBytes: OriginBytesByReason;
  readonly originDecodedBytes: number;
  readonly peerBytes: number;
  readonly storeBytes: number;
  readonly uploadedBytes: number;
  readonly wastedBytes: number;
  readonly dials: number;
  readonly dialsOpened: number;
  readonly playedMs: number;
  readonly stalledMs: number;
  readonly stalls: number;
  /** The mean over the time played, bits per second. */
  readonly bitrate?: number;
  readonly startMs?: Percentiles;
  readonly lcpMs?: Percentiles;
}

export interface Percentiles {
  readonly count: number;
  readonly p50: number;
  readonly p75: number;
  readonly p95: number;
}

export interface Step {
  /** Its start, ms since 1970. */
  readonly at: number;
  /** The mean; in the step in progress, the present number. */
  readonly viewers: number;
  /** The most at one time. In a cluster, the sum of each process's peak. */
  readonly peakViewers?: number;
  readonly originDecodedBytes: number;
  readonly peerBytes: number;
  readonly storeBytes: number;
  readonly playedMs: number;
  readonly stalledMs: number;
}

/** Visits with peers, compared with the control group. */
export interface Verdict {
  /** `worse`: a metric is worse with peers. `no-worse`: every metric that has data is `no-worse` or `better`. */
  readonly outcome: "no-control-group" | "too-few" | "unclear" | "no-worse" | "worse";
  /** For example "Saved 81 % (79 to 83 %); stalls and start no worse." */
  readonly sentence: string;
  readonly visits: Readonly<Record<"treatment" | "control", number>>;
  /** The hour in which the first of these visits began, ms since 1970. */
  readonly since?: number;
  /** How many visits each group needs before anything is said. */
  readonly minVisits: number;
  /** 1 − the origin's share of the bytes with peers ÷ its share in the control group. */
  readonly saved?: Interval;
  /** Metrics that are not reported by both groups are left out. */
  readonly metrics: readonly ComparedMetric[];
}

export interface Interval {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

export interface ComparedMetric {
  /** `stalls`: the share of time spent rebuffering. `start` and `lcp`: ms. `bitrate`: bits per second. */
  readonly name: "stalls" | "start" | "bitrate" | "lcp";
  readonly outcome: "too-few" | "unclear" | "no-worse" | "better" | "worse";
  /** The typical value in each group; undefined without a visit. */
  readonly treatment?: number;
  readonly control?: number;
  /** With peers, against control. For `stalls` the difference of the shares; otherwise relative: 0.1 is 10 % higher. */
  readonly change?: Interval;
}

/** The body of `/status.json`. Its format is public. */
export interface StatusBody extends AudienceStatus {
  /** Why the responding process could not load the policy file; it keeps the last valid one. */
  readonly policyError?: string;
  /** The manifest service of the responding process, if it runs one. */
  readonly service?: ServiceStatus;
}

/** The manifest service of one process, for the status page. */
export interface ServiceStatus {
  /** Bytes of segments that it has downloaded for pages since the start, and that those got from peers. */
  readonly fetchedBytes: number;
  readonly savedBytes: number;
  /** Those of the last hour, the most frequent first. */
  readonly problems: readonly ServiceProblem[];
}

export interface ServiceProblem {
  /** The cause and the fix. It quotes URLs, which are untrusted text. */
  readonly message: string;
  readonly count: number;
}
