import type { Geometry } from "../content/geometry.ts";
import type { PieceStore } from "../engine/ports.ts";

/** The stores that the contents of one engine share. The configured one opens immediately, while a manifest loads. */
export class PieceStores {
  readonly #open: (kind?: "memory") => Promise<PieceStore>;
  readonly #configured: Promise<PieceStore>;
  #memory: Promise<PieceStore> | undefined;

  constructor(open: (kind?: "memory") => Promise<PieceStore>) {
    this.#open = open;
    this.#configured = open();
  }

  /** Live streams stay in memory: their old segments are never requested again. */
  for(geometry: Geometry): Promise<PieceStore> {
    if (!geometry.isBroadcast) return this.#configured;
    this.#memory ??= this.#open("memory");
    return this.#memory;
  }

  async close(): Promise<void> {
    await Promise.all([this.#configured, this.#memory].map(async (store) => (await store)?.close()));
  }
}
