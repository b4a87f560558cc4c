import { withoutSession } from "@rivulet/sdk/content";
import type { LimitScale } from "../../admission/rate-limits.ts";
import type { TokenVerifier } from "../../admission/tokens.ts";
import type { ManifestOptions } from "../../config/options.ts";
import { Caches } from "./common/cache.ts";
import type { Clock } from "./common/clock.ts";
import { canonicalizer } from "./common/naming.ts";
import { Problems } from "./common/problems.ts";
import type { ManifestSigner } from "./common/signer.ts";
import { DigestCache } from "./digests/digest-cache.ts";
import { DigestSource } from "./digests/digest-source.ts";
import { DigestStore, MIN_STORE_BYTES } from "./digests/digest-store.ts";
import { DownloadBudget } from "./digests/download-budget.ts";
import { PlaylistPositions } from "./lists/playlist-positions.ts";
import { SegmentLists } from "./lists/segment-lists.ts";
import { ViewerUrls } from "./lists/viewer-urls.ts";
import { LivePlaylists } from "./live/live-playlists.ts";
import { LiveTracks, type PushedSegment } from "./live/live-tracks.ts";
import { Tickets } from "./live/tickets.ts";
import { FileManifests } from "./manifests/file-manifests.ts";
import { StreamManifests } from "./manifests/streams.ts";
import { AllowedOrigins } from "./origin/allowed-origins.ts";
import type { Credentials } from "./origin/credentials.ts";
import { OriginClient } from "./origin/origin-client.ts";
import { OriginFetcher } from "./origin/origin-fetcher.ts";
import type { Mapping } from "./origin/origin-map.ts";
import { type Resolve, systemResolve } from "./origin/resolve.ts";
import { MappedDocuments } from "./playlists/mapped-documents.ts";
import { ParsedPlaylists } from "./playlists/parsed-playlists.ts";
import { PlaylistDocuments } from "./playlists/playlist-documents.ts";
import { PlaylistReader } from "./playlists/playlists.ts";

export interface AssemblyParts {
  /** Origins whose resources may be fetched; see `findOrigin`. */
  readonly origins: readonly string[];
  readonly mappings: readonly Mapping[];
  readonly options: ManifestOptions;
  /** For the hashes of segments, unless the option `manifestStore` names one. */
  readonly storeFolder?: string | undefined;
  /** Logs one line. */
  readonly warn: (line: string) => void;
  readonly signer: ManifestSigner;
  readonly clock: Clock;
  readonly scaleOf?: LimitScale;
  readonly resolve?: Resolve;
  readonly credentials?: Credentials;
  /** For the option `manifestRequireToken`. */
  readonly tokens?: TokenVerifier;
  readonly push?: (segment: PushedSegment) => number;
}

export type Assembly = ReturnType<typeof assemble>;

/** Connects the parts of the service, and divides its memory among them. */
export function assemble(given: AssemblyParts) {
  const { options, clock, warn, scaleOf, resolve = systemResolve } = given;
  const canonical = canonicalizer(options);
  const nameOf = (url: string) => withoutSession(canonical(url));
  const origins = new AllowedOrigins(given.origins, given.mappings, canonical);
  const { manifestStore: folder = given.storeFolder, manifestStoreBytes: maxBytes } = options;
  if (maxBytes > 0 && maxBytes < MIN_STORE_BYTES)
    warn(`No hashes are stored. Raise --manifest-store-bytes to ${MIN_STORE_BYTES}, or set it to 0.`);
  const store =
    folder !== undefined && maxBytes >= MIN_STORE_BYTES
      ? new DigestStore({ folder, maxBytes, warn })
      : undefined;
  const problems = new Problems(warn, clock, canonical);
  const client = new OriginClient({ options, origins, resolve, credentials: given.credentials });
  const fetcher = new OriginFetcher({ client, origins, clock, options, scaleOf });
  const parts = { ...given, canonical, nameOf, origins, problems, fetcher, store, caches: new Caches() };
  const ofManifests = options.manifestCacheBytes / 4;
  // The last sixteenth is for sessions.
  const ofSegments = options.manifestSegmentCacheBytes / 16;
  const source = new DigestSource(parts);
  const digests = new DigestCache({ ...parts, source, cacheBytes: 1.5 * ofManifests + 4.5 * ofSegments });
  const tickets = new Tickets(given.signer);
  const budget = new DownloadBudget({ ...parts, cacheBytes: 2 * ofSegments });
  const documents = new PlaylistDocuments({ ...parts, cacheBytes: 2 * ofSegments });
  const mapped = new MappedDocuments({ ...parts, documents, cacheBytes: ofManifests / 4 });
  const parsed = new ParsedPlaylists({ ...parts, cacheBytes: (3 * ofManifests) / 4 });
  const reader = new PlaylistReader({ ...parts, documents, mapped, parsed });
  const playlists = new LivePlaylists({ ...parts, reader, budget, cacheBytes: ofSegments });
  const liveTracks = new LiveTracks({
    ...parts,
    digests,
    budget,
    playlists,
    tickets,
    cacheBytes: 4 * ofSegments,
  });
  const positions = new PlaylistPositions({ ...parts, reader, cacheBytes: ofSegments });
  const viewerUrls = new ViewerUrls({ ...parts, cacheBytes: ofSegments / 2 });
  const files = new FileManifests({ ...parts, digests, cacheBytes: 1.5 * ofManifests });
  const streams = new StreamManifests({ ...parts, reader, digests, budget });
  const lists = new SegmentLists({ ...parts, reader, digests, playlists, liveTracks, budget, positions });
  return {
    ...parts,
    client,
    digests,
    tickets,
    budget,
    documents,
    reader,
    liveTracks,
    files,
    streams,
    lists,
    positions,
    viewerUrls,
  };
}
