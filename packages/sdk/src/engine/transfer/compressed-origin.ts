import { MIB } from "../../base/bytes.ts";
import { isCompressible } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import type { DueWindow } from "./deadlines.ts";
import type { OriginFetch } from "./origin-fetches.ts";
import type { TransferState } from "./piece-sources.ts";

/*
 * Servers compress whole files, but not ranges. Such a file is therefore requested once, as a stream from its first
 * byte. Peers send it from its end, and the stream is cancelled where the two meet. Whatever peers do, the origin then
 * sends no more than it would without them.
 */

/** The assumed compressed size ÷ plain size until anything is known. A low one only reduces offload. */
const ASSUMED_RATIO = 1 / 4;
/** The server may compress better than a sample suggests, as Brotli does. */
const ESTIMATE_SHARE = 1 / 2;
/** What a server has put into socket buffers by the time that its response is cancelled. */
const OVERSHOOT_BYTES = 2 * MIB;

/** A file's compressed size ÷ its plain size; undefined unless the origin compresses it. */
export function compressionRatio(transfer: TransferState, resource: number): number | undefined {
  if (!transfer.origin.status(resource).compressed) return undefined;
  return knownRatio(transfer, resource) ?? ASSUMED_RATIO;
}

function knownRatio({ geometry, origin }: TransferState, resource: number): number | undefined {
  const { compressed, gzipSamples } = origin.status(resource);
  if (compressed?.bytes) return compressed.bytes / geometry.resource(resource).sizeBytes;
  return gzipSamples.bytes > 0 ? gzipSamples.wireBytes / gzipSamples.bytes : undefined;
}

/** True if the page's own request for the file would get it compressed. */
export function isWantedCompressed({ origin, wants }: TransferState, resource: number): boolean {
  return (
    origin.status(resource).compressed !== undefined &&
    wants.ofResource(resource).some(({ want }) => want.isWholeFile)
  );
}

/** True for a compressed stream. If it is cancelled too early, another one has to repeat all of it. */
export function isStream(transfer: TransferState, { whole, resource }: OriginFetch): boolean {
  return whole && isWantedCompressed(transfer, resource);
}

/** True for a stream, and for a request that may turn out to be one: the origin may have sent all of it when a cancellation arrives. */
export function mayBeStream(transfer: TransferState, fetch: OriginFetch): boolean {
  const { geometry, origin, wants } = transfer;
  const { whole, resource } = fetch;
  if (!whole || origin.status(resource).hasSent) return isStream(transfer, fetch);
  const isWanted = wants.ofResource(resource).some(({ want }) => want.isWholeFile);
  return isStream(transfer, fetch) || (isWanted && isCompressible(geometry.resource(resource).mediaType));
}

/** True unless ranges for all that is missing are certainly fewer bytes, because peers may leave at any time. */
export function needsStream(transfer: TransferState, resource: number): boolean {
  if (!isWantedCompressed(transfer, resource) || transfer.origin.status(resource).hasLeftStream) return false;
  const { missingBytes, neededBytes, restBytes } = costs(transfer, resource, 0);
  return missingBytes > Math.min(restBytes, neededBytes + OVERSHOOT_BYTES) * certainShare(transfer, resource);
}

/** A smaller gain is not worth a stream's overshoot. */
const MIN_GAIN_MS = 100;

/**
 * True if ranges, which are not compressed, would miss a deadline that was planned for a stream. After the first of them it is
 * too late to change: the origin would send more than the compressed file.
 */
export function areRangesLate(
  transfer: TransferState,
  resource: number,
  window: DueWindow,
  now: number,
): boolean {
  const { origin } = transfer;
  const ratio = knownRatio(transfer, resource);
  const hasBegun = origin.status(resource).hasSent || origin.active.some((one) => one.resource === resource);
  if (!window.stream?.isStrict || !ratio || hasBegun) return false;
  const { missingBytes, neededBytes } = costs(transfer, resource, 0);
  const msFor = (wireBytes: number) => (wireBytes * second) / (ratio * window.bytesPerSecond);
  return now + msFor(missingBytes) > window.endsAt && msFor(missingBytes - neededBytes) > MIN_GAIN_MS;
}

/** True if a running stream would only repeat what has arrived, on its way to gaps for which ranges are cheaper. */
export function isCheaperByRanges(transfer: TransferState, { resource, next }: OriginFetch): boolean {
  if (transfer.pieces.missing(next)) return false;
  const { missingBytes, neededBytes, restBytes } = costs(transfer, resource, next);
  return (
    missingBytes <= Math.min(restBytes - OVERSHOOT_BYTES, neededBytes) * certainShare(transfer, resource)
  );
}

/** The plain bytes that are missing, and a stream's bytes from this piece on: to the last missing one, and to the end. */
function costs(
  transfer: TransferState,
  resource: number,
  from: number,
): Record<"missingBytes" | "neededBytes" | "restBytes", number> {
  const { geometry, pieces, wants } = transfer;
  const { first, count } = geometry.piecesOf(resource);
  const ratio = knownRatio(transfer, resource) ?? 0;
  const result = { missingBytes: 0, neededBytes: 0, restBytes: 0 };
  for (let piece = first; piece < first + count; piece++) {
    const length = geometry.length(piece);
    if (piece >= from) result.restBytes += length * ratio;
    if (!pieces.missing(piece) || !wants.covers(piece)) continue;
    result.missingBytes += length;
    result.neededBytes = result.restBytes;
  }
  return result;
}

function certainShare({ origin }: TransferState, resource: number): number {
  return origin.status(resource).compressed?.isExact ? 1 : ESTIMATE_SHARE;
}

/** The first piece from which peers have all that is missing of the file. Earlier ones cannot shorten its stream. */
export function tailOnPeers({ geometry, pieces, availability }: TransferState, resource: number): number {
  const { first, count } = geometry.piecesOf(resource);
  let tail = first + count;
  while (tail > first && (!pieces.missing(tail - 1) || availability.of(tail - 1) > 0)) tail--;
  return tail;
}
