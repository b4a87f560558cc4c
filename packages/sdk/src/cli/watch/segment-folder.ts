import { stat } from "node:fs/promises";
import { dirname, relative, sep } from "node:path";
import { formatBytes, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { MAX_MANIFEST_BYTES, MAX_PATH_LENGTH, MAX_PIECES } from "../../content/limits.ts";
import type { LiveListing } from "../../content/live-listing.ts";
import { isVanished } from "../../platform/node/list-files.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { type Inclusion, isPrivateName, parseInclusion } from "../../platform/node/published-names.ts";
import { hashResource } from "../file-hashes.ts";
import { deniedAmong, deniedNote } from "../htaccess/access-rules.ts";
import type { PublishedFolder } from "../manifest-builder.ts";
import { ChainFolder, isChainFile } from "./chain-folder.ts";
import { type Candidate, chooseSegments, type ListLimits } from "./choose-segments.ts";
import { isPlaylist, type NamedFiles, Playlists } from "./playlists.ts";
import { RecentFiles } from "./recent-files.ts";

interface SegmentFolderOptions extends PublishedFolder {
  /** The absolute name of the manifest. */
  readonly output: string;
  readonly limits?: Partial<SegmentLimits>;
  /** Called with sentences for the user. */
  readonly report: (sentence: string) => void;
}

export interface SegmentLimits extends ListLimits {
  /** Characters of a percent-encoded path. */
  readonly pathLength: number;
  /** A larger file is not a segment, and the others would have to wait while it is hashed. */
  readonly segmentBytes: number;
}

export const DEFAULT_SEGMENT_LIMITS: SegmentLimits = {
  // Newcomers load all of it, and viewers without the chain do so for each segment.
  keep: 64,
  // What readers of a manifest accept.
  pieces: MAX_PIECES,
  manifestBytes: MAX_MANIFEST_BYTES,
  pathLength: MAX_PATH_LENGTH,
  segmentBytes: 256 * MIB,
};

/** A file that no playlist names counts as complete after this time without changes. */
export const SETTLE_MS = 0.5 * second;

/** Of a large folder or playlist, at least this many of the newest files are looked at. */
const RECENT_FILES = 256;

/** The output folder of a live packager, and its manifest. */
export class SegmentFolder {
  readonly #options: SegmentFolderOptions;
  readonly #limits: SegmentLimits;
  readonly #manifest: LiveListing;
  /** The kinds of problems that were reported, and are not over. */
  readonly #warned = new Set<string>();
  readonly #chain: ChainFolder;
  readonly #playlists: Playlists;
  readonly #include: Inclusion;
  readonly #files: RecentFiles;
  /** Since when each file is unchanged. Times are from our own clock, because that of a network disk may differ. */
  readonly #seen = new Map<string, { readonly fingerprint: string; readonly sinceMs: number }>();
  /** Files that changed after they were listed. For them, being named by a playlist does not prove that they are complete. */
  readonly #rewritten = new Set<string>();
  /** The LL-HLS parts that playlists named at the last update. */
  #parts: ReadonlySet<string> = new Set();
  #watchedFolders: readonly string[] = [];
  /** The most files that playlists have named at the same time. As many older ones may stay in the manifest. */
  #maxNamed = 0;
  #writtenRevision: number | undefined;

  constructor(options: SegmentFolderOptions, manifest: LiveListing) {
    this.#options = options;
    this.#limits = { ...DEFAULT_SEGMENT_LIMITS, ...options.limits };
    this.#manifest = manifest;
    this.#chain = new ChainFolder(options.output, (sentence) => this.#warn("chain", sentence));
    const recent = Math.max(RECENT_FILES, 2 * this.#limits.keep);
    this.#playlists = new Playlists(options.base, recent);
    this.#include = parseInclusion(options.include ?? []);
    const { directory, exclude = [], output } = options;
    this.#files = new RecentFiles(
      {
        ...{ directory, exclude, omit: output, include: this.#include, skipVanished: true },
        // Drafts are not published, but their renaming shows that a file is complete.
        isHiddenName: (name) => isPrivateName(finalName(name)),
        consult: isPlaylist,
      },
      recent,
    );
  }

  /** The folders whose events matter: those of playlists and, in a large folder, those of the newest segments. */
  get watchedFolders(): readonly string[] {
    return this.#watchedFolders;
  }

  /** A file at this absolute name may have changed. */
  notice(location: string): void {
    this.#files.notice([relative(this.#options.directory, location).split(sep).join("/")]);
  }

  /**
   * Reads the folder, hashes new files, and writes the manifest if it has changed. Problems are reported, and the next update
   * tries again.
   * @param nowMs by a monotonic clock
   * @param signal ends the update early
   */
  async update(nowMs: number, signal: AbortSignal): Promise<void> {
    let found = await this.#read(nowMs);
    if (found && this.#files.notice(found.names.mentioned)) found = await this.#read(nowMs);
    if (!found) return;
    const { listing, names } = found;
    const { files } = listing;
    this.#files.notice(names.mentioned);
    this.#remember(files, names, nowMs);
    // A name that is used again shows that those which have left the playlists are about to be used again too.
    const isReused = files.some(
      (file) => this.#manifest.standing(file) === "changed" && names.awaitsName(file.path),
    );
    // Once a part has left the playlists, players request its segment.
    const segments = files.flatMap((file) => this.#candidate(file, names, nowMs) ?? []);
    const denied = deniedAmong(
      segments.map(({ file }) => file),
      this.#options,
    );
    if (denied.size > 0) this.#warn("denied", deniedNote(Array.from(denied, ({ name }) => name)));
    const candidates = segments
      .filter(({ file }) => !denied.has(file))
      .filter(({ file, isPast, isInit }) => !(isPast && !isInit && (isReused || this.#parts.has(file.path))));
    this.#parts = names.parts;
    const { chosen, reached } = chooseSegments(candidates, this.#maxNamed, this.#limits);
    if (reached) this.#warnOfLimit(reached);
    const kept = new Set(chosen.map(({ file }) => file));
    this.#manifest.retain([...kept]);
    this.#files.archive(
      listing,
      (file) => kept.has(file) || (this.#rewritten.has(file.path) && names.complete.has(file.path)),
    );
    const watched = [...files.filter(({ name }) => isPlaylist(name)), ...(this.#files.isLarge ? kept : [])];
    this.#watchedFolders = [...new Set(watched.map(({ location }) => dirname(location)))];
    for (const candidate of chosen) {
      if (this.#manifest.standing(candidate.file) !== "current") await this.#add(candidate, signal);
      if (signal.aborted) return;
    }
    await this.#write(nowMs);
  }

  /** Removes the chain. The manifest stays, for the next run. */
  async close(): Promise<void> {
    await Promise.all([this.#chain.remove(), this.#files.searched()]);
  }

  #read(nowMs: number) {
    return this.#attempt("folder", async () => {
      const listing = await this.#files.list(nowMs);
      return { listing, names: await this.#playlists.read([...listing.files, ...listing.consulted]) };
    });
  }

  #remember(files: readonly ListedFile[], names: NamedFiles, nowMs: number): void {
    this.#maxNamed = Math.max(this.#maxNamed, names.complete.size - names.parts.size);
    const paths = new Set(files.map(({ path }) => path));
    for (const { path, fingerprint } of files) {
      if (this.#seen.get(path)?.fingerprint === fingerprint) continue;
      // A packager renames its draft when the file is complete, so there is no need to wait.
      const wasRenamed = this.#seen.has(path + DRAFT_SUFFIX) && !paths.has(path + DRAFT_SUFFIX);
      this.#seen.set(path, { fingerprint, sinceMs: wasRenamed ? Number.NEGATIVE_INFINITY : nowMs });
    }
    for (const path of this.#seen.keys()) if (!paths.has(path)) this.#seen.delete(path);
    for (const path of this.#rewritten) if (!paths.has(path)) this.#rewritten.delete(path);
  }

  /** Undefined for a file that must not be listed, or not yet. */
  #candidate(file: ListedFile, names: NamedFiles, nowMs: number): Candidate | undefined {
    const { path, name, sizeBytes } = file;
    if (isPlaylist(name) || isDraft(name) || isChainFile(file.location)) return undefined;
    if (names.isKey(path) && !this.#include.has(name)) return undefined;
    if (sizeBytes === 0 || !this.#isWithinLimits(file)) return undefined;
    if (this.#manifest.standing(file) === "changed") this.#rewritten.add(path);
    const isNamed = names.complete.has(path);
    const isPast = !isNamed && names.awaitsName(path);
    const isSettled = nowMs - (this.#seen.get(path)?.sinceMs ?? nowMs) >= SETTLE_MS;
    const isComplete = isNamed ? isSettled || !this.#rewritten.has(path) : isSettled && !isPast;
    if (!isComplete && !this.#manifest.lists(file)) return undefined;
    return { file, isInit: names.isInit(path), isPart: names.parts.has(path), isPast, isComplete };
  }

  #isWithinLimits({ path, name, sizeBytes }: ListedFile): boolean {
    const { pathLength, segmentBytes } = this.#limits;
    if (path.length > pathLength) this.#warnOfLimit("pathLength", name);
    else if (sizeBytes > segmentBytes) this.#warnOfLimit("segmentBytes", name);
    else return true;
    return false;
  }

  async #add({ file, isComplete }: Candidate, signal: AbortSignal): Promise<void> {
    const hashed = await hashResource({ file, signal, onBytes: () => {} }).catch((error: RivuletError) => {
      // If the file disappeared or changed meanwhile, the next update will find its new state.
      if (!signal.aborted && error.cause !== undefined && !isVanished(error))
        this.#warn("file", error.message);
    });
    if (!hashed || this.#manifest.confirm(file, hashed)) return;
    if (!isComplete) {
      this.#manifest.drop(file.path);
      return;
    }
    this.#rewritten.delete(file.path);
    if (this.#manifest.add(file, hashed)) return;
    this.#options.report("The stream's piece numbers are exhausted: starting a new stream.");
  }

  async #write(nowMs: number): Promise<void> {
    const { output } = this.#options;
    const { revision } = this.#manifest;
    // A packager that empties its folder at the start also deletes the manifest.
    const exists = await stat(output).catch(() => undefined);
    if (exists && revision === this.#writtenRevision) return;
    await this.#attempt("output", async () => {
      await this.#chain.publish(this.#manifest.manifest, nowMs);
      this.#writtenRevision = revision;
    });
  }

  async #attempt<T>(kind: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await work();
      this.#warned.delete(kind);
      return result;
    } catch (error) {
      if (!(error instanceof RivuletError)) throw error;
      return void this.#warn(kind, `${error.message} Retrying.`);
    }
  }

  /** @param name that of the file, if the limit is for single files */
  #warnOfLimit(limit: keyof SegmentLimits, name = ""): void {
    const { keep, pieces, manifestBytes, pathLength, segmentBytes } = this.#limits;
    const rest = "it lists the newest, the origin serves the others.";
    const sentences = {
      keep: `The manifest has reached ${keep} files (--keep): ${rest}`,
      pieces: `The manifest has reached ${pieces} pieces: ${rest}`,
      manifestBytes: `The manifest has reached ${formatBytes(manifestBytes)}: ${rest}`,
      pathLength: `The path of "${name}" is over ${pathLength} characters in a URL: the origin serves such files.`,
      segmentBytes: `"${name}" is over ${formatBytes(segmentBytes)}, too large for a live segment: the origin serves such files.`,
    };
    this.#warn(limit, sentences[limit]);
  }

  #warn(kind: string, sentence: string): void {
    if (!this.#warned.has(kind)) this.#options.report(sentence);
    this.#warned.add(kind);
  }
}

/** Packagers give a file this suffix until it is complete. */
const DRAFT_SUFFIX = ".tmp";

function isDraft(name: string): boolean {
  return name.toLowerCase().endsWith(DRAFT_SUFFIX);
}

/** The name that a draft will get. */
function finalName(name: string): string {
  return isDraft(name) ? name.slice(0, -DRAFT_SUFFIX.length) : name;
}
