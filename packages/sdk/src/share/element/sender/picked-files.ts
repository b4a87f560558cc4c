import { html } from "../../../platform/dom.ts";
import type { Chosen } from "./staged-items.ts";

/** Where the browser has it: Chromium. */
interface FolderPicker {
  showDirectoryPicker?(options: {
    readonly id: string;
    readonly mode: "read" | "readwrite";
  }): Promise<FileSystemDirectoryHandle>;
}

/** Whether a folder can be written to, not just read. */
export function hasFolderPicker(): boolean {
  return "showDirectoryPicker" in globalThis;
}

/** Has the person choose a folder; undefined when they chose none. */
export async function pickFolder(mode: "read" | "readwrite"): Promise<FileSystemDirectoryHandle | undefined> {
  const picker: FolderPicker = window as FolderPicker;
  try {
    return await picker.showDirectoryPicker?.({ id: `rivulet-${mode}`, mode });
  } catch (error) {
    if (error instanceof DOMException && error.name === "AbortError") return undefined;
    throw error;
  }
}

/** Has the person choose files; undefined when they chose none. `parent` holds the `<input>` meanwhile. */
export function pickFiles(parent: Element): Promise<Chosen | undefined> {
  return pickWith(html("input", { type: "file", multiple: "" }), parent);
}

/** The same for a folder. `showDirectoryPicker` would list empty folders, but silently skips files such as `What now?.pdf`. */
export async function pickFolderToSend(parent: Element): Promise<Chosen | undefined> {
  const files = await pickWith(html("input", { type: "file", webkitdirectory: "" }), parent);
  // Browsers list them in the order of the disk.
  files?.sort((a, b) => (a.webkitRelativePath < b.webkitRelativePath ? -1 : 1));
  return files && Object.assign(files, { isFilesOnly: true });
}

function pickWith(input: HTMLInputElement, parent: Element): Promise<File[] | undefined> {
  return new Promise((resolve) => {
    // It must be on the page for as long as the choice takes: some browsers forget one that is not.
    input.hidden = true;
    parent.append(input);
    const settle = ({ type }: Event): void => {
      input.remove();
      resolve(type === "change" ? Array.from(input.files ?? []) : undefined);
    };
    input.addEventListener("change", settle);
    input.addEventListener("cancel", settle);
    // The page has seen the click on the button already.
    input.addEventListener("click", (event) => event.stopPropagation());
    input.click();
  });
}
