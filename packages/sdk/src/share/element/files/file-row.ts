import { formatBytes } from "../../../base/bytes.ts";
import { html, setChildren, setText } from "../../../platform/dom.ts";
import { formatPart, joinFacts, ratioOf } from "../format.ts";
import { button } from "../parts/button.ts";
import { ICON, icon } from "../parts/icon.ts";
import type { Translate } from "../texts.ts";
import { shownName } from "./file-name.ts";
import type { FileNode, TreeNode } from "./file-tree.ts";
import { nameElement } from "./name-element.ts";
import { ProgressBar } from "./progress-bar.ts";

export interface RowWork {
  readonly text: Translate;
  /** Whether a complete file gets a check mark. */
  readonly marksComplete: boolean;
  /** What the button of a complete file does; without it, there is no button. */
  readonly download?: ((file: FileNode) => void) | undefined;
}

/** The line of a file, or the head of a folder: what it is called, how large it is, and how far it got. */
export class FileRow {
  readonly element: HTMLElement;
  readonly #node: TreeNode;
  readonly #work: RowWork;
  readonly #size = html("span", { class: "size" });
  readonly #end = html("span", { class: "row-end" });
  #bar: ProgressBar | undefined;
  #isComplete = false;

  /** `label` stands in the name's place: a file that was searched for is told by its path. */
  constructor(node: TreeNode, work: RowWork, label = node.name) {
    this.#node = node;
    this.#work = work;
    this.element = html("span", { class: `file-row ${node.kind}` });
    this.element.append(icon(ICON[node.kind]), nameElement(label, node.path), this.#size, this.#end);
  }

  show(doneBytes: number): void {
    const { sizeBytes } = this.#node;
    const isComplete = doneBytes >= sizeBytes;
    const isUnderWay = !isComplete && doneBytes > 0;
    const size = isUnderWay ? formatPart(this.#work.text, doneBytes, sizeBytes) : formatBytes(sizeBytes);
    setText(this.#size, this.#detail(size));
    this.#showBar(isUnderWay ? ratioOf(doneBytes, sizeBytes) : undefined);
    if (isComplete !== this.#isComplete) this.#showComplete(isComplete);
  }

  #detail(size: string): string {
    const node = this.#node;
    return node.kind === "file"
      ? size
      : joinFacts([this.#work.text("files.count", { count: node.fileCount }), size]);
  }

  #showBar(ratio: number | undefined): void {
    if (ratio === undefined) {
      this.#bar?.element.remove();
      this.#bar = undefined;
      return;
    }
    if (!this.#bar) {
      this.#bar = new ProgressBar(this.#work.text("common.progressOf", { name: shownName(this.#node.name) }));
      this.element.append(this.#bar.element);
    }
    this.#bar.show(ratio);
  }

  #showComplete(isComplete: boolean): void {
    this.#isComplete = isComplete;
    setChildren(this.#end);
    if (!isComplete) return;
    const node = this.#node;
    const { text, download, marksComplete } = this.#work;
    if (node.kind === "file" && download) {
      const name = text("save.downloadFile", { name: shownName(node.name) });
      this.#end.append(
        button(text("save.download"), { icon: ICON.down, kind: "quiet", name }, () => download(node)),
      );
    } else if (marksComplete) {
      this.#end.append(icon(ICON.check), html("span", { class: "unseen" }, text("files.complete")));
    }
  }
}
