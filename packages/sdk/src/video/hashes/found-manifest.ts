import { asRivuletError } from "../../base/errors.ts";
import type { SegmentAddress } from "../../client/media/played-segment.ts";
import type { LoadedSegment } from "../../client/playback.ts";
import type { Manifests } from "../../client/session/manifests.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import { notFound, notListed } from "../../segments/unlisted.ts";
import { Retries } from "./retries.ts";
import type { StreamHashes, StreamParts, Unlisted } from "./stream-parts.ts";
import { notePlayed } from "./stream-parts.ts";
import type { HashesWait } from "./wait.ts";

/** Most playlists have no manifest beside them, and a 404 without CORS headers looks like a network error. */
const MAX_SEARCHES = 3;

/**
 * A manifest that was found by a playlist's URL. It serves that playlist's segments and nothing else: whoever controls the
 * playlist's host could otherwise list the site's own scripts.
 */
export class FoundManifest implements StreamHashes {
  readonly #url: string;
  readonly #manifests: Manifests;
  readonly #retries: Retries;
  readonly #parts: StreamParts;
  #loading: Promise<void> | undefined;

  constructor(url: string, parts: StreamParts) {
    this.#url = url;
    this.#parts = parts;
    this.#retries = new Retries(parts.environment, MAX_SEARCHES);
    this.#manifests = parts.session.privateManifests(parts.sources.besidePlaylist());
  }

  get isOpen(): boolean {
    return this.#manifests.all.length > 0;
  }

  get hasFailed(): boolean {
    return this.#retries.error !== undefined;
  }

  /** Settles when the manifest is open or has failed; undefined when there is nothing to wait for. */
  load(): Promise<void> | undefined {
    if (this.isOpen || !this.#retries.mayTry) return undefined;
    this.#loading ??= this.#manifests
      .add(this.#url)
      .then(
        () => this.#retries.succeeded(),
        (error: unknown) =>
          this.#retries.failed(asRivuletError(error, "manifest-unreachable", "It did not load.")),
      )
      .finally(() => {
        this.#loading = undefined;
      });
    return this.#loading;
  }

  async fetch(wait: HashesWait): Promise<Response | undefined> {
    const { url } = wait.request;
    await wait.for(this.load());
    await wait.for(this.#manifests.need(url));
    const open = this.#manifests.listing(url, true) ?? this.#manifests.liveFor(url);
    if (open) notePlayed(this.#parts, open);
    return open?.fetch(wait.request);
  }

  sizeOf({ url }: SegmentAddress): number | undefined {
    return this.#manifests.listing(url, true)?.sizeOf(url, true);
  }

  async keep(segment: LoadedSegment): Promise<Unlisted | undefined> {
    await this.seed(segment.url);
    if (await this.#manifests.listing(segment.url, true)?.keep(segment)) return undefined;
    return this.#whyUnlisted(segment.url);
  }

  /** An open manifest seeds all that the store has of it. */
  async seed(url: string): Promise<void> {
    await this.load();
    await this.#manifests.need(url);
  }

  renew(outdated: OpenManifest): void {
    this.#manifests.renew(outdated);
  }

  close(): void {
    this.#manifests.remove(this.#url);
  }

  #whyUnlisted(segment: string): Unlisted {
    const { error } = this.#retries;
    const { options, offer, discovery } = this.#parts;
    if (!error) return notListed(segment, this.#manifests.all);
    // A server that has not welcomed the page may well have the hashes.
    if (options.signal && discovery.state !== "up") return "not-listed";
    return notFound({ manifest: this.#url, segment }, error, offer.info);
  }
}
