import type { QualityChange, ReportMessage } from "@rivulet/sdk/protocol";

export type ReportFields = Partial<Omit<ReportMessage, "quality">> & { readonly quality?: Partial<QualityChange> };

/** A report in which nothing happened but what is given. Its bytes from the origin are not compressed. */
export function reportOf({ quality, originBytes = {}, ...given }: ReportFields = {}): ReportMessage {
  return {
    type: "report",
    group: "peers",
    originBytes,
    originDecodedBytes: Object.values(originBytes).reduce((sum, bytes) => sum + bytes, 0),
    peerBytes: 0,
    storeBytes: 0,
    uploadedBytes: 0,
    wastedBytes: 0,
    dials: 0,
    dialsOpened: 0,
    ...given,
    quality: { playedMs: 0, stalledMs: 0, stalls: 0, ...quality },
  };
}
