import type { ByteRange } from "../client/response.ts";
import { type FileNode, type FilePart, type LoadNode, loadPart } from "./unixfs.ts";

/** Each block is a request of its own, so the next ones are prefetched. */
const CONCURRENT_BLOCKS = 4;

interface Unread {
  readonly part: FilePart;
  /** Its first byte's position in the file. */
  readonly offset: number;
  node?: Promise<FileNode>;
}

/**
 * A range of a file of any layout, in copies. Loads only the blocks that hold or lead to those bytes.
 * @throws RivuletError `manifest-malformed`, and what `load` throws.
 */
export async function* readFile(
  file: FileNode,
  { start, end }: ByteRange,
  load: LoadNode,
): AsyncGenerator<Uint8Array> {
  /** The next part is the last. */
  const unread: Unread[] = [];
  for (let node = file, offset = 0; ;) {
    let partEnd = offset + node.sizeBytes;
    for (const part of [...node.parts].reverse()) {
      const partStart = partEnd - part.sizeBytes;
      if (partStart < end && partEnd > start) unread.push({ part, offset: partStart });
      partEnd = partStart;
    }
    for (const ahead of unread.slice(-CONCURRENT_BLOCKS).reverse()) {
      ahead.node ??= loadPart(ahead.part, load);
      // Nobody waits for it when an earlier one fails.
      ahead.node.catch(() => undefined);
    }
    const bytes = node.data.slice(Math.max(0, start - offset), end - offset);
    if (bytes.length > 0) yield bytes;
    const next = unread.pop();
    if (!next?.node) return;
    [node, offset] = [await next.node, next.offset];
  }
}
