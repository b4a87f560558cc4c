import { html, setText } from "../../../platform/dom.ts";
import { icon } from "./icon.ts";

export interface ButtonLook {
  /** An SVG path. */
  readonly icon?: string;
  readonly kind?: "primary" | "plain" | "quiet";
  /** Its accessible name, where the label is ambiguous: one "Download" among many. */
  readonly name?: string;
}

export function button(label: string, look: ButtonLook, onPress: () => void): HTMLButtonElement {
  const names = `button ${look.kind ?? "plain"}`;
  const element = html("button", { type: "button", class: names, part: names });
  if (look.icon) element.append(icon(look.icon));
  element.append(html("span", {}, label));
  if (look.name !== undefined) element.setAttribute("aria-label", look.name);
  element.addEventListener("click", onPress);
  return element;
}

export function setLabel(element: HTMLButtonElement, label: string): void {
  setText(element.lastElementChild as Element, label);
}

/** A button with only an icon. `name` is its accessible name and its tooltip. */
export function iconButton(
  name: string,
  shown: string | SVGSVGElement,
  onPress: () => void,
): HTMLButtonElement {
  const element = html("button", {
    type: "button",
    class: "button icon-only",
    part: "button quiet",
    "aria-label": name,
    title: name,
  });
  element.append(typeof shown === "string" ? icon(shown) : shown);
  element.addEventListener("click", onPress);
  return element;
}
