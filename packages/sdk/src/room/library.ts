import { RivuletError } from "../base/errors.ts";
import { fold, hasWords, wordsOf } from "../base/text-search.ts";
import { minute } from "../base/time.ts";
import { checkRules } from "../platform/option-rules.ts";
import { isRecord } from "../protocol/signaling/fields.ts";
import type { Library, LibraryEntry, LibraryShare, MemberId, RoomServers } from "./api.ts";
import { type Frame, LAST_SLOT, MAX_CARD_BYTES, NOTHING, readJson } from "./mesh/frames.ts";
import { writeJson } from "./messages.ts";

/** The JSON on a card. */
type Listing = Omit<LibraryEntry, "holders">;

interface LibraryParts {
  readonly self: { readonly id: MemberId };
  readonly servers: RoomServers;
  setCard(slot: number, body: Uint8Array): void;
  onChange(): void;
}

/** Its holder may come back, and others may have the share open without the room knowing. */
const KEEP_MS = 10 * minute;
const MAX_TITLE_LENGTH = 200;
const SHARE_TOKEN = /(?:^|#)([\w-]{44})$/;

/** Each member has a shelf of cards, one for each share that it holds. */
export class RoomLibrary implements Library {
  readonly #parts: LibraryParts;
  readonly #own = new Map<number, Listing>();
  readonly #shelves = new Map<MemberId, { readonly listings: Map<number, Listing>; leftAt?: number }>();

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
    const share = await receive(entry.link, this.#parts.servers);
    // The caller has `done` too. With a full shelf the share is still sent to others, only not listed.
    share.done.then(() => this.#hold(share, entry.link, entry.title)).catch(() => undefined);
    return share;
  };

  find(words = ""): LibraryEntry[] {
    const entries = new Map<string, Listing & { readonly holders: MemberId[] }>();
    const own = [this.#parts.self.id, { listings: this.#own, leftAt: undefined }] as const;
    for (const [id, { listings, leftAt }] of [own, ...this.#shelves]) {
      for (const { link, title, paths, fileCount, sizeBytes } of listings.values()) {
        // Not by the link alone, or one member could rename what another has published.
        const key = JSON.stringify([link, title, paths, fileCount, sizeBytes]);
        const entry = entries.get(key) ?? { link, title, paths, fileCount, sizeBytes, holders: [] };
        entries.set(key, entry);
        if (leftAt === undefined && !entry.holders.includes(id)) entry.holders.push(id);
      }
    }
    const wanted = wordsOf(words);
    return [...entries.values()].filter(({ title, paths }) =>
      hasWords(fold([title, ...paths].join(" ")), wanted),
    );
  }

  joined(id: MemberId, cards: Iterable<Frame<"card">>): void {
    this.#shelves.delete(id);
    for (const card of cards) if (card.slot > 0) this.take(card);
  }

  take({ author, slot, body }: Frame<"card">): void {
    const listings = this.#shelves.get(author)?.listings ?? new Map<number, Listing>();
    const listing = readJson(body);
    if (isListing(listing)) listings.set(slot, listing);
    else listings.delete(slot);
    this.#shelves.set(author, { listings });
    this.#parts.onChange();
  }

  left(id: MemberId, now: number): void {
    const shelf = this.#shelves.get(id);
    if (!shelf) return;
    shelf.leftAt = now;
    this.#parts.onChange();
  }

  expire(now: number): void {
    for (const [id, { leftAt = now }] of this.#shelves) {
      if (now - leftAt < KEEP_MS) continue;
      this.#shelves.delete(id);
      this.#parts.onChange();
    }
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
      if (this.#own.get(slot) !== listing) return;
      unwatch();
      this.#own.delete(slot);
      setCard(slot, NOTHING);
      onChange();
    };
    const unwatch = share.on(
      "progress",
      ({ state }) => (state === "stopped" || state === "failed") && withdraw(),
    );
    this.#own.set(slot, listing);
    setCard(slot, writeJson(listing));
    onChange();
    return withdraw;
  }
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
