import { PLAYERS } from "../../platform/store/indexeddb-records.ts";
import { keyOf } from "../../platform/urls.ts";
import { isWholeMedia } from "../media-urls.ts";
import type { Pages } from "./leaders.ts";
import type { FileRequest, ListedFile } from "./listed-files.ts";
import { PersistentMap } from "./persistent-map.ts";

const STREAM = "stream";

/**
 * Which `<video>` and `<audio>` elements the worker answers. Chromium's players end in an error when some answers for a file
 * were made by a worker and others by the network, so that each player keeps the kind of answer that it began with. This is
 * stored on disk, as browsers end idle workers while videos are watched.
 *
 * The same holds for all playlists, keys and segments of a stream that the browser plays itself (native HLS). Some of them may
 * be on other hosts, so all are the network's. A request does not tell which element sent it: once a page may play a stream,
 * only its marked files are known not to be part of it.
 */
export class Players {
  /**
   * Whether the worker answers a player, by the player's page and URL. A key without a URL, which is always false, stands for
   * a page that was loaded before the worker: what its players began with is not known. The URL `STREAM` stands for a page
   * that may play a stream.
   */
  readonly records: PersistentMap<boolean>;

  constructor(pages: Pick<Pages, "matchAll">) {
    this.records = new PersistentMap(PLAYERS, async (players) => {
      const open = new Set(
        (await pages.matchAll({ type: "window", includeUncontrolled: true })).map(({ id }) => id),
      );
      for (const player of players.keys())
        if (!open.has(player.split(" ", 1)[0] ?? "")) players.delete(player);
    });
  }

  /** A page that was loaded before the worker, and URLs that its players have started to load, if it told them. */
  addLatePage(page: string, startedMedia: readonly string[] | undefined): void {
    this.records.set(page, false);
    if (!startedMedia) this.#mayStream(page);
    for (const url of startedMedia ?? []) this.records.set(playerKey(page, url), false);
  }

  /** A player of the page loads this URL, on whatever host. `mediaType`: as it is listed. */
  loads(page: string, url: string, mediaType: string | undefined): void {
    if (!isWholeMedia(url, mediaType)) this.#mayStream(page);
  }

  #mayStream(page: string): void {
    if (this.records.get(`${page} ${STREAM}`) === undefined) this.records.set(`${page} ${STREAM}`, false);
  }

  /** The worker has a response of the network's for a player. True when the player begins with it. */
  startedByNetwork(page: string, { url, range }: FileRequest): boolean {
    if (isFirstRequest(range)) this.records.set(playerKey(page, url), false);
    return isFirstRequest(range);
  }

  /**
   * True when the worker has to answer, false when the network has to, undefined while that is not known. `file`: what the
   * worker could answer a player with that begins now.
   */
  isHandled(
    page: string,
    { url, range }: FileRequest,
    file: Pick<ListedFile, "isOptedIn" | "mediaType"> | undefined,
  ): boolean | undefined {
    if (!this.records.isLoaded) return undefined;
    const player = playerKey(page, url);
    const known = this.records.get(player);
    if (known !== undefined) return known;
    const mayStream = this.records.get(`${page} ${STREAM}`) !== undefined;
    // Not recorded, as a live stream has ever new URLs.
    if (mayStream && !(file?.isOptedIn && isWholeMedia(url, file.mediaType))) return false;
    const isHandled = file !== undefined && (isFirstRequest(range) || this.records.get(page) === undefined);
    this.records.set(player, isHandled);
    return isHandled;
  }
}

/** Players ask for a file from its first byte on before they ask for other parts. */
function isFirstRequest(range: string | null): boolean {
  return range === null || range.startsWith("bytes=0-");
}

function playerKey(page: string, url: string): string {
  return `${page} ${keyOf(url)}`;
}
