import { Fragment, h } from "preact";
import type { AudienceStatus } from "../../../../monitoring/status.ts";
import { bytes, clockTime, count, NONE, percent, stalledTime, unlessZero } from "../format.ts";
import { deliveredBytes, offload, stalledShare } from "../ratios.ts";
import { Chart } from "./chart.ts";
import { card, table, type View } from "./parts.ts";

export function historyView({ series, now }: AudienceStatus): View {
  const common = { times: series.map(({ at }) => at), now };
  const rows = series.map((step) => ({
    key: String(step.at),
    head: clockTime(step.at),
    cells: [
      unlessZero(step.peakViewers ?? step.viewers, count),
      percent(offload(step)),
      unlessZero(deliveredBytes(step), bytes),
      stalledTime(stalledShare(step)),
    ],
  }));
  const offloads = series.map((step) => offload(step) ?? null);
  const viewers = series.map((step) => step.peakViewers ?? step.viewers);
  return h(
    Fragment,
    { key: "history" },
    offloads.some((share) => share !== null) &&
      card(
        "offload",
        "Offload",
        h(Chart, {
          ...common,
          name: "Offload",
          values: offloads,
          format: percent,
          colour: "--peers",
          max: 1,
        }),
      ),
    card(
      "viewers",
      "Viewers",
      h(Chart, { ...common, name: "Viewers", values: viewers, format: count, colour: "--viewers" }),
    ),
    h(
      "details",
      { class: "steps" },
      h("summary", null, "Chart data as a table"),
      table(
        "Chart data, newest first",
        ["Time", "Peak viewers", "Offload", "Delivered", "Stalled time"],
        rows.filter(({ cells }) => cells.some((cell) => cell !== NONE)).reverse(),
      ),
    ),
  );
}
