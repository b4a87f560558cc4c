import { concatBytes, toBase64Url } from "../base/bytes.ts";
import { lastOf } from "../base/compat.ts";
import { second } from "../base/time.ts";
import {
  type ChainField,
  chainId,
  KEPT_ENTRIES,
  MAX_ENTRY_BYTES,
  signedBytes,
  tailName,
  writeUnsignedEntry,
} from "./chain-entry.ts";
import { HASH_BYTES } from "./limits.ts";
import { formatManifest, type Manifest, type Resource } from "./manifest.ts";

export interface ChainWriterParts {
  /**
   * Generates an Ed25519 key pair; `key` is the public key as base64url. Each manifest names it, so it is not stored.
   */
  readonly newSigner: () => { readonly key: string; sign(bytes: Uint8Array): Uint8Array };
  readonly sha256: (bytes: Uint8Array) => Uint8Array;
  /** Where the tails are served, relative to the manifest: one name and a slash. Absent: at the manifest's own URL. */
  readonly folder?: string | undefined;
}

interface Chain {
  readonly stream: string;
  readonly signer: ReturnType<ChainWriterParts["newSigner"]>;
  readonly beganAtMs: number;
  head: { readonly number: number; readonly time: number; readonly hash: Uint8Array };
  /** The newest, oldest first. */
  entries: readonly Uint8Array[];
}

/** Writes a live stream's signed hash chain: one entry for what each manifest adds to the previous one. */
export class ChainWriter {
  readonly #parts: ChainWriterParts;
  #chain: Chain | undefined;
  /** Resources up to the one that begins at this piece were published. */
  #lastPiece = -1;

  constructor(parts: ChainWriterParts) {
    this.#parts = parts;
  }

  /** Appends an entry if anything is new. Returns the manifest's JSON, which names the chain. `nowMs` is monotonic. */
  publish(manifest: Manifest, nowMs: number): string {
    const { live, resources } = manifest;
    if (!live) return formatManifest(manifest);
    if (this.#chain?.stream === live.stream) {
      const added = resources.filter(({ firstPiece = 0 }) => firstPiece > this.#lastPiece);
      if (added.length > 0) this.#append(this.#chain, added, nowMs);
    } else {
      const head = { number: 0, time: 0, hash: new Uint8Array(HASH_BYTES) };
      this.#chain = {
        stream: live.stream,
        signer: this.#parts.newSigner(),
        beganAtMs: nowMs,
        head,
        entries: [],
      };
      this.#lastPiece = -1;
    }
    this.#lastPiece = Math.max(this.#lastPiece, lastOf(resources)?.firstPiece ?? -1);
    const { signer, head } = this.#chain;
    const chain: ChainField = {
      key: signer.key,
      ...head,
      hash: toBase64Url(head.hash),
      folder: this.#parts.folder,
    };
    return formatManifest({ ...manifest, live: { ...live, chain } });
  }

  /**
   * The files for the origin to serve, by name: for each recent entry, all entries after it. The first is the newest
   * entry's. It is empty, so that an early request gets no 404, which caches would keep and consoles would show.
   */
  tails(): Map<string, Uint8Array> {
    const tails = new Map<string, Uint8Array>();
    if (!this.#chain) return tails;
    const { signer, head, entries } = this.#chain;
    const all = concatBytes(entries);
    for (let behind = 0, start = all.length; behind <= entries.length; behind++) {
      tails.set(tailName(chainId(signer.key), head.number - behind), all.subarray(start));
      start -= entries[entries.length - 1 - behind]?.length ?? 0;
    }
    return tails;
  }

  #append(chain: Chain, resources: readonly Resource[], nowMs: number): void {
    const number = chain.head.number + 1;
    const time = Math.floor((nowMs - chain.beganAtMs) / second);
    const unsigned = writeUnsignedEntry({ number, time, before: chain.head.hash, resources });
    const signed = signedBytes(chain.stream, unsigned);
    const entry = concatBytes([unsigned, chain.signer.sign(signed)]);
    chain.head = { number, time, hash: this.#parts.sha256(signed) };
    // Viewers get past an oversized entry by reloading the manifest.
    chain.entries = entry.length > MAX_ENTRY_BYTES ? [] : [...chain.entries, entry].slice(-KEPT_ENTRIES);
  }
}
