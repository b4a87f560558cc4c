import { html } from "../../panel/element.ts";

const STEPS = [
  ["Choose", "Files, or whole folders of any size."],
  ["Send the link", "By chat, by mail, as a QR code, or read out a short code."],
  ["Keep the page open", "Until everyone has the files. Receivers share them, too."],
] as const;

/** What the page is for, beside the drop zone. */
export function intro(): HTMLElement {
  return html(
    "div",
    { class: "intro" },
    html("h1", {}, "Send files straight to another browser"),
    html(
      "p",
      { class: "lede" },
      "No upload, no account. The files go from your browser to theirs, end-to-end encrypted and verified on arrival.",
    ),
    html(
      "ol",
      { class: "intro-steps" },
      ...STEPS.map(([title, text]) => html("li", {}, html("strong", {}, title), html("span", {}, text))),
    ),
  );
}
