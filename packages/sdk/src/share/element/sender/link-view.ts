import { html } from "../../../platform/dom.ts";
import { button, setLabel } from "../parts/button.ts";
import { ICON, icon } from "../parts/icon.ts";
import type { ScreenContext } from "../sharing.ts";

const COPIED_FOR_MS = 2500;

export interface LinkViewOptions {
  readonly link: string;
  readonly hasPassword: boolean;
  /** What the link leads to, for the program that it is handed to. */
  readonly title: string;
}

/** The link, and the buttons that copy or share it. */
export class LinkView {
  readonly element: HTMLElement;
  readonly #copy: HTMLButtonElement;
  readonly #field: HTMLInputElement;
  readonly #context: ScreenContext;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(context: ScreenContext, { link, hasPassword, title }: LinkViewOptions) {
    const { text } = context;
    this.#context = context;
    this.#field = html("input", {
      class: "field",
      part: "field",
      id: "link",
      type: "text",
      dir: "ltr",
      readonly: "",
      value: link,
    });
    this.#field.addEventListener("focus", () => this.#field.select());
    this.#copy = button(text("link.copy"), { icon: ICON.copy, kind: "primary" }, () => void this.#copyLink());
    const buttons = html("div", { class: "buttons" }, this.#copy);
    this.element = html(
      "section",
      { class: "card-box link-box", part: "card link", "aria-labelledby": "link-title" },
      html("label", { id: "link-title", for: "link" }, text("link.title")),
      this.#field,
      buttons,
    );
    if ("share" in navigator) {
      const pass = (): void => void navigator.share({ title, url: link }).catch(() => undefined);
      buttons.append(button(text("link.share"), { icon: ICON.send }, pass));
    }
    const note = text(hasPassword ? "link.anyoneWithPassword" : "link.anyone");
    this.element.append(html("p", { class: "hint" }, ...(hasPassword ? [icon(ICON.lock)] : []), note));
  }

  focus(): void {
    this.#copy.focus();
  }

  async #copyLink(): Promise<void> {
    const { text, announcer } = this.#context;
    const copied = await this.#write();
    announcer.report(text(copied ? "link.copiedSpoken" : "link.selectedSpoken"));
    setLabel(this.#copy, text(copied ? "link.copied" : "link.selected"));
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => setLabel(this.#copy, text("link.copy")), COPIED_FOR_MS);
  }

  /**
   * False when the browser does not let the page; the link is then selected for the person to copy. The browsers within
   * chat programs often refuse the one way and know the other.
   */
  async #write(): Promise<boolean> {
    try {
      await navigator.clipboard.writeText(this.#field.value);
      return true;
    } catch {
      this.#field.focus();
      return document.execCommand("copy");
    }
  }
}
