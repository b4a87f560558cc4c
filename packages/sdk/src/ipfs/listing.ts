import type { CID } from "multiformats/cid";
import { attempt } from "../base/attempt.ts";
import { toHex } from "../base/bytes.ts";
import { lastOf } from "../base/compat.ts";
import { RivuletError } from "../base/errors.ts";
import { mediaTypeOf } from "../base/http.ts";
import { MAX_MANIFEST_BYTES, MAX_PATH_LENGTH, MAX_PIECE_BYTES, MAX_RESOURCES } from "../content/limits.ts";
import type { Manifest, Resource } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import { matchesPieceHash } from "../content/piece-hash.ts";
import { encodePath } from "../content/url-path.ts";
import type { Hasher } from "../engine/ports.ts";
import type { Address } from "./address.ts";
import { asVersion0, DAG_PB, hasSha256, isInlined, RAW } from "./cid.ts";
import { type Leaf, leavesOf, piecesOf } from "./file-pieces.ts";
import { type Branch, loadShard, readFolder } from "./folders.ts";
import { BLOCK_MISSING } from "./gateways.ts";
import { lookAhead } from "./look-ahead.ts";
import { resolve } from "./resolve.ts";
import { SmallEntries } from "./small-entries.ts";
import {
  cidOf,
  type DagLink,
  type DagNode,
  type FileNode,
  type FolderNode,
  type LoadedNode,
  type LoadNode,
} from "./unixfs.ts";

export interface ListingSource {
  readonly load: LoadNode;
  readonly hasher: Hasher;
  /** Called once if entries are left out because no gateway finds their blocks. */
  readonly problem: (error: RivuletError) => void;
}

/**
 * The manifest of an address: the files that peers can exchange. It depends on nothing else, because its hash names the
 * swarm: even a new media type would split it. A file by itself has its CID as its path, which is the
 * name that `ipfs get` gives it.
 * @throws RivuletError `bad-option`, `manifest-malformed`, `manifest-too-large`, and what the source throws.
 */
export async function manifestOf(address: Address, source: ListingSource): Promise<Manifest> {
  const { cid, segments } = address;
  const name = nameOf(cid, await source.load(cid));
  const urlOf = (below: readonly string[]): string => `ipfs://${[name, ...below].join("/")}`;
  const found = await resolve(address, source.load);
  if (!found)
    throw new RivuletError("bad-option", `${urlOf(segments)} is no file or folder. Check the path.`);
  const walk = new Walk(urlOf(segments), source);
  if (found.node.type !== "file")
    return { base: `${urlOf(segments)}/`, resources: await walk.resources(found.cid, "") };
  const base = segments.length > 0 ? `${urlOf(segments.slice(0, -1))}/` : urlOf([]);
  return { base, resources: await walk.resources(found.cid, lastOf(segments) ?? name) };
}

/** One name for all spellings of a CID. Links of version 0 show that it was converted from that version. */
function nameOf(cid: CID, root: DagNode): string {
  const [link] = root.type === "file" ? root.parts : root.type === "symlink" ? [] : root.links;
  const hasVersion0 = link?.target[0] === 0x12;
  return String((hasVersion0 && asVersion0(cid)) || cid);
}

/** A node counts each time that it is linked: ten small blocks can describe a billion files. */
const LIMITS = {
  nodes: 20_000,
  links: 200_000,
  names: MAX_RESOURCES,
  "bytes of nodes and paths": MAX_MANIFEST_BYTES / 2,
};
/** Each may have taken a timeout. With more, it is the gateways that fail. */
const MAX_MISSING_ENTRIES = 32;
/** Part of what makes a manifest's bytes: see `lookAhead` and `SmallEntries`. */
const CONCURRENT_ENTRIES = 6;

/** An entry of a folder, or a further shard of the folder at `path`. */
type Visit = { readonly path: string } & ({ readonly link: DagLink } | { readonly shard: Branch });

interface Finding {
  readonly resource?: Resource | undefined;
  readonly next?: readonly Visit[];
  /** Set if the entry was loaded, and is a dag-pb leaf. */
  readonly openedBytes?: number;
}

/** Reads the folders below a CID level by level. Leaves are not fetched: their CIDs are the pieces' hashes. */
class Walk {
  readonly #url: string;
  readonly #source: ListingSource;
  readonly #left = { ...LIMITS };
  readonly #nodes = new Map<string, Promise<LoadedNode>>();
  readonly #small = new SmallEntries();
  #missing = 0;

  constructor(url: string, source: ListingSource) {
    this.#url = url;
    this.#source = source;
  }

  async resources(root: CID, path: string): Promise<Resource[]> {
    const resources: Resource[] = [];
    for (let level: Iterable<Promise<Finding>> | undefined = [this.#open(root, path)]; level;) {
      const visits: Visit[] = [];
      for await (const { resource, next = [], openedBytes } of lookAhead(level, CONCURRENT_ENTRIES)) {
        if (resource) resources.push(resource);
        if (openedBytes) this.#small.opened(openedBytes);
        for (const visit of next) visits.push(visit);
      }
      level = visits.length > 0 ? this.#visitEach(visits) : undefined;
    }
    return resources.sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  *#visitEach(visits: readonly Visit[]): Generator<Promise<Finding>> {
    for (const visit of visits) yield this.#visit(visit).catch((error: unknown) => this.#omit(visit, error));
  }

  async #visit(visit: Visit): Promise<Finding> {
    const { path } = visit;
    if ("shard" in visit)
      return this.#folder(await loadShard(visit.shard, this.#load), path, visit.shard.bits);
    const cid = cidOf(visit.link);
    const { hintBytes } = visit.link;
    if (!hasSha256(cid) && !isInlined(cid)) return {};
    const size = hasSha256(cid) ? this.#sizeByHint(cid, path, hintBytes) : "load";
    if (size === "omit") return {};
    return size === "load" ? this.#open(cid, path) : this.#list(path, [{ cid, sizeBytes: size }]);
  }

  #sizeByHint(cid: CID, path: string, hintBytes: number): number | "load" | "omit" {
    if (cid.code === DAG_PB) return this.#small.guess(cid, path, hintBytes);
    return cid.code === RAW && hintBytes > 0 && hintBytes <= MAX_PIECE_BYTES ? hintBytes : "load";
  }

  /** An entry that is invalid or missing costs only itself. */
  #omit({ path }: Visit, error: unknown): Finding {
    if (!(error instanceof RivuletError)) throw error;
    if (error.code === "manifest-malformed") return {};
    if (error.cause !== BLOCK_MISSING || ++this.#missing > MAX_MISSING_ENTRIES) throw error;
    const message = `${this.#url}/${path} is left out of the manifest, and not shared. ${error.message}`;
    if (this.#missing === 1) this.#source.problem(new RivuletError("origin-failed", message));
    return {};
  }

  async #open(cid: CID, path: string): Promise<Finding> {
    const node = await this.#load(cid);
    if (node.type === "symlink") return {};
    if (node.type !== "file") return this.#folder(node, path, "");
    if (node.parts.length === 0) return this.#singleBlock(cid, node, path);
    return this.#list(path, await leavesOf(node, this.#load, LIMITS.links));
  }

  async #singleBlock(cid: CID, { data, sizeBytes }: FileNode, path: string): Promise<Finding> {
    if (sizeBytes === 0) return this.#list(path, []);
    if (isInlined(cid)) return {};
    if (cid.code === RAW) return this.#list(path, [{ cid, sizeBytes }]);
    // A leaf with a mode or a time cannot be made from the file's bytes.
    const leaf = { hash: cid.multihash.digest, dagPb: { cidVersion: cid.version } };
    const isPlain = await matchesPieceHash(data, leaf, this.#source.hasher);
    return {
      ...(await this.#list(path, isPlain ? [{ cid, sizeBytes }] : undefined)),
      openedBytes: sizeBytes,
    };
  }

  async #folder(node: FolderNode, folder: string, bits: string): Promise<Finding> {
    const { entries, shards } = await readFolder(node, bits);
    const next = shards.map((shard): Visit => ({ path: folder, shard }));
    const seen = new Set<string>();
    for (const link of entries) {
      const segment = safeSegment(link.name);
      const path = (folder && `${folder}/`) + segment;
      if (segment === undefined || seen.has(segment) || path.length > MAX_PATH_LENGTH) continue;
      seen.add(segment);
      this.#spend("names");
      this.#spend("bytes of nodes and paths", path.length);
      next.push({ path, link });
    }
    return { next };
  }

  async #list(path: string, leaves: readonly Leaf[] | undefined): Promise<Finding> {
    const pieces = leaves && piecesOf(leaves);
    if (!pieces) return {};
    const root = await merkleRoot(pieces.hashes, this.#source.hasher);
    return { resource: { path, ...pieces, mediaType: mediaTypeOf(path), root } };
  }

  readonly #load: LoadNode = async (cid) => {
    this.#spend("nodes");
    const key = toHex(cid.bytes);
    const known = this.#nodes.get(key);
    const loading = known ?? this.#source.load(cid);
    this.#nodes.set(key, loading);
    const node = await loading;
    // A file's bytes are hashed at each visit.
    if (!known || (node.type === "file" && node.data.length > 0))
      this.#spend("bytes of nodes and paths", node.blockBytes);
    if (node.type !== "symlink")
      this.#spend("links", (node.type === "file" ? node.parts : node.links).length);
    return node;
  };

  #spend(what: keyof typeof LIMITS, count = 1): void {
    this.#left[what] -= count;
    if (this.#left[what] >= 0) return;
    const message = `${this.#url} has over ${LIMITS[what]} ${what}: use a subfolder as the manifest.`;
    throw new RivuletError("manifest-too-large", message);
  }
}

const NAMES = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** A name as a path segment. Undefined for one that is not UTF-8, or that a seeder must not open on its disk. */
function safeSegment(name: Uint8Array): string | undefined {
  const text = attempt(() => NAMES.decode(name));
  return text === undefined || /^\.{0,2}$|[/\\\0]/.test(text) ? undefined : encodePath([text]);
}
