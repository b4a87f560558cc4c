import { second } from "../../base/time.ts";
import { type Load, loadOf, type Timing } from "../../platform/loads.ts";
import { isMarked } from "../../platform/origin/mark.ts";
import { keyOf } from "../../platform/urls.ts";

/** A response from the HTTP cache has ended by then, and its Resource Timing says where it came from. */
const REPORT_AFTER_MS = second;
/** The oldest are forgotten beyond this. */
const MAX_REMEMBERED = 200;

interface Meter {
  readonly url: string;
  /** By `performance.now()`. */
  readonly createdAt: number;
  reportedBytes: number;
  isOver: boolean;
}

/**
 * Reports what the Service Worker's own requests bring. Resource Timing knows compression and the HTTP cache, but nothing of a
 * response that is still open or, in Chromium, was cancelled: those count as they are read.
 */
export class NetworkLoads {
  readonly #report: (load: Load) => void;
  readonly #meters: Meter[] = [];
  /** The latest responses that have ended. */
  readonly #ended: { readonly url: string; readonly startTime: number }[] = [];

  constructor(report: (load: Load) => void) {
    this.#report = report;
  }

  onTiming(timing: Timing): void {
    const load = loadOf(timing);
    // Reads of the HTTP cache are marked, and probes have one byte.
    if (isMarked(timing.name) || load.encodedBytes <= 1) return;
    const url = keyOf(timing.name);
    const { startTime } = timing;
    const meter = this.#meters.find((one) => !one.isOver && one.url === url && one.createdAt >= startTime);
    if (meter) meter.isOver = true;
    else remember(this.#ended, { url, startTime });
    this.#report({ ...load, wireBytes: Math.max(0, load.wireBytes - (meter?.reportedBytes ?? 0)) });
  }

  /**
   * Returns what to call with the size of each chunk of an uncompressed response. `requestedAt`: by `performance.now()`, not
   * later than its request.
   */
  meter(address: string, requestedAt: number): (bytes: number) => void {
    const url = keyOf(address);
    const ended = this.#ended.findIndex((one) => one.url === url && one.startTime >= requestedAt);
    if (ended >= 0) this.#ended.splice(ended, 1);
    const meter = { url, createdAt: performance.now(), reportedBytes: 0, isOver: ended >= 0 };
    remember(this.#meters, meter);
    let readBytes = 0;
    const report = () => {
      if (meter.isOver) return;
      const wireBytes = readBytes - meter.reportedBytes;
      meter.reportedBytes = readBytes;
      const sizes = { wireBytes, encodedBytes: wireBytes, decodedBytes: wireBytes };
      this.#report({ kind: "response", url, status: 0, ...sizes });
    };
    return (bytes) => {
      if (readBytes === meter.reportedBytes && bytes > 0) setTimeout(report, REPORT_AFTER_MS);
      readBytes += bytes;
    };
  }
}

/** A meter that is still running must outlast many short responses, or its bytes would count twice. */
function remember<Item extends object>(items: Item[], item: Item): void {
  if (items.push(item) <= MAX_REMEMBERED) return;
  const over = items.findIndex((one) => "isOver" in one && one.isOver);
  items.splice(Math.max(0, over), 1);
}
