import { html, setText } from "../../../platform/dom.ts";
import { setLabel } from "../parts/button.ts";
import { serverTroubleOf } from "../parts/trouble-words.ts";
import type { ScreenContext } from "../sharing.ts";

/** Where a receiver types a short code, or pastes a message with a code or a link. */
export function codeForm(context: ScreenContext): HTMLElement {
  const { text, sharing } = context;
  const input = html("input", {
    type: "text",
    id: "code",
    class: "field",
    part: "field",
    dir: "ltr",
    placeholder: "412 amber tiger",
    autocomplete: "off",
    autocapitalize: "off",
    autocorrect: "off",
    spellcheck: "false",
    enterkeyhint: "go",
    "aria-describedby": "code-complaint",
  });
  const complaint = html("p", { class: "complaint", id: "code-complaint", role: "alert" });
  const submit = html(
    "button",
    { type: "submit", class: "button plain", part: "button plain" },
    html("span", {}, text("code.submit")),
  );
  const form = html(
    "form",
    { class: "card-box code-form", part: "card code-form", novalidate: "" },
    html("label", { for: "code" }, text("code.label")),
    html("div", { class: "field-row" }, input, submit),
    complaint,
  );
  const complain = (message: string): void => {
    setText(complaint, message);
    if (message === "") input.removeAttribute("aria-invalid");
    else input.setAttribute("aria-invalid", "true");
  };
  const setBusy = (isBusy: boolean): void => {
    input.readOnly = isBusy;
    setLabel(submit, text(isBusy ? "code.checking" : "code.submit"));
  };
  input.addEventListener("input", () => complain(""));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (input.readOnly) return;
    complain("");
    setBusy(true);
    try {
      const link = await linkFor(input.value, context);
      // Only the token: the sender chose the rest, which may lead to any site.
      context.navigate(sharing.readShareLink(link).token);
    } catch (error) {
      setBusy(false);
      complain(serverTroubleOf(text, error).text);
      input.focus();
    }
  });
  return form;
}

async function linkFor(typed: string, { sharing, settings }: ScreenContext): Promise<string> {
  try {
    sharing.readShareLink(typed);
    return typed;
  } catch (linkError) {
    const resemblesLink = /^\s*https?:\S*\s*$|#E|[\w-]{30}/.test(typed);
    return sharing.redeemCode(typed, await settings()).catch((error: { code?: string }) => {
      throw error.code === "bad-code" && resemblesLink ? linkError : error;
    });
  }
}
