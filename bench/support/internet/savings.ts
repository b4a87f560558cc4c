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

/** The bytes of the segments that a player has loaded, less what the origin sent it of each. Duplicates from peers do not count. */
export function bytesFromPeers(
  loadedPaths: readonly string[],
  segments: readonly { readonly path: string; readonly bytes: number }[],
  responses: readonly { readonly path: string; readonly bodyBytes: number }[],
): number {
  const sentBytes = (path: string): number =>
    sum(responses.filter((response) => response.path === path).map(({ bodyBytes }) => bodyBytes));
  const loaded = segments.filter(({ path }) => loadedPaths.includes(path));
  return sum(loaded.map(({ path, bytes }) => Math.max(0, bytes - sentBytes(path))));
}

/** CPU time beyond the plain player's for each MB from or to peers, from the fields of a playback round. */
export function cpuPerMb(measured: Readonly<Record<string, number>>): Record<string, number> {
  const field = (name: string): number => measured[name] ?? 0;
  const msPerMb = (name: string): number => {
    const megabytes = field(`${name}FromPeersMB`) + field(`${name}ToPeersMB`);
    if (megabytes === 0) throw new Error(`The visitor "${name}" exchanged no video with its peers.`);
    return (1000 * (field(`${name}CpuS`) - field("plainCpuS"))) / megabytes;
  };
  const [peerCpuMsPerMB, p2pmlCpuMsPerMB] = [msPerMb("peer"), msPerMb("p2pml")];
  return { peerCpuMsPerMB, p2pmlCpuMsPerMB, cpuPerMBRatio: peerCpuMsPerMB / p2pmlCpuMsPerMB };
}
