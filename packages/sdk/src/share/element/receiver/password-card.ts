import { html } from "../../../platform/dom.ts";
import { endCard } from "../parts/end-card.ts";
import { ICON } from "../parts/icon.ts";
import { PasswordField } from "../parts/password-field.ts";
import type { Translate } from "../texts.ts";

/** Asks for the password of a link; `complaint` says what was wrong with the last one. */
export function passwordCard(
  text: Translate,
  complaint: string,
  open: (password: string) => void,
): HTMLElement {
  const field = new PasswordField(text);
  const label = html("span", {}, text("password.open"));
  const submit = html("button", { type: "submit", class: "button primary", part: "button primary" }, label);
  const form = html("form", { novalidate: "" }, field.element, submit);
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (field.value !== "") return open(field.value);
    field.complain(text("password.missing"));
    field.focus();
  });
  field.complain(complaint);
  return endCard({ icon: ICON.lock, title: text("password.title"), text: text("password.ask") }, form);
}
