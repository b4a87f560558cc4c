import { sum } from "../results.ts";

/** The pages' `peerBytes` ÷ the bytes of `segments` that their players loaded and the origin did not send. */
export function reportedPerSaved(
  viewers: readonly { readonly peerBytes: number; readonly loadedPaths: readonly string[] }[],
  segments: readonly { readonly path: string; readonly bytes: number }[],
  sentBytes: number,
): number {
  const sizes = new Map(segments.map(({ path, bytes }) => [path, bytes]));
  const loadedBytes = sum(
    viewers.flatMap(({ loadedPaths }) => loadedPaths.map((path) => sizes.get(path) ?? 0)),
  );
  // Negative savings must not pass for a low ratio, and JSON has no Infinity.
  return sum(viewers.map(({ peerBytes }) => peerBytes)) / Math.max(1, loadedBytes - sentBytes);
}
