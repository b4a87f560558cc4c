import { html } from "../../../platform/dom.ts";
import { withoutToken } from "../../transfer/link-url.ts";
import type { ScreenContext } from "../sharing.ts";

/** A link to this page without its token, where the element sends. */
export function sendOwnLink({ text, navigate }: ScreenContext, kind: "plain" | "quiet"): HTMLElement {
  const attributes = { class: `button ${kind}`, part: `button ${kind}`, href: withoutToken(location.href) };
  const link = html("a", attributes, text("send.own"));
  link.addEventListener("click", (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    // Loading the page again would close its dialog, and lose its state.
    event.preventDefault();
    navigate(undefined);
  });
  return link;
}
