import { listen } from "../../../platform/abort.ts";
import { html } from "../../../platform/dom.ts";
import { ICON, icon } from "../parts/icon.ts";

interface DropOptions {
  /** The element's content. */
  readonly root: HTMLElement;
  readonly take: (data: DataTransfer) => void;
  /** Whether files are taken at the moment. */
  readonly isOpen: () => boolean;
  /** Removes the listeners. */
  readonly signal: AbortSignal;
}

/** Those of all elements on the page. */
const targets = new Set<DropOptions>();

/** The overlay while files are dragged over the element. */
export function dropVeil(label: string): HTMLElement {
  return html(
    "div",
    { class: "veil", "aria-hidden": "true" },
    html("div", {}, icon(ICON.down), html("strong", {}, label)),
  );
}

/** Takes files that are dropped on the element, and those of a paste that is meant for it. */
export function watchDrops(target: DropOptions): void {
  const { root, take, isOpen, signal } = target;
  const showVeil = (isShown: boolean): void => void root.classList.toggle("dropping", isShown);
  const onOver = (event: DragEvent): void => {
    const data = droppedOn(event);
    showVeil(data !== undefined && isOpen());
    if (!data) return;
    // Also while no files are taken: the browser would open the file in place of the page.
    event.preventDefault();
    data.dropEffect = isOpen() ? "copy" : "none";
  };
  const onLeave = ({ relatedTarget }: DragEvent): void => {
    if (!root.contains(relatedTarget as Node | null)) showVeil(false);
  };
  const onDrop = (event: DragEvent): void => {
    showVeil(false);
    const data = droppedOn(event);
    if (!data) return;
    event.preventDefault();
    if (isOpen()) take(data);
  };
  const onPaste = (event: ClipboardEvent): void => {
    const data = event.clipboardData;
    if (!data?.types.includes("Files") || event.defaultPrevented || pasteTarget(event) !== target) return;
    event.preventDefault();
    take(data);
  };
  listen(root, "dragenter", onOver, { until: signal });
  listen(root, "dragover", onOver, { until: signal });
  listen(root, "dragleave", onLeave, { until: signal });
  listen(root, "drop", onDrop, { until: signal });
  listen(globalThis, "paste", onPaste, { until: signal });
  targets.add(target);
  signal.addEventListener("abort", () => targets.delete(target));
}

/** Undefined when the event has no files, or is for the page's own content inside the element. */
function droppedOn(event: DragEvent): DataTransfer | undefined {
  const { defaultPrevented, dataTransfer } = event;
  const [first] = event.composedPath();
  const isOwnField =
    first instanceof HTMLElement && (first.isContentEditable || first.matches("[type=file]"));
  return dataTransfer?.types.includes("Files") && !defaultPrevented && !isOwnField ? dataTransfer : undefined;
}

/** The element that has the focus. Otherwise the only one that the user can see, unless a field has the focus. */
function pasteTarget(event: ClipboardEvent): DropOptions | undefined {
  const [first] = event.composedPath();
  const isField =
    first instanceof HTMLElement &&
    (first.isContentEditable || first.matches("textarea, input:not([type=checkbox]):not([type=radio])"));
  if (isField) return undefined;
  const open = [...targets].filter(({ root, isOpen }) => isOpen() && root.getClientRects().length > 0);
  const focused = open.find(({ root }) => (root.getRootNode() as ShadowRoot).activeElement);
  const dialog = document.activeElement?.closest("dialog, [popover], [role=dialog]") ?? document;
  const near = open.filter(({ root }) => dialog.contains(outermostHost(root)));
  return focused ?? (near.length === 1 ? near[0] : undefined);
}

function outermostHost(node: Node): Node {
  const tree = node.getRootNode();
  return tree instanceof ShadowRoot ? outermostHost(tree.host) : node;
}
