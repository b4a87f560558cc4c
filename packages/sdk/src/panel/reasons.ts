import { pageNotes } from "../client/page-notes.ts";
import { html } from "../platform/dom.ts";
import { rankCauses } from "../protocol/advice/rank.ts";
import { rankReasons } from "../protocol/signaling/reason-texts.ts";
import type { FallbackReason } from "../protocol/signaling/report.ts";
import type { PanelContext, Part, Snapshot } from "./context.ts";
import { section, setText, swatch } from "./frame.ts";
import { statsTable } from "./table.ts";

/** Below this offload ratio the explanation is shown as a warning. */
const LOW_OFFLOAD = 0.5;

type Explanation = { readonly cause: string; readonly why?: string; readonly fix?: string };

/** Why bytes came from the origin: the first cause with its fix, and the bytes of each reason. */
export function reasonsPart({ words, bytes, percent }: PanelContext): Part {
  const why = html("b");
  const advice = html("span");
  const note = html("div", { class: "why" }, why, " ", advice);
  const table = statsTable<{ reason: FallbackReason; count: number; share: number }>({
    label: words.reasons,
    columns: [words.reason, words.origin, words.share],
    keyOf: ({ reason }) => reason,
    row: ({ reason }) => {
      const filled = swatch("origin");
      return {
        name: [words[`label:${reason}`], html("div", { class: "bar" }, filled)],
        title: words[`why:${reason}`],
        cells: ({ count, share }) => {
          filled.style.width = `${share * 100}%`;
          return [
            [count, bytes(count)],
            [null, percent(share)],
          ];
        },
      };
    },
  });
  const element = section(words.reasons, html("span"), note, table.element);
  return {
    element,
    update(now) {
      const { originReasons, originBytes, offloadRatio } = now.stats;
      const explanation = explain(now);
      element.hidden = !explanation;
      if (!explanation) return;
      // Only the reasons have translations.
      const word = (kind: string) =>
        (words as Partial<Record<string, string>>)[`${kind}:${explanation.cause}`];
      const forFiles = (now.isPatient ? word("patientFiles") : undefined) ?? word("files");
      setText(why, word("why") ?? explanation.why ?? "");
      setText(
        advice,
        (pageNotes().segment ? word("video") : forFiles) ?? word("advice") ?? explanation.fix ?? "",
      );
      note.classList.toggle("low", offloadRatio < LOW_OFFLOAD);
      table.update(
        rankReasons(originReasons).map(([reason, count]) => ({ reason, count, share: count / originBytes })),
      );
    },
  };
}

/** Undefined where there is nothing to explain. */
function explain({ state, stats, sharing, found }: Snapshot): Explanation | undefined {
  const [first] = rankCauses({ found, originBytes: stats.originReasons });
  if (found.length > 0) return first;
  if (state === "origin-only") return { cause: state };
  // Under a policy that came later, the advice for the earlier bytes would not help.
  if (stats.group === "off")
    return { cause: sharing?.because.includes("site-group") ? "site-group" : "site-policy" };
  if (stats.group === "control") return { cause: "control-group" };
  if (first || state !== "running" || stats.originBytes + stats.peerBytes > 0) return first;
  return { cause: stats.storeBytes > 0 ? "cached" : "nothing" };
}
