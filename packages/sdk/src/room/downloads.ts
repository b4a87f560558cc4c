import type { LibraryShare } from "./api.ts";

export type Download = LibraryShare & { readonly done: Promise<void>; stop?(): Promise<void> };

interface Opened {
  readonly share: Download;
  state: "open" | "failed" | "stopped";
}

/** By `receive` function and share token. A share stays open, and locked, after the room that fetched it was left. */
const ofEarlierRooms = new WeakMap<object, Map<string, Promise<Opened | undefined>>>();

/** The shares that a member has fetched. A share can be open only once, so a second fetch gets the same one. */
export class Downloads {
  /** By share token; undefined where opening has failed. */
  readonly #latest = new Map<string, Promise<Opened | undefined>>();

  /** `receiver` identifies where `open` stores the files. */
  async open<Share extends Download>(
    link: string,
    receiver: object,
    open: () => Promise<Share>,
  ): Promise<Share> {
    const shared = ofEarlierRooms.get(receiver) ?? new Map<string, Promise<Opened | undefined>>();
    const opening = reuseOrOpen(this.#latest.get(link) ?? shared.get(link), open);
    const latest = opening.catch(() => undefined);
    this.#latest.set(link, latest);
    ofEarlierRooms.set(receiver, shared.set(link, latest));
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
