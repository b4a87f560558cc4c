import { MIB } from "../../base/bytes.ts";
import type { Variables } from "../../content/hls-playlist.ts";
import { parseUrl } from "../../platform/urls.ts";
import { plainVideo, shortBuffer } from "../../protocol/advice/player-advice.ts";
import { bounded } from "./bounded.ts";
import { advised, type Found, fail, failed, ok, skipped, stop, warning } from "./checklist.ts";
import { readPlaylist, type Segment } from "./first-segment.ts";
import { type HttpResponse, isHtml, mediaTypeIn } from "./http-client.ts";
import { setsLiveDelay } from "./player.ts";
import type { Setup } from "./setup.ts";
import type { VisitorRequest } from "./visitor.ts";

export interface Stream {
  /** As the player gets it. */
  readonly playlist: URL;
  readonly segment: Segment;
  readonly isLive: boolean;
  /** The start of the segment. */
  readonly response: HttpResponse;
}

const MAX_PLAYLIST_BYTES = 8 * MIB;
const MIN_RANGE_BYTES = 1024;
const MAX_SEGMENT_BYTES = MIB / 4;

/** Follows a playlist to one segment, as a player does. */
export async function checkPlaylist(setup: Setup, given: string): Promise<Found<Stream>> {
  const load = async (url: URL, request: VisitorRequest) => {
    const response = await setup.visitor.fetch(url, request);
    const isDenied = response.status === 401 || response.status === 403;
    if (isDenied && setup.options.authHeaders)
      stop(skipped("Access was denied, and the page has authHeaders."));
    const fix = isDenied
      ? "Pass a public or freshly signed URL."
      : "Check the URL, and that the stream is deployed.";
    return response.status < 300 ? response : fail(`${url} returned HTTP ${response.status}.`, fix);
  };
  const read = async (url: URL, variables?: Variables) => {
    const response = await load(url, { what: "the playlist", maxBytes: MAX_PLAYLIST_BYTES });
    if (isMediaFile(response))
      stop(
        setup.options.manifest
          ? failed(
              `${url} is a video file, not a playlist.`,
              "Leave --playlist out: such a file is shared if the page's manifest lists it.",
            )
          : advised(plainVideo(url.href)),
      );
    const parse = () => readPlaylist(response.body.toString(), response.url, variables);
    return bounded(parse, setup.visitor.http.timeoutMs, "Parsing the playlist");
  };
  const playlist = parseUrl(given, setup.base) ?? fail("--playlist is not a URL.");
  let next = await read(playlist);
  if (next?.kind === "playlist") next = await read(next.url, next.variables);
  if (next?.kind !== "segment")
    fail(
      `${playlist} is not an HLS playlist or an MPD with segments.`,
      "Pass the URL that your player loads.",
    );

  const { format } = next;
  const segment = withHashableRange(next.segment);
  const { url, range } = segment;
  const headers = range ? { range: `bytes=${rangeText(range)}` } : {};
  const response = await load(url, { what: "the segments", maxBytes: MAX_SEGMENT_BYTES, headers });
  if (isHtml(response)) fail(`The segment ${url} is an HTML page.`, "Deploy the segments.");
  if (range && response.status !== 206)
    fail(`The playlist has byte ranges, but ${url} ignores Range.`, "Enable byte ranges on that server.");
  const finding = next.isChunked
    ? warning(
        "This is low-latency DASH. Players load its segments while they are written, so those come from the origin.",
        "To share them, package it without availabilityTimeComplete and availabilityTimeOffset, and play 4 segments behind the live edge. Or use LL-HLS.",
      )
    : next.hasShortDelay && !(await setsLiveDelay(setup))
      ? warning(shortBuffer(true).why, shortBuffer(true).fix)
      : ok(`${format}; loaded the segment ${url}`);
  return { ...finding, value: { playlist, segment, isLive: next.isLive === true, response } };
}

/** The manifest service withholds the hashes of a range as short as an initialization section, whose bytes could be guessed. */
function withHashableRange({ url, range }: Segment): Segment {
  return { url, range: range && { ...range, sizeBytes: Math.max(range.sizeBytes, MIN_RANGE_BYTES) } };
}

function rangeText({ offset, sizeBytes }: NonNullable<Segment["range"]>): string {
  return `${offset}-${offset + sizeBytes - 1}`;
}

/** By its first bytes, since servers give playlists all kinds of types: MP4, WebM, or any other binary file of a media type. */
function isMediaFile(response: HttpResponse): boolean {
  const start = response.body.subarray(0, 256);
  const isContainer = start.toString("latin1", 4, 8) === "ftyp" || start.toString("hex", 0, 4) === "1a45dfa3";
  return isContainer || (start.includes(0) && /^(video|audio)\/(?!.*mpegurl)/.test(mediaTypeIn(response)));
}
