import { html, setText } from "../../panel/element.ts";
import { troubleOf } from "../parts/trouble-words.ts";
import { loadSettings } from "../settings.ts";
import type { Sharing } from "../sharing.ts";

/** Where a receiver types a short code, or pastes a message with a code or a link. */
export function codeForm(sharing: Sharing): HTMLElement {
  const input = html("input", {
    type: "text",
    id: "code",
    class: "field",
    placeholder: "412 amber tiger",
    autocomplete: "off",
    autocapitalize: "off",
    autocorrect: "off",
    spellcheck: "false",
    enterkeyhint: "go",
    "aria-describedby": "code-complaint",
  });
  const complaint = html("p", { class: "complaint", id: "code-complaint", role: "alert" });
  const action = html("span", {}, "Receive");
  const form = html(
    "form",
    { class: "card-box code-form", novalidate: "" },
    html("label", { for: "code" }, "Receive with a code"),
    html(
      "div",
      { class: "field-row" },
      input,
      html("button", { type: "submit", class: "button plain" }, action),
    ),
    complaint,
  );
  const complain = (text: string): void => {
    setText(complaint, text);
    if (text === "") input.removeAttribute("aria-invalid");
    else input.setAttribute("aria-invalid", "true");
  };
  const setBusy = (isBusy: boolean): void => {
    input.readOnly = isBusy;
    setText(action, isBusy ? "Checking…" : "Receive");
  };
  input.addEventListener("input", () => complain(""));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (input.readOnly) return;
    complain("");
    setBusy(true);
    try {
      const link = await linkFor(input.value, sharing);
      // Only the token: the sender chose the rest, which may lead to any site.
      location.hash = sharing.readShareLink(link).token;
    } catch (error) {
      setBusy(false);
      complain(troubleOf(error).text);
      input.focus();
    }
  });
  return form;
}

async function linkFor(text: string, sharing: Sharing): Promise<string> {
  try {
    sharing.readShareLink(text);
    return text;
  } catch (linkError) {
    const resemblesLink = /^\s*https?:\S*\s*$|#E|[\w-]{30}/.test(text);
    return sharing.redeemCode(text, await loadSettings()).catch((error: { code?: string }) => {
      throw error.code === "bad-code" && resemblesLink ? linkError : error;
    });
  }
}
