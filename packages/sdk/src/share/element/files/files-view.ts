import { html, setChildren, setText } from "../../../platform/dom.ts";
import type { SharedFile } from "../../format/file-stream.ts";
import { formatFiles } from "../format.ts";
import type { RowWork } from "./file-row.ts";
import { FileRow } from "./file-row.ts";
import { type FileNode, type FolderNode, filesNamed, fileTree, openAtFirst } from "./file-tree.ts";
import { FolderView, LINES_AT_ONCE } from "./folder-view.ts";

/** Fewer are found by looking. */
const WORTH_SEARCHING = 30;

/** The files of a share: by folder, or those whose path holds what is searched for. */
export class FilesView {
  readonly element: HTMLElement;
  readonly #work: RowWork;
  readonly #tree: FolderNode;
  readonly #open: Set<string>;
  readonly #body = html("div");
  readonly #found = html("p", { class: "found", role: "status" });
  #shown: { show(fileDoneBytes: readonly number[]): void };
  #fileDoneBytes: readonly number[] = [];

  constructor(files: readonly SharedFile[], work: RowWork) {
    this.#work = work;
    this.#tree = fileTree(files);
    this.#open = openAtFirst(this.#tree);
    this.#shown = this.#byFolder();
    this.element = html(
      "section",
      { class: "card-box files-box", part: "card files", "aria-labelledby": "files-title" },
      html(
        "header",
        {},
        html("h3", { id: "files-title" }, work.text("files.title")),
        html("span", { class: "size" }, formatFiles(work.text, files.length, this.#tree.sizeBytes)),
      ),
    );
    if (files.length > WORTH_SEARCHING) this.element.append(this.#search());
    this.element.append(this.#body);
  }

  show(fileDoneBytes: readonly number[]): void {
    this.#fileDoneBytes = fileDoneBytes;
    this.#shown.show(fileDoneBytes);
  }

  #search(): HTMLElement {
    const input = html("input", {
      type: "search",
      class: "field",
      part: "field",
      placeholder: this.#work.text("files.find"),
      "aria-label": this.#work.text("files.find"),
    });
    input.addEventListener("input", () => {
      const query = input.value.trim();
      this.#shown = query === "" ? this.#byFolder() : this.#matching(query);
      this.#shown.show(this.#fileDoneBytes);
    });
    return html("div", { class: "search" }, input, this.#found);
  }

  #byFolder(): FolderView {
    const view = new FolderView(this.#tree.children, this.#work, this.#open);
    setText(this.#found, "");
    setChildren(this.#body, view.element);
    return view;
  }

  #matching(query: string): { show(fileDoneBytes: readonly number[]): void } {
    const { text } = this.#work;
    const all = filesNamed(this.#tree, query);
    const some = all.slice(0, LINES_AT_ONCE);
    const rows = some.map((file): [FileNode, FileRow] => [file, new FileRow(file, this.#work, file.path)]);
    const list = html("ul", { class: "file-list" });
    list.append(...rows.map(([, row]) => html("li", {}, row.element)));
    setChildren(this.#body, list);
    const files = all.length === 0 ? text("files.none") : text("files.count", { count: all.length });
    setText(
      this.#found,
      all.length > some.length ? text("files.firstOnly", { files, count: some.length }) : files,
    );
    return {
      show: (fileDoneBytes) => {
        for (const [file, row] of rows) row.show(fileDoneBytes[file.index] ?? 0);
      },
    };
  }
}
