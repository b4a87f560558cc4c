import { html } from "../../../platform/dom.ts";
import { iconButton } from "./button.ts";
import { buttonRow, endCard } from "./end-card.ts";
import { ICON, icon } from "./icon.ts";

/** An error in a user's words. */
export interface Trouble {
  readonly code: string;
  readonly title: string;
  readonly text: string;
}

const MAX_BOXES = 4;

/** Non-fatal errors, each in a box that can be dismissed. */
export class TroubleList {
  readonly element = html("div", { class: "troubles", role: "alert" });
  readonly #boxes = new Map<string, HTMLElement>();
  readonly #dismissLabel: () => string;

  constructor(dismissLabel: () => string) {
    this.#dismissLabel = dismissLabel;
  }

  /** Shows it, unless it is there already. */
  show({ code, title, text }: Trouble): void {
    const key = `${code}: ${text}`;
    if (this.#boxes.has(key)) return;
    const box = html(
      "div",
      { class: "trouble", part: "message", "data-code": code },
      icon(ICON.alert),
      html("div", {}, html("strong", {}, title), html("p", {}, text)),
      iconButton(this.#dismissLabel(), ICON.cross, () => this.#remove(key)),
    );
    this.#boxes.set(key, box);
    this.element.append(box);
    const [oldest] = this.#boxes.keys();
    if (this.#boxes.size > MAX_BOXES && oldest !== undefined) this.#remove(oldest);
  }

  hide({ code, text }: Trouble): void {
    this.#remove(`${code}: ${text}`);
  }

  #remove(key: string): void {
    this.#boxes.get(key)?.remove();
    this.#boxes.delete(key);
  }
}

/** A fatal error. */
export function troubleCard({ code, title, text }: Trouble, ...buttons: readonly HTMLElement[]): HTMLElement {
  const card = endCard({ icon: ICON.alert, title, text }, buttonRow(...buttons));
  card.setAttribute("role", "alert");
  card.dataset.code = code;
  return card;
}
