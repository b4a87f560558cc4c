import { pageElement } from "../page-element.ts";
import { html, setText } from "../panel/element.ts";
import type { Fact } from "./facts.ts";
import type { Direction } from "./restrictions.ts";
import { HEADLINES, type Verdict } from "./verdict.ts";

/** Replaces the message for browsers that cannot run this script. */
export function showTest(): void {
  pageElement("#no-script").remove();
  pageElement("#results").removeAttribute("hidden");
}

export function showVerdict(direction: Direction, { answer, reason, advice = "" }: Verdict): void {
  pageElement(`#${direction}`).setAttribute("data-answer", answer);
  setText(pageElement(`#${direction} strong`), HEADLINES[answer]);
  setText(pageElement(`#${direction} .reason`), reason);
  setText(pageElement(`#${direction} .advice`), advice);
}

export function showFacts(facts: readonly Fact[]): void {
  const rows = facts.map(({ name, value, note }) =>
    html("div", {}, html("dt", {}, name), html("dd", {}, html("b", {}, value), html("span", {}, note))),
  );
  pageElement("#facts").append(...rows);
}
