import { RivuletError } from "../base/errors.ts";
import { fold, hasWords, wordsOf } from "../base/text-search.ts";
import { minute } from "../base/time.ts";
import { checkRules } from "../platform/option-rules.ts";
import { isRecord } from "../protocol/signaling/fields.ts";
import type { Library, LibraryEntry, LibraryShare, MemberId, RoomServers } from "./api.ts";
import { type Download, Downloads } from "./downloads.ts";
import { type Frame, LAST_SLOT, MAX_CARD_BYTES, NOTHING, readJson } from "./mesh/frames.ts";
import { writeJson } from "./payload.ts";

/** The JSON on a card. */
type Listing = Omit<LibraryEntry, "holders">;

interface LibraryParts {
  readonly self: { readonly id: MemberId };
  readonly servers: RoomServers;
  setCard(slot: number, body: Uint8Array): void;
  now(): number;
  onChange(): void;
  onProblem(error: RivuletError): void;
}

/** A listing on a shelf. `at` is when it was published, or when its holder joined if that was before this member came. */
interface Offer {
  readonly listing: Listing;
  readonly at: number;
}

type Candidate = LibraryEntry & { readonly holders: MemberId[] };

/** Its holder may come back, and others may have the share open without the room knowing. */
const KEEP_MS = 10 * minute;
const MAX_TITLE_LENGTH = 200;
const SHARE_TOKEN = /(?:^|#)([\w-]{44})$/;

/** Each member has a shelf of cards, one for each share that it holds. */
export class RoomLibrary implements Library {
  readonly #parts: LibraryParts;
  readonly #own = new Map<number, Offer>();
  readonly #shelves = new Map<MemberId, { readonly offers: Map<number, Offer>; leftAt?: number }>();
  readonly #downloads = new Downloads();
  readonly #fetched = new WeakSet<Download>();
  /** The entries that are being downloaded and still have a seeder. */
  readonly #unfinished = new Set<LibraryEntry>();

  constructor(parts: LibraryParts) {
    this.#parts = parts;
  }

  readonly publish: Library["publish"] = (share, { title } = {}) => {
    const link = SHARE_TOKEN.exec(share?.link)?.[1] ?? "";
    checkRules({ share, title }, [
      ["share", () => link !== "" && Array.isArray(share.files), "the result of `await share(…)`"],
      ["title", (given) => given === undefined || typeof given === "string", "a string"],
    ]);
    return this.#hold(share, link, title);
  };

  readonly fetch: Library["fetch"] = async (entry, receive) => {
    checkRules({ entry, receive }, [
      ["entry", isListing, "an entry from `find`"],
      ["receive", (given) => typeof given === "function", "the `receive` function of @rivulet/sdk/share"],
    ]);
    const share = await this.#downloads.open(entry.link, () => receive(entry.link, this.#parts.servers));
    if (this.#fetched.has(share)) return share;
    this.#fetched.add(share);
    this.#unfinished.add(entry);
    share.done
      .finally(() => this.#unfinished.delete(entry))
      .then(() => this.#hold(share, entry.link, entry.title))
      // The caller has `done` too. With a full shelf the share is still sent to others, only not listed.
      .catch(() => undefined);
    return share;
  };

  find(words = ""): LibraryEntry[] {
    const wanted = wordsOf(words);
    const matches = ({ title, paths }: Listing) => hasWords(fold([title, ...paths].join(" ")), wanted);
    const entries = this.#versions().flatMap(withoutOutdated).filter(matches);
    return [...entries.filter(hasHolders), ...entries.filter((entry) => !hasHolders(entry))];
  }

  joined(id: MemberId, cards: Iterable<Frame<"card">>, joinedAt: number): void {
    this.#shelves.delete(id);
    for (const card of cards) if (card.slot > 0) this.take(card, joinedAt);
  }

  take({ author, slot, body }: Frame<"card">, at = this.#parts.now()): void {
    const offers = this.#shelves.get(author)?.offers ?? new Map<number, Offer>();
    const listing = readJson(body);
    if (isListing(listing)) offers.set(slot, { listing, at });
    else offers.delete(slot);
    this.#shelves.set(author, { offers });
    this.#parts.onChange();
  }

  left(id: MemberId, now: number): void {
    const shelf = this.#shelves.get(id);
    if (!shelf) return;
    shelf.leftAt = now;
    this.#parts.onChange();
  }

  tick(now: number): void {
    for (const entry of this.#unfinished) this.#checkSeeders(entry);
    for (const [id, { leftAt = now }] of this.#shelves) {
      if (now - leftAt < KEEP_MS) continue;
      this.#shelves.delete(id);
      this.#parts.onChange();
    }
  }

  /** The entries that have the same title and paths, the latest first. */
  #versions(): Candidate[][] {
    const byName = new Map<string, Map<string, { readonly entry: Candidate; readonly at: number }>>();
    const own = [this.#parts.self.id, { offers: this.#own, leftAt: undefined }] as const;
    for (const [id, { offers, leftAt }] of [own, ...this.#shelves]) {
      for (const { listing, at } of offers.values()) {
        const { link, title, paths, fileCount, sizeBytes } = listing;
        // Not by the link alone, or one member could rename what another has published.
        const name = JSON.stringify([title, paths]);
        const found = byName.get(name) ?? new Map<string, { entry: Candidate; at: number }>();
        byName.set(name, found);
        const key = `${link} ${fileCount} ${sizeBytes}`;
        const before = found.get(key);
        const entry = before?.entry ?? { link, title, paths, fileCount, sizeBytes, holders: [] };
        found.set(key, { entry, at: Math.max(at, before?.at ?? at) });
        if (leftAt === undefined && !entry.holders.includes(id)) entry.holders.push(id);
      }
    }
    return Array.from(byName.values(), (found) =>
      [...found.values()]
        .reverse()
        .sort((one, other) => other.at - one.at)
        .map(({ entry }) => entry),
    );
  }

  #checkSeeders(entry: LibraryEntry): void {
    const { link, title } = entry;
    const present = [...this.#shelves.values()].filter(({ leftAt }) => leftAt === undefined);
    const shelves = [this.#own, ...present.map(({ offers }) => offers)];
    if (shelves.some((offers) => [...offers.values()].some(({ listing }) => listing.link === link))) return;
    this.#unfinished.delete(entry);
    const message = `Nobody in the room has ${JSON.stringify(title)} any more. The download waits for a seeder; \`find\` shows whether it was published again.`;
    this.#parts.onProblem(new RivuletError("member-left", message));
  }

  #hold(share: LibraryShare, link: string, title: string | undefined): () => void {
    const { setCard, onChange } = this.#parts;
    let slot = 1;
    while (this.#own.has(slot)) slot++;
    if (slot > LAST_SLOT)
      throw new RivuletError(
        "library-full",
        `A member can publish at most ${LAST_SLOT} shares. Stop one, or put several files into one share.`,
      );
    const listing = describe(share, link, title);
    const withdraw = () => {
      if (this.#own.get(slot)?.listing !== listing) return;
      unwatch();
      this.#own.delete(slot);
      setCard(slot, NOTHING);
      onChange();
    };
    const unwatch = share.on(
      "progress",
      ({ state }) => (state === "stopped" || state === "failed") && withdraw(),
    );
    this.#own.set(slot, { listing, at: this.#parts.now() });
    setCard(slot, writeJson(listing));
    onChange();
    return withdraw;
  }
}

/** Versions that nobody holds are dropped, except the latest if none is held. */
function withoutOutdated(versions: readonly Candidate[]): Candidate[] {
  const held = versions.filter(hasHolders);
  return held.length > 0 ? held : versions.slice(0, 1);
}

function hasHolders({ holders }: LibraryEntry): boolean {
  return holders.length > 0;
}

function describe({ files }: LibraryShare, link: string, title: string | undefined): Listing {
  const [first = "", ...more] = new Set(files.map(({ path }) => path.split("/")[0]));
  const listing = {
    link,
    title: (title ?? (more.length > 0 ? `${first} and ${more.length} more` : first)).slice(
      0,
      MAX_TITLE_LENGTH,
    ),
    paths: [] as string[],
    fileCount: files.length,
    sizeBytes: files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  };
  let bytes = writeJson(listing).length;
  for (const { path } of files) {
    bytes += writeJson(path).length + 1;
    if (bytes > MAX_CARD_BYTES) break;
    listing.paths.push(path);
  }
  return listing;
}

function isListing(value: unknown): value is Listing {
  if (!isRecord(value)) return false;
  const { link, title, paths, fileCount, sizeBytes } = value;
  return (
    Array.isArray(paths) &&
    [link, title, ...paths].every((text) => typeof text === "string") &&
    // Never a URL, which a page might open.
    SHARE_TOKEN.exec(link as string)?.[1] === link &&
    [fileCount, sizeBytes].every((count) => Number.isSafeInteger(count) && (count as number) >= 0)
  );
}
