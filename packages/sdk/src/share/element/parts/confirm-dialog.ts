import { html } from "../../../platform/dom.ts";
import { button } from "./button.ts";

export interface Confirmation {
  readonly title: string;
  readonly text: string;
  /** What is on the button that does it. */
  readonly yes: string;
  readonly no: string;
}

/** Asks before something that cannot be undone; Escape is a no. */
export function confirmAction(parent: HTMLElement, { title, text, yes, no }: Confirmation): Promise<boolean> {
  // A modal dialog inside a hidden element would be invisible, and still block the page.
  if (parent.getClientRects().length === 0) return Promise.resolve(confirm(`${title}\n${text}`));
  return new Promise((resolve) => {
    const dialog = html("dialog", { class: "question", part: "dialog", "aria-labelledby": "question-title" });
    const answer = (value: string) => (): void => dialog.close(value);
    dialog.append(
      html("h2", { id: "question-title" }, title),
      html("p", {}, text),
      html(
        "div",
        { class: "buttons" },
        button(no, { kind: "plain" }, answer("no")),
        button(yes, { kind: "primary" }, answer("yes")),
      ),
    );
    // It is a no too if the page hides or removes the element, so that nobody can answer.
    const observer = new ResizeObserver(() => dialog.getClientRects().length === 0 && dialog.close());
    dialog.addEventListener("close", () => {
      observer.disconnect();
      dialog.remove();
      resolve(dialog.returnValue === "yes");
    });
    parent.append(dialog);
    dialog.showModal();
    observer.observe(dialog);
  });
}
