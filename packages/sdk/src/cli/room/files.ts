import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { basename, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { formatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { someOf } from "../../base/names.ts";
import { badOption } from "../../platform/option-rules.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import type { LibraryEntry, Room } from "../../room/api.ts";
import { FileSink } from "../../share/terminal/file-sink.ts";
import { openFileSource } from "../../share/terminal/file-source.ts";
import { receiveShare } from "../../share/transfer/receive.ts";
import { sendShare } from "../../share/transfer/send.ts";
import type { RunningShare, ShareSettings } from "../../share/transfer/share.ts";
import { LINGER_MS } from "../get.ts";
import { leftOutSentence } from "../send.ts";
import type { MemberNames } from "./member-names.ts";
import type { Screen } from "./screen.ts";

interface FilesParts {
  readonly room: Room;
  readonly screen: Pick<Screen, "print" | "notice" | "setStatus">;
  readonly names: MemberNames;
  readonly platform: PeerPlatform;
  readonly settings: ShareSettings;
  /** The destination of downloads. */
  readonly folder: string;
}

/** Of a larger burst of new entries, only the count is shown. */
const MAX_ANNOUNCED = 5;

/** The room's library in a terminal: shares files from disk, and downloads to it. */
export class RoomFiles {
  readonly #parts: FilesParts;
  /** By `keyOf`. A number is never given again, so that `/get 3` takes what the user saw as 3. */
  #numbers = new Map<string, number>();
  #lastNumber = 0;
  readonly #shares = new Set<RunningShare>();
  /** By link; undefined while it is being opened. */
  readonly #downloads = new Map<string, RunningShare | undefined>();
  /** The finished downloads, by link. */
  readonly #saved = new Map<string, RunningShare>();
  /** What this member has sent, by absolute path. */
  readonly #published = new Map<string, { readonly link: string; withdraw(): void }>();
  /** Tokens of this member's shares that nobody has downloaded yet. */
  readonly #undelivered = new Set<string>();

  constructor(parts: FilesParts) {
    this.#parts = parts;
    parts.room.on("library", () => this.#announce());
  }

  /** Resolves when it is published. */
  async send(typed: string): Promise<void> {
    const { screen, settings, platform } = this.#parts;
    const path = pathOf(typed);
    if (path === "") throw badOption("Usage: /send PATH.");
    const source = await openFileSource([path]);
    let share: Awaited<ReturnType<typeof sendShare>> | undefined;
    try {
      share = await sendShare({ source, settings, platform });
      this.#keep(share);
      this.#publish(Object.assign(share, { link: share.token }), resolve(path));
    } catch (error) {
      await (share ? this.#stop(share) : source.close());
      throw error;
    }
    this.#undelivered.add(share.token);
    this.#announce();
    const leftOut = leftOutSentence(source);
    if (leftOut) screen.notice(leftOut);
  }

  list(words: string): void {
    const { room, screen } = this.#parts;
    this.#announce();
    const entries = room.library.find(words);
    if (entries.length === 0) screen.notice(noMatch(words).message);
    for (const entry of entries)
      screen.print(
        `  ${this.#numbers.get(keyOf(entry))}  ${describe(entry)}, seeded by ${this.#holdersOf(entry)}`,
      );
  }

  /** Resolves when it is on the disk. */
  async get(which: string): Promise<void> {
    const { room, screen, settings, platform, folder } = this.#parts;
    const entry = this.#choose(which);
    const { link } = entry;
    const isSoleHolder = entry.holders.join() === room.self.id;
    const isOwn = [...this.#published.values()].some((own) => own.link === link);
    if (isOwn || isSoleHolder) return screen.notice(`You have ${describe(entry)} already.`);
    if (this.#downloads.has(link)) return screen.notice(`${describe(entry)} is already downloading.`);
    this.#downloads.set(link, undefined);
    screen.notice(`Downloading ${describe(entry)}.`);
    try {
      // The saved files may have been moved or edited since. The new download keeps those that are unchanged.
      const saved = this.#saved.get(link);
      if (saved) await this.#stop(saved);
      const share = await room.library.fetch(entry, (token) =>
        receiveShare({ token, openSink: (id) => FileSink.open(folder, id), settings, platform, seed: true }),
      );
      this.#downloads.set(link, share);
      this.#keep(share);
      await this.#receive(share, entry);
      this.#saved.set(link, share);
      screen.notice(`Saved ${someOf(share.sink.names().map((name) => JSON.stringify(join(folder, name))))}.`);
    } catch (error) {
      const share = this.#downloads.get(link);
      if (share) await this.#stop(share);
      throw error;
    } finally {
      this.#downloads.delete(link);
      this.#showProgress();
    }
    // A pipe may end here, and the sender may be waiting for the news.
    await sleep(LINGER_MS);
  }

  /** Resolves when each of this member's shares has another seeder, so that it stays in the room without this member. */
  async awaitOtherSeeders(): Promise<void> {
    const { room, screen } = this.#parts;
    if (this.#undelivered.size === 0) return;
    screen.notice("Waiting until somebody has downloaded your files. Press Ctrl-C to stop.");
    await new Promise<void>((resolve) => room.on("library", () => this.#undelivered.size === 0 && resolve()));
  }

  /** Partial downloads stay on disk, to be resumed. */
  async close(): Promise<void> {
    await Promise.all([...this.#shares].map((share) => this.#stop(share)));
  }

  /** A path is listed once, as it was last sent. Downloads of the earlier share continue. */
  #publish(share: RunningShare & { readonly link: string }, path: string): void {
    const earlier = this.#published.get(path);
    if (earlier) this.#undelivered.delete(earlier.link);
    earlier?.withdraw();
    const withdraw = this.#parts.room.library.publish(share, { title: basename(path) });
    this.#published.set(path, { link: share.link, withdraw });
  }

  #keep(share: RunningShare): void {
    this.#shares.add(share);
    share.on("problem", ({ error }) => {
      // `get` rejects with the error that ends it.
      const endsGet = share.progress.state === "failed" && [...this.#downloads.values()].includes(share);
      if (!endsGet) this.#parts.screen.notice(error.message);
    });
  }

  async #stop(share: RunningShare): Promise<void> {
    if (this.#shares.delete(share)) await share.stop();
  }

  /** Waits for all of it, as long as there is somebody to get it from. */
  #receive(share: RunningShare, entry: LibraryEntry): Promise<void> {
    const { room } = this.#parts;
    const listeners: (() => void)[] = [];
    return new Promise<void>((resolve, reject) => {
      const check = () => {
        this.#showProgress();
        if (!["looking", "waiting"].includes(share.progress.state)) return;
        if (room.library.find().some(({ link, holders }) => link === entry.link && holders.length > 0))
          return;
        const advice = "When a seeder is back, /get resumes the download.";
        reject(new RivuletError("member-left", `Nobody here has ${describe(entry)} any more. ${advice}`));
      };
      listeners.push(share.on("progress", check), room.on("library", check));
      share.done.then(resolve, reject);
      check();
    }).finally(() => {
      for (const remove of listeners) remove();
    });
  }

  #showProgress(): void {
    const percentages = [...this.#downloads.values()].map((share) => {
      const { doneBytes = 0, totalBytes = 0 } = share?.progress ?? {};
      return `${Math.floor((100 * doneBytes) / (totalBytes || 1))}%`;
    });
    this.#parts.screen.setStatus(percentages.join(" "));
  }

  #choose(which: string): LibraryEntry {
    const { library } = this.#parts.room;
    const [entry, ...others] = /^\d+$/.test(which)
      ? library.find().filter((one) => this.#numbers.get(keyOf(one)) === Number(which))
      : library.find(which);
    if (!entry) throw noMatch(which);
    // The first is the latest version, and has a seeder if any has.
    const isRival = (other: LibraryEntry) =>
      describe(other) !== describe(entry) && (other.holders.length > 0 || entry.holders.length === 0);
    if (!others.some(isRival)) return entry;
    this.list(which);
    throw badOption("Several shares match: use /get NUMBER.");
  }

  /** Numbers the new entries, and says what has changed. */
  #announce(): void {
    const { room, screen, names } = this.#parts;
    const entries = room.library.find();
    const added = entries.filter((entry) => entry.holders.length > 0 && !this.#numbers.has(keyOf(entry)));
    this.#numbers = new Map(
      entries.map(keyOf).map((key) => [key, this.#numbers.get(key) ?? ++this.#lastNumber]),
    );
    if (added.length > MAX_ANNOUNCED) screen.notice(`${added.length} new shares; /files lists them.`);
    else for (const entry of added) screen.notice(this.#offerOf(entry));
    for (const entry of entries) {
      const other = entry.holders.find((id) => id !== room.self.id);
      if (other && this.#undelivered.delete(entry.link))
        screen.notice(`${names.ofId(other)} has downloaded ${describe(entry)}.`);
    }
  }

  #offerOf(entry: LibraryEntry): string {
    if (entry.holders.includes(this.#parts.room.self.id)) return `You are sharing ${describe(entry)}.`;
    return `From ${this.#holdersOf(entry)}: ${describe(entry)}. /get ${this.#numbers.get(keyOf(entry))} downloads it.`;
  }

  #holdersOf({ holders }: LibraryEntry): string {
    const { room, names } = this.#parts;
    return someOf(holders.map((id) => (id === room.self.id ? "you" : names.ofId(id)))) || "nobody here";
  }
}

/** Two members may list one link under different titles. */
function keyOf({ holders: _, ...listing }: LibraryEntry): string {
  return JSON.stringify(listing);
}

function describe({ title, fileCount, sizeBytes }: LibraryEntry): string {
  return `${JSON.stringify(title)} (${fileCount === 1 ? "" : `${fileCount} files, `}${formatBytes(sizeBytes)})`;
}

function noMatch(words: string): RivuletError {
  return badOption(
    words === ""
      ? "Nothing is shared yet; /send PATH shares a file."
      : `No share matches "${words}"; /files lists them all.`,
  );
}

/** No shell reads the line, yet people type `~`, and a terminal quotes the path of a file that is dropped on it. */
export function pathOf(typed: string): string {
  if (existsSync(typed)) return typed;
  const unquoted = /^(["'])(.*)\1$/.exec(typed)?.[2] ?? typed.replace(/\\([^\w.])/g, "$1");
  return unquoted.replace(/^~(?=[/\\])/, homedir);
}
