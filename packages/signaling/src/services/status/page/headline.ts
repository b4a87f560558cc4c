import type { SitePolicy } from "@rivulet/sdk/protocol";
import type { AudienceStatus, Totals, Verdict } from "../../../monitoring/status.ts";
import { bytes, percent } from "./format.ts";
import { deliveredBytes, dryRunBound, offload, sum } from "./ratios.ts";

export type Tone = "good" | "bad" | "neutral";

/** What the page says first. */
export interface Headline {
  readonly label: string;
  readonly tone: Tone;
  readonly sentence: string;
  readonly notes: readonly string[];
}

const VERDICTS: Partial<Record<Verdict["outcome"], Pick<Headline, "label" | "tone">>> = {
  "no-worse": { label: "No worse with peers", tone: "good" },
  worse: { label: "Worse with peers", tone: "bad" },
  unclear: { label: "Not clear yet", tone: "neutral" },
};

const DATE = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium", timeStyle: "short" });
const NOTHING = "Nothing has passed through Rivulet yet.";

export function headlineOf(status: AudienceStatus): Headline {
  const { verdict, totals, sites, selection } = status;
  const shown = sites.filter(({ name }) => selection.site === undefined || name === selection.site);
  const areAll = (mode: SitePolicy["mode"]) =>
    shown.length > 0 && shown.every(({ policy }) => policy.mode === mode);
  const judged = VERDICTS[verdict.outcome];
  if (!judged && areAll("dry-run")) return dryRunHeadline(totals);
  const dryRun = dryRunBound(totals)
    ? [`In dry runs, peers could have delivered at most another ${boundOf(totals)}.`]
    : [];
  const net = netSaving(status);
  if (judged) {
    const notes = [
      ...net,
      ...(verdict.since === undefined
        ? []
        : [`The verdict covers all visits since ${DATE.format(verdict.since)}.`]),
      ...(areAll("off") || areAll("dry-run") ? ["The policy has since turned peers off."] : []),
      ...(selection.title === undefined ? [] : ["The verdict covers all titles of this site."]),
      ...(verdict.saved
        ? ["Its saving compares the two groups' own downloads. The offload below counts all visits."]
        : []),
    ];
    return { ...judged, sentence: verdict.sentence, notes: [...notes, ...dryRun] };
  }
  const share = offload(totals);
  const sentence =
    share === undefined ? NOTHING : `Peers delivered ${percent(share)} of ${bytes(deliveredBytes(totals))}.`;
  if (areAll("off")) return { label: "Peers are off", tone: "neutral", sentence, notes: [...net, ...dryRun] };
  const label = verdict.outcome === "too-few" ? "Collecting visits" : "Not compared";
  return { label, tone: "neutral", sentence, notes: [...net, verdict.sentence, ...dryRun] };
}

/** The service's downloads belong to no site, so they are set against the whole audience. */
function netSaving({ fetchedBytes, sites, selection }: AudienceStatus): string[] {
  if (!fetchedBytes) return [];
  const net = sites.reduce((all, { totals }) => all + totals.peerBytes, 0) - fetchedBytes;
  const delivered = sites.reduce((all, { totals }) => all + deliveredBytes(totals), 0);
  const result = net > 0 ? `saving: ${percent(net / delivered)} (${bytes(net)})` : `cost: ${bytes(-net)}`;
  return [
    `Net ${result} for all sites in the last ${selection.period}, ` +
      `after the ${bytes(fetchedBytes)} that the manifest service downloaded.`,
  ];
}

function dryRunHeadline(totals: Totals): Headline {
  const { visits, originBytes, peerBytes } = totals;
  // Devices that cannot use peers are `off` during a dry run too, but for a reason of their own.
  const earlier = visits.peers + visits.treatment + visits.control + originBytes["site-policy"];
  const isMixed = peerBytes + earlier > 0;
  return {
    label: "Dry run",
    tone: "neutral",
    sentence:
      dryRunBound(totals) === undefined ? NOTHING : `Peers could have delivered at most ${boundOf(totals)}.`,
    notes: [
      ...(isMixed ? ["This is too low for now: the period includes visits from before the dry run."] : []),
      'Pages announce and connect to nobody. Set "mode": "on" in the policy file to use peers.',
    ],
  };
}

function boundOf(totals: Totals): string {
  return `${percent(dryRunBound(totals))} of ${bytes(sum(totals.originBytes) + totals.peerBytes)}`;
}
