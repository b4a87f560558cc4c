import { violation } from "../../base/errors.ts";
import type { ExpectingFrame } from "../../protocol/frames/expecting.ts";
import type { FetchingFrame } from "../../protocol/frames/fetching.ts";
import { type FilesFrame, type ListedFile, listPiece, splitListPiece } from "../../protocol/frames/files.ts";
import type { HaveFrame } from "../../protocol/frames/have.ts";
import { type InterestedFrame, SPARE_ONLY } from "../../protocol/frames/interested.ts";
import type { RequestFrame } from "../../protocol/frames/request.ts";
import { fileLocator, fileProof, type ProofScope } from "../../protocol/knowledge.ts";
import { MAX_LISTED_FILES } from "../../protocol/limits.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import { type LocalFiles, MAX_COPIES } from "./local-files.ts";

/** What a peer has, wants, fetches or expects: of its file list, or after translation of one of our contents. */
export type Update = HaveFrame | InterestedFrame | FetchingFrame | ExpectingFrame;

/** One of our resources that is a listed file, and its pieces in our numbering. */
interface Match extends PieceRun {
  readonly handle: number;
  readonly resource: number;
}

interface Entry extends ListedFile {
  readonly index: number;
  matches: Match[];
}

/** This many groups of 32 pieces are remembered, for files that we learn of later: a full list of 128 pieces each. */
const MAX_KEPT_GROUPS = 4 * MAX_LISTED_FILES;

/** And this many `expecting` frames: a segment's hashes often come after the frame for it. */
const MAX_EXPECTED = 48;

/**
 * A peer's file list. It translates the peer's frames about the list into frames about our contents, by their bridge
 * handles. A file matches only with its proof, so nothing else can be requested.
 */
export class PeerFileList {
  readonly #scope: ProofScope;
  readonly #contents = new Map<number, LocalFiles>();
  /** The contents of which the list has a file. */
  readonly #matched = new Set<number>();
  #entries: Entry[] = [];
  /** Those of the entries. A plain array of numbers is quick to search. */
  #locators: number[] = [];
  readonly #byProof = new Map<string, Entry>();
  /** The list's pieces in the peer's `have` frames, as bitmasks by `groupOf`. */
  readonly #groups = new Map<number, number>();
  #interest: InterestedFrame | undefined;
  #fetching: FetchingFrame | undefined;
  #expected: ExpectingFrame[] = [];

  constructor(scope: ProofScope) {
    this.#scope = scope;
  }

  /** True once the peer has listed what it has: its first `interested` follows that. */
  get isKnown(): boolean {
    return this.#interest !== undefined;
  }

  /** Returns what the peer has said so far about the files of this content. */
  add(handle: number, files: LocalFiles): Update[] {
    this.#contents.set(handle, files);
    return [...this.#match(this.#entries, handle, files), ...this.#repeat(handle, () => true)];
  }

  /** Returns what the peer has said so far about these new resources of a content. */
  grew(handle: number, resources: readonly number[]): Update[] {
    const files = this.#contents.get(handle);
    if (!files) return [];
    const isFirst = !this.#matched.has(handle);
    const found = new Set<number>();
    const pieces = resources.flatMap((resource) => {
      const file = files.geometry.resource(resource);
      const entry = this.#byProof.get(fileProof(this.#scope, file));
      if (entry?.locator !== fileLocator(file)) return [];
      found.add(entry.index);
      return this.#addMatch(entry, { handle, resource, ...files.geometry.piecesOf(resource) });
    });
    if (found.size === 0) return [];
    // A repeated `fetching` would count as progress.
    const isNews = ({ runs }: InterestedFrame | FetchingFrame) =>
      isFirst || runs.some(({ first }) => found.has(splitListPiece(first)[0]));
    const expected = this.#expected
      .filter(({ piece }) => found.has(splitListPiece(piece)[0]))
      .flatMap((frame) => this.#translate(frame, [handle]));
    return [{ type: "have", handle, request: 0, pieces }, ...this.#repeat(handle, isNews), ...expected];
  }

  remove(handle: number): void {
    this.#contents.delete(handle);
    this.#matched.delete(handle);
    for (const entry of this.#entries)
      entry.matches = entry.matches.filter((match) => match.handle !== handle);
  }

  /** Empties the list, and returns the handles of the contents that had a file in it. */
  restart(): number[] {
    const handles = [...this.#matched];
    this.#entries = [];
    this.#locators = [];
    this.#matched.clear();
    this.#byProof.clear();
    this.#groups.clear();
    this.#interest = undefined;
    this.#fetching = undefined;
    this.#expected = [];
    return handles;
  }

  /** @throws RivuletError `protocol-violation`, as do the next two. */
  receive(frame: FilesFrame | Update): Update[] {
    if (frame.type === "files") return this.#append(frame.files);
    if (frame.type === "interested") this.#interest = frame;
    else if (frame.type === "fetching") this.#fetching = frame;
    else if (frame.type === "expecting") this.#expected = [...this.#expected, frame].slice(-MAX_EXPECTED);
    else for (const piece of frame.pieces) this.#keep(piece);
    return this.#translate(frame, [...this.#matched]);
  }

  /** The request for our own piece; undefined if we do not know the file, or do not have the piece. */
  request(frame: RequestFrame): RequestFrame | undefined {
    this.#entryOf(frame.piece);
    const copies = this.#locate({ first: frame.piece, count: 1 });
    const copy = copies.find(({ handle, first }) => this.#contents.get(handle)?.offers(first));
    return copy && { ...frame, handle: copy.handle, piece: copy.first };
  }

  #entryOf(piece: number): Entry {
    const entry = this.#entries[splitListPiece(piece)[0]];
    if (entry) return entry;
    throw violation("no such file");
  }

  #keep(piece: number): void {
    this.#entryOf(piece);
    const bits = this.#groups.get(groupOf(piece));
    if (bits === undefined && this.#groups.size >= MAX_KEPT_GROUPS) return;
    this.#groups.set(groupOf(piece), (bits ?? 0) | bitOf(piece));
  }

  #has(piece: number): boolean {
    return ((this.#groups.get(groupOf(piece)) ?? 0) & bitOf(piece)) !== 0;
  }

  /** Whether the peer seems to have a whole file. Without the proof, that is only a hint. */
  hasAll({ locator, pieces }: { readonly locator: number; readonly pieces: number }): boolean {
    const entry = this.#entries[this.#locators.lastIndexOf(locator)];
    if (!entry) return false;
    for (let at = 0; at < pieces; at++)
      if (!entry.whole && !this.#has(listPiece(entry.index, at))) return false;
    return true;
  }

  /** Our resources that the peer wants. */
  wanted(): Match[] {
    return this.#interest?.runs.flatMap((run) => this.#locate(run)) ?? [];
  }

  /** The locators of the files of these pieces. */
  locatorsOf(pieces: readonly number[]): number[] {
    return pieces.flatMap((piece) => this.#entries[splitListPiece(piece)[0]]?.locator ?? []);
  }

  #append(files: readonly ListedFile[]): Update[] {
    const entries = files.map((file, at) => ({ ...file, index: this.#entries.length + at, matches: [] }));
    for (const entry of entries) {
      if (this.#byProof.has(entry.proof)) throw violation("file listed twice");
      if (this.#entries.length >= MAX_LISTED_FILES) throw violation("too many files");
      this.#byProof.set(entry.proof, entry);
      this.#entries.push(entry);
      this.#locators.push(entry.locator);
    }
    return [...this.#contents].flatMap(([handle, ours]) => this.#match(entries, handle, ours));
  }

  /** Finds these files in a content. Returns the peer's pieces of them, if any file was found. */
  #match(entries: readonly Entry[], handle: number, files: LocalFiles): HaveFrame[] {
    const { geometry } = files;
    const pieces = entries.flatMap((entry) =>
      files
        .find(entry.locator)
        .filter((resource) => fileProof(this.#scope, geometry.resource(resource)) === entry.proof)
        .flatMap((resource) => this.#addMatch(entry, { handle, resource, ...geometry.piecesOf(resource) })),
    );
    return this.#matched.has(handle) ? [{ type: "have", handle, request: 0, pieces }] : [];
  }

  /** Returns the peer's pieces of the file, in our numbering. */
  #addMatch(entry: Entry, match: Match): number[] {
    const { handle, first, count } = match;
    const copies = entry.matches.filter((other) => other.handle === handle);
    if (copies.length >= MAX_COPIES) entry.matches = entry.matches.filter((other) => other !== copies[0]);
    // `push` would reserve room for 16 more, for each of thousands of segments.
    entry.matches = entry.matches.concat(match);
    this.#matched.add(handle);
    const pieces: number[] = [];
    for (let at = 0; at < count; at++)
      if (entry.whole || this.#has(listPiece(entry.index, at))) pieces.push(first + at);
    return pieces;
  }

  /** The peer's last `interested` and `fetching`, translated again for one content. */
  #repeat(handle: number, isChosen: (frame: InterestedFrame | FetchingFrame) => boolean): Update[] {
    return [this.#interest, this.#fetching].flatMap((frame) =>
      frame && isChosen(frame) ? this.#translate(frame, [handle]) : [],
    );
  }

  #translate(frame: Update, handles: readonly number[]): Update[] {
    if (frame.type === "expecting")
      return this.#locate({ first: frame.piece, count: 1 })
        .filter(({ handle }) => handles.includes(handle))
        .map(({ handle, first }) => ({ ...frame, handle, piece: first }));
    const runs = frame.type === "have" ? frame.pieces.map((first) => ({ first, count: 1 })) : frame.runs;
    const located = runs.map((run) => this.#locate(run));
    const within = (handle: number, end?: number) =>
      located.slice(0, end).flatMap((copies) => copies.filter((copy) => copy.handle === handle));
    return handles
      .filter((handle) => this.#matched.has(handle))
      .map((handle) => {
        const ours = within(handle);
        if (frame.type === "have") return { ...frame, handle, pieces: ours.map(({ first }) => first) };
        if (frame.type === "fetching") return { ...frame, handle, runs: ours };
        const isSpareOnly = runs.length === 0 && frame.now === SPARE_ONLY;
        return {
          ...frame,
          handle,
          now: isSpareOnly ? SPARE_ONLY : within(handle, frame.now).length,
          runs: ours,
        };
      });
  }

  /** A run of the list in each of our copies of its file, up to the file's end. */
  #locate({ first, count }: PieceRun): Match[] {
    const [index, at] = splitListPiece(first);
    return (this.#entries[index]?.matches ?? [])
      .filter(
        (match) => at < match.count && this.#contents.get(match.handle)?.geometry.hasResource(match.resource),
      )
      .map((match) => ({ ...match, first: match.first + at, count: Math.min(count, match.count - at) }));
  }
}

function groupOf(piece: number): number {
  return Math.floor(piece / 32);
}

function bitOf(piece: number): number {
  return 1 << (piece % 32);
}
