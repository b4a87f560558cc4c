import { murmur364 } from "@multiformats/murmur3";
import { equalBytes } from "../base/bytes.ts";
import { cidOf, type DagLink, type FolderNode, invalidDag, type LoadNode, type ShardNode } from "./unixfs.ts";

/*
 * A sharded folder (HAMT) is a tree. At each level, the next bits of a name's hash choose a bucket. A link's name is its
 * bucket in upper-case hex, followed by the entry's name, or by nothing if it leads to the next level.
 */

const HASH_BITS = 64;

/** A position in a sharded folder: the bits that the hashes of all names below it begin with. */
export interface Branch {
  readonly bits: string;
  readonly link: DagLink;
}

/** The entry of this name; the first, if there are several. @throws as `loadShard`. */
export async function findEntry(
  folder: FolderNode,
  name: Uint8Array,
  load: LoadNode,
): Promise<DagLink | undefined> {
  if (folder.type === "folder") return folder.links.find((link) => equalBytes(link.name, name));
  const hash = await hashBits(name);
  for (let branches = branchesOf(folder, ""); ;) {
    const branch = branches.find(({ bits }) => hash.startsWith(bits));
    if (!branch) return undefined;
    if (!leadsToShard(branch)) return equalBytes(branch.link.name, name) ? branch.link : undefined;
    branches = branchesOf(await loadShard(branch, load), branch.bits);
  }
}

/** The entries in one node of a folder that `findEntry` can reach, and the branches to further nodes. */
export async function readFolder(
  node: FolderNode,
  bits: string,
): Promise<{ readonly entries: readonly DagLink[]; readonly shards: readonly Branch[] }> {
  if (node.type === "folder") return { entries: node.links, shards: [] };
  const branches = branchesOf(node, bits);
  const entries: DagLink[] = [];
  for (const branch of branches)
    if (!leadsToShard(branch) && (await hashBits(branch.link.name)).startsWith(branch.bits))
      entries.push(branch.link);
  return { entries, shards: branches.filter(leadsToShard) };
}

/** @throws RivuletError `manifest-malformed`, and what `load` throws. */
export async function loadShard({ link }: Branch, load: LoadNode): Promise<ShardNode> {
  const cid = cidOf(link);
  const node = await load(cid);
  if (node.type === "shard") return node;
  throw invalidDag(`The block ${cid} is not a shard of its folder`);
}

function leadsToShard({ link }: Branch): boolean {
  return link.name.length === 0;
}

/** The first link of each bucket, without the bucket in its name. `above`: the bits that lead to the shard. */
function branchesOf({ links, fanout }: ShardNode, above: string): Branch[] {
  const [digits, width] = [(fanout - 1).toString(16).length, Math.log2(fanout)];
  const branches = new Map<number, Branch>();
  for (const link of above.length + width <= HASH_BITS ? links : []) {
    const bucket = Number.parseInt(String.fromCharCode(...link.name.subarray(0, digits)), 16);
    if (!(bucket >= 0 && bucket < fanout) || branches.has(bucket)) continue;
    const bits = above + bucket.toString(2).padStart(width, "0");
    branches.set(bucket, { bits, link: { ...link, name: link.name.subarray(digits) } });
  }
  return [...branches.values()];
}

async function hashBits(name: Uint8Array): Promise<string> {
  return Array.from(await murmur364.encode(name), (byte) => byte.toString(2).padStart(8, "0")).join("");
}
