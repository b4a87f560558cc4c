import { asRivuletError, type RivuletError } from "../../../base/errors.ts";
import { manifestTimeoutMs } from "../../deadlines.ts";
import type { ManifestSources } from "../../manifest/manifest-sources.ts";
import { Manifests } from "../../manifests.ts";
import type { OpenManifest } from "../../open-manifest.ts";
import type { LoadedSegment } from "../../playback.ts";
import { Retries } from "./retries.ts";
import type { StreamHashes, StreamParts, Unlisted } from "./stream-parts.ts";
import { notFound, notListed } from "./unlisted.ts";
import type { HashesWait } from "./wait.ts";

/**
 * A manifest that was found by a playlist's URL. It serves that playlist's segments and nothing else: whoever controls the
 * playlist's host could otherwise list the site's own scripts.
 */
export class FoundManifest implements StreamHashes {
  readonly #url: string;
  readonly #manifests: Manifests;
  readonly #retries: Retries;
  readonly #guard: StreamParts["guard"];
  #loading: Promise<void> | undefined;

  constructor(url: string, parts: StreamParts, sources: ManifestSources, maxFailures?: number) {
    const { options, environment, contents, problem } = parts;
    const { now, random } = environment;
    this.#url = url;
    this.#retries = new Retries(environment, maxFailures);
    this.#guard = parts.guard;
    this.#manifests = new Manifests({
      sources,
      open: (source) => contents.open(source),
      drop: (open) => contents.drop(open),
      waitMs: manifestTimeoutMs(options),
      recent: undefined,
      problem,
      now,
      random,
    });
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
    if (open) this.#guard?.played(open.manifest.content);
    return open?.fetch(wait.request);
  }

  async keep(segment: LoadedSegment): Promise<Unlisted | undefined> {
    await this.load();
    await this.#manifests.need(segment.url);
    if (await this.#manifests.listing(segment.url, true)?.keep(segment)) return undefined;
    return this.#whyUnlisted(segment.url);
  }

  renew(outdated: OpenManifest): void {
    this.#manifests.renew(outdated);
  }

  close(): void {
    this.#manifests.remove(this.#url);
  }

  #whyUnlisted(url: string): RivuletError {
    const { error } = this.#retries;
    return error ? notFound(this.#url, error) : notListed(url, this.#manifests.all);
  }
}
