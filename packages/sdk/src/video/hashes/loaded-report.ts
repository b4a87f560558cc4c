import { dropOldest } from "../../base/drop-oldest.ts";
import {
  type CheckedSegment,
  type LoadedFolder,
  MAX_FIRST_SEGMENTS,
  MAX_LOADED_FILES,
  type SegmentPlace,
} from "../../content/segment-query.ts";

/** The service takes no more in one request. */
const MAX_FOLDERS = 64;
const MAX_CHARACTERS = 100_000;

/** What a viewer has loaded of one title, for the service's download budget: it hashes only what a peer could send. */
export class LoadedReport {
  readonly #offered = new Map<string, SegmentPlace & { isReported: boolean }>();
  readonly #bytes = new Map<string, { originBytes: number; peerBytes: number }>();
  readonly #first: CheckedSegment[] = [];
  #takenCount = 0;

  /** See `SegmentQuery.first`. With those that are reported. */
  get first(): readonly CheckedSegment[] {
    return this.#first;
  }

  /** Whether enough of `first` are unreported for the service to compare URLs, which takes two. */
  get hasFirst(): boolean {
    return this.#first.length - this.#takenCount >= 2;
  }

  /** Whether it offers a segment that the service does not know of. */
  get hasNews(): boolean {
    return [...this.#offered.values()].some(({ isReported }) => !isReported);
  }

  /** `isReported`: a request names it anyway. */
  offers(place: SegmentPlace, isReported = false): void {
    const key = place.folder + place.file;
    if (!this.#offered.has(key))
      dropOldest(this.#offered.set(key, { ...place, isReported }), MAX_LOADED_FILES);
  }

  /** The viewer has it from the origin. */
  got(segment: CheckedSegment): void {
    if (this.#first.length < MAX_FIRST_SEGMENTS) this.#first.push(segment);
  }

  /** Those of `first` that are new since the last call. */
  takeFirst(): CheckedSegment[] | undefined {
    const news = this.#first.slice(this.#takenCount);
    this.#takenCount = this.#first.length;
    return news[0] && news;
  }

  count(folder: string, source: "originBytes" | "peerBytes", bytes: number): void {
    const counts = this.#bytes.get(folder) ?? { originBytes: 0, peerBytes: 0 };
    counts[source] += bytes;
    dropOldest(this.#bytes.set(folder, counts), MAX_FOLDERS);
  }

  /** The service may have forgotten. */
  repeat(): void {
    for (const one of this.#offered.values()) one.isReported = false;
  }

  /** What is new since the last call. If that is too much, the latest of it. */
  take(): LoadedFolder[] {
    const folders = new Map<string, LoadedFolder & { files: string[] }>();
    for (const [folder, counts] of this.#bytes) folders.set(folder, { folder, files: [], ...counts });
    this.#bytes.clear();
    let characters = 0;
    for (const one of [...this.#offered.values()].reverse()) {
      if (one.isReported) continue;
      one.isReported = true;
      const { folder, file } = one;
      characters += file.length;
      if (!folders.has(folder) && folders.size < MAX_FOLDERS)
        folders.set(folder, { folder, files: [], originBytes: 0, peerBytes: 0 });
      if (characters <= MAX_CHARACTERS) folders.get(folder)?.files.push(file);
    }
    return [...folders.values()];
  }
}
