import { MIB } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import { pageStorage } from "../page-storage.ts";

/** The origin's throughput as measured before this session, bytes per second. */
export interface BandwidthHistory {
  /** By this page's own requests to the server of this URL; undefined when they were too small to tell. */
  ofPage(url: string): number | undefined;
  /** By an earlier page of this site; undefined when that is too long ago. */
  read(): number | undefined;
  /** Undefined removes it. */
  write(bytesPerSecond: number | undefined): void;
}

/** Visitors change networks. */
const MAX_AGE_MS = 10 * minute;
/** Smaller transfers show round trips, not bandwidth. */
const MIN_BYTES = 1 * MIB;

/** Resource Timing, and `localStorage` where that is allowed. */
export const browserBandwidthHistory: BandwidthHistory = {
  ofPage(url) {
    const entries = globalThis.performance?.getEntriesByType?.("resource") ?? [];
    const prefix = `${new URL(url).origin}/`;
    return bandwidthOf(
      (entries as PerformanceResourceTiming[]).filter(({ name }) => name.startsWith(prefix)),
    );
  },
  read() {
    const [bytesPerSecond = 0, at = 0] = (pageStorage.read("origin bandwidth") ?? "").split(" ").map(Number);
    const isUsable = bytesPerSecond > 0 && Number.isFinite(bytesPerSecond);
    return isUsable && Math.abs(Date.now() - at) < MAX_AGE_MS ? bytesPerSecond : undefined;
  },
  write(bytesPerSecond) {
    pageStorage.write(
      "origin bandwidth",
      bytesPerSecond === undefined ? undefined : `${Math.round(bytesPerSecond)} ${Date.now()}`,
    );
  },
};

type Timing = Pick<
  PerformanceResourceTiming,
  "initiatorType" | "transferSize" | "responseStart" | "responseEnd"
>;

/** The bytes of all responses ÷ the time in which any of them was arriving. */
function bandwidthOf(timings: readonly Timing[]): number | undefined {
  // Media elements and scripts may read a response more slowly than it could come.
  const transfers = timings
    .filter((one) => one.transferSize > 0 && !/^(video|audio|fetch|xmlhttprequest)$/.test(one.initiatorType))
    .sort((a, b) => a.responseStart - b.responseStart);
  let [bytes, ms, until] = [0, 0, 0];
  for (const { transferSize, responseStart, responseEnd } of transfers) {
    bytes += transferSize;
    ms += Math.max(0, responseEnd - Math.max(until, responseStart));
    until = Math.max(until, responseEnd);
  }
  return bytes >= MIN_BYTES ? (bytes * second) / Math.max(1, ms) : undefined;
}
