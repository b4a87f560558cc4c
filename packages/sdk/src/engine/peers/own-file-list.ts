import type { Frame } from "../../protocol/frame.ts";
import { FILE_LIST, type ListedFile, listPiece } from "../../protocol/frames/files.ts";
import { type InterestedFrame, SPARE_ONLY } from "../../protocol/frames/interested.ts";
import { fileLocator, fileProof, type ProofScope } from "../../protocol/knowledge.ts";
import {
  MAX_FETCHING_RUNS,
  MAX_FILES_PER_FRAME,
  MAX_HAVE_PIECES,
  MAX_INTEREST_RUNS,
  MAX_LISTED_FILES,
} from "../../protocol/limits.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { LocalFiles } from "./local-files.ts";

/** A content whose files are in the list, with the engine's last frames about it. */
interface Source {
  readonly files: LocalFiles;
  /** Each listed resource's index in the list. */
  readonly indices: Map<number, number>;
  interest: Pick<InterestedFrame, "now" | "runs">;
  fetching: readonly PieceRun[];
}

/** This many of the largest files that we have of a content are listed unasked; the others once the peer wants them. */
const MAX_UNASKED_FILES = 1024;
/** The same for all contents together, and for a title: a player waits only for segments that a peer has listed. */
const MAX_ALL_UNASKED_FILES = 2 * MAX_UNASKED_FILES;
/** A longer list is restarted, while there is still room for the files that are needed meanwhile. */
const CROWDED_FILES = (3 * MAX_LISTED_FILES) / 4;

const HEADER = { handle: FILE_LIST, request: 0 } as const;

/**
 * Our file list on one connection. It translates the engine's frames about a content, by its bridge handle, into frames
 * about the list. A file is listed when a frame first mentions it.
 */
export class OwnFileList {
  readonly #scope: ProofScope;
  readonly #sources = new Map<number, Source>();
  /** Each listed file's index, by its proof. */
  readonly #indices = new Map<string, number>();
  /** Each listed file's locator, by its index, and those of the files that were evicted since. */
  readonly #locators: number[] = [];
  readonly #evicted = new Set<number>();
  /** What `flush` has to send. */
  readonly #newFiles: ListedFile[] = [];
  readonly #newPieces: number[] = [];
  #restarts = false;

  constructor(scope: ProofScope) {
    this.#scope = scope;
  }

  get isCrowded(): boolean {
    return this.#indices.size > CROWDED_FILES;
  }

  add(handle: number, files: LocalFiles): void {
    const source = { files, indices: new Map(), interest: { now: 0, runs: [] }, fetching: [] };
    this.#sources.set(handle, source);
    this.#listOffered(source);
  }

  /** Its files stay listed until `restart`. */
  remove(handle: number): void {
    this.#sources.delete(handle);
  }

  /** A growing content may have evicted resources. Their files stay listed until `restart`. */
  forgetEvicted(handle: number): void {
    const source = this.#sources.get(handle);
    if (!source) return;
    for (const [resource, index] of source.indices) {
      if (source.files.geometry.hasResource(resource)) continue;
      source.indices.delete(resource);
      this.#evicted.add(this.#locators[index] as number);
    }
  }

  /** The store has evicted a piece of this resource. Its file stays listed until `restart`. */
  lost(handle: number, resource: number): void {
    const index = this.#sources.get(handle)?.indices.get(resource);
    if (index !== undefined) this.#evicted.add(this.#locators[index] as number);
  }

  /** True if such a file was evicted after it was listed. */
  listsEvicted(locator: number): boolean {
    return this.#evicted.has(locator);
  }

  /** Lists a file that the peer wants, if we have any of it. `flush` has to follow. */
  offer(handle: number, resource: number): void {
    const source = this.#sources.get(handle);
    if (source && !source.indices.has(resource) && source.files.offersAny(resource))
      this.#indexOf(source, resource);
  }

  /**
   * Starts the list again, with only the files that matter now. `state` has to follow.
   * @param wanted by the peer. They come first: it would fall back to the origin for one that only a later frame lists.
   */
  restart(wanted: readonly { readonly handle: number; readonly resource: number }[] = []): void {
    this.#restarts = true;
    this.#indices.clear();
    this.#evicted.clear();
    this.#newFiles.length = 0;
    this.#newPieces.length = 0;
    for (const source of this.#sources.values()) source.indices.clear();
    for (const { handle, resource } of wanted) this.offer(handle, resource);
    for (const source of this.#sources.values()) this.#listOffered(source);
  }

  /** All that the peer does not know yet, and what we want and fetch. */
  state(): Frame[] {
    const frames = [this.#interested(), this.#fetching()];
    return [...this.flush(), ...frames];
  }

  translate(frame: Frame): Frame[] {
    const translated = this.#translate(frame);
    return [...this.flush(), ...translated];
  }

  /** The frames with the files and pieces that were listed since the last call. */
  flush(): Frame[] {
    const frames: Frame[] = [];
    while (this.#restarts || this.#newFiles.length > 0) {
      const files = this.#newFiles.splice(0, MAX_FILES_PER_FRAME);
      frames.push({ type: "files", ...HEADER, restart: this.#restarts, files });
      this.#restarts = false;
    }
    while (this.#newPieces.length > 0)
      frames.push({ type: "have", ...HEADER, pieces: this.#newPieces.splice(0, MAX_HAVE_PIECES) });
    return frames;
  }

  #translate(frame: Frame): Frame[] {
    const source = this.#sources.get(frame.handle);
    if (!source) return [];
    switch (frame.type) {
      case "have":
        for (const piece of frame.pieces)
          for (const { first } of this.#runs(source, [{ first: piece, count: 1 }], 1))
            this.#newPieces.push(first);
        return [];
      case "interested":
        source.interest = frame;
        return [this.#interested()];
      case "fetching":
        source.fetching = frame.runs;
        return [this.#fetching()];
      case "expecting":
      case "request": {
        const runs = this.#runs(source, [{ first: frame.piece, count: 1 }], 1);
        return runs.map(({ first }) => ({ ...frame, handle: FILE_LIST, piece: first }));
      }
      // Responses are matched by request number; our piece number would mean nothing to the peer.
      case "chunk":
      case "gzip-chunk":
        return [{ ...frame, handle: FILE_LIST, piece: 0 }];
      case "reject":
        return [{ ...frame, handle: FILE_LIST }];
      // Gossip, relayed signaling and suggestions are for peers with the same manifest.
      default:
        return [];
    }
  }

  #interested(): Frame {
    const limit = MAX_INTEREST_RUNS / 2;
    const now = this.#allRuns(({ interest }) => interest.runs.slice(0, interest.now), limit);
    const later = this.#allRuns(({ interest }) => interest.runs.slice(interest.now), limit);
    const runs = [...now, ...later];
    const prefetches = [...this.#sources.values()].some(({ interest }) => interest.now === SPARE_ONLY);
    return {
      type: "interested",
      ...HEADER,
      now: runs.length === 0 && prefetches ? SPARE_ONLY : now.length,
      runs,
    };
  }

  #fetching(): Frame {
    return {
      type: "fetching",
      ...HEADER,
      runs: this.#allRuns(({ fetching }) => fetching, MAX_FETCHING_RUNS),
    };
  }

  #allRuns(runsOf: (source: Source) => readonly PieceRun[], limit: number): PieceRun[] {
    const runs: PieceRun[] = [];
    for (const source of this.#sources.values())
      runs.push(...this.#runs(source, runsOf(source), limit - runs.length));
    return runs;
  }

  /** A content's runs in the list's numbering, cut at the ends of files. Files that the list has no room for are left out. */
  #runs(source: Source, runs: readonly PieceRun[], limit: number): PieceRun[] {
    const { geometry } = source.files;
    const listed: PieceRun[] = [];
    for (const run of runs) {
      const end = run.first + run.count;
      for (let piece = Math.max(run.first, geometry.first); piece < end && listed.length < limit;) {
        const resource = geometry.resourceOf(piece);
        const file = geometry.piecesOf(resource);
        const count = Math.min(end, file.first + file.count) - piece;
        const index = this.#indexOf(source, resource);
        if (index !== undefined) listed.push({ first: listPiece(index, piece - file.first), count });
        piece += count;
      }
    }
    return listed;
  }

  #listOffered(source: Source): void {
    const most = source.files.geometry.isPrivate ? MAX_ALL_UNASKED_FILES : MAX_UNASKED_FILES;
    for (const resource of source.files.offered()) {
      if (source.indices.size >= most || this.#indices.size >= MAX_ALL_UNASKED_FILES) return;
      this.#indexOf(source, resource);
    }
  }

  /** Lists the file and our pieces of it, if that was not done yet. Undefined if the list is full. */
  #indexOf({ files, indices }: Source, resource: number): number | undefined {
    if (indices.has(resource) || this.#indices.size >= MAX_LISTED_FILES) return indices.get(resource);
    const file = files.geometry.resource(resource);
    const { first, count } = files.geometry.piecesOf(resource);
    const offered = Array.from({ length: count }, (_, at) => at).filter((at) => files.offers(first + at));
    const proof = fileProof(this.#scope, file);
    // It is listed already if another path or content has the same file.
    const isNew = !this.#indices.has(proof);
    const index = this.#indices.get(proof) ?? this.#indices.size;
    const whole = isNew && offered.length === count;
    const locator = fileLocator(file);
    this.#locators[index] = locator;
    if (isNew) this.#newFiles.push({ locator, proof, whole });
    if (!whole) for (const at of offered) this.#newPieces.push(listPiece(index, at));
    this.#indices.set(proof, index);
    indices.set(resource, index);
    return index;
  }
}
