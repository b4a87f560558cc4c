import { html, setText } from "../../panel/element.ts";
import type { Announcer } from "../parts/announcer.ts";
import { button } from "../parts/button.ts";
import { icon } from "../parts/icon.ts";
import { qrCode } from "./qr-code.ts";

const COPIED_FOR_MS = 2500;

export interface LinkViewOptions {
  readonly link: string;
  readonly hasPassword: boolean;
  /** What the link leads to, for the program that it is handed to. */
  readonly title: string;
  readonly announcer: Announcer;
  /** Where a short code for it is shown. */
  readonly code: HTMLElement;
}

/** The link, and every way to hand it over. */
export class LinkView {
  readonly element: HTMLElement;
  readonly #copy: HTMLButtonElement;
  readonly #copyText: Element;
  readonly #field: HTMLInputElement;
  readonly #announcer: Announcer;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor({ link, hasPassword, title, announcer, code }: LinkViewOptions) {
    this.#announcer = announcer;
    this.#field = html("input", { class: "field", id: "link", type: "text", readonly: "", value: link });
    this.#field.addEventListener("focus", () => this.#field.select());
    this.#copy = button("Copy link", { icon: "copy", kind: "primary" }, () => void this.#copyLink());
    this.#copyText = this.#copy.lastElementChild as Element;
    const buttons = html("div", { class: "buttons" }, this.#copy);
    this.element = html(
      "section",
      { class: "card-box link-box", "aria-labelledby": "link-title" },
      html("h2", { id: "link-title" }, html("label", { for: "link" }, "Share link")),
      this.#field,
      buttons,
    );
    if ("share" in navigator) {
      const pass = (): void => void navigator.share({ title, url: link }).catch(() => undefined);
      buttons.append(button("Share…", { icon: "send" }, pass));
    }
    const note = hasPassword
      ? "Anyone with the link and the password can receive the files."
      : "Anyone with the link can receive the files.";
    this.element.append(
      html("p", { class: "hint" }, ...(hasPassword ? [icon("lock")] : []), note),
      code,
      html(
        "figure",
        {},
        qrCode(link, "The link as a QR code"),
        html("figcaption", { class: "hint" }, "Scan it with a phone."),
      ),
    );
  }

  focus(): void {
    this.#copy.focus();
  }

  async #copyLink(): Promise<void> {
    const copied = await this.#write();
    const text = copied ? "Copied" : "Press Ctrl+C";
    this.#announcer.report(copied ? "Link copied." : "The link is selected: press Ctrl+C.");
    setText(this.#copyText, text);
    this.#copy.classList.toggle("did", copied);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      setText(this.#copyText, "Copy link");
      this.#copy.classList.remove("did");
    }, COPIED_FOR_MS);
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
