import { minute, type ReportMessage, second } from "@rivulet/sdk/protocol";
import { FetchAllowance, type LimitScale, TokenBucket } from "../../admission/rate-limits.ts";
import { HOUR_MS } from "./history.ts";

/** Enough for a report with every field, and a title in which every character is escaped. */
export const MAX_REPORT_BYTES = 2048;
const MAX_BITRATE = 1e9;
/** A page also reports when its title or group changes, and when it is hidden. */
const EXTRA_REPORTS = { perSecond: 2, burst: 60 };

/** What a page does in a second. */
interface Pace {
  readonly bytes: number;
  readonly watchedMs: number;
  /** Dials, or stalls. */
  readonly events: number;
}

/** One page at most: 1 Gbit/s, and four videos. */
const FASTEST: Pace = { bytes: 125e6, watchedMs: 4 * second, events: 20 };
/** The mean of all pages that an address may have: 20 Mbit/s, and two videos. */
const BUSY: Pace = { bytes: 2.5e6, watchedMs: 2 * second, events: 2 };
/** How much of that may come in a burst, such as the first report after an outage. */
const BURST_SECONDS = (5 * minute) / second;
/** What a sample for a histogram costs its address, in seconds of a page. */
const SAMPLE_SECONDS = 10;
/** Pages behind one address, unless the operator allows more. */
const MIN_PAGES = 100;

/** How long a page at this pace would take for the report. */
function secondsFor(report: ReportMessage, pace: Pace): number {
  const { playedMs, stalledMs, stalls } = report.quality;
  const onWire = Object.values(report.originBytes).reduce((sum, bytes) => sum + bytes, 0);
  const received = Math.max(onWire, report.originDecodedBytes) + report.peerBytes + report.storeBytes;
  return Math.max(
    Math.max(received, report.uploadedBytes, report.wastedBytes) / pace.bytes,
    (playedMs + stalledMs) / pace.watchedMs,
    Math.max(report.dials, report.dialsOpened, stalls) / pace.events,
  );
}

/** What one connection may report. It is apart from the limits on its other messages. */
export class ConnectionLimits {
  readonly rate: TokenBucket;
  readonly #seconds = new TokenBucket({ perSecond: 1, burst: BURST_SECONDS });

  constructor(reportMs: number) {
    const { perSecond, burst } = EXTRA_REPORTS;
    this.rate = new TokenBucket({ perSecond: perSecond + (2 * second) / reportMs, burst });
  }

  isPlausible(report: ReportMessage, now: number): boolean {
    return (
      (report.quality.bitrate ?? 0) <= MAX_BITRATE && this.#seconds.take(now, secondsFor(report, FASTEST))
    );
  }
}

/** What all connections of an address may report, however often they reconnect. */
export class AddressLimits {
  readonly #seconds: FetchAllowance;
  readonly #compared: FetchAllowance;

  constructor(maxConnectionsPerAddress: number, scaleOf?: LimitScale) {
    const pages = Math.max(MIN_PAGES, maxConnectionsPerAddress);
    this.#seconds = new FetchAllowance({ perSecond: pages, burst: pages * BURST_SECONDS }, scaleOf);
    this.#compared = new FetchAllowance({ perSecond: (pages * second) / HOUR_MS, burst: pages });
  }

  isPlausible(address: string, report: ReportMessage, now: number): boolean {
    const hasSample = (report.quality.startMs ?? report.quality.lcpMs) !== undefined;
    const seconds = Math.max(secondsFor(report, BUSY), hasSample ? SAMPLE_SECONDS : 0);
    return this.#seconds.take(address, seconds, now);
  }

  /** Whether one more visit of this address counts for the verdict. */
  mayCompare(address: string, now: number): boolean {
    return this.#compared.take(address, 1, now);
  }

  /** Forgets an address as soon as it may do all that a new one may. */
  sweep(now: number): void {
    this.#seconds.sweep(now);
    this.#compared.sweep(now);
  }
}
