import type { AudienceStatus, Step, Totals } from "../../../monitoring/status.ts";

type Sources = Pick<Step, "originDecodedBytes" | "peerBytes" | "storeBytes">;

export function ratio(part: number, whole: number): number | undefined {
  return whole > 0 ? part / whole : undefined;
}

export function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, value) => total + value, 0);
}

export function deliveredBytes({ originDecodedBytes, peerBytes, storeBytes }: Sources): number {
  return originDecodedBytes + peerBytes + storeBytes;
}

/** As `stats.offloadRatio` of a page. */
export function offload(sources: Sources): number | undefined {
  return ratio(sources.peerBytes, deliveredBytes(sources));
}

/** Whether peers have delivered on any site. Its owner then needs no advice on how to test. */
export function isSharing({ sites }: AudienceStatus): boolean {
  return sites.some(({ totals }) => totals.peerBytes > 0);
}

export function stalledShare({
  stalledMs,
  playedMs,
}: Pick<Step, "stalledMs" | "playedMs">): number | undefined {
  return ratio(stalledMs, stalledMs + playedMs);
}

/** A connection may be dialed before the period and opened in it. */
export function connectionSuccess({ dials, dialsOpened }: Totals): number | undefined {
  return ratio(Math.min(dials, dialsOpened), dials);
}

/** The most that peers could have saved in a dry run, as a share of all transferred bytes. */
export function dryRunBound({ originBytes, peerBytes }: Totals): number | undefined {
  return ratio(originBytes["dry-run"], sum(originBytes) + peerBytes);
}
