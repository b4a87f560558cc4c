import { html, setText } from "../../panel/element.ts";
import { shownName } from "../files/file-name.ts";
import type { FileNode } from "../files/file-tree.ts";
import type { Announcer } from "../parts/announcer.ts";
import { button } from "../parts/button.ts";
import type { TroubleList } from "../parts/trouble-list.ts";
import { troubleOf } from "../parts/trouble-words.ts";
import { hasFolderPicker, pickFolder } from "../sender/picked-files.ts";
import type { ReceivedShare } from "../sharing.ts";
import { download } from "./save-files.ts";

export interface SaveViewOptions {
  readonly share: ReceivedShare;
  readonly announcer: Announcer;
  readonly troubles: TroubleList;
}

/** What can be saved as one: `some` when the sender has lost the rest. */
export type Savable = "not yet" | "all" | "some" | "nothing";

type FolderState = "none" | "saving" | "saved";

/** Takes what has come out of the browser's own store, to where the person wants it. */
export class SaveView {
  readonly element = html("div", { class: "save" });
  readonly #share: ReceivedShare;
  readonly #announcer: Announcer;
  readonly #troubles: TroubleList;
  readonly #note = html("p", { class: "hint" });
  /** What can be pressed only when all is here. */
  readonly #whenComplete: HTMLButtonElement;
  readonly #toFolder: HTMLButtonElement | undefined;
  #folder: FolderState = "none";
  #isZipping = false;
  #savable: Savable = "not yet";

  constructor({ share, announcer, troubles }: SaveViewOptions) {
    this.#share = share;
    this.#announcer = announcer;
    this.#troubles = troubles;
    const buttons = html("div", { class: "buttons" });
    if (share.files.length === 1) {
      this.#whenComplete = button("Download", { icon: "down", kind: "primary" }, () => this.downloadFile(0));
    } else {
      if (hasFolderPicker()) {
        this.#toFolder = button("Save to a folder…", { icon: "folder", kind: "primary" }, () =>
          this.#saveToFolder(),
        );
        buttons.append(this.#toFolder);
      }
      const kind = this.#toFolder ? "plain" : "primary";
      this.#whenComplete = button("Download all as .zip", { icon: "down", kind }, () => this.#zip());
    }
    buttons.append(this.#whenComplete);
    this.element.append(buttons, this.#note);
  }

  /** Whether something is being written that would be cut off. */
  get isSaving(): boolean {
    return this.#folder === "saving" || this.#isZipping;
  }

  show(savable: Savable): void {
    this.#savable = savable;
    this.element.hidden = savable === "nothing";
    this.#whenComplete.disabled = savable === "not yet" || this.#isZipping;
    if (this.#folder !== "none") return;
    const early = this.#toFolder
      ? "Choose a folder now, and each file is saved there as soon as it is complete."
      : "You can save when the transfer is complete.";
    const what = savable === "some" ? "The files that arrived" : "The files";
    const here = `${what} are stored in this browser. Save them to keep them.`;
    setText(this.#note, savable === "not yet" ? early : here);
  }

  downloadNode({ index }: FileNode): void {
    this.downloadFile(index);
  }

  async downloadFile(index: number): Promise<void> {
    await this.#try(async () => {
      const file = await this.#share.file(index);
      const name = this.#share.files[index]?.path.split("/").at(-1) ?? "file";
      if (!file) return this.#announcer.report(`${shownName(name)} is not complete yet.`);
      download(file, name);
      this.#announcer.report(`${shownName(name)} is downloaded.`);
    });
  }

  async #saveToFolder(): Promise<void> {
    await this.#try(async () => {
      const folder = await pickFolder("readwrite");
      if (!folder) return;
      const name = shownName(folder.name);
      this.#setFolder("saving", `Saving to “${name}”, each file as soon as it is complete.`);
      try {
        await this.#share.saveTo(folder);
        this.#setFolder(
          "saved",
          `${this.#savable === "some" ? "The files that arrived are" : "All files are"} in “${name}”.`,
        );
      } catch (error) {
        this.#setFolder("none", "");
        throw error;
      }
    });
  }

  #setFolder(state: FolderState, text: string): void {
    this.#folder = state;
    if (this.#toFolder) this.#toFolder.disabled = state === "saving";
    setText(this.#note, text);
    this.#note.classList.toggle("done", state === "saved");
    this.#announcer.report(text);
  }

  async #zip(): Promise<void> {
    const label = this.#whenComplete.lastElementChild as Element;
    this.#isZipping = true;
    this.#whenComplete.disabled = true;
    setText(label, "Creating the archive…");
    await this.#try(async () => {
      const file = await this.#share.zip();
      download(file, file.name);
      this.#announcer.report("The archive is downloaded.");
    });
    this.#isZipping = false;
    this.#whenComplete.disabled = false;
    setText(label, "Download all as .zip");
  }

  async #try(save: () => Promise<void>): Promise<void> {
    try {
      await save();
    } catch (error) {
      const trouble = troubleOf(error);
      // Stopped by the person, who knows.
      if (trouble.code !== "aborted") this.#troubles.show(trouble);
    }
  }
}
