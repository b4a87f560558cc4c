import { missingBytes } from "../../client/responses/missing-bytes.ts";
import type { Manifests } from "../../client/session/manifests.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { PrefetchFile, PrefetchSource } from "./prefetcher.ts";

/** The files of a session's manifests, for the prefetcher. Live streams are left to `SegmentPredictor`. */
export class ManifestsSource implements PrefetchSource {
  readonly #manifests: Manifests;
  readonly #engine: { peers(): readonly unknown[] };
  /** The manifests whose content has background runs. */
  #fetching: readonly OpenManifest[] = [];

  constructor(manifests: Manifests, engine: { peers(): readonly unknown[] }) {
    this.#manifests = manifests;
    this.#engine = engine;
  }

  get hasPeers(): boolean {
    return this.#engine.peers().length > 0;
  }

  need(url: string): void {
    void this.#manifests.need(url);
  }

  lists(url: string): boolean {
    return this.#locate(url) !== undefined;
  }

  urls(): string[] {
    return this.#manifests.all.flatMap(({ manifest, live }) =>
      live ? [] : manifest.served().map(([url]) => url),
    );
  }

  find(url: string): PrefetchFile | undefined {
    const found = this.#locate(url);
    if (!found) return undefined;
    const [{ manifest, engine }, resource] = found;
    const run = manifest.geometry.piecesOf(resource);
    const pieces = () => Array.from({ length: run.count }, (_, at) => run.first + at);
    return {
      url: manifest.listedUrl(resource),
      sizeBytes: manifest.resource(resource).sizeBytes,
      missingBytes: () => missingBytes(manifest.geometry, run, (piece) => engine.has(piece)),
      async isOffered() {
        const offered = await engine.offered(run);
        const isComplete = pieces().every((piece) => offered.has(piece) || engine.has(piece));
        return isComplete && manifest.hasValidHashes(resource);
      },
    };
  }

  fetchInBackground(urls: readonly string[]): void {
    const runs = new Map<OpenManifest, PieceRun[]>(this.#fetching.map((open) => [open, []]));
    for (const url of urls) {
      const [open, resource = 0] = this.#locate(url) ?? [];
      if (open) runs.set(open, [...(runs.get(open) ?? []), open.manifest.geometry.piecesOf(resource)]);
    }
    for (const [{ input, manifest }, own] of runs)
      input({ type: "background", content: manifest.content, runs: own });
    this.#fetching = [...runs].flatMap(([open, own]) => (own.length > 0 ? open : []));
  }

  #locate(url: string): readonly [OpenManifest, resource: number] | undefined {
    const open = this.#manifests.listing(url);
    const resource = open?.live ? undefined : open?.manifest.find(url);
    return open && resource !== undefined ? [open, resource] : undefined;
  }
}
