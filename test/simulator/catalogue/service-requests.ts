import type { Resource } from "#sdk/content/manifest.ts";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { RECHECK_MS } from "#signaling/services/manifests/digests/access.ts";
import type { EventQueue } from "../event-queue.ts";

/** Counts the `HEAD` requests that the manifest service sends the CDN with `--origin-map`. */
export class ServiceRequests {
  /** With plain URLs, for which one viewer's request holds for others. */
  plain = 0;
  /** If each viewer's URLs had a signature. */
  signed = 0;
  readonly #queue: EventQueue;
  readonly #acceptedAt = new Map<Resource, number>();

  constructor(queue: EventQueue) {
    this.#queue = queue;
  }

  /** A page requests the hashes of these segments. `isWaiting`: its player waits for the first. */
  listed(files: readonly Resource[], isWaiting: boolean): void {
    const { now } = this.#queue;
    this.signed += files.length;
    for (const [at, file] of files.entries()) {
      const maxAgeMs = isWaiting && at === 0 ? RECHECK_MS : DEFAULTS.manifestMaxAgeMs;
      if (now - (this.#acceptedAt.get(file) ?? Number.NEGATIVE_INFINITY) < maxAgeMs) continue;
      this.#acceptedAt.set(file, now);
      this.plain++;
    }
  }
}
