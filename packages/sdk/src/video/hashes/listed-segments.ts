import { toBase64Url, toHex } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { parseContentId } from "../../base/ids.ts";
import { minute, second } from "../../base/time.ts";
import type { PlainGet } from "../../client/http.ts";
import type { ManifestIndex } from "../../client/manifest/manifest-index.ts";
import { parseSegmentUrl, rangeAt, segmentUrl, withByteRanges } from "../../client/media/byte-ranges.ts";
import { keyOfSegment } from "../../client/media/played-segment.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { Delivered } from "../../client/stats/manifest-statistics.ts";
import type { FileHashes } from "../../content/manifest.ts";
import type { ListedSegment } from "../../content/segment-list.ts";
import { isOtherSequence } from "../../content/segment-query.ts";
import { unsigned } from "../../content/signed-urls.ts";
import { withoutPlayerParameters } from "../../content/stream-urls.ts";
import { marked } from "../../platform/origin/mark.ts";
import { ListedPredictor } from "./listed-predictor.ts";
import { segmentName } from "./peer-search.ts";
import type { StreamParts } from "./stream-parts.ts";

/** The origin may have replaced a segment by then. */
const MAX_AGE_MS = 2 * minute;
/** An encoder that restarts may use its names and sequence numbers again. */
const MAX_LIVE_AGE_MS = 20 * second;
const MAX_LISTED = 256;

interface Listing {
  readonly file: FileHashes;
  /** In the player's numbers. */
  readonly sequence: number | undefined;
  readonly at: number;
}

/** A player's request for a segment. */
interface Load {
  readonly file: FileHashes;
  /** For `onDelivered`. */
  readonly folder: string | undefined;
  /** The player has all of it. `isWhole`: from one origin response, which the HTTP cache may keep. */
  readonly onLoaded: (isWhole: boolean) => void;
}

interface ListedTitle {
  readonly playlist: string;
  readonly isLive: boolean;
  /** See `StreamNames`. `keep` needs none. */
  readonly canonical?: (url: string) => string;
}

interface ListedEvents {
  /** `folder`: as it was given to `respond`, if it was. */
  onDelivered(folder: string, from: Delivered["source"]["from"], bytes: number): unknown;
  /** The origin's bytes for this URL are not the listed ones. */
  onStale(url: string): void;
}

/**
 * The segments of one title as a content that only this page has. It exchanges them with peers by Merkle root. The player gets
 * only those whose hashes it is given; those that the page hashed itself are for peers, who verify them.
 */
export class ListedSegments {
  readonly open: Promise<OpenManifest>;
  readonly #parts: StreamParts;
  readonly #manifest: ManifestIndex;
  readonly #predictor: ListedPredictor;
  readonly #canonical: (url: string) => string;
  readonly #maxAgeMs: number;
  /** By `keyOfSegment`. */
  readonly #listed = new Map<string, Listing>();
  /** Resources by Merkle root and size. */
  readonly #resources = new Map<string, number>();
  /** By resource. */
  readonly #loads = new Map<number, Load & { readonly url: string; leftBytes: number; isWhole: boolean }>();
  /** For the engine's next input `segments-named`. */
  readonly #names: [name: number, resource: number][] = [];
  #end = 0;
  #isClosed = false;

  constructor(
    { playlist, isLive, canonical = String }: ListedTitle,
    parts: StreamParts,
    events: ListedEvents,
  ) {
    const { environment, session, sources } = parts;
    const { hasher } = sources;
    const content = parseContentId(toHex(environment.randomBytes(32)));
    const manifest = sources.growing(content, new URL("/", playlist).href, isLive);
    const { geometry } = manifest;
    const ranged = withByteRanges(environment.fetch);
    const fetch: typeof ranged = (input, init) => {
      if (init?.cache === "no-store")
        for (const load of this.#loads.values()) load.isWhole &&= input !== marked(load.url);
      return ranged(input, init);
    };
    this.#parts = parts;
    this.#canonical = canonical;
    this.#maxAgeMs = isLive ? MAX_LIVE_AGE_MS : MAX_AGE_MS;
    this.#manifest = manifest;
    this.#predictor = new ListedPredictor(geometry);
    this.open = session.contents.open({
      file: { url: playlist, hasher, fetch },
      manifest,
      origin: environment.origin(fetch),
      predictor: this.#predictor,
      fetch,
      onDelivered: ({ resource, source, bytes }) => {
        const load = this.#loads.get(resource);
        if (!load) return;
        if (load.folder) events.onDelivered(load.folder, source.from, bytes);
        load.isWhole &&= source.from === "origin";
        load.leftBytes -= bytes;
        if (load.leftBytes === 0) load.onLoaded(load.isWhole);
      },
      onStale: (resource) =>
        events.onStale(geometry.hasResource(resource) ? geometry.resource(resource).path : playlist),
    });
  }

  /** The hashes of the first of these keys that is listed, and not for another segment of that name. */
  find(keys: readonly string[], sequence: number | undefined): FileHashes | undefined {
    const oldest = this.#parts.environment.now() - this.#maxAgeMs;
    const fits = (one?: Listing) => one && one.at > oldest && !isOtherSequence(one.sequence, sequence);
    return keys.map((key) => this.#listed.get(key)).find(fits)?.file;
  }

  /** How many of the segments after this one are listed, up to `most`. */
  ahead(file: FileHashes, most: number): number {
    return this.#predictor.after(this.#resources.get(idOf(file)) ?? -1, most).length;
  }

  /** Adds what the manifest service has listed, in playback order. `after`: the segment before them, if known. */
  async list(segments: readonly ListedSegment[], after?: FileHashes): Promise<void> {
    const open = await this.open;
    const at = this.#parts.environment.now();
    const resources = segments.map(({ url, offset, sequence, ...file }) => {
      const key = keyOfSegment({ url, range: rangeAt(offset, file.sizeBytes) });
      this.#listed.delete(key);
      dropOldest(this.#listed.set(key, { file, sequence, at }), MAX_LISTED);
      return this.#add(key, file);
    });
    this.#predictor.listed([(after && this.#resources.get(idOf(after))) ?? -1, ...resources]);
    this.#grew(open);
  }

  /** Undefined for what the player has to fetch itself. */
  async respond(load: Load, request: PlainGet): Promise<Response | undefined> {
    const { file } = load;
    const open = await this.open;
    const resource = this.#add(request.url, file);
    this.#grew(open);
    this.#loads.set(resource, { ...load, url: request.url, leftBytes: file.sizeBytes, isWhole: true });
    dropOldest(this.#loads, MAX_LISTED);
    return open.respond(resource, request);
  }

  /** The listed hashes may be those of an earlier broadcast. */
  forget(): void {
    this.#listed.clear();
    this.#predictor.forget();
  }

  /** Offers a segment from the origin to peers. */
  async seed(path: string, file: FileHashes, bytes: Uint8Array): Promise<void> {
    const open = await this.open;
    const resource = this.#add(path, file);
    this.#grew(open);
    open.statistics.seeds(resource);
    await open.adoption.adoptPieces(resource, bytes, 0);
  }

  /** Offers peers what is on disk. With `save`, segments without a `cachedUrl` are stored first. */
  async keep(
    segments: readonly { key: string; file: FileHashes; cachedUrl?: string | undefined }[],
    save: boolean,
  ): Promise<void> {
    const open = await this.open;
    if (this.#isClosed) return;
    const added = segments.map(({ key, file, cachedUrl }) => ({
      resource: this.#add(key, file, key),
      cachedUrl,
    }));
    this.#grew(open);
    for (const { resource, cachedUrl } of added) {
      if (save) open.statistics.seeds(resource);
      if (cachedUrl || save) open.engine.keepSegment(resource, cachedUrl);
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.open.then(
      (open) => this.#parts.session.contents.drop(open),
      () => undefined,
    );
  }

  /** `canonical`: that form of `path`. */
  #add(path: string, file: FileHashes, canonical = this.#keyOf(path)): number {
    const key = idOf(file);
    const known = this.#resources.get(key) ?? -1;
    const resource = this.#manifest.geometry.hasResource(known)
      ? known
      : this.#manifest.add({ ...file, path: shownPath(path) });
    this.#resources.set(key, resource);
    this.#names.push([segmentName(canonical), resource]);
    return resource;
  }

  #keyOf(path: string): string {
    const { url, range } = parseSegmentUrl(path);
    return segmentUrl(this.#canonical(url), range);
  }

  /** Tells the engine of the resources that were added or named. */
  #grew(open: OpenManifest): void {
    const { content, geometry } = this.#manifest;
    open.input({ type: "segments-named", content, names: this.#names.splice(0) });
    if (geometry.indices.end === this.#end) return;
    this.#end = geometry.indices.end;
    open.input({ type: "content-grew", content });
    for (const [key, resource] of this.#resources)
      if (!geometry.hasResource(resource)) this.#resources.delete(key);
  }
}

/** Stats and events show it, so it has no signature. */
export function shownPath(url: string): string {
  return unsigned(withoutPlayerParameters(url));
}

function idOf({ root, sizeBytes }: FileHashes): string {
  return `${toBase64Url(root)} ${sizeBytes}`;
}
