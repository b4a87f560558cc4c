import { html, setText } from "../../../platform/dom.ts";
import type { Translate } from "../texts.ts";
import { button } from "./button.ts";

/** A password with its label, its complaint, and a way to see what was typed. */
export class PasswordField {
  readonly element: HTMLElement;
  readonly #input = html("input", {
    type: "password",
    id: "password",
    class: "field",
    part: "field",
    autocomplete: "off",
    autocapitalize: "off",
    spellcheck: "false",
    "aria-describedby": "password-complaint",
  });
  readonly #complaint = html("p", { class: "complaint", id: "password-complaint" });
  readonly #look: HTMLButtonElement;

  constructor(text: Translate) {
    this.#look = button(text("password.show"), { name: text("password.showLabel") }, () => this.#toggle());
    this.#look.setAttribute("aria-pressed", "false");
    this.#input.addEventListener("input", () => this.complain(""));
    this.element = html(
      "div",
      { class: "password" },
      html("label", { for: "password" }, text("password.label")),
      html("div", { class: "field-row" }, this.#input, this.#look),
      this.#complaint,
    );
  }

  get value(): string {
    return this.#input.value;
  }

  set value(value: string) {
    this.#input.value = value;
  }

  /** For a field outside a form. */
  onEnter(submit: () => void): void {
    this.#input.addEventListener("keydown", ({ key, isComposing }) => {
      if (key === "Enter" && !isComposing) submit();
    });
  }

  focus(): void {
    this.#input.focus();
    this.#input.select();
  }

  /** Says what is wrong with it; an empty text takes that back. */
  complain(message: string): void {
    setText(this.#complaint, message);
    if (message === "") this.#input.removeAttribute("aria-invalid");
    else this.#input.setAttribute("aria-invalid", "true");
  }

  #toggle(): void {
    const isShown = this.#input.type === "text";
    this.#input.type = isShown ? "password" : "text";
    this.#look.setAttribute("aria-pressed", String(!isShown));
  }
}
