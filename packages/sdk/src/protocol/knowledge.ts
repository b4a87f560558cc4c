import { toHex } from "../base/bytes.ts";
import type { ContentId, PeerId } from "../base/ids.ts";
import { scramble } from "../base/rendezvous.ts";

/*
 * A content id is enough to download a content, and a Merkle root to download a file. These hashes show that a peer
 * knows one, without giving it away.
 */

/** SHA-256 for the engine, which cannot wait for Web Crypto. Its inputs are under 500 bytes. */
export type SyncHasher = (bytes: Uint8Array) => Uint8Array;

/** The size belongs to it, because an inner node of a Merkle tree is also the root of a 64-byte file. */
interface FileIdentity {
  readonly root: Uint8Array;
  readonly sizeBytes: number;
}

/** A proof holds for one sender and one receiver, so the receiver can neither return it nor show it to others. */
export interface ProofScope {
  readonly hash: SyncHasher;
  readonly from: PeerId;
  readonly to: PeerId;
}

export const PROOF_BYTES = 16;

export function contentProof({ hash, from, to }: ProofScope, content: ContentId): string {
  return toHex(digest(hash, `rivulet content proof ${from} ${to} ${content}`).subarray(0, PROOF_BYTES));
}

export function fileProof({ hash, from, to }: ProofScope, file: FileIdentity): string {
  return toHex(digest(hash, `rivulet file proof ${from} ${to} ${fileKey(file)}`).subarray(0, PROOF_BYTES));
}

/** The first four bytes of the root. It spares a receiver from computing the proof of each of its files. */
export function fileLocator({ root }: FileIdentity): number {
  let locator = 0;
  for (let at = 0; at < 4; at++) locator = locator * 256 + (root[at] as number);
  return locator;
}

/** Stands for a track's name in announces, and for a segment's canonical URL in queries. It is quick, and proves nothing. */
export function nameHash(name: string): number {
  let hash = 0;
  for (let at = 0; at < name.length; at++) hash = scramble(hash + name.charCodeAt(at));
  return hash;
}

export function fileSwarmId(hash: SyncHasher, host: string, { root, sizeBytes }: FileIdentity): ContentId {
  return toHex(digest(hash, fileSwarmName(host, toHex(root), sizeBytes))) as ContentId;
}

/** What a file swarm's id is the hash of. The host keeps apart the visitors of unrelated sites that serve the same library. */
export function fileSwarmName(host: string, hexRoot: string, sizeBytes: number): string {
  return `rivulet file swarm ${host} ${hexRoot} ${sizeBytes}`;
}

function fileKey({ root, sizeBytes }: FileIdentity): string {
  return `${toHex(root)} ${sizeBytes}`;
}

function digest(hash: SyncHasher, text: string): Uint8Array {
  return hash(new TextEncoder().encode(text));
}
