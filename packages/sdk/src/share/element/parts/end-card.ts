import { html } from "../../../platform/dom.ts";
import { icon } from "./icon.ts";

export interface EndWords {
  /** An SVG path. */
  readonly icon: string;
  readonly title: string;
  readonly text: string;
}

/** A card that replaces everything else: a failure, a question or an end. */
export function endCard({ icon: path, title, text }: EndWords, ...content: readonly Node[]): HTMLElement {
  return html(
    "section",
    { class: "card-box end", part: "card" },
    html("span", { class: "badge" }, icon(path)),
    html("h2", { tabindex: "-1" }, title),
    html("p", {}, text),
    ...content,
  );
}

export function buttonRow(...buttons: readonly Node[]): HTMLElement {
  return html("div", { class: "buttons" }, ...buttons);
}
