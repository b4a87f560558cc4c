import type { Input } from "../io.ts";
import { type EngineState, planOriginNow } from "../state.ts";
import { compressionRatio } from "../transfer/compressed-origin.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import { originRates } from "./origin-speed.ts";

/* Tracks which files the origin compresses, and by how much. transfer/compressed-origin.ts uses that. */

export function onOriginEncoding(
  state: EngineState,
  { content, resource, compressed }: Extract<Input, { type: "origin-encoding" }>,
): void {
  const open = state.contents.get(content);
  if (!open?.transfer.geometry.hasResource(resource)) return;
  const { origin } = open.transfer;
  origin.status(resource).compressed = compressed;
  for (const fetch of origin.active)
    if (compressed && fetch.whole && fetch.resource === resource) origin.commitToAll(fetch);
  applyCompression(state, open.transfer, resource);
  planOriginNow(open);
  state.replan = true;
}

/** A peer's gzip chunk shows about how well the origin compresses the file. */
export function sampleCompression(
  state: EngineState,
  transfer: ContentTransfer,
  { piece, bytes, wireBytes }: Record<"piece" | "bytes" | "wireBytes", number>,
): void {
  const resource = transfer.geometry.resourceOf(piece);
  const { gzipSamples } = transfer.origin.status(resource);
  const before = gzipSamples.bytes;
  gzipSamples.bytes += bytes;
  gzipSamples.wireBytes += wireBytes;
  // Moving deadlines is costly, so it happens only when the sample has doubled.
  if (Math.clz32(before) !== Math.clz32(gzipSamples.bytes)) applyCompression(state, transfer, resource);
}

/** Adapts the deadlines and windows of a file's wants to the origin's compression. */
export function applyCompression(state: EngineState, transfer: ContentTransfer, resource: number): void {
  const { wants } = transfer;
  if (wants.setRatio(resource, compressionRatio(transfer, resource)))
    wants.measured(originRates(state), state.now);
}
