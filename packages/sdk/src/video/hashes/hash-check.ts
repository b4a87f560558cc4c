import { equalBytes } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import type { PlayedSegment } from "../../client/media/played-segment.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { OwnSegments, PassedGroups } from "./own-segments.ts";

/** After the second mismatch. It grows fourfold with each further one, since each check can cost the origin a download. */
const PAUSE = { firstMs: 10 * second, maxMs: 10 * minute };
/** A mismatch after so much sharing counts as the first. */
const FORGIVEN_MS = 5 * minute;

/**
 * Whether the manifest service's hashes describe this viewer's bytes. A page uses them only after a segment from the origin has
 * matched. After a mismatch, it needs a later segment that does.
 */
export class HashCheck {
  own = new OwnSegments();
  passed = new PassedGroups();
  readonly #now: () => number;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #nextPauseMs = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get isPaused(): boolean {
    return this.#now() < this.#pausedUntil;
  }

  /** Resolves with the URL of an own segment whose listed hashes differ. */
  async compare(listedOf: (segment: PlayedSegment) => FileHashes | undefined): Promise<string | undefined> {
    const { own: all, passed } = this;
    for (const own of all.all) {
      const listed = listedOf(own.segment);
      if (!listed) continue;
      if (equalBytes(listed.root, (await own.hashes()).root)) passed.add(own);
      // The HTTP cache still has the version before the service's, and so does the store.
      else if (await own.isKnown) passed.delete(own.segment);
      else return all === this.own ? own.segment.url : undefined;
      all.compared(own);
    }
    return undefined;
  }

  /** The origin has sent this viewer other bytes than the service. */
  failed(): void {
    const now = this.#now();
    const pauseMs = now - this.#pausedUntil < FORGIVEN_MS ? this.#nextPauseMs : 0;
    this.#pausedUntil = now + pauseMs;
    this.#nextPauseMs = Math.min(PAUSE.maxMs, 4 * pauseMs || PAUSE.firstMs);
    this.own = new OwnSegments();
    this.passed = new PassedGroups();
  }
}
