import { adviceForAudience, CAUSES, type CauseName, rankCauses } from "@rivulet/sdk/protocol";
import { h } from "preact";
import type { AudienceStatus } from "../../../../monitoring/status.ts";
import { count, counted } from "../format.ts";
import { isSharing } from "../ratios.ts";
import { card, type View } from "./parts.ts";

/** What the consoles of the open pages say. */
export function causesView(status: AudienceStatus): View {
  const { causes = {}, totals } = status;
  const viewersOf = (cause: string) => causes[cause as CauseName] ?? 0;
  // A browser without WebRTC is no mistake, and the totals count it. A second tab is one only in a test.
  const isMistake = (cause: CauseName) =>
    cause !== "no-webrtc" && !(cause === "own-tabs" && isSharing(status));
  const found = CAUSES.filter((cause) => isMistake(cause) && viewersOf(cause) > 0).map(adviceForAudience);
  const rows = rankCauses({ found })
    .sort((a, b) => viewersOf(b.cause) - viewersOf(a.cause))
    .map(({ cause, why, fix }) =>
      h(
        "li",
        { key: cause },
        h("strong", null, why),
        h("span", { class: "muted" }, `${count(viewersOf(cause))} of ${counted(totals.viewers, "viewer")}`),
        h("p", null, withCode(fix)),
      ),
    );
  return rows.length > 0 && card("causes", "Why viewers save nothing now", h("ul", null, rows));
}

/** Advice has commands between backticks. */
export function withCode(text: string): View[] {
  return text.split("`").map((part, at) => (at % 2 ? h("code", null, part) : part));
}
