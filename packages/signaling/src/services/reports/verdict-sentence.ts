import type { ComparedMetric, Interval, Verdict } from "../../monitoring/status.ts";

const NAMES: Readonly<Record<ComparedMetric["name"], string>> = {
  stalls: "stalls",
  start: "start",
  bitrate: "bit rate",
  lcp: "LCP",
};
const LIST = new Intl.ListFormat("en-GB");

/** The verdict in words. Harm comes first. */
export function sentenceOf({
  outcome,
  visits,
  minVisits,
  saved,
  metrics,
}: Omit<Verdict, "sentence">): string {
  if (outcome === "no-control-group")
    return "No control group is running. Set controlPercent in the policy to compare visits with and without peers.";
  if (outcome === "too-few")
    return (
      `Too few visits for a verdict: ${visits.treatment} with peers and ${visits.control} without. ` +
      `Each group needs ${minVisits} that have loaded something.`
    );
  const having = (wanted: ComparedMetric["outcome"]) => metrics.filter((metric) => metric.outcome === wanted);
  const named = (wanted: ComparedMetric["outcome"], words: string) =>
    having(wanted).length > 0 && `${LIST.format(having(wanted).map(({ name }) => NAMES[name]))} ${words}`;
  const harm = having("worse").map(harmOf);
  const rest = [
    saved && savingOf(saved),
    named("better", "better"),
    named("no-worse", "no worse"),
    named("unclear", "not clear yet"),
    metrics.every((metric) => metric.outcome === "too-few") && "too few visits have reported their quality",
  ].filter(Boolean);
  const sentences = [harm.length > 0 && `worse with peers: ${LIST.format(harm)}`, rest.join("; ")];
  return sentences.flatMap((text) => (text ? [`${text[0]?.toUpperCase()}${text.slice(1)}.`] : [])).join(" ");
}

function harmOf({ name, change }: ComparedMetric): string {
  const { value, low, high } = change as Interval;
  const [least, most] = value < 0 ? [high, low] : [low, high];
  const range = `(${size(least)} to ${size(most)})`;
  if (name === "stalls") return `stalled time up by ${size(value)} points ${range}`;
  return `${NAMES[name]} ${size(value)} % ${name === "bitrate" ? "lower" : "slower"} ${range}`;
}

/** The interval is rounded outwards. */
function savingOf({ value, low, high }: Interval): string {
  const percent = (share: number, round: (value: number) => number) =>
    String(round(Number((100 * share).toFixed(3)))).replace("-", "−");
  return `saved ${percent(value, Math.round)} % (${percent(low, Math.floor)} to ${percent(high, Math.ceil)} %)`;
}

/** In percent, without its sign. Small values keep two digits, so that none reads as 0. */
function size(share: number): string {
  const percent = Math.abs(100 * share);
  return String(percent < 10 ? Number(percent.toPrecision(2)) : Math.round(percent));
}
