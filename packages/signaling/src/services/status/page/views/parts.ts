import { type ComponentChild, type ComponentChildren, h } from "preact";
import type { Selection } from "../../../../monitoring/status.ts";
import { queryFor } from "../../selection.ts";
import { NONE } from "../format.ts";
import type { Actions } from "../state.ts";

export type View = ComponentChild;

export function card(id: string, heading: string, ...children: ComponentChildren[]): View {
  return h(
    "section",
    { class: `card ${id}`, key: id, "aria-labelledby": id },
    h("h2", { id }, heading),
    ...children,
  );
}

/** A name from a report. Isolated, so that its direction marks cannot reorder the text around it. */
export function nameView(name: string, ifEmpty: string): View {
  return name === "" ? h("i", null, ifEmpty) : h("bdi", { class: "name" }, name);
}

export const OTHER_SITES = "Other sites";
export const OTHER_TITLES = "Other titles and pages";

/** A real link, so that it can be copied or opened in a new tab. */
export function selectionLink(
  { to, actions, isCurrent = false }: { to: Selection; actions: Actions; isCurrent?: boolean },
  text: ComponentChildren,
): View {
  const onClick = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    actions.select(to);
  };
  return h("a", { href: `?${queryFor(to)}`, onClick, "aria-current": isCurrent ? "true" : undefined }, text);
}

export interface TableRow {
  readonly key: string;
  readonly head: ComponentChildren;
  readonly cells: readonly ComponentChildren[];
}

/** A column with nothing but `NONE` is left out. On a phone each row becomes a block, whose cells show their column's name. */
export function table(label: string, columns: readonly string[], rows: readonly TableRow[]): View {
  const isShown = columns.map((_, at) => at === 0 || rows.some(({ cells }) => cells[at - 1] !== NONE));
  const cellView = (cell: ComponentChildren, column: number) =>
    isShown[column] && h("td", { "data-column": columns[column] }, cell !== NONE && cell);
  const rowView = ({ key, head, cells }: TableRow) =>
    h(
      "tr",
      { key },
      h("th", { scope: "row" }, head),
      cells.map((cell, at) => cellView(cell, at + 1)),
    );
  const heads = columns.map(
    (column, at) => isShown[at] && h("th", { scope: "col", "data-column": column }, column),
  );
  return h(
    "table",
    { "aria-label": label },
    h("thead", null, h("tr", null, heads)),
    h("tbody", null, rows.map(rowView)),
  );
}

/** A bar beside a number that says the same. */
export function bar(share: number | undefined, source: "peers" | "origin"): View {
  const style = { width: `${100 * (share ?? 0)}%` };
  return h("span", { class: `bar ${source}`, "aria-hidden": "true" }, h("span", { style }));
}

export function stat(name: string, value: string, detail: string | false): View {
  return h(
    "div",
    { class: "stat" },
    h("dt", null, name),
    h("dd", { class: "value" }, value),
    detail && h("dd", { class: "detail" }, detail),
  );
}
