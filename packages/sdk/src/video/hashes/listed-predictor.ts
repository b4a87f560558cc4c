import { dropOldest } from "../../base/drop-oldest.ts";
import {
  MAX_SEGMENTS,
  type Predictor,
  RECENT_REQUESTS,
  runsOf,
  type Segment,
} from "../../client/media/segment-predictor.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";

const MAX_LINKS = 256;

/** Predicts a player's requests from the order in which the manifest service lists segments, whatever their names. */
export class ListedPredictor implements Predictor {
  readonly #geometry: Geometry;
  /** The resource that follows each one. */
  readonly #next = new Map<number, number>();
  #recent: number[] = [];

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
  }

  listed(resources: readonly number[]): void {
    for (const [at, resource] of resources.entries()) {
      const next = resources[at + 1];
      if (next !== undefined) dropOldest(this.#next.set(resource, next), MAX_LINKS);
    }
  }

  forget(): void {
    this.#next.clear();
  }

  requested({ resource }: Segment): void {
    this.#recent = [...this.#recent, resource].slice(-RECENT_REQUESTS);
  }

  /** Up to `most` resources that follow this one. */
  after(resource: number, most: number): number[] {
    const next = this.#next.get(resource);
    if (most === 0 || next === undefined || !this.#geometry.hasResource(next)) return [];
    return [next, ...this.after(next, most - 1)];
  }

  get runs(): PieceRun[] {
    const isLastOfTrack = (resource: number) => !this.#recent.includes(this.#next.get(resource) ?? -1);
    const whole = (resource: number) => ({
      resource,
      start: 0,
      end: this.#geometry.resource(resource).sizeBytes,
    });
    const tracks = [...new Set(this.#recent)].filter(isLastOfTrack);
    return runsOf(
      this.#geometry,
      tracks.map((resource) => this.after(resource, MAX_SEGMENTS).map(whole)),
    );
  }
}
