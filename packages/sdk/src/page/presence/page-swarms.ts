import { MIB } from "../../base/bytes.ts";
import type { ContentId } from "../../base/ids.ts";
import { LAZY_START_MS, liveWindowMs } from "../../client/deadlines.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import {
  type CanonicalNames,
  canonicalNames,
  hasOwnTokens,
  playlistOrFolder,
} from "../../client/media/canonical-names.ts";
import type { GivenOptions } from "../../client/options.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { Playback, RivuletRequestInit } from "../../client/playback.ts";
import { findOrigin } from "../../content/origin-patterns.ts";
import { namedSwarmId, streamSwarmId } from "../../content/stream-swarms.ts";
import { TrackNames } from "../../content/track-names.ts";
import { sha256 } from "../../platform/crypto.ts";
import { marked } from "../../platform/origin/mark.ts";
import { resultWithin } from "../../platform/timers.ts";
import { fileSwarmName } from "../../protocol/knowledge.ts";
import type { ManifestServiceInfo } from "../../protocol/signaling/index.ts";
import { titleExclusion } from "../../segments/exclusions.ts";
import { UnlistedCount } from "../../segments/unlisted.ts";
import type { BlockingCause } from "../blocking-cause.ts";
import { loadOutline, type Outline, type OutlinedFile } from "../manifest-outline.ts";

/** A smaller file has arrived before two engines have started for it. */
const LARGE_FILE_BYTES = 4 * MIB;

/**
 * Joins a swarm. `forMs`: it is a live stream's, in which the page has something to offer for this long. `playlist`: it is that
 * title's, and not one of the page's own manifest.
 */
type Join = (swarm: ContentId, forMs?: number | false, playlist?: string) => void;
/** Joins the swarm in which a URL's file is shared. False if the manifest does not list it. */
type Listing = (url: string, forMs?: number | false, playlist?: string) => boolean;

interface Loaded {
  readonly lists: Listing;
  readonly outline: Outline;
}

/** A segment's names, by what the signaling server has said last. */
interface SegmentListing extends CanonicalNames {
  readonly playlist: string;
  /** Undefined unless the manifest service reads from its origin. */
  readonly service: ManifestServiceInfo | undefined;
  readonly isExcluded: boolean;
}

/** Finds the swarms that the engine would join for this page. */
export class PageSwarms {
  /** By the page's own manifest. */
  lists: Listing = () => false;
  /** The name of the stream that was played last; empty if that is excluded. */
  title = "";
  /** That stream is excluded, or has no hashes. */
  isUnlisted = false;
  readonly #options: GivenOptions;
  readonly #join: Join;
  readonly #tracks = new TrackNames();
  readonly #unlisted = new UnlistedCount();
  readonly #manifests = new Map<string, Promise<Loaded | undefined>>();
  #own: Outline | undefined;
  #offered: ManifestServiceInfo | undefined;
  #retryMs = LAZY_START_MS / 2;

  constructor(options: GivenOptions, join: Join) {
    this.#options = options;
    this.#join = join;
  }

  /** Joins the swarm of the option `manifest`. Undefined if that does not load. */
  async loadOwn(): Promise<ContentId | undefined> {
    const own = await this.#load(this.#options.manifest ?? "");
    if (!own) return undefined;
    this.lists = own.lists;
    this.#own = own.outline;
    return own.outline.content;
  }

  /** The file of the page's own manifest that an engine would serve for a URL. A live manifest has only segments. */
  async servedFile(url: string): Promise<OutlinedFile | undefined> {
    const file = this.#own?.isLive ? undefined : await this.#own?.fileOf(url);
    return file && servedResources(this.#options)(file.listedUrl, file.sizeBytes) ? file : undefined;
  }

  /**
   * The swarm of a large file, in which visitors with other versions of the manifest meet. `seenBytes`: its size by Resource
   * Timing, which is 0 for another origin.
   */
  async fileSwarmOf(url: string, seenBytes = LARGE_FILE_BYTES): Promise<ContentId | undefined> {
    // Finding out would cost a part of the manifest for each small file.
    if (this.#options.fileSwarms === false || (this.#own?.isSplit && seenBytes < LARGE_FILE_BYTES))
      return undefined;
    const file = await this.servedFile(url);
    if (!file || file.sizeBytes < LARGE_FILE_BYTES) return undefined;
    return namedSwarmId(fileSwarmName(new URL(file.listedUrl).host, file.root, file.sizeBytes), sha256);
  }

  /** Joins the swarms of a player's segment. Resolves with what the site's owner should know, if anything. */
  async played(
    url: string,
    { headers, playback }: RivuletRequestInit,
    offered: ManifestServiceInfo | undefined,
  ): Promise<BlockingCause | undefined> {
    const options = this.#options;
    this.#offered = offered;
    const { playlist, title, canonical, service, isExcluded } = this.listingOf(url, playback);
    const liveMs = playback?.live && liveWindowMs(playback);
    // Reports have the title.
    this.title = isExcluded ? "" : title;
    if (isExcluded) pageNotes().excluded = playlist;
    // No engine would start without the page's manifest.
    this.isUnlisted = isExcluded || Boolean(options.manifest && !(await this.loadOwn()));
    if (this.isUnlisted) return undefined;
    if (this.lists(url, liveMs)) return void this.#unlisted.add(true);
    if (options.streamDiscovery === false) return undefined;
    if (!service) {
      const manifest = new URL(`rivulet.json${new URL(playlist).search}`, playlist).href;
      this.isUnlisted = !(await this.#load(manifest))?.lists(url, liveMs, playlist);
      this.#unlisted.add(!this.isUnlisted);
      return this.#unlisted.isMostlyUnlisted ? { is: "unlisted", manifest, segment: url } : undefined;
    }
    const segment = canonical(url);
    const hints = { isRange: new Headers(headers).has("range"), isPart: playback?.partMs !== undefined };
    for (const name of [title, this.#tracks.played(segment, hints)])
      if (name) this.#join(await streamSwarmId(name, sha256), liveMs, playlist);
    return hasOwnTokens(title, segment) ? { is: "own-tokens", playlist, segment } : undefined;
  }

  listingOf(url: string, playback: Playback | undefined): SegmentListing {
    const options = this.#options;
    const offered = this.#offered;
    const playlist = playlistOrFolder(url, playback);
    const service = [playlist, url].some((one) => offered && findOrigin(offered.origins, new URL(one).origin))
      ? offered
      : undefined;
    const isExcluded = titleExclusion(options)(offered, url, playlist) || !servedResources(options)(url);
    return { ...canonicalNames(playlist, service, options), playlist, service, isExcluded };
  }

  /** A manifest that is missing, late, too large or malformed is tried again when it is needed, with a backoff. */
  #load(url: string): Promise<Loaded | undefined> {
    const retryLater = () => {
      setTimeout(() => this.#manifests.delete(url), this.#retryMs);
      this.#retryMs *= 2;
      return undefined;
    };
    // A late download is not aborted: it fills the HTTP cache.
    const loading =
      this.#manifests.get(url) ??
      resultWithin(LAZY_START_MS, this.#download(url)).then((loaded) => loaded ?? retryLater());
    this.#manifests.set(url, loading);
    return loading;
  }

  async #download(url: string): Promise<Loaded | undefined> {
    const outline = await loadOutline(url, {
      load: (one) => fetch(marked(one)),
      // They are those of the page's own manifest.
      mirrors: url === this.#options.manifest ? this.#options.mirrors : [],
    });
    if (!outline) return undefined;
    // The index of a split manifest has no swarm.
    if (!outline.isSplit) this.#join(outline.content);
    const lists: Listing = (file, forMs, playlist) => {
      const swarm = outline.contentOf(file);
      if (swarm) this.#join(swarm, outline.isLive && forMs, playlist);
      return Boolean(swarm);
    };
    return { lists, outline };
  }
}
