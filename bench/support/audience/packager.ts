import { randomBytes } from "node:crypto";
import { renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const SEGMENT_MS = 2000;
/** 5 Mbit/s. */
export const SEGMENT_BYTES = 1_250_000;
const PARTS_PER_SEGMENT = 4;
const LISTED_SEGMENTS = 6;
const KEPT_SEGMENTS = 30;
/** Blocking playlist reloads end together, and differ by the viewers' round trips. */
const PART_SPREAD_MS = 50;

/** Writes `N.ts` and `index.m3u8` of a live stream. With LL-HLS these files are the parts, and nobody loads the segments. */
export class Packager {
  /** Of one file. */
  readonly durationMs: number;
  readonly sizeBytes: number;
  /** Players find a new file within this time. */
  readonly spreadMs: number;
  readonly #folder: string;
  readonly #perSegment: number;
  readonly #isUnlisted: boolean;
  #count = 0;

  constructor(folder: string, { hasParts = false, isUnlisted = false }) {
    this.#isUnlisted = isUnlisted;
    this.#folder = folder;
    this.#perSegment = hasParts ? PARTS_PER_SEGMENT : 1;
    this.durationMs = SEGMENT_MS / this.#perSegment;
    this.sizeBytes = SEGMENT_BYTES / this.#perSegment;
    this.spreadMs = hasParts ? PART_SPREAD_MS : SEGMENT_MS;
  }

  /** Returns the new file's number. */
  publish(): number {
    const n = this.#count++;
    this.#write(`${n}.ts`, randomBytes(this.sizeBytes));
    if (!this.#isUnlisted) this.#write("index.m3u8", this.#playlist());
    rmSync(join(this.#folder, `${n - KEPT_SEGMENTS * this.#perSegment}.ts`), { force: true });
    return n;
  }

  #playlist(): string {
    const each = this.#perSegment;
    const first = Math.max(0, Math.floor(this.#count / each) - LISTED_SEGMENTS);
    const lines = ["#EXTM3U", "#EXT-X-TARGETDURATION:2", `#EXT-X-MEDIA-SEQUENCE:${first}`];
    for (let n = first * each; n < this.#count; n++) {
      if (each > 1) lines.push(`#EXT-X-PART:DURATION=${this.durationMs / 1000},URI="${n}.ts"`);
      if ((n + 1) % each === 0)
        lines.push("#EXTINF:2,", each > 1 ? `segment${Math.floor(n / each)}.ts` : `${n}.ts`);
    }
    return `${lines.join("\n")}\n`;
  }

  #write(name: string, content: Uint8Array | string): void {
    writeFileSync(join(this.#folder, "draft"), content);
    renameSync(join(this.#folder, "draft"), join(this.#folder, name));
  }
}
