import { lastOf } from "../../../base/compat.ts";
import { html, setText } from "../../../platform/dom.ts";
import type { ReceivedShare } from "../../browser/api.ts";
import { portableName } from "../../format/local-names.ts";
import type { TextKey } from "../default-texts.ts";
import { shownName } from "../files/file-name.ts";
import { button, setLabel } from "../parts/button.ts";
import { buttonRow } from "../parts/end-card.ts";
import { ICON } from "../parts/icon.ts";
import type { TroubleList } from "../parts/trouble-list.ts";
import { troubleOf } from "../parts/trouble-words.ts";
import { hasFolderPicker, pickFolder } from "../sender/picked-files.ts";
import type { ScreenContext } from "../sharing.ts";
import { type Rename, renamesInArchive, withRenames } from "./renames.ts";
import { download } from "./save-files.ts";

export interface SaveViewOptions {
  readonly share: ReceivedShare;
  readonly troubles: TroubleList;
  /** A share of one file is saved as soon as it is complete. */
  readonly isAutomatic: boolean;
  /** Saving has begun or ended. */
  readonly onSaving: () => void;
}

/** What can be saved as one: `some` when the sender has lost the rest. */
export type Savable = "not yet" | "all" | "some" | "nothing";

/** Copies the received files out of the browser's private storage, to where the user wants them. */
export class SaveView {
  readonly element = html("div", { class: "save" });
  readonly #context: ScreenContext;
  readonly #share: ReceivedShare;
  readonly #troubles: TroubleList;
  readonly #note = html("p", { class: "hint" });
  /** Enabled when the transfer is over. */
  readonly #whenComplete: HTMLButtonElement;
  readonly #toFolder: HTMLButtonElement | undefined;
  /** The note on what the user saved; it replaces the general one. */
  #result: string | undefined;
  readonly #onSaving: () => void;
  #isAutomatic: boolean;
  #automaticDownload: Promise<void> | undefined;
  #isSavingToFolder = false;
  #isZipping = false;
  #savable: Savable = "not yet";

  constructor(context: ScreenContext, { share, troubles, isAutomatic, onSaving }: SaveViewOptions) {
    const { text } = context;
    // A download of the file alone would lose the empty folders.
    const isOneFile = share.files.length === 1 && share.emptyFolders.length === 0;
    this.#context = context;
    this.#share = share;
    this.#troubles = troubles;
    this.#onSaving = onSaving;
    this.#isAutomatic = isAutomatic && isOneFile;
    const buttons = buttonRow();
    if (isOneFile) {
      const look = { icon: ICON.down, kind: "primary" } as const;
      this.#whenComplete = button(text("save.download"), look, () => this.downloadFile(0));
    } else {
      if (hasFolderPicker()) {
        const look = { icon: ICON.folder, kind: "primary" } as const;
        this.#toFolder = button(text("save.folder"), look, () => this.#saveToFolder());
        buttons.append(this.#toFolder);
      }
      const kind = this.#toFolder ? "plain" : "primary";
      this.#whenComplete = button(text("save.zip"), { icon: ICON.down, kind }, () => this.#zip());
    }
    buttons.append(this.#whenComplete);
    this.element.append(buttons, this.#note);
  }

  /** Whether closing the page would interrupt a write. */
  get isSaving(): boolean {
    return this.#isSavingToFolder || this.#isZipping;
  }

  /** Settles when the browser has been given a single file, if that has begun. */
  get automaticDownload(): Promise<void> | undefined {
    return this.#automaticDownload;
  }

  show(savable: Savable): void {
    this.#savable = savable;
    if (savable === "all" && this.#isAutomatic) {
      this.#isAutomatic = false;
      this.#automaticDownload = this.downloadFile(0);
    }
    this.#draw();
  }

  async downloadFile(index: number): Promise<void> {
    const { text, announcer } = this.#context;
    await this.#try(async () => {
      const file = await this.#share.file(index);
      const name = portableName(lastOf(this.#share.files[index]?.path.split("/") ?? []) ?? "file");
      if (!file) return announcer.report(text("save.incomplete", { name: shownName(name) }));
      download(file, name);
      const result = text("save.downloaded", { name: shownName(name) });
      if (this.#share.files.length === 1) this.#report(result);
      else announcer.report(result);
    });
  }

  #draw(): void {
    this.element.hidden = this.#savable === "nothing";
    this.#whenComplete.disabled = this.#savable === "not yet" || this.#isZipping;
    if (this.#toFolder) this.#toFolder.disabled = this.#isSavingToFolder;
    setText(this.#note, this.#result ?? this.#context.text(this.#advice()));
  }

  #advice(): TextKey {
    if (this.#savable !== "not yet") return this.#savable === "some" ? "save.someStored" : "save.stored";
    if (this.#isAutomatic) return "save.automatic";
    return this.#toFolder ? "save.folderEarly" : "save.later";
  }

  #report(result: string): void {
    this.#result = result;
    this.#context.announcer.report(result);
    this.#draw();
  }

  async #saveToFolder(): Promise<void> {
    const { text } = this.#context;
    await this.#try(async () => {
      const folder = await pickFolder("readwrite");
      if (!folder) return;
      const name = shownName(folder.name);
      const renames: Rename[] = [];
      this.#isSavingToFolder = true;
      this.#onSaving();
      this.#report(text("save.saving", { name }));
      try {
        await this.#share.saveTo(folder, { onRenamed: (...rename) => renames.push(rename) });
      } finally {
        this.#isSavingToFolder = false;
        this.#onSaving();
        this.#result = undefined;
        this.#draw();
      }
      const result = text(this.#savable === "some" ? "save.someSaved" : "save.saved", { name });
      this.#report(withRenames(text, result, renames));
    });
  }

  async #zip(): Promise<void> {
    const { text, announcer } = this.#context;
    this.#setZipping(true);
    await this.#try(async () => {
      const file = await this.#share.zip();
      download(file, file.name);
      const result = text("save.downloaded", { name: shownName(file.name) });
      const renames = renamesInArchive(this.#share);
      if (renames.length > 0) this.#report(withRenames(text, result, renames));
      else announcer.report(result);
    });
    this.#setZipping(false);
  }

  #setZipping(isZipping: boolean): void {
    this.#isZipping = isZipping;
    this.#onSaving();
    setLabel(this.#whenComplete, this.#context.text(isZipping ? "save.zipping" : "save.zip"));
    this.#draw();
  }

  async #try(save: () => Promise<void>): Promise<void> {
    try {
      await save();
    } catch (error) {
      const trouble = troubleOf(this.#context.text, error);
      // The user stopped it.
      if (trouble.code !== "aborted") {
        this.#troubles.show(trouble);
        this.#context.events.error(error);
      }
    }
  }
}
