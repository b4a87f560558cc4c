import type { LibraryShare } from "./api.ts";

export type Download = LibraryShare & { readonly done: Promise<void>; stop?(): Promise<void> };

interface Opened {
  readonly share: Download;
  state: "open" | "failed" | "stopped";
}

/** By share token; undefined where opening has failed. */
type Latest = Map<string, Promise<Opened | undefined>>;

/** A share stays open in a page, and locked, after the room that fetched it was left. */
const ofThisPage: Latest = new Map();

/** The shares that a member has fetched. A share can be open only once, so a second fetch gets the same one. */
export class Downloads {
  /** In Node.js, each room may store its files elsewhere. */
  readonly #latest: Latest = globalThis.document ? ofThisPage : new Map();

  async open<Share extends Download>(link: string, open: () => Promise<Share>): Promise<Share> {
    const opening = reuseOrOpen(this.#latest.get(link), open);
    this.#latest.set(
      link,
      opening.catch(() => undefined),
    );
    return (await opening).share as Share;
  }
}

async function reuseOrOpen(
  earlier: Promise<Opened | undefined> | undefined,
  open: () => Promise<Download>,
): Promise<Opened> {
  const before = await earlier;
  if (before?.state === "open") return before;
  if (before?.state === "failed") await before.share.stop?.();
  const share = await open();
  const opened: Opened = { share, state: "open" };
  share.on("progress", ({ state }) => {
    if (state === "stopped" || state === "failed") opened.state = state;
  });
  return opened;
}
