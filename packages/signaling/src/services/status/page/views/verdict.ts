import { h } from "preact";
import type { AudienceStatus, ComparedMetric, Interval, Verdict } from "../../../../monitoring/status.ts";
import { bitrate, count, duration, NONE, signed, stalledTime } from "../format.ts";
import { headlineOf, type Tone } from "../headline.ts";
import { table, type View } from "./parts.ts";

interface MetricWords {
  readonly name: string;
  readonly format: (value: number | undefined) => string;
  readonly unit: string;
}

const METRICS: Readonly<Record<ComparedMetric["name"], MetricWords>> = {
  stalls: { name: "Stalled time", format: stalledTime, unit: "points" },
  start: { name: "Start time", format: duration, unit: "%" },
  bitrate: { name: "Bit rate", format: bitrate, unit: "%" },
  lcp: { name: "LCP", format: duration, unit: "%" },
};

const OUTCOMES: Readonly<Record<ComparedMetric["outcome"], readonly [string, Tone]>> = {
  "too-few": ["Too few visits", "neutral"],
  unclear: ["Not clear yet", "neutral"],
  "no-worse": ["No worse", "good"],
  better: ["Better", "good"],
  worse: ["Worse", "bad"],
};

export function verdictView(status: AudienceStatus): View {
  const { label, tone, sentence, notes } = headlineOf(status);
  return h(
    "section",
    { class: `card verdict ${tone}`, key: "verdict", "aria-label": "Verdict" },
    pill(label, tone),
    h("h2", null, sentence),
    notes.map((note) => h("p", { class: "muted" }, note)),
    status.verdict.metrics.length > 0 && comparisonView(status.verdict),
  );
}

function pill(text: string, tone: Tone): View {
  return h("span", { class: `pill ${tone}` }, text);
}

function comparisonView({ metrics, visits }: Verdict): View {
  const columns = [
    "Metric",
    `With peers (${count(visits.treatment)})`,
    `Control (${count(visits.control)})`,
    "Change and its interval",
    "Result",
  ];
  const rows = metrics.map(({ name, treatment, control, change, outcome }) => {
    const { format, unit, name: head } = METRICS[name];
    const [result, tone] = OUTCOMES[outcome];
    const changed = change ? changeView(change, unit, tone) : NONE;
    return { key: name, head, cells: [format(treatment), format(control), changed, pill(result, tone)] };
  });
  return table("Visits with peers against the control group", columns, rows);
}

/** The interval is drawn around a mark for "no change", each to its own scale. */
function changeView({ value, low, high }: Interval, unit: string, tone: Tone): View {
  const reach = Math.max(-low, high) || 1;
  const at = (change: number) => 50 + (46 * change) / reach;
  return h(
    "span",
    { class: "change" },
    h(
      "span",
      null,
      `${signed(value)}\u00a0${unit} `,
      h("span", { class: "muted" }, `(${signed(low)}\u00a0to\u00a0${signed(high)})`),
    ),
    h(
      "span",
      { class: `interval ${tone}`, "aria-hidden": "true" },
      h("span", { class: "range", style: { left: `${at(low)}%`, right: `${100 - at(high)}%` } }),
      h("span", { class: "point", style: { left: `${at(value)}%` } }),
    ),
  );
}
