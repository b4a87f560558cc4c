import { randomBytes, randomUUID } from "node:crypto";
import { formatManifest, merkleRoot, pieceBytesFor, type Resource } from "@rivulet/sdk/content";
import { sha256, syncSha256 } from "../../../packages/sdk/src/platform/node/sha256.ts";
import { FILE_BYTES, type RunPlan } from "../../src/device/messages.ts";

export interface RunFiles {
  readonly plan: RunPlan;
  readonly manifestBytes: Uint8Array;
  readonly downloadBytes: Uint8Array;
}

/** Two files of random bytes, which no cache and no other peer can have. */
export async function makeRunFiles(): Promise<RunFiles> {
  const folder = `/device/${randomUUID()}/`;
  const [down, up] = [randomBytes(FILE_BYTES), randomBytes(FILE_BYTES)];
  const resources = [await resourceOf("down.bin", down), await resourceOf("up.bin", up)];
  return {
    plan: {
      manifest: `${folder}rivulet.json`,
      download: `${folder}down.bin`,
      upload: `${folder}up.bin`,
      uploadBase64: up.toString("base64"),
    },
    manifestBytes: new TextEncoder().encode(formatManifest({ base: undefined, resources })),
    downloadBytes: new Uint8Array(down),
  };
}

async function resourceOf(path: string, bytes: Uint8Array): Promise<Resource> {
  const pieceBytes = pieceBytesFor(bytes.length);
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes)
    pieces.push(syncSha256(bytes.subarray(at, at + pieceBytes)));
  const hashes = Buffer.concat(pieces);
  const root = await merkleRoot(hashes, sha256);
  return { path, sizeBytes: bytes.length, pieceBytes, mediaType: undefined, root, hashes };
}
