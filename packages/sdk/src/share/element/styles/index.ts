import { html } from "../../../platform/dom.ts";
import { CARDS } from "./cards.ts";
import { CHOOSING } from "./choosing.ts";
import { CODES } from "./codes.ts";
import { CONTROLS } from "./controls.ts";
import { FILES } from "./files.ts";
import { NARROW } from "./narrow.ts";
import { PICTURES } from "./pictures.ts";
import { THEME } from "./theme.ts";
import { TRANSFER } from "./transfer.ts";

/** Adds the styles as a constructed sheet, which every CSP allows. Safari before 16.4 has none, and gets a style element. */
export function addStyles(root: ShadowRoot): void {
  const css = [THEME, CARDS, CONTROLS, PICTURES, CHOOSING, TRANSFER, CODES, FILES, NARROW].join("");
  if (!root.adoptedStyleSheets) return root.append(html("style", {}, css));
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(css);
  root.adoptedStyleSheets = [sheet];
}
