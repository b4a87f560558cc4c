import type { Emitter } from "../../base/emitter.ts";
import { RivuletError } from "../../base/errors.ts";
import type { Random } from "../../base/random.ts";
import { within } from "../../platform/timers.ts";
import type { RivuletEvents } from "../events.ts";
import { StreamRenewal } from "../media/stream-renewal.ts";
import type { PageStorage } from "../page-storage.ts";
import type { ManifestSource, ManifestSources } from "./manifest-sources.ts";
import type { OpenManifest } from "./open-manifest.ts";

/** With the open parts and the manifests that are draining, this stays below the 64 contents that a peer accepts. */
export const MAX_MANIFESTS = 24;

/** A manifest that the page named. */
interface Named {
  /** Settles when it is open. */
  loading: Promise<void>;
  /** Settles with `loading`, or when requests have waited long enough for it. */
  awaited: Promise<void> | undefined;
  open: OpenManifest | undefined;
  readonly renewal: StreamRenewal;
}

export interface ManifestsPorts {
  readonly sources: ManifestSources;
  /** Joins the manifest's swarm. */
  readonly open: (source: ManifestSource) => Promise<OpenManifest>;
  /** Leaves the swarm once the responses in flight are complete. */
  readonly drop: (open: OpenManifest) => void;
  /** Undefined where the page has not named the manifests. */
  readonly emitter?: Emitter<RivuletEvents>;
  readonly problem: (error: RivuletError) => void;
  readonly now: () => number;
  readonly random: Random;
  /** How long all requests together wait for a manifest or a part, ms. */
  readonly waitMs: number;
  readonly storage: PageStorage | undefined;
  readonly openParts: (ports: PartsPorts) => Parts;
}

export interface PartsPorts extends ManifestsPorts {
  readonly onChange: () => void;
}

/** The loaded parts of split manifests. */
export interface Parts {
  of(index: OpenManifest): OpenManifest[];
  /** Loads the part that can list a URL. Undefined when there is nothing to wait for. Never rejects. */
  need(index: OpenManifest, url: string): Promise<void> | undefined;
  /** Loads the parts that earlier pages used. Their files are probably in the store. */
  restore(index: OpenManifest): void;
  dropAll(index: OpenManifest): void;
}

/** The manifests that a session uses, and which of them a URL belongs to. */
export class Manifests {
  readonly #ports: ManifestsPorts;
  readonly #named = new Map<string, Named>();
  #parts: Parts | undefined;
  #all: readonly OpenManifest[] = [];

  constructor(ports: ManifestsPorts) {
    this.#ports = ports;
  }

  /** With the loaded parts of split ones, the most recently added first. */
  get all(): readonly OpenManifest[] {
    return this.#all;
  }

  get(url: string): OpenManifest | undefined {
    return this.#named.get(url)?.open;
  }

  /**
   * Resolves when the manifest is in use, or was removed meanwhile. `loaded`: the manifest, if the caller has it.
   * @throws RivuletError `too-many-manifests`, or what `ManifestSources` throws.
   */
  async add(url: string, loaded?: ManifestSource): Promise<void> {
    const { sources, emitter } = this.#ports;
    const known = this.#named.get(url);
    if (known) return known.loading;
    if (this.#named.size >= MAX_MANIFESTS)
      throw new RivuletError(
        "too-many-manifests",
        `A page can use ${MAX_MANIFESTS} manifests at a time. Call \`removeManifest\` for those that it no longer needs.`,
      );
    const replace = async () => {
      await this.#open(url, named, sources.load(url, "no-cache"));
      if (this.#named.get(url) === named) emitter?.emit("recovered", { state: "running" });
    };
    const renewal = new StreamRenewal({ ...this.#ports, replace });
    const named: Named = { loading: Promise.resolve(), awaited: undefined, open: undefined, renewal };
    this.#named.set(url, named);
    named.loading = this.#open(url, named, loaded ?? sources.load(url)).catch((error: unknown) => {
      if (this.#named.get(url) === named) this.#named.delete(url);
      throw error;
    });
    named.awaited = within(
      this.#ports.waitMs,
      named.loading.catch(() => undefined),
    ).then(() => {
      named.awaited = undefined;
    });
    return named.loading;
  }

  remove(url: string): void {
    const named = this.#named.get(url);
    this.#named.delete(url);
    named?.renewal.close();
    if (!named?.open) return;
    this.#drop(named.open);
    this.#changed();
  }

  /** The manifest's URL serves a different live stream. */
  renew(outdated: OpenManifest): void {
    for (const { open, renewal } of this.#named.values()) if (open === outdated) renewal.renew();
  }

  /** The manifest that lists a URL, also one that is left to the browser. `isMedia`: see `ManifestIndex.findMedia`. */
  listing(url: string, isMedia = false): OpenManifest | undefined {
    return this.#all.find(
      ({ manifest }) => manifest.isListed(url) || (isMedia && manifest.findMedia(url) !== undefined),
    );
  }

  /** The live stream whose next manifest may list a segment: that of its folder, or else the newest. */
  liveFor(url: string): OpenManifest | undefined {
    const streams = this.#all.filter(({ live }) => live);
    return streams.find(({ manifest }) => url.startsWith(manifest.folder)) ?? streams[0];
  }

  /**
   * Loads the parts that can list a URL. Settles when they and the manifests that are being added have loaded, or are late.
   * Undefined when there is nothing to wait for. Never rejects.
   */
  need(url: string): Promise<unknown> | undefined {
    const named = [...this.#named.values()];
    const mayLoad = named.some(({ open }) => !open || open.manifest.parts.length > 0);
    // Most sites have nothing to load, and would pay for a second lookup of each URL.
    if (!mayLoad) return undefined;
    const waits: unknown[] = [];
    const listing = this.listing(url);
    for (const { open, awaited } of named.reverse()) {
      // Older manifests do not count for this URL.
      if (listing && open === listing) break;
      waits.push(open ? this.#parts?.need(open, url) : awaited?.then(() => this.need(url)));
      if (listing && open && this.#parts?.of(open).includes(listing)) break;
    }
    return waits.some(Boolean) ? Promise.all(waits) : undefined;
  }

  close(): void {
    for (const { renewal } of this.#named.values()) renewal.close();
    this.#named.clear();
  }

  async #open(url: string, named: Named, loading: ManifestSource | Promise<ManifestSource>): Promise<void> {
    const source = await loading;
    const isWanted = () => this.#named.get(url) === named;
    if (!isWanted()) return;
    const open = await this.#ports.open(source);
    if (!isWanted()) return this.#ports.drop(open);
    if (named.open) this.#drop(named.open);
    named.open = open;
    this.#parts ??= this.#ports.openParts({ ...this.#ports, onChange: () => this.#changed() });
    this.#changed();
    this.#parts.restore(open);
  }

  #drop(open: OpenManifest): void {
    this.#parts?.dropAll(open);
    this.#ports.drop(open);
  }

  #changed(): void {
    const named = [...this.#named.values()].flatMap(({ open }) => open ?? []);
    this.#all = named.reverse().flatMap((open) => [open, ...(this.#parts?.of(open) ?? [])]);
    this.#ports.emitter?.emit("manifests", { urls: this.#all.map(({ file }) => file.url) });
  }
}
