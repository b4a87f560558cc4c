import { formatBytes } from "../../../base/bytes.ts";
import { html, setChildren, setText } from "../../../platform/dom.ts";
import { shownName } from "../files/file-name.ts";
import { nameElement } from "../files/name-element.ts";
import { formatFiles } from "../format.ts";
import { button, iconButton, setLabel } from "../parts/button.ts";
import { ICON, icon } from "../parts/icon.ts";
import { PasswordField } from "../parts/password-field.ts";
import { streamsPicture } from "../parts/streams-picture.ts";
import type { Translate } from "../texts.ts";
import { leftOutNotes } from "./left-out-view.ts";
import { type StagedItem, totalOf } from "./staged-items.ts";

/** More are counted, not listed. */
const LISTED = 100;

export interface StagingActions {
  readonly addFiles: () => void;
  readonly addFolder: () => void;
  readonly remove: (item: StagedItem) => void;
  readonly send: (password: string | undefined) => void;
}

/** The card where files are chosen, and looked over before the link is made. */
export class StagingView {
  readonly element: HTMLElement;
  readonly #text: Translate;
  readonly #actions: StagingActions;
  readonly #list = html("ul", { class: "staged" });
  readonly #total = html("p", { class: "total" });
  readonly #notes = html("div", { class: "notes", role: "status" });
  readonly #send: HTMLButtonElement;
  readonly #wantsPassword = html("input", { type: "checkbox", id: "wants-password" });
  readonly #password: PasswordField;
  readonly #reading: HTMLElement;
  readonly #empty: HTMLElement;
  readonly #full: HTMLElement;
  #isBusy = false;

  constructor(text: Translate, actions: StagingActions) {
    this.element = html("section", {
      class: "card-box staging",
      part: "card chooser",
      "aria-label": text("choose.label"),
    });
    this.#text = text;
    this.#password = new PasswordField(text);
    this.#reading = html("p", { class: "hint reading", role: "status", hidden: "" }, text("choose.scanning"));
    this.#actions = actions;
    const { addFiles, addFolder } = actions;
    this.#send = button(text("choose.submit"), { kind: "primary" }, () => this.#pressSend());
    this.#empty = html(
      "div",
      { class: "empty", part: "drop-zone" },
      streamsPicture(false),
      html(
        "h2",
        {},
        html("span", { class: "for-mouse" }, text("choose.drop")),
        html("span", { class: "for-touch" }, text("choose.touch")),
      ),
      html(
        "div",
        { class: "buttons" },
        button(text("choose.files"), { icon: ICON.file, kind: "primary" }, addFiles),
        button(text("choose.folder"), { icon: ICON.folder }, addFolder),
      ),
      html("p", { class: "hint for-mouse" }, text("choose.paste")),
    );
    const add = html(
      "div",
      { class: "buttons" },
      button(text("choose.addFiles"), { icon: ICON.plus }, addFiles),
      button(text("choose.addFolder"), { icon: ICON.plus }, addFolder),
    );
    this.#wantsPassword.addEventListener("change", () => this.#showPassword(true));
    this.#password.onEnter(() => this.#send.click());
    this.#full = html(
      "div",
      { class: "full" },
      this.#list,
      this.#total,
      this.#notes,
      add,
      this.#options(),
      this.#send,
    );
    this.#showPassword(false);
  }

  /** Undefined if none is required. */
  get password(): string | undefined {
    return this.#wantsPassword.checked ? this.#password.value : undefined;
  }

  set password(password: string | undefined) {
    this.#wantsPassword.checked = password !== undefined;
    this.#password.value = password ?? "";
    this.#showPassword(false);
  }

  show(items: readonly StagedItem[]): void {
    const wasEmpty = !this.#full.isConnected;
    const isEmpty = items.length === 0;
    setChildren(this.element, isEmpty ? this.#empty : this.#full, this.#reading);
    if (isEmpty) return;
    setChildren(this.#list, ...items.slice(0, LISTED).map((item) => this.#item(item)));
    const unlisted = items.length - LISTED;
    if (unlisted > 0)
      this.#list.append(html("li", { class: "more" }, this.#text("common.more", { count: unlisted })));
    const { fileCount, sizeBytes } = totalOf(items);
    setText(this.#total, formatFiles(this.#text, fileCount, sizeBytes));
    setChildren(this.#notes, ...leftOutNotes(this.#text, items));
    this.#send.disabled = fileCount === 0 || this.#isBusy;
    // What comes next is one key away.
    if (wasEmpty) this.#send.focus({ preventScroll: true });
  }

  /** The first thing to press, for who has just emptied the list. */
  focusFirst(): void {
    this.element.querySelector<HTMLElement>("button")?.focus();
  }

  /** A large folder takes a while to be looked through. */
  setReading(isReading: boolean): void {
    this.#reading.hidden = !isReading;
  }

  setBusy(isBusy: boolean): void {
    this.#isBusy = isBusy;
    this.#send.disabled = isBusy;
    // The link will have the files as they are now.
    for (const remove of this.#list.querySelectorAll("button")) remove.disabled = isBusy;
    setLabel(this.#send, this.#text(isBusy ? "choose.submitting" : "choose.submit"));
  }

  #options(): HTMLElement {
    const label = html("label", { class: "check", for: "wants-password" });
    label.append(this.#wantsPassword, html("span", {}, this.#text("password.require")));
    this.#password.element.append(html("p", { class: "hint" }, this.#text("password.hint")));
    return html("div", { class: "options" }, label, this.#password.element);
  }

  #showPassword(focuses: boolean): void {
    this.#password.element.hidden = !this.#wantsPassword.checked;
    if (focuses && this.#wantsPassword.checked) this.#password.focus();
  }

  #pressSend(): void {
    if (this.password !== "") return this.#actions.send(this.password);
    this.#password.complain(this.#text("password.empty"));
    this.#password.focus();
  }

  #detail({ kind, name, files, folders, sizeBytes }: StagedItem): string {
    if (folders[0] === name) return this.#text("choose.emptyFolder");
    if (files.length + folders.length === 0) return this.#text("choose.unreadable");
    return kind === "file" ? formatBytes(sizeBytes) : formatFiles(this.#text, files.length, sizeBytes);
  }

  #item(item: StagedItem): HTMLElement {
    const remove = iconButton(this.#text("choose.remove", { name: shownName(item.name) }), ICON.cross, () =>
      this.#actions.remove(item),
    );
    remove.disabled = this.#isBusy;
    return html(
      "li",
      {},
      icon(ICON[item.kind]),
      nameElement(item.name),
      html("span", { class: "size" }, this.#detail(item)),
      remove,
    );
  }
}
