import { type ComponentChildren, toChildArray } from "preact";

/** The text of a view of the status page. */
export function textOf(view: ComponentChildren): string {
  return toChildArray(view)
    .map((child) => (typeof child === "object" ? textOf(child.props.children) : child))
    .join("");
}
