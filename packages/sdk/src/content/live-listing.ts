import { equalBytes, toBase64Url } from "../base/bytes.ts";
import { MAX_STREAM_PIECES, STREAM_ID_BYTES } from "./live-stream.ts";
import { formatManifest, type Manifest, pieceCount, type Resource } from "./manifest.ts";

/** A segment file before it is hashed. */
interface SegmentFile {
  /** As in the manifest. */
  readonly path: string;
  readonly sizeBytes: number;
  /** Changes whenever the file is written to or replaced. */
  readonly fingerprint: string;
}

/** Writes the manifests of a live stream. Each segment gets piece numbers that are never reused in the stream. */
export class LiveListing {
  readonly #base: string | undefined;
  readonly #randomBytes: RandomBytes;
  #stream: string;
  #nextPiece: number;
  #revision = 0;
  /** By path. */
  readonly #entries = new Map<string, Entry>();

  constructor(parts: {
    readonly base?: string | undefined;
    /** The manifest of an earlier run, if there is one: its stream continues. */
    readonly continued?: Manifest | undefined;
    /** Generates stream ids, so it must be unpredictable. */
    readonly randomBytes: RandomBytes;
  }) {
    const { base, continued, randomBytes } = parts;
    this.#base = base;
    this.#randomBytes = randomBytes;
    this.#stream = continued?.live?.stream ?? this.#newStreamId();
    this.#nextPiece = continued?.live?.nextPiece ?? 0;
    for (const resource of continued?.resources ?? []) {
      const { firstPiece = 0 } = resource;
      this.#entries.set(resource.path, { resource: { ...resource, firstPiece }, fingerprint: undefined });
      this.#nextPiece = Math.max(this.#nextPiece, firstPiece + pieceCount(resource));
    }
  }

  get stream(): string {
    return this.#stream;
  }

  /** Changes whenever the result of `format` does. */
  get revision(): number {
    return this.#revision;
  }

  /** How many files are listed. */
  get size(): number {
    return this.#entries.size;
  }

  /**
   * `current`: listed as the file is now. `changed`: listed as it was before it was written to. `unconfirmed`: listed
   * by an earlier run, with the same size.
   */
  standing(file: SegmentFile): "current" | "changed" | "unconfirmed" | "unknown" {
    const entry = this.#entries.get(file.path);
    if (!entry) return "unknown";
    if (entry.fingerprint === undefined)
      return entry.resource.sizeBytes === file.sizeBytes ? "unconfirmed" : "unknown";
    return entry.fingerprint === file.fingerprint ? "current" : "changed";
  }

  /** True for a file that is listed and, as far as is known, has not changed since. */
  lists(file: SegmentFile): boolean {
    const standing = this.standing(file);
    return standing === "current" || standing === "unconfirmed";
  }

  /** Removes all files but these, and those of them that have changed. */
  retain(files: readonly SegmentFile[]): void {
    const kept = new Set(files.filter((file) => this.lists(file)).map(({ path }) => path));
    for (const path of this.#entries.keys()) if (!kept.has(path)) this.drop(path);
  }

  drop(path: string): void {
    if (this.#entries.delete(path)) this.#revision++;
  }

  /** True when an earlier run listed the file with the same bytes: it keeps its piece numbers. */
  confirm(file: SegmentFile, hashed: Resource): boolean {
    const entry = this.#entries.get(file.path);
    if (!entry || !equalBytes(entry.resource.hashes, hashed.hashes)) return false;
    const { firstPiece } = entry.resource;
    this.#entries.set(file.path, { resource: { ...hashed, firstPiece }, fingerprint: file.fingerprint });
    return true;
  }

  /** Lists a file under the next piece numbers. Returns false when they ran out and a new stream had to begin. */
  add(file: SegmentFile, hashed: Resource): boolean {
    this.drop(file.path);
    const fits = this.#nextPiece + pieceCount(hashed) <= MAX_STREAM_PIECES;
    if (!fits) this.#beginStream();
    this.#append(hashed, file.fingerprint);
    return fits;
  }

  format(): string {
    return formatManifest(this.manifest);
  }

  get manifest(): Manifest {
    const entries = [...this.#entries.values()];
    const resources = entries.map(({ resource }) => resource).sort((a, b) => a.firstPiece - b.firstPiece);
    const live = { stream: this.#stream, nextPiece: this.#nextPiece };
    return { base: this.#base, live, resources };
  }

  #append(resource: Resource, fingerprint: string | undefined): void {
    this.#revision++;
    const firstPiece = this.#nextPiece;
    this.#nextPiece += pieceCount(resource);
    this.#entries.set(resource.path, { resource: { ...resource, firstPiece }, fingerprint });
  }

  /** Starts a new stream, and renumbers all listed files from 0. */
  #beginStream(): void {
    const entries = [...this.#entries.values()];
    this.#entries.clear();
    this.#stream = this.#newStreamId();
    this.#nextPiece = 0;
    for (const { resource, fingerprint } of entries) this.#append(resource, fingerprint);
  }

  #newStreamId(): string {
    return toBase64Url(this.#randomBytes(STREAM_ID_BYTES));
  }
}

interface Entry {
  readonly resource: Resource & { readonly firstPiece: number };
  /**
   * The file's fingerprint when it was hashed; undefined if an earlier run listed it, and it was not compared since.
   */
  readonly fingerprint: string | undefined;
}

type RandomBytes = (length: number) => Uint8Array;
