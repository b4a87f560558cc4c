import { concatBytes } from "../../../base/bytes.ts";
import { forEachConcurrently } from "../../../base/concurrency.ts";
import { RivuletError } from "../../../base/errors.ts";
import { mediaTypeOf } from "../../../base/http.ts";
import {
  MAX_MANIFEST_BYTES,
  MAX_PATH_LENGTH,
  MAX_PIECE_BYTES,
  MAX_RESOURCES,
  MIN_PIECE_BYTES,
} from "../../../content/limits.ts";
import type { Manifest, Resource } from "../../../content/manifest.ts";
import { merkleRoot } from "../../../content/merkle.ts";
import { encodePath } from "../../../content/url-path.ts";
import type { Hasher } from "../../../engine/ports.ts";
import {
  type Cid,
  type DagNode,
  FILE,
  FOLDER,
  formatCid,
  hashOf,
  isRaw,
  parseCid,
  readNode,
  SHARDED_FOLDER,
  SYMLINK,
} from "./blocks.ts";

export interface BlockSource {
  /** A block whose hash is the CID's. */
  readonly block: (cid: Cid) => Promise<Uint8Array>;
  readonly hasher: Hasher;
}

const IMPORT_AGAIN = "Import it again with `ipfs add -r --cid-version=1 --raw-leaves --chunker=size-262144`";

/**
 * Reads `CID` or `ipfs://CID`.
 * @throws RivuletError `bad-option`.
 */
export function checkCid(text: string): Cid {
  const bare = text.replace(/^ipfs:\/\/|\/$/g, "");
  const cid = parseCid(bare);
  if (cid) return cid;
  const why = bare.startsWith("Qm")
    ? `is a CID of version 0, whose hashes are not those of the files' bytes. ${IMPORT_AGAIN}`
    : "must be a CID without a path: 59 characters that begin with bafybei or bafkrei, as `ipfs add --cid-version=1` prints them";
  throw new RivuletError("bad-option", `${JSON.stringify(text)} ${why}.`);
}

/**
 * The manifest of a CID. It depends on nothing else, because its hash names the swarm: even a new media type would part
 * the pages of two releases. A file by itself has its CID as its path, which is the name that `ipfs get` gives it.
 * @throws RivuletError `manifest-malformed`, `manifest-too-large`, and what the source throws.
 */
export async function manifestOf(root: Cid, source: BlockSource): Promise<Manifest> {
  const name = formatCid(root);
  const resources = await new Walk(root, source).resources();
  const [first] = resources;
  return first?.path === ""
    ? { base: `ipfs://${name}`, resources: [{ ...first, path: name }] }
    : { base: `ipfs://${name}/`, resources };
}

/** The file at a path as `encodePath` writes it. Reads only the nodes on the way; throws as `manifestOf`. */
export async function findFile(root: Cid, path: string, source: BlockSource): Promise<Resource | undefined> {
  return (await new Walk(root, source, path).resources()).find((resource) => resource.path === path);
}

/** A block, and its position among the files. */
interface Visit {
  readonly cid: Cid;
  readonly path: string;
  readonly sizeBytes: number;
  /** Its first byte's position in its file; undefined for the top block of a file or folder. */
  readonly offset?: number;
}

/** A node counts each time that it is linked: ten small blocks can describe a billion files. */
const LIMITS = {
  levels: 64,
  nodes: 20_000,
  links: 200_000,
  names: MAX_RESOURCES,
  "bytes of nodes and paths": MAX_MANIFEST_BYTES / 2,
};
const CONCURRENT_NODES = 6;

/** Reads the nodes below a CID level by level. Leaves are not fetched: their CIDs are the pieces' hashes. */
class Walk {
  readonly #root: Cid;
  readonly #source: BlockSource;
  readonly #onlyPath: string | undefined;
  readonly #left = { ...LIMITS };
  /** By the path of their file. */
  readonly #leaves = new Map<string, Visit[]>();
  readonly #nodes = new Map<Cid, Promise<DagNode>>();
  readonly #next: Visit[];

  constructor(root: Cid, source: BlockSource, onlyPath?: string) {
    this.#root = root;
    this.#source = source;
    this.#onlyPath = onlyPath;
    this.#next = [{ cid: root, path: "", sizeBytes: 0 }];
  }

  async resources(): Promise<Resource[]> {
    while (this.#next.length > 0) {
      this.#spend("levels");
      await forEachConcurrently(this.#next.splice(0), CONCURRENT_NODES, (visit) => this.#visit(visit));
    }
    const resources: Resource[] = [];
    for (const path of [...this.#leaves.keys()].sort()) resources.push(await this.#resource(path));
    return resources;
  }

  async #visit(visit: Visit): Promise<void> {
    const { cid, path, offset } = visit;
    const isTop = offset === undefined;
    if (isRaw(cid)) {
      let { sizeBytes } = visit;
      if (isTop && !sizeBytes) {
        this.#spend("nodes");
        sizeBytes = (await this.#block(cid)).length;
      }
      if (isTop) this.#leaves.set(path, []);
      if (sizeBytes > 0) this.#leaves.get(path)?.push({ ...visit, sizeBytes });
      return;
    }
    this.#spend("nodes");
    const reading = this.#nodes.get(cid) ?? this.#node(visit);
    this.#nodes.set(cid, reading);
    const node = await reading;
    this.#spend("links", node.links.length);
    if (isTop && node.type === FOLDER) return this.#folder(path, node);
    if (isTop && node.type === SYMLINK) return;
    if (node.type === SHARDED_FOLDER)
      throw this.#refuse(path, "is a sharded folder (HAMT): spread its files over folders of at most 1,000");
    if (node.hasData) throw this.#refuse(path, "has wrapped leaves, whose hashes are not those of its bytes");
    if (node.type !== FILE) throw this.#refuse(path, "is neither a file nor a folder");
    if (isTop) this.#leaves.set(path, []);
    let end = offset ?? 0;
    for (const { cid, sizeBytes } of node.links) {
      if (!sizeBytes && node.links.length > 1) throw this.#refuse(path, "has sizes that do not add up");
      this.#follow(cid, { path, sizeBytes, offset: end });
      end += sizeBytes;
    }
    if (!isTop && end - offset !== visit.sizeBytes) throw this.#refuse(path, "has sizes that do not add up");
  }

  #folder(folder: string, { links }: DagNode): void {
    const seen = new Set<string>();
    for (const { cid, name, sizeBytes } of links) {
      const path = (folder && `${folder}/`) + encodePath([name]);
      if (this.#onlyPath !== undefined && !`${this.#onlyPath}/`.startsWith(`${path}/`)) continue;
      // A seeder opens these paths on its disk.
      if (/^\.{0,2}$|[/\\\0]/.test(name) || seen.has(name) || path.length > MAX_PATH_LENGTH)
        throw this.#refuse(path, "has a name that is unsafe, too long or duplicated: rename it");
      seen.add(name);
      this.#spend("names");
      this.#spend("bytes of nodes and paths", path.length);
      this.#follow(cid, { path, sizeBytes });
    }
  }

  #follow(cid: Cid | undefined, position: Omit<Visit, "cid">): void {
    if (!cid) throw this.#refuse(position.path, "has a CID that is not of version 1 with SHA-256");
    this.#next.push({ cid, ...position });
  }

  async #node({ cid, path }: Visit): Promise<DagNode> {
    const block = await this.#block(cid);
    try {
      return readNode(block);
    } catch (cause) {
      throw this.#refuse(path, "is not valid UnixFS", cause);
    }
  }

  async #block(cid: Cid): Promise<Uint8Array> {
    const block = await this.#source.block(cid);
    this.#spend("bytes of nodes and paths", block.length);
    return block;
  }

  async #resource(path: string): Promise<Resource> {
    const leaves = (this.#leaves.get(path) ?? []).sort((a, b) => (a.offset ?? 0) - (b.offset ?? 0));
    let pieceBytes = MIN_PIECE_BYTES;
    while (pieceBytes < Math.min(MAX_PIECE_BYTES, leaves[0]?.sizeBytes ?? 0)) pieceBytes *= 2;
    let sizeBytes = 0;
    for (const leaf of leaves) {
      if (sizeBytes % pieceBytes > 0 || leaf.sizeBytes > pieceBytes)
        throw this.#refuse(path, "is not split into chunks of one size, a power of two from 64 KiB to 4 MiB");
      sizeBytes += leaf.sizeBytes;
    }
    const hashes = concatBytes(leaves.map(({ cid }) => hashOf(cid)));
    const root = await merkleRoot(hashes, this.#source.hasher);
    return { path, sizeBytes, pieceBytes, mediaType: mediaTypeOf(path), root, hashes };
  }

  #spend(what: keyof typeof LIMITS, count = 1): void {
    this.#left[what] -= count;
    if (this.#left[what] >= 0) return;
    const message = `${this.#url("")} has over ${LIMITS[what]} ${what}: use the CID of a smaller folder.`;
    throw new RivuletError("manifest-too-large", message);
  }

  #refuse(path: string, why: string, cause?: unknown): RivuletError {
    return new RivuletError("manifest-malformed", `${this.#url(path)} ${why}. ${IMPORT_AGAIN}.`, { cause });
  }

  #url(path: string): string {
    return `ipfs://${formatCid(this.#root)}${path && "/"}${path.slice(0, 200)}`;
  }
}
