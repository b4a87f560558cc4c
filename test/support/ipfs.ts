import type { TestContext } from "node:test";
import { type ImporterOptions, importer } from "ipfs-unixfs-importer";
import { fixedSize } from "ipfs-unixfs-importer/chunker";
import { KIB } from "#sdk/base/bytes.ts";
import { startTestOrigin, type TestOrigin } from "./test-origin.ts";

export const CHUNK_BYTES = 64 * KIB;

/** What `ipfs add` does without options: CIDv0, and dag-pb leaves of 256 KiB. */
export const V0 = { profile: "unixfs-v0-2015" } as const satisfies ImporterOptions;

export interface Imported {
  readonly cid: string;
  /** By their CIDs. */
  readonly blocks: ReadonlyMap<string, Uint8Array>;
}

/** Imports a file, or a folder of files by their paths, with the official importer. */
export async function importToIpfs(
  given: Uint8Array | Readonly<Record<string, Uint8Array>>,
  options: ImporterOptions = { chunker: fixedSize({ chunkSize: CHUNK_BYTES }) },
): Promise<Imported> {
  const isFile = given instanceof Uint8Array;
  const files = isFile
    ? [{ content: given }]
    : Object.entries(given).map(([path, content]) => ({ path, content }));
  const blocks = new Map<string, Uint8Array>();
  const store: Parameters<typeof importer>[1] = {
    put(cid, block) {
      blocks.set(String(cid), block as Uint8Array);
      return cid;
    },
  };
  let cid = "";
  for await (const entry of importer(files, store, { wrapWithDirectory: !isFile, ...options }))
    cid = String(entry.cid);
  return { cid, blocks };
}

/** A gateway that has single blocks only. It changes the last bit of each block whose CID begins with `lieAbout`. */
export async function startGateway(
  t: TestContext,
  { blocks }: Imported,
  lieAbout?: string,
): Promise<TestOrigin> {
  const gateway = await startTestOrigin();
  t.after(() => gateway.close());
  for (const [cid, block] of blocks) {
    const lies = lieAbout !== undefined && cid.startsWith(lieAbout);
    gateway.files.set(
      `/ipfs/${cid}`,
      lies ? block.map((byte, at) => byte ^ Number(at === block.length - 1)) : block,
    );
  }
  return gateway;
}

/** How the CIDs of leaves, and of all other blocks, begin. */
export const LEAVES = "bafk";
export const NODES = "bafy";
