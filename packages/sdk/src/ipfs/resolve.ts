import type { CID } from "multiformats/cid";
import { concatBytes, fromHex } from "../base/bytes.ts";
import { lastOf } from "../base/compat.ts";
import type { Address } from "./address.ts";
import { findEntry } from "./folders.ts";
import { cidOf, type FileNode, type FolderNode, type LoadNode } from "./unixfs.ts";

/** Linux's limits, which end a loop. */
const MAX_SYMLINKS = 40;
const MAX_TARGET_BYTES = 4096;
const [DOT, SLASH] = [0x2e, 0x2f];

export interface Resolved {
  readonly cid: CID;
  readonly node: FileNode | FolderNode;
}

/**
 * The file or folder at an address; undefined if there is none. Loads only the blocks on the way, and follows symbolic
 * links that stay below the address's CID.
 * @throws RivuletError `manifest-malformed`, and what `load` throws.
 */
export async function resolve({ cid, segments }: Address, load: LoadNode): Promise<Resolved | undefined> {
  const root = await load(cid);
  if (root.type === "symlink") return undefined;
  const way: Resolved[] = [{ cid, node: root }];
  const names = segments.map(bytesOf);
  let symlinks = 0;
  for (let name = names.shift(); name; name = names.shift()) {
    const folder = lastOf(way)?.node;
    if (!folder || folder.type === "file") return undefined;
    if (name.length <= 2 && name.every((byte) => byte === DOT)) {
      if (name.length === 2) way.pop();
      continue;
    }
    const link = await findEntry(folder, name, load);
    if (!link) return undefined;
    const found = cidOf(link);
    const node = await load(found);
    if (node.type !== "symlink") way.push({ cid: found, node });
    else if (++symlinks <= MAX_SYMLINKS && isRelative(node.target)) names.unshift(...namesIn(node.target));
    else return undefined;
  }
  return lastOf(way);
}

/** A name is bytes, which need not be UTF-8. */
function bytesOf(segment: string): Uint8Array {
  const parts = segment.split(/%([0-9a-f]{2})/i);
  return concatBytes(parts.map((part, at) => (at % 2 ? fromHex(part) : new TextEncoder().encode(part))));
}

function isRelative(path: Uint8Array): boolean {
  return path.length > 0 && path.length <= MAX_TARGET_BYTES && path[0] !== SLASH;
}

function namesIn(path: Uint8Array): Uint8Array[] {
  const end = path.indexOf(SLASH);
  return end < 0 ? [path] : [path.subarray(0, end), ...namesIn(path.subarray(end + 1))];
}
