import { REASON_TEXTS, rankCauses, rankReasons } from "@rivulet/sdk/protocol";
import { h } from "preact";
import type { AudienceStatus } from "../../../../monitoring/status.ts";
import { bytes, percent } from "../format.ts";
import { isSharing, sum } from "../ratios.ts";
import { withCode } from "./causes.ts";
import { bar, card, type View } from "./parts.ts";

const HEADING = "Why bytes came from the origin";
const ALONE_IN_AN_AUDIENCE =
  "The first visitor always loads from the origin. This share falls as more load the same content at the same time.";

export function reasonsView(status: AudienceStatus): View {
  const { originBytes, playedMs } = status.totals;
  const ranked = rankReasons(originBytes);
  const [largest] = rankCauses({ originBytes, content: playedMs > 0 ? "video" : "files" });
  if (!largest || !ranked[0]) return null;
  const { cause, why } = largest;
  const fix = cause === "alone" && isSharing(status) ? ALONE_IN_AN_AUDIENCE : largest.fix;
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
