import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { MAX_BYTES_PER_SECOND } from "../../bodies/cancelling.ts";
import type { ByteRange } from "../../client/response.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import { sleep } from "../../platform/timers.ts";
import { type CachedBytes, CacheRead } from "./cache-reader.ts";

/** A miss costs this much. In a smaller read, the time of a hit would be mostly noise. */
const PART_BYTES = 512 * KIB;
/** So many reads that may have gone to the network end the range. A fast one makes up for one of them. */
const MAX_SLOW_READS = 6;
/** A device that was only busy is no longer after this. */
const PAUSE_MS = second / 4;

/**
 * Reads what a player has left in Chromium's HTTP cache. `only-if-cached` finds no ranges, and a miss of `force-cache` goes to the
 * origin. So the first read has one byte, the others are small, and a miss ends them.
 */
export async function* readPlayed(url: string, { start, end }: ByteRange): AsyncGenerator<CachedBytes> {
  let slowReads = 0;
  for (let offset = start; offset < end && slowReads < MAX_SLOW_READS;) {
    const partEnd = offset === start ? start + 1 : offset - (offset % PART_BYTES) + PART_BYTES;
    const part = await readPart(url, { start: offset, end: Math.min(end, partEnd) }).catch(() => undefined);
    if (!part) return;
    yield { type: "bytes", offset, bytes: part.bytes };
    offset += part.bytes.byteLength;
    slowReads = part.isSlow ? slowReads + 1 : Math.max(0, slowReads - 1);
    if (part.isSlow) await sleep(PAUSE_MS);
  }
}

/** Undefined for a miss, and for a response that no cache or no peer may have. */
async function readPart(
  url: string,
  { start, end }: ByteRange,
): Promise<{ readonly bytes: Uint8Array; readonly isSlow: boolean } | undefined> {
  const read = new CacheRead(url);
  try {
    const range = `bytes=${start}-${end - 1}`;
    const response = await read.fetch({ cache: "force-cache", redirect: "manual", headers: { range } });
    const { status, headers } = response;
    if (status !== 206 || isPrivate(headers) || /no-store/i.test(headers.get("cache-control") ?? ""))
      return undefined;
    const bytes = new Uint8Array(await response.arrayBuffer());
    const timing = await read.timing();
    if (!timing || timing.transferSize || bytes.byteLength !== end - start) return undefined;
    // Without Timing-Allow-Origin, another origin's response shows only by its duration whether it came from the network.
    const { responseStart, startTime, responseEnd = startTime } = timing;
    return {
      bytes,
      isSlow: !responseStart && responseEnd - startTime > (PART_BYTES * second) / MAX_BYTES_PER_SECOND,
    };
  } finally {
    read.close();
  }
}
