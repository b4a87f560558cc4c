import { createHash } from "node:crypto";
import { CID } from "multiformats/cid";
import { create } from "multiformats/hashes/digest";
import type { Imported } from "./ipfs.ts";

/** The types of UnixFS. */
export const [FOLDER, FILE, SYMLINK, SHARD] = [1, 2, 4, 5];

export interface Link {
  /** Bytes: what stands in the place of a CID. */
  readonly to: CID | Uint8Array;
  readonly name?: string | Uint8Array;
  readonly tsize?: number;
  /** Its entry in the parent's `blocksizes`. */
  readonly size?: number;
}

interface NodeOptions {
  readonly data?: string | Uint8Array;
  /** Further bytes of the UnixFS message. */
  readonly more?: readonly number[];
  readonly form?: "v0" | "v1" | "inlined";
}

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
const numberField = (field: number, value: number | undefined): Buffer =>
  Buffer.from(value === undefined ? [] : [field * 8, ...varint(value)]);

function bytesField(field: number, value: string | Uint8Array | undefined): Buffer {
  const bytes = Buffer.from(value ?? "");
  return Buffer.concat(value === undefined ? [] : [Buffer.of(field * 8 + 2, ...varint(bytes.length)), bytes]);
}

/** Builds the DAGs that no importer makes. */
export class Dag {
  readonly blocks = new Map<string, Uint8Array>();

  put(block: Uint8Array, codec = 0x70, form: NodeOptions["form"] = "v1"): CID {
    if (form === "inlined") return CID.createV1(codec, create(0, block));
    const cid = CID.create(
      form === "v0" ? 0 : 1,
      codec,
      create(0x12, createHash("sha256").update(block).digest()),
    );
    this.blocks.set(String(cid), block);
    return cid;
  }

  raw(text: string | Uint8Array, form?: "inlined"): CID {
    return this.put(Buffer.from(text), 0x55, form);
  }

  node(type: number, links: readonly Link[], { data, more = [], form }: NodeOptions = {}): CID {
    const encoded = links.map(({ to, name, tsize }) => {
      const target = to instanceof Uint8Array ? to : to.bytes;
      return bytesField(
        2,
        Buffer.concat([bytesField(1, target), bytesField(2, name), numberField(3, tsize)]),
      );
    });
    const sizes = links.map(({ size }) => numberField(4, size));
    const unixfs = Buffer.concat([numberField(1, type), bytesField(2, data), ...sizes, Buffer.from(more)]);
    return this.put(Buffer.concat([...encoded, bytesField(1, unixfs)]), 0x70, form);
  }

  /** A folder whose links have no Tsize. */
  folder(entries: Readonly<Record<string, Link["to"]>>, options?: NodeOptions): CID {
    return this.node(
      FOLDER,
      Object.entries(entries).map(([name, to]) => ({ name, to })),
      options,
    );
  }

  symlink(target: string): CID {
    return this.node(SYMLINK, [], { data: target });
  }

  /** Takes over what an importer made. */
  adopt({ cid, blocks }: Imported): CID {
    for (const [name, block] of blocks) this.blocks.set(name, block);
    return CID.parse(cid);
  }

  at(root: CID): Imported {
    return { cid: String(root), blocks: this.blocks };
  }
}
