import { REASON_TEXTS, rankCauses, rankReasons } from "@rivulet/sdk/protocol";
import { h } from "preact";
import type { Totals } from "../../../../monitoring/status.ts";
import { bytes, percent } from "../format.ts";
import { sum } from "../ratios.ts";
import { withCode } from "./causes.ts";
import { bar, card, type View } from "./parts.ts";

const HEADING = "Why bytes came from the origin";

export function reasonsView({ originBytes, playedMs }: Totals): View {
  const ranked = rankReasons(originBytes);
  const [largest] = rankCauses({ originBytes, content: playedMs > 0 ? "video" : "files" });
  if (!largest || !ranked[0]) return null;
  const { why, fix } = largest;
  const { label } = REASON_TEXTS[ranked[0][0]];
  const all = sum(originBytes);
  const rows = ranked.map(([reason, value]) =>
    h(
      "li",
      { key: reason, title: REASON_TEXTS[reason].why },
      h("span", null, REASON_TEXTS[reason].label),
      bar(value / all, "origin"),
      h("span", null, bytes(value)),
      h("span", { class: "muted" }, percent(value / all)),
    ),
  );
  return card(
    "reasons",
    HEADING,
    h(
      "p",
      { class: "largest" },
      h("strong", null, `${label}. `),
      why,
      " ",
      h("span", { class: "muted" }, withCode(fix)),
    ),
    h("ul", null, rows),
  );
}
