import { html } from "../../../platform/dom.ts";
import type { TextKey } from "../default-texts.ts";
import { shownName } from "../files/file-name.ts";
import { ICON, icon } from "../parts/icon.ts";
import type { Translate } from "../texts.ts";
import { type StagedItem, totalOf } from "./staged-items.ts";

/** More are counted, not listed. */
const LISTED = 1000;

/** What a sender must know before the link is made: which entries will not arrive, and why there can be no link. */
export function leftOutNotes(text: Translate, items: readonly StagedItem[]): HTMLElement[] {
  const names = items.flatMap(({ leftOut }) => leftOut.map(({ name }) => shownName(name))).sort();
  const notes = names.length > 0 ? [nameList(text, names)] : [];
  const hint = hintFor(items);
  if (hint) notes.push(html("p", { class: "hint" }, text(hint)));
  return notes;
}

/** Browsers do not reveal what they skip in a folder, so this is said of every one. */
function hintFor(items: readonly StagedItem[]): TextKey | undefined {
  if (totalOf(items).fileCount === 0) return "choose.noFiles";
  if (items.some(({ isFilesOnly }) => isFilesOnly)) return "choose.filesOnly";
  return items.some(({ kind }) => kind === "folder") ? "choose.noLinks" : undefined;
}

function nameList(text: Translate, names: readonly string[]): HTMLElement {
  const title = text("choose.leftOut", { count: names.length });
  const rows = names.slice(0, LISTED).map((name) => html("li", {}, html("bdi", {}, name)));
  if (names.length > LISTED) rows.push(html("li", {}, text("common.more", { count: names.length - LISTED })));
  // The list scrolls, also by keyboard.
  const list = html("ul", { tabindex: "0", "aria-label": title }, ...rows);
  return html(
    "div",
    { class: "left-out" },
    icon(ICON.alert),
    html("div", {}, html("strong", {}, title), list),
  );
}
