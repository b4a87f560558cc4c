import { second } from "../../base/time.ts";
import { readRange } from "../../client/response.ts";
import { isPlaylist } from "../media-urls.ts";
import { playlistText } from "../playlist-text.ts";
import type { MediaMessage, MediaOutcome, MediaReply, MediaRequest } from "./messages.ts";
import { fetchNetwork } from "./network.ts";
import type { Players } from "./players.ts";

/** A page that is silent for this long may be suspended, as in the background on iOS, while its player continues. */
const AWAKE_WITHIN_MS = 2 * second;

export interface StreamingPage {
  postMessage(message: MediaMessage, transfer: MessagePort[]): void;
}

interface NativeStreamsParts {
  readonly pages: { get(id: string): Promise<StreamingPage | undefined> };
  readonly players: Pick<Players, "mayStream" | "servesStreams" | "setServesStreams">;
  /** That of the Service Worker and its pages. */
  readonly origin: string;
}

/**
 * Passes the requests of a browser's own HLS player to its page, which decides how they are served (site/native-hls/).
 * The page has all the state, as browsers terminate idle Service Workers during playback.
 */
export class NativeStreams {
  readonly #parts: NativeStreamsParts;
  /** URLs whose next request is left to the browser. */
  readonly #released = new Set<string>();

  constructor(parts: NativeStreamsParts) {
    this.#parts = parts;
  }

  /** For a player's request that nothing else responds to. Undefined when it is left to the network. */
  respond(request: Request, pageId: string): Promise<Response> | undefined {
    const { players, origin } = this.#parts;
    const { url, mode, credentials } = request;
    if (this.#released.delete(url) || !players.mayStream(pageId)) return undefined;
    const isOpaque = mode === "no-cors" && !url.startsWith(`${origin}/`);
    const media: MediaRequest = { url, mode, credentials, isOpaque };
    if (isPlaylist(url) && !isOpaque) return this.#copyPlaylist(request, pageId, media);
    if (!isPlaylist(url) && players.servesStreams(pageId)) return this.#fromPage(request, pageId, media);
    void this.#post(pageId, { rivulet: "media", request: media });
    return undefined;
  }

  /** The player's own request. Where the Service Worker's CSP forbids it, a redirect makes the browser send it. */
  fromNetwork(request: Request): Promise<Response> {
    return fetchNetwork(request).catch(() => {
      this.#released.add(request.url);
      return Response.redirect(request.url, 307);
    });
  }

  async #copyPlaylist(request: Request, pageId: string, media: MediaRequest): Promise<Response> {
    const message = { rivulet: "media", request: media } as const;
    void this.#post(pageId, { ...message, copy: "follows" });
    const response = await this.fromNetwork(request);
    // It was redirected to another site.
    if (response.type === "opaque")
      void this.#post(pageId, { ...message, request: { ...media, isOpaque: true } });
    if (response.ok)
      playlistText(response.clone()).then(
        (text) => this.#post(pageId, { ...message, copy: { url: response.url || request.url, text } }),
        () => undefined,
      );
    return response;
  }

  async #fromPage(request: Request, pageId: string, media: MediaRequest): Promise<Response> {
    const { port1: port, port2 } = new MessageChannel();
    const isOpen = await this.#post(pageId, { rivulet: "media", request: media }, port2);
    const reply = isOpen ? await replyOf(port) : undefined;
    // The page takes silence for a terminated Service Worker.
    const signs = setInterval(() => port.postMessage("awake?" satisfies MediaOutcome), AWAKE_WITHIN_MS);
    const response = reply && (await responseOf(reply, request).catch(() => undefined));
    clearInterval(signs);
    port.postMessage((response ? "served" : reply ? "failed" : "late") satisfies MediaOutcome);
    port.close();
    // It announces itself again when it runs.
    if (!reply) this.#parts.players.setServesStreams(pageId, false);
    return response ?? this.fromNetwork(request);
  }

  /** False when the page is closed. */
  async #post(pageId: string, message: MediaMessage, ...transfer: MessagePort[]): Promise<boolean> {
    const page = await this.#parts.pages.get(pageId);
    page?.postMessage(message, transfer);
    return page !== undefined;
  }
}

/** Undefined when the page stops running before it has replied. */
function replyOf(port: MessagePort): Promise<MediaReply | undefined> {
  return new Promise((resolve) => {
    let isAwake = false;
    const end = (reply?: MediaReply) => {
      clearInterval(checks);
      resolve(reply);
    };
    const checks = setInterval(() => {
      if (!isAwake) return end();
      isAwake = false;
      port.postMessage("awake?" satisfies MediaOutcome);
    }, AWAKE_WITHIN_MS);
    port.onmessage = ({ data }: MessageEvent<MediaReply | "awake">) => {
      if (data === "awake") isAwake = true;
      else end(data);
    };
    port.postMessage("awake?" satisfies MediaOutcome);
  });
}

/** Undefined when the player's own request has to be sent. */
async function responseOf(reply: MediaReply, request: Request): Promise<Response | undefined> {
  const range = request.headers.get("range");
  switch (reply.from) {
    case "network":
      return undefined;
    case "cors": {
      const { referrer, referrerPolicy } = request;
      const response = await fetchNetwork(request.url, {
        credentials: reply.credentials,
        referrer,
        referrerPolicy,
      });
      return response.ok ? response : undefined;
    }
    case "url":
      return fetchNetwork(reply.url, { headers: range === null ? {} : { range } });
    case "blob":
      return blobResponse(reply.blob, range);
  }
}

function blobResponse(blob: Blob, rangeHeader: string | null): Response {
  const range = rangeHeader === null ? "ignored" : readRange(rangeHeader, blob.size);
  if (range === "unsatisfiable")
    return new Response(null, { status: 416, headers: { "content-range": `bytes */${blob.size}` } });
  const { start, end } = range === "ignored" ? { start: 0, end: blob.size } : range;
  const headers = new Headers({ "accept-ranges": "bytes", "content-length": String(end - start) });
  if (range !== "ignored") headers.set("content-range", `bytes ${start}-${end - 1}/${blob.size}`);
  return new Response(blob.slice(start, end, blob.type), {
    status: range === "ignored" ? 200 : 206,
    headers,
  });
}
