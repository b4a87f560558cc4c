import { dropOldest } from "../../base/drop-oldest.ts";
import { isAuthHeader } from "../../client/http.ts";
import type { RivuletState } from "../../client/session/lifecycle.ts";
import { within } from "../../platform/timers.ts";
import { INIT_WAIT_MS, isPlaylist, mayBeOpaqueInit } from "../media-urls.ts";
import type { MediaMessage, MediaReply, MediaRequest } from "../service-worker/messages.ts";
import { CorsHosts } from "./cors-hosts.ts";
import { outcomeOf } from "./outcome.ts";
import type { PageAccess } from "./page-access.ts";
import { copyPlaylist, type PlaylistCopy } from "./playlist-copy.ts";
import { Playlists, playlistKey, type Stream, type Track, withoutFragment } from "./playlists.ts";
import { type SegmentFetcher, SegmentLoads } from "./segment-loads.ts";
import { decided, type Served, ServedUrls } from "./served-urls.ts";

export interface NativeHlsParts {
  readonly rivulet: SegmentFetcher & { readonly state: RivuletState["state"] };
  readonly authHeaders: readonly string[] | undefined;
  /** Tells the Service Worker whether to wait for this page's replies. */
  readonly announce: (isServing: boolean) => void;
}

const REASONS = {
  ranges: "its playlist has byte ranges. Use a file for each segment, or a player integration",
  keys: "it is encrypted, and on another site. Add the attribute crossorigin to the element",
  init: "it began before Rivulet could read it, on another site. Add the attribute crossorigin to the element",
  cors: "its host does not let the page read it. Make it send Access-Control-Allow-Origin (CORS)",
  cookies:
    'it sends cookies to another site. If they only admit the viewer, add "cookie" to the option `authHeaders`',
  csp: "a Content Security Policy blocks it. Add blob: to the page's media-src and to the Service Worker's connect-src",
};
type Reason = keyof typeof REASONS;

const NETWORK: MediaReply = { from: "network" };
const MAX_POSTPONED = 32;

/**
 * Decides how the requests of the browser's own HLS player are served. Playlists and keys are always its own responses, and
 * segments come from Rivulet. Without the attribute `crossorigin`, Chromium has two rules for what is on another site:
 *
 * - All responses for one URL come from one origin, so a URL stays with the page or with the network.
 * - A segment with an opaque key or initialization section comes from the playlist's host, which rules the page out.
 */
export class NativeHls {
  readonly #parts: NativeHlsParts;
  readonly #page: PageAccess;
  readonly #playlists = new Playlists();
  readonly #loads = new WeakMap<Stream, SegmentLoads>();
  readonly #playlistHosts = new CorsHosts();
  readonly #segmentHosts = new CorsHosts();
  readonly #served = new ServedUrls();
  /** Tracks whose initialization section was opaque. */
  readonly #opaqueInits = new WeakSet<Track>();
  /** The playlists to copy if Rivulet recovers, as a player loads that of a VOD only once. */
  readonly #postponed = new Map<string, MediaRequest>();
  readonly #explained = new Set<Reason>();
  /** Settles when the playlists that the page requests itself are read. */
  #copies: Promise<unknown> = Promise.resolve();
  #delivery: Awaited<PageAccess["delivery"]>;
  readonly #probed: Promise<void>;
  /** The playlists that the Service Worker has reported, until the first request for something else. */
  #seen: Set<string> | undefined = new Set();
  /** A player has requested a known segment. */
  #hasBegun = false;
  #isServing = true;

  constructor(parts: NativeHlsParts, page: PageAccess) {
    this.#parts = parts;
    this.#page = page;
    this.#probed = page.delivery.then((delivery) => {
      this.#delivery = delivery;
      if (!delivery) this.#refuse("csp");
    });
  }

  announce(): void {
    this.#parts.announce(this.#isServing);
  }

  /** With `port` the Service Worker waits for a reply. Without, the request has gone to the network. */
  receive({ request: given, copy }: MediaMessage, port: MessagePort | undefined): void {
    const request = { ...given, url: withoutFragment(given.url) };
    if (copy === "follows") return void this.#seen?.add(request.url);
    if (copy) return this.#read(request, copy);
    if (isPlaylist(request.url) || this.#playlists.isNamed(request.url)) {
      this.#copy(request);
      return port?.postMessage(NETWORK);
    }
    if (this.#seen) this.#lookBack(request, this.#seen);
    if (this.#parts.rivulet.state === "running") this.#copyPostponed();
    if (port) return void this.#serve(request, port);
    this.#record(request, false);
    // The Service Worker has restarted, or gave up on this page while it was busy.
    if (this.#isServing) this.announce();
  }

  /** The player may have begun before the Service Worker controlled the page. */
  #lookBack(request: MediaRequest, seen: ReadonlySet<string>): void {
    this.#seen = undefined;
    for (const url of new Set(this.#page.loaded().map(withoutFragment))) {
      if (!/^https?:/.test(url) || url === request.url || seen.has(url)) continue;
      const isOpaque = request.mode === "no-cors" && !url.startsWith(`${this.#page.origin}/`);
      if (isPlaylist(url)) this.#copy({ ...request, url, isOpaque });
      else if (this.#served.get(url) === undefined) this.#record({ ...request, url, isOpaque }, false);
    }
  }

  /** Reads a playlist whose response the Service Worker could not read. */
  #copy(request: MediaRequest): void {
    const { url } = request;
    this.#seen?.add(url);
    const { state } = this.#parts.rivulet;
    if (state === "destroyed" || !this.#isWorthCopying(url)) return;
    if (state === "origin-only") {
      this.#postponed.set(playlistKey(url), request);
      dropOldest(this.#postponed, MAX_POSTPONED);
      return;
    }
    this.#postponed.delete(playlistKey(url));
    const fetching = copyPlaylist(this.#page, url, this.#credentials(request));
    // In the order of the requests, so that a multivariant playlist is read before those that it names.
    this.#copies = this.#copies.then(async () => {
      const copy = await fetching;
      if (copy === "late") return;
      if (!this.#playlistHosts.record(url, copy !== "refused")) this.#refuse("cors");
      if (copy !== "refused") this.#read(request, copy);
    });
  }

  #copyPostponed(): void {
    for (const request of this.#postponed.values()) this.#copy(request);
    this.#postponed.clear();
  }

  /** A live playlist is reloaded for hours, also when none of its segments can be served. */
  #isWorthCopying(url: string): boolean {
    if (!this.#playlistHosts.mayTry(url) || this.#explained.has("csp")) return false;
    const track = this.#playlists.trackAt(url);
    if (!track) return true;
    if (bypassReasonOf(track, track.isOpaque) || this.#opaqueInits.has(track)) return false;
    const segments = [...track.segments.keys()].filter((segment) => segment !== "");
    return segments.length === 0 || segments.some((segment) => this.#segmentHosts.mayTry(segment));
  }

  #read(request: MediaRequest, copy: PlaylistCopy): void {
    const track = this.#playlists.add(request, copy);
    if (!track) return this.#stopIfIdle();
    const reason = track === "multivariant" ? undefined : bypassReasonOf(track, track.isOpaque);
    if (reason) return this.#refuse(reason);
    if (this.#isServing || this.#explained.has("csp")) return;
    this.#isServing = true;
    this.announce();
  }

  async #serve(request: MediaRequest, port: MessagePort): Promise<void> {
    const abort = new AbortController();
    const outcome = outcomeOf(port).finally(() => abort.abort());
    const before = this.#served.get(request.url);
    const replying = this.#reply(request, before, abort).catch(() => NETWORK);
    const isServed = Promise.all([replying, outcome]).then(([reply, result]) => {
      if (reply.from === "url") URL.revokeObjectURL(reply.url);
      // The player got no response.
      if (!result) return before ?? false;
      if (reply.from === "url" && result === "failed") this.#refuse("csp");
      if (reply.from === "cors" && !this.#segmentHosts.record(request.url, result === "served"))
        this.#refuse("cors");
      return result === "served";
    });
    const served = replying.then((reply) => reply.from !== "network" && isServed);
    this.#record(request, served);
    port.postMessage(await replying);
  }

  /** `before`: whether the page served this URL the last time. */
  async #reply(
    request: MediaRequest,
    before: Served | undefined,
    abort: AbortController,
  ): Promise<MediaReply> {
    const { url } = request;
    const { state } = this.#parts.rivulet;
    if (!this.#playlists.trackOf(url) && (this.#hasBegun || mayBeOpaqueInit(request)))
      await within(INIT_WAIT_MS, this.#copies);
    const track = this.#playlists.trackOf(url);
    if (!track) return NETWORK;
    const segment = track.segments.get(url);
    const credentials = this.#credentials(request);
    const isOpaque = request.isOpaque || track.isOpaque;
    const earlier = await decided(before);
    // An open request will be served by the page, if any is.
    const wasServed = earlier === "open" ? this.#mayServe(request, track) : earlier;
    const mayServe = wasServed ?? this.#mayServe(request, track);
    if (!segment) return isOpaque && mayServe ? { from: "cors", credentials } : NETWORK;

    this.#hasBegun = true;
    const loads = this.#loadsOf(track.stream);
    const dueInMs = loads.requested(segment);
    // The network streams a segment to a waiting player, while the page hands it over whole.
    const isWorthwhile = dueInMs > 0 && (state === "running" || state === "starting");
    if (!mayServe || !(wasServed || isWorthwhile)) return NETWORK;
    if (isOpaque && segment.init && !wasServed) {
      const isReadable = await decided(this.#served.get(segment.init));
      if (!isReadable) {
        this.#opaqueInits.add(track);
        this.#refuse("init");
      }
      if (isReadable !== true) return NETWORK;
    }
    await within(INIT_WAIT_MS, this.#probed);
    const delivery = this.#delivery;
    if (!delivery) return NETWORK;

    const load = { url, track, dueInMs, credentials, abort, isOptional: !wasServed };
    const loaded = await loads.load(load).catch(() => undefined);
    // Another element may have sent the request, and still wait for it.
    if (abort.signal.aborted) return NETWORK;
    // The player gets the origin's error from a request of its own.
    const isRefused = loaded === undefined || loaded === 401 || loaded === 403;
    if (request.mode === "no-cors" && !this.#segmentHosts.record(url, !isRefused)) this.#refuse("cors");
    if (!(loaded instanceof Blob)) return NETWORK;
    return delivery === "url"
      ? { from: "url", url: URL.createObjectURL(loaded) }
      : { from: "blob", blob: loaded };
  }

  #mayServe(request: MediaRequest, track: Track): boolean {
    const { url, mode, credentials, isOpaque } = request;
    const needsCookies =
      mode === "cors" && credentials !== this.#credentials(request) && credentials === "include";
    const isCrossSite = !url.startsWith(`${this.#page.origin}/`);
    const reason =
      needsCookies && isCrossSite ? "cookies" : bypassReasonOf(track, isOpaque || track.isOpaque);
    if (reason) this.#refuse(reason);
    return !reason && !this.#explained.has("csp") && this.#segmentHosts.mayTry(url);
  }

  /** Cookies go to another site only where the owner says that they change no segment. */
  #credentials({ credentials }: MediaRequest): RequestCredentials {
    return credentials === "include" && isAuthHeader("cookie", this.#parts.authHeaders)
      ? "include"
      : "same-origin";
  }

  #loadsOf(stream: Stream): SegmentLoads {
    const loads = this.#loads.get(stream) ?? new SegmentLoads(stream, this.#parts.rivulet, this.#page);
    this.#loads.set(stream, loads);
    return loads;
  }

  /** Without CORS any response may be opaque, as a URL of the page's own site may redirect to another. */
  #record({ url, mode }: MediaRequest, isServed: Served): void {
    if (mode === "no-cors") this.#served.set(url, isServed);
  }

  #refuse(reason: Reason): void {
    if (!this.#explained.has(reason))
      this.#page.explain(
        `The browser's own HLS player loads a stream from the origin, as ${REASONS[reason]}.`,
      );
    this.#explained.add(reason);
    this.#stopIfIdle();
  }

  /** The Service Worker stays out of the way of a page that has nothing to serve. */
  #stopIfIdle(): void {
    const mayServe = this.#playlists.tracks.some((track) => !bypassReasonOf(track, track.isOpaque));
    if (!this.#isServing || (mayServe && !this.#explained.has("csp"))) return;
    this.#isServing = false;
    this.announce();
  }
}

function bypassReasonOf({ hasByteRanges, isEncrypted }: Track, isOpaque: boolean): Reason | undefined {
  // Chromium requests such a file to its end, whatever the segment.
  if (hasByteRanges) return "ranges";
  return isOpaque && isEncrypted ? "keys" : undefined;
}
