import { attempt } from "../../base/attempt.ts";
import { concatBytes, fromHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import type { CheckSignature, Signer } from "../../platform/secure/keys.ts";
import { deferred } from "../../platform/timers.ts";
import { PUBLIC_KEY_BYTES } from "../../protocol/handshake.ts";
import { readListing, writeListing } from "../format/file-list.ts";
import type { FileStream } from "../format/file-stream.ts";
import {
  LOST_FILES,
  type LossReason,
  MAX_HASHES_PER_MESSAGE,
  MAX_LISTING_BYTES,
  readLostFiles,
  readShareMessage,
  SIGNATURE_BYTES,
  type SignedHashes,
  uint32,
  writeLostFiles,
  writeShareMessage,
} from "../format/messages.ts";
import { type Remainder, readRemainder, writeRemainder } from "../format/remainder.ts";
import { withoutKeyCheck } from "./key-check.ts";
import { importShareKey } from "./keys.ts";

/** What a listing has before the list itself. */
const LISTING_HEAD_BYTES = PUBLIC_KEY_BYTES + SIGNATURE_BYTES;

/**
 * The list of files and the hashes of their pieces, signed by the sender. The hashes become known in order, while the sender
 * is hashing. Any peer can pass the manifest on, and only the sender can make one.
 */
export class ShareManifest {
  readonly #content: ContentId;
  readonly #keyPrint: Uint8Array;
  #checkSignature: CheckSignature | undefined;
  #listing: Uint8Array | undefined;
  #stream: FileStream | undefined;
  #hashes = new Uint8Array(0);
  #hashedPieces = 0;
  readonly #signedHashes: SignedHashes[] = [];
  readonly #lostFiles = new Map<number, LossReason>();
  readonly #signedLosses: SignedHashes[] = [];
  #moreHashes = deferred();

  constructor(content: ContentId, keyPrint: Uint8Array) {
    this.#content = content;
    this.#keyPrint = keyPrint;
  }

  /** The files; undefined until the listing is known. */
  get stream(): FileStream | undefined {
    return this.#stream;
  }

  /** The listing as it is sent: the sender's public key, its signature, and the list. */
  get listing(): Uint8Array | undefined {
    return this.#listing;
  }

  /** How many pieces have a known hash, counted from the first. */
  get hashedPieces(): number {
    return this.#hashedPieces;
  }

  /** The listing and all hashes are known. */
  get isComplete(): boolean {
    return this.#stream !== undefined && this.#hashedPieces === this.#stream.pieceCount;
  }

  /** The hashes in order, grouped as the sender signed them. */
  get signedHashes(): readonly SignedHashes[] {
    return this.#signedHashes;
  }

  /** Files that changed or disappeared at the sender after it listed them, by their index. */
  get lostFiles(): ReadonlyMap<number, LossReason> {
    return this.#lostFiles;
  }

  /** The sender's signed messages about lost files, in order. */
  get signedLosses(): readonly SignedHashes[] {
    return this.#signedLosses;
  }

  /** The SHA-256 of a piece; undefined while it is not known. */
  hash(piece: number): Uint8Array | undefined {
    if (piece >= this.#hashedPieces) return undefined;
    return this.#hashes.subarray(piece * HASH_BYTES, (piece + 1) * HASH_BYTES);
  }

  /** Settles when the hashes of this many pieces are known, which may never happen. */
  async whenHashed(pieces: number): Promise<void> {
    while (this.#hashedPieces < pieces) await this.#moreHashes.promise;
  }

  /** For the sender: makes and signs the listing. */
  async signListing(stream: FileStream, signer: Signer): Promise<void> {
    const list = writeListing(stream);
    if (list.byteLength + LISTING_HEAD_BYTES > MAX_LISTING_BYTES)
      throw new RivuletError("share-malformed", "The list of shared files is too long; send fewer.");
    const signature = await signer.sign(this.#signedBytes("listing", list));
    await this.acceptListing(concatBytes([signer.publicKey, signature, list]));
  }

  /** For the sender: signs the hashes of the next pieces. */
  async addHashes(hashes: Uint8Array, signer: Signer): Promise<void> {
    const groupBytes = MAX_HASHES_PER_MESSAGE * HASH_BYTES;
    for (let at = 0; at < hashes.byteLength; at += groupBytes)
      this.#keepHashes(await this.#sign(this.#hashedPieces, hashes.slice(at, at + groupBytes), signer));
  }

  /** For the sender: signs that it has lost these files. */
  async addLostFiles(files: readonly number[], reason: LossReason, signer: Signer): Promise<void> {
    for (let at = 0; at < files.length; at += MAX_HASHES_PER_MESSAGE) {
      const entries = writeLostFiles(files.slice(at, at + MAX_HASHES_PER_MESSAGE), reason);
      this.#keepLosses(await this.#sign(LOST_FILES, entries, signer));
    }
  }

  /** For the sender: the remainder of a piece as it is sent, with its signature in front. */
  async signRemainder(piece: number, remainder: Remainder, signer: Signer): Promise<Uint8Array> {
    const body = writeRemainder(this.#stream as FileStream, piece, remainder);
    return concatBytes([await signer.sign(this.#signedBytes("remainder", uint32(piece), body)), body]);
  }

  /** Undefined when the sender did not sign it for this piece. */
  async acceptRemainder(piece: number, signed: Uint8Array): Promise<Remainder | undefined> {
    const [signature, body] = [signed.subarray(0, SIGNATURE_BYTES), signed.subarray(SIGNATURE_BYTES)];
    const remainder = this.#stream && readRemainder(this.#stream, piece, body);
    if (!remainder) return undefined;
    const isSigned = await this.#checkSignature?.(
      this.#signedBytes("remainder", uint32(piece), body),
      signature,
    );
    return isSigned ? remainder : undefined;
  }

  /**
   * Takes a listing from a peer or from disk. Later ones are ignored, even with the right signature.
   * @throws RivuletError `share-malformed`; `peer-untrusted` when the sender did not sign it.
   */
  async acceptListing(listing: Uint8Array): Promise<FileStream> {
    if (this.#stream) return this.#stream;
    const publicKey = listing.subarray(0, PUBLIC_KEY_BYTES);
    const checkSignature = await importShareKey(publicKey, this.#keyPrint);
    const signature = listing.subarray(PUBLIC_KEY_BYTES, LISTING_HEAD_BYTES);
    const list = listing.subarray(LISTING_HEAD_BYTES);
    if (!(await checkSignature?.(this.#signedBytes("listing", list), signature)))
      throw forged("a list of files");
    const stream = readListing(list);
    this.#checkSignature = checkSignature;
    this.#listing = listing.slice();
    this.#stream = stream;
    this.#hashes = new Uint8Array(stream.pieceCount * HASH_BYTES);
    return stream;
  }

  /**
   * Takes hashes, or news of lost files, from a peer or from disk. False for what is known already, and for hashes that do not
   * follow the known ones.
   * @throws RivuletError `peer-untrusted` when the sender did not sign it, or the listing is not known yet.
   */
  async acceptHashes({ first, signature, hashes }: SignedHashes): Promise<boolean> {
    const isNew = () =>
      first === this.#hashedPieces || (first === LOST_FILES && this.#hasUnknownLosses(hashes));
    if (!isNew()) return false;
    const signedBytes = this.#signedBytes("hashes", uint32(first), hashes);
    if (!(await this.#checkSignature?.(signedBytes, signature))) throw forged("hashes");
    // Another peer may have sent the same meanwhile.
    if (!isNew()) return false;
    const signed = { first, signature: signature.slice(), hashes: hashes.slice() };
    if (first === LOST_FILES) this.#keepLosses(signed);
    else if (first * HASH_BYTES + hashes.byteLength > this.#hashes.byteLength) throw forged("hashes");
    else this.#keepHashes(signed);
    return true;
  }

  #keepHashes(signed: SignedHashes): void {
    this.#hashes.set(signed.hashes, signed.first * HASH_BYTES);
    this.#signedHashes.push(signed);
    this.#hashedPieces += signed.hashes.byteLength / HASH_BYTES;
    this.#moreHashes.resolve();
    this.#moreHashes = deferred();
  }

  #keepLosses(signed: SignedHashes): void {
    for (const [file, reason] of readLostFiles(signed.hashes)) this.#lostFiles.set(file, reason);
    this.#signedLosses.push(signed);
  }

  #hasUnknownLosses(entries: Uint8Array): boolean {
    const count = this.#stream?.files.length ?? 0;
    return Array.from(readLostFiles(entries).keys()).some(
      (file) => file < count && !this.#lostFiles.has(file),
    );
  }

  async #sign(first: number, hashes: Uint8Array, signer: Signer): Promise<SignedHashes> {
    const signature = await signer.sign(this.#signedBytes("hashes", uint32(first), hashes));
    return { first, hashes, signature };
  }

  /** What a signature covers. The content id keeps it from being used for another share. */
  #signedBytes(kind: "listing" | "hashes" | "remainder", ...parts: readonly Uint8Array[]): Uint8Array {
    const context = new TextEncoder().encode(`rivulet share ${kind} 1\n`);
    return concatBytes([context, fromHex(this.#content), ...parts]);
  }
}

function forged(what: string): RivuletError {
  return new RivuletError("peer-untrusted", `A peer sent ${what} that the sender did not sign.`);
}

/*
 * A receiver stores the manifest as the listing, followed by the messages with the hashes and the lost files. Each has its
 * length in front (4 bytes). The signatures are stored too, so damage is noticed.
 */

/** Undefined while there is nothing to store. */
export function encodeManifest({
  listing,
  signedHashes,
  signedLosses,
}: ShareManifest): Uint8Array | undefined {
  if (!listing) return undefined;
  const messages = [...signedHashes, ...signedLosses].map((signed) =>
    writeShareMessage({ type: "hashes", signed }),
  );
  return concatBytes([listing, ...messages].flatMap((part) => [uint32(part.byteLength), part]));
}

/** Reads a stored manifest up to the first damaged part. Peers send the rest again. */
export async function restoreManifest(manifest: ShareManifest, stored: Uint8Array): Promise<void> {
  const [listing, ...messages] = storedParts(stored);
  try {
    if (!listing) return;
    await manifest.acceptListing(listing);
    for (const bytes of messages) {
      const message = readShareMessage(bytes);
      if (message.type === "hashes") await manifest.acceptHashes(message.signed);
    }
  } catch {
    // The rest is damaged.
  }
}

/** The files of a stored manifest, without a check of its signature; undefined when it is damaged. */
export function storedFiles(stored: Uint8Array): FileStream | undefined {
  const [listing] = storedParts(withoutKeyCheck(stored));
  return listing && attempt(() => readListing(listing.subarray(LISTING_HEAD_BYTES)));
}

function storedParts(stored: Uint8Array): Uint8Array[] {
  const view = new DataView(stored.buffer, stored.byteOffset, stored.byteLength);
  const parts: Uint8Array[] = [];
  for (let at = 0; at + 4 <= stored.byteLength;) {
    const end = at + 4 + view.getUint32(at);
    if (end > stored.byteLength) break;
    parts.push(stored.subarray(at + 4, end));
    at = end;
  }
  return parts;
}
