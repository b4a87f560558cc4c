import { setTimeout as sleep } from "node:timers/promises";
import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { serviceUrl } from "../../client/segments/service-offer.ts";
import type { Variables } from "../../content/hls-playlist.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import { parseSegmentList } from "../../content/segment-list.ts";
import { canonicalUrl } from "../../content/stream-urls.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { ManifestServiceInfo, WelcomeMessage } from "../../protocol/signaling/index.ts";
import { bounded } from "./bounded.ts";
import { type Finding, type Found, fail, failed, ok, skipped, stop, warning } from "./checklist.ts";
import { hasPieces, sampleFile } from "./file-sample.ts";
import { regenerate } from "./files.ts";
import { readPlaylist, type Segment } from "./first-segment.ts";
import { type HttpResponse, isHtml, missingAs } from "./http-client.ts";
import { fetchHashes, readManifest, type SiteManifest } from "./manifest-reader.ts";
import type { Setup } from "./setup.ts";
import type { VisitorRequest } from "./visitor.ts";

export interface Stream {
  /** As the player gets it. */
  readonly playlist: URL;
  readonly segment: Segment;
  /** The start of the segment. */
  readonly response: HttpResponse;
}

const MAX_PLAYLIST_BYTES = 8 * MIB;
const MAX_SEGMENT_BYTES = MIB / 4;
const ATTEMPTS = 3;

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

  const { segment, format } = next;
  const { url, range } = segment;
  const headers = range ? { range: `bytes=${rangeText(range)}` } : {};
  const response = await load(url, { what: "the segments", maxBytes: MAX_SEGMENT_BYTES, headers });
  if (isHtml(response)) fail(`The segment ${url} is an HTML page.`, "Deploy the segments.");
  if (range && response.status !== 206)
    fail(`The playlist has byte ranges, but ${url} ignores Range.`, "Enable byte ranges on that server.");
  const finding = next.isChunked
    ? warning(
        "This is low-latency DASH. Players load its segments while they are written, so those come from the origin.",
        "To share them, package it without availabilityTimeOffset, or use LL-HLS.",
      )
    : ok(`${format}; loaded the segment ${url}`);
  return { ...finding, value: { playlist, segment, response } };
}

function rangeText({ offset, sizeBytes }: NonNullable<Segment["range"]>): string {
  return `${offset}-${offset + sizeBytes - 1}`;
}

/** Looks for the hashes where a page does, in its order. */
export async function checkSegmentHashes(
  setup: Setup,
  stream: Stream,
  sources: { readonly manifest: Promise<SiteManifest>; readonly welcome: Promise<WelcomeMessage> },
): Promise<Finding> {
  const { playlist, segment } = stream;
  const urls = [segment.url.href];
  // The segment may be in another part than those that were loaded.
  const own = setup.options.manifest ? await sources.manifest : undefined;
  if (own && (await readManifest(setup, own.response, urls)).find(urls)[0])
    return ok("The page's manifest lists the segment.");
  const service = setup.options.signal ? (await sources.welcome).manifests : undefined;
  if (service && findOrigin(service.origins, playlist.origin)) return fromService(setup, stream, service);

  const beside = new URL(`rivulet.json${playlist.search}`, playlist);
  const response = await fetchHashes(setup, beside, "the manifest");
  if (missingAs(response) && setup.computed.includes("manifest"))
    return skipped(
      "The page computes the URL of its manifest, which may list the segments. Pass --manifest.",
    );
  if (missingAs(response))
    return failed(
      `Nothing lists the segments: the manifest service ${service ? `does not cover ${playlist.origin}` : "is off"}, and there is no ${beside}`,
      `Start the signaling server with --origin-map ${new URL(".", playlist)}=FOLDER or --origins ${playlist.origin}, or run \`rivulet manifest\` in the playlist's folder.`,
    );
  const manifest = await readManifest(setup, response, urls);
  const [found] = manifest.find(urls);
  const fix = regenerate(manifest);
  if (!found)
    return failed(
      `${beside} does not list ${segment.url}`,
      `${fix} For a token in the URL, set ignoreQuery.`,
    );
  const { verdict } = await sampleFile(setup.visitor, { ...found, url: segment.url });
  return verdict === "same"
    ? ok(`${beside} lists the segment, and the sampled pieces match.`)
    : failed(`${segment.url} differs from ${beside}`, fix);
}

async function fromService(
  setup: Setup,
  { playlist, segment, response: loaded }: Stream,
  service: ManifestServiceInfo,
): Promise<Finding> {
  const { options, visitor } = setup;
  const query = {
    playlist: playlist.href,
    segment: segment.url.href,
    ...(segment.range && { range: rangeText(segment.range) }),
    viewer: "rivulet-check",
  };
  const url = new URL(serviceUrl(options.signal, "/segments", query));
  const canonical = () => canonicalUrl(service)(segment.url.href);
  const names = [
    segment.url.href,
    bounded(canonical, visitor.http.timeoutMs, "Matching --manifest-ignore-path"),
  ];
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    if (attempt > 1) await sleep(second);
    const response = await fetchHashes(setup, url, "the manifest service");
    if (missingAs(response))
      return failed(`${url} returned ${missingAs(response)}.`, "Let your proxy forward /segments.");
    const { isLive, segments } = parseSegmentList(response.body.toString());
    const listed = segments.find((one) => names.includes(one.url) && one.offset === segment.range?.offset);
    if (!listed && isLive) return ok("The manifest service lists a live stream; no hash was compared.");
    if (!listed) continue;
    return hasPieces(listed, loaded.body) && (!loaded.isWhole || loaded.body.length === listed.sizeBytes)
      ? ok("The manifest service lists the segment, and the sampled pieces match.")
      : failed(
          `The manifest service has other bytes for ${segment.url} than this visitor.`,
          "Serve the same segments to everyone, and purge replaced ones from your CDN.",
        );
  }
  return warning(
    "The manifest service has not hashed the segment yet.",
    "Check again, and see the server's log.",
  );
}
