import { type RivuletError, staleManifest } from "../../base/errors.ts";
import type { ManifestIndex } from "../../client/manifest/manifest-index.ts";
import { failureOf } from "../../client/responses/origin-downloads.ts";
import { PieceCutter } from "../../client/responses/piece-cutter.ts";
import type { Effect, Input, OriginFetchId } from "../../engine/io.ts";
import type { Origin } from "../../platform/origin/port.ts";

type FetchEffect = Extract<Effect, { type: "fetch-origin" }>;

interface SegmentFetchesParts {
  readonly manifest: ManifestIndex;
  readonly origin: Origin;
  readonly input: (input: Input) => void;
  readonly problem: (error: RivuletError) => void;
}

/** Performs a seeder's origin fetches. Unlike a page's, they serve no request, so only the engine sees their bytes. */
export class SegmentFetches {
  readonly #parts: SegmentFetchesParts;
  readonly #running = new Map<OriginFetchId, AbortController>();

  constructor(parts: SegmentFetchesParts) {
    this.#parts = parts;
  }

  async start(effect: FetchEffect): Promise<void> {
    const { input, problem } = this.#parts;
    const { fetch } = effect;
    const abort = new AbortController();
    this.#running.set(fetch, abort);
    try {
      await this.#stream(effect, abort.signal).finally(() => this.#running.delete(fetch));
    } catch (cause) {
      if (abort.signal.aborted) return;
      const failure = failureOf(cause);
      problem(failure.error);
      return input({ type: "origin-failed", fetch, failure });
    }
    input({ type: "origin-done", fetch });
  }

  cancel(fetch: OriginFetchId): void {
    this.#running.get(fetch)?.abort();
  }

  close(): void {
    for (const abort of this.#running.values()) abort.abort();
  }

  async #stream(effect: FetchEffect, signal: AbortSignal): Promise<void> {
    const { manifest, origin, input } = this.#parts;
    const { geometry } = manifest;
    const { fetch, resource, first, count } = effect;
    const { path, sizeBytes } = manifest.resource(resource);
    const all = geometry.piecesOf(resource);
    const last = geometry.locate(first + count - 1);
    const cutter = new PieceCutter(geometry, effect, (piece, data) =>
      input({ type: "origin-piece", fetch, piece, data }),
    );
    await origin.fetch({
      url: manifest.listedUrl(resource),
      sizeBytes,
      start: geometry.locate(first).offset,
      end: count === all.count ? undefined : last.offset + last.length,
      signal,
      onAnswer: ({ kind }) => {
        if (kind !== "whole" || count === all.count) return;
        cutter.restart(all);
        input({ type: "origin-whole", fetch });
      },
      onBytes: (bytes) => {
        if (cutter.isDone && bytes.byteLength > 0) throw staleManifest(path, "it is longer");
        return void cutter.push(bytes);
      },
    });
    if (!cutter.isDone) throw staleManifest(path, "it is shorter");
  }
}
