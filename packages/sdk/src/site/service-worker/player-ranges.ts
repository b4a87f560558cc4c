import { KIB, MIB } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import type { ByteRange } from "../../client/responses/response.ts";
import { parseContentRange } from "../../platform/origin/responses.ts";
import { keyOf } from "../../platform/urls.ts";
import { fetchFile } from "./network.ts";

/** Enough for a first frame, at startup or after a seek. */
const BEGINNING_BYTES = 1 * MIB;
/** A few seconds of HD video. CDNs bill a request like 0.6 % of that. */
const CONTINUATION_BYTES = 2 * MIB;
/** While the manifest is not known, ranges end at multiples of this. So do the pieces of a file up to 512 MiB. */
const ASSUMED_PIECE_BYTES = 256 * KIB;
/** An MP4's index that claims to be longer is not believed. */
const MAX_INDEX_BYTES = 64 * MIB;
const MAX_PLAYERS = 100;

/**
 * The responses to one `<video>` or `<audio>` with a large file. A player requests all the rest, and reads as much as it
 * needs, but a Service Worker's `fetch` would download far ahead of it. So each response is shorter than its request (RFC 9110
 * §15.3.7), and the player requests the next part when it needs that.
 *
 * At startup and after a seek, the part comes from the origin, and is passed on as it arrives. Peers may serve the others.
 */
export class PlayerRanges {
  /** Where the last response ended. */
  #next: number | undefined;
  /** The first frame of an MP4 with its index in front needs no byte beyond this. */
  #firstFrameEnd = 0;
  /** The response with which the player began or resumed, and when, by `performance.now()`. */
  #begun: { readonly headers: Headers; readonly start: number; readonly at: number } | undefined;

  /** Whether the player has enough to play while it waits for the whole pieces of this request. */
  isPlaying({ start }: ByteRange): boolean {
    return start === this.#next && start >= this.#firstFrameEnd;
  }

  /** How long from now an origin of this bandwidth would need to get to these bytes, had it sent all since the beginning. */
  leadMs(range: ByteRange, originBytesPerSecond: number): number {
    if (!this.#begun || !this.isPlaying(range)) return 0;
    const { start, at } = this.#begun;
    return Math.max(0, at + ((range.start - start) * second) / originBytesPerSecond - performance.now());
  }

  /** What the response to this request has. */
  cut(range: ByteRange, pieceBytes = ASSUMED_PIECE_BYTES): ByteRange {
    const { start, end } = range;
    const needed = this.isPlaying(range)
      ? start + Math.max(CONTINUATION_BYTES, 4 * pieceBytes)
      : Math.max(
          start + Math.max(BEGINNING_BYTES, pieceBytes),
          start === this.#next ? this.#firstFrameEnd : 0,
        );
    return { start, end: Math.min(end, Math.ceil(needed / pieceBytes) * pieceBytes) };
  }

  /**
   * Call before the player gets a response.
   * @throws TypeError if that would continue a file with another version of it.
   */
  responds({ headers, body }: Response): void {
    const range = parseContentRange(headers);
    if (!range) return;
    if (range.start !== this.#next) this.#begun = { headers, start: range.start, at: performance.now() };
    else if (this.#begun && isReplaced(this.#begun, headers)) {
      void body?.cancel().catch(() => undefined);
      throw new TypeError("The file was replaced while it was playing.");
    }
    this.#next = range.end;
  }

  /** `bytes`: the first of the file. */
  sawFileStart(bytes: Uint8Array): void {
    const indexEnd = leadingIndexEnd(bytes);
    if (indexEnd !== undefined) this.#firstFrameEnd = indexEnd + BEGINNING_BYTES / 2;
  }
}

/** The ranges of all players. A Service Worker that has restarted takes each next request for a seek. */
export class AllPlayerRanges {
  readonly #players = new Map<string, PlayerRanges>();

  of(page: string, url: string): PlayerRanges {
    const key = `${page} ${keyOf(url)}`;
    const ranges = this.#players.get(key) ?? new PlayerRanges();
    dropOldest(this.#players.set(key, ranges), MAX_PLAYERS);
    return ranges;
  }
}

/** Sends a player's request to the network, for these bytes if they are given. `sizeBytes`: of the file. */
export async function fetchForPlayer(
  request: Request,
  {
    range,
    sizeBytes,
    signal = null,
  }: { range: ByteRange | undefined; sizeBytes: number | undefined; signal?: AbortSignal | null },
): Promise<Response> {
  // `fetch` with a signal copies the request, and the copy of an element's request has no Range header.
  const { url, credentials, referrer, referrerPolicy } = request;
  const headers = new Headers(request.headers);
  if (range) headers.set("range", `bytes=${range.start}-${range.end - 1}`);
  const init: RequestInit = { headers, credentials, referrer, referrerPolicy, signal, redirect: "manual" };
  const response = await fetchFile(sizeBytes, url, init);
  // Only the element's own request may follow a redirect to another site.
  return response.type === "opaqueredirect" ? fetchFile(sizeBytes, request) : response;
}

/** Not by ETag: the machines of one origin may each have their own, and their own Last-Modified. */
function isReplaced(
  { headers: before, at }: { readonly headers: Headers; readonly at: number },
  now: Headers,
): boolean {
  // CORS hides Date.
  const sentAt = Date.parse(before.get("date") ?? "") || performance.timeOrigin + at;
  const modified = now.get("last-modified");
  const isNewer = modified !== before.get("last-modified") && Date.parse(modified ?? "") >= sentAt;
  return isNewer || parseContentRange(now)?.totalBytes !== parseContentRange(before)?.totalBytes;
}

/** Where the `moov` box ends, if it begins in these bytes (ISO/IEC 14496-12 §4.2). */
function leadingIndexEnd(bytes: Uint8Array): number | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  for (let at = 0; at + 8 <= bytes.byteLength; ) {
    const size = view.getUint32(at);
    if (size < 8 || size > MAX_INDEX_BYTES) return undefined;
    if (String.fromCharCode(...bytes.subarray(at + 4, at + 8)) === "moov") return at + size;
    at += size;
  }
  return undefined;
}
