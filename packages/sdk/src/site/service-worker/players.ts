import { PLAYERS } from "../../platform/store/indexeddb-records.ts";
import { keyOf } from "../../platform/urls.ts";
import { isWholeMedia } from "../media-urls.ts";
import type { FileRequest } from "./file-request.ts";
import type { Pages } from "./leaders.ts";
import type { ListedFile } from "./listed-files.ts";
import { PersistentMap } from "./persistent-map.ts";

const STREAM = "stream";
const SERVES = "serves";
const GUARDED = "guarded";

/**
 * Which `<video>` and `<audio>` elements the Service Worker serves. Chromium's players fail when a file's responses are
 * partly synthetic and partly from the network, so each player keeps the kind that it began with. This is persisted, as
 * browsers terminate idle Service Workers during playback.
 *
 * Chromium's HLS player accepts no synthetic response at all, so streams have a path of their own (native-streams.ts). A
 * request does not tell which element sent it: once a page may play a stream, only its files with `data-rivulet` are known
 * not to be part of it.
 */
export class Players {
  /**
   * Whether the Service Worker serves a player, by page and URL. A key without a URL, always false, stands for a page that
   * was loaded before the Service Worker, whose players' first responses are unknown. The URL `STREAM` stands for a page
   * that may play a stream, `SERVES` for one that serves its segments, and `GUARDED` for one with `authHeaders`.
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

  /** A page that was loaded before the Service Worker, and URLs that its players have started to load, if it told them. */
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
    if (!this.mayStream(page)) this.records.set(`${page} ${STREAM}`, false);
  }

  mayStream(page: string): boolean {
    return this.records.get(`${page} ${STREAM}`) !== undefined;
  }

  servesStreams(page: string): boolean {
    return this.records.get(`${page} ${SERVES}`) === true;
  }

  setServesStreams(page: string, isServing: boolean): void {
    this.#mayStream(page);
    this.records.set(`${page} ${SERVES}`, isServing);
  }

  isGuarded(page: string): boolean {
    return this.records.get(`${page} ${GUARDED}`) === true;
  }

  setGuarded(page: string): void {
    if (!this.isGuarded(page)) this.records.set(`${page} ${GUARDED}`, true);
  }

  /** False before the page's first request for this file. */
  hasBegun(page: string, url: string): boolean {
    return this.records.get(playerKey(page, url)) !== undefined;
  }

  /** The player begins with a network response. */
  leaveToNetwork(page: string, url: string): void {
    this.records.set(playerKey(page, url), false);
  }

  /**
   * True when the Service Worker must respond, false when the network must, undefined while that is unknown. `file`: what
   * a player that begins now could be served.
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
    // Not recorded, as a live stream keeps adding URLs.
    if (this.mayStream(page) && !(file?.isOptedIn && isWholeMedia(url, file.mediaType))) return false;
    const isSeen = this.records.get(page) === undefined;
    const isHandled = file !== undefined && (isFirstRequest(range) || isSeen);
    this.records.set(player, isHandled);
    return isHandled;
  }
}

export function isPlayer({ destination }: Request): boolean {
  return destination === "video" || destination === "audio";
}

/** Players request a file from its first byte before they request other ranges. */
function isFirstRequest(range: string | null): boolean {
  return range === null || range.startsWith("bytes=0-");
}

function playerKey(page: string, url: string): string {
  return `${page} ${keyOf(url)}`;
}
