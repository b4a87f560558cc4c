import { html, setText } from "../../../platform/dom.ts";
import { ProgressBar } from "../files/progress-bar.ts";
import type { Announcer } from "./announcer.ts";
import type { StateWords } from "./state-words.ts";

/** The headline: the status and its progress. */
export class StateView {
  readonly element: HTMLElement;
  readonly #title = html("h2", { tabindex: "-1" });
  readonly #detail = html("p", { class: "detail" });
  readonly #bar: ProgressBar;
  readonly #announcer: Announcer;

  constructor(announcer: Announcer, barLabel: string, above?: HTMLElement) {
    this.#announcer = announcer;
    this.#bar = new ProgressBar(barLabel);
    this.element = html("div", { class: "state", part: "card status" });
    if (above) this.element.append(above);
    this.element.append(this.#title, this.#detail, this.#bar.element);
  }

  focus(): void {
    this.#title.focus();
  }

  /** `ratio` is 0 to 1; undefined where nothing is to be measured. */
  show({ tone, title, detail, spoken }: StateWords, ratio: number | undefined): void {
    this.element.dataset.tone = tone;
    setText(this.#title, title);
    setText(this.#detail, detail);
    this.#announcer.say(spoken);
    this.#bar.element.hidden = ratio === undefined;
    if (ratio !== undefined) this.#bar.show(ratio);
  }
}
