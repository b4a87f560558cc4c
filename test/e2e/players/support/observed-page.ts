// Runs a player, and records what the page's code can see of it. It runs in the page.
import { ref } from "@vue/reactivity";
import { isVideoSegment } from "#sdk/client/playback.ts";
import type { SegmentSource } from "#sdk/video/players/hls.ts";
import { PLAYERS, type Running } from "./observed-players.ts";

declare const window: Window & {
  readonly Rivulet: { readonly current: SegmentSource };
  observer: Observer;
};

export type PlayerName = keyof typeof PLAYERS;
export type SourceName = keyof typeof SOURCES;

export interface RunOptions {
  readonly player: PlayerName;
  readonly source: SourceName;
  readonly timeoutMs?: number;
  /** The player is kept in a Vue `ref()`. */
  readonly isReactive?: boolean;
  readonly listenerThrows?: boolean;
}

export interface Observed {
  readonly isLoaded: boolean;
  /** Each event's name with the shape of its payload, once. */
  readonly events: readonly string[];
  /** The events up to the first failed request. */
  readonly untilFailure: readonly string[] | undefined;
  readonly uncaught: readonly string[];
  /** The playlists that requests to the source `recording` have named. */
  readonly playlists: readonly string[];
  /** Likewise, the values of `playback.topBitrate` for video. */
  readonly topBitrates: readonly number[];
}

export interface Observer {
  start(options: RunOptions): Promise<void>;
  observed(): Observed;
  /** The playlists of the source `recording` whose prefetching no stop has followed. */
  prefetching(): string[];
  abort(): Promise<void>;
  destroy(): Promise<void>;
}

function fail(): never {
  throw new Error("injected");
}

const { keys } = Headers.prototype;
const playlists = new Set<string>();
const topBitrates = new Set<number>();
const prefetching = new Set<string>();
const uncaught = new Set<string>();
const fetching = (fetch: SegmentSource["fetch"]): SegmentSource => ({ fetch, line: undefined });

const SOURCES = {
  none: () => undefined,
  tag: () => window.Rivulet.current,
  recording: () => ({
    ...fetching((url, init) => {
      for (const set of [playlists, prefetching]) set.add(String(init?.playback?.playlist));
      const { playback } = init ?? {};
      if (playback?.topBitrate && isVideoSegment(playback)) topBitrates.add(playback.topBitrate);
      return fetch(url, init);
    }),
    pausePrefetch: (playlist) => void prefetching.delete(String(playlist)),
  }),
  "a fetch that throws": () => fetching(fail),
  "a fetch that rejects": () => fetching(async () => fail()),
  "a fetch without a response": () => fetching(async () => undefined as never),
  "a body that fails": () =>
    fetching(
      async () =>
        new Response(new ReadableStream({ pull: fail }), { headers: { "content-type": "video/mp4" } }),
    ),
  "a source whose members all throw": () =>
    new Proxy(fetching(fail), { get: (_, name) => (name === "then" ? undefined : fail()) }),
  "a source whose other members throw": () => ({
    fetch: (url, init) => fetch(url, init),
    get line() {
      return fail();
    },
    measure: fail,
    bypassed: fail,
  }),
  "an adapter that throws": () => {
    // Adapters call this for each request, and the players never do.
    Headers.prototype.keys = fail;
    return fetching(fail);
  },
} satisfies Record<string, () => SegmentSource | undefined>;

/** Their values count, not only their types. */
const EXACT =
  /^(status|statusText|statusCode|code|readyState|responseType|details|type|fatal|aborted|ok|severity)$/;
/** The player's own state, which depends on timing. */
const OPAQUE = /^(frag|errorAction|request|originalRequest|resourceTiming)$/;

function shapeOf(value: unknown, name = ""): unknown {
  if (value === null || value === undefined) return String(value);
  if (typeof value !== "object") return EXACT.test(name) ? value : typeof value;
  if (value instanceof XMLHttpRequest) {
    const { readyState, status, statusText, responseType, response, responseURL } = value;
    const has = [responseURL, value.getResponseHeader("Content-Type"), value.getAllResponseHeaders()].map(
      Boolean,
    );
    return { XMLHttpRequest: shapeOf({ readyState, status, statusText, responseType, response }), has };
  }
  if (value instanceof Response) return { Response: [value.status, value.statusText, value.url !== ""] };
  if (value instanceof Event || value instanceof ArrayBuffer || OPAQUE.test(name))
    return value.constructor.name;
  // A peer has not all of the origin's headers.
  if (name === "headers") return { "content-type": typeof Reflect.get(value, "content-type") };
  const members = Object.entries(value).sort(([one], [other]) => one.localeCompare(other));
  return Object.fromEntries(members.map(([key, member]) => [key, shapeOf(member, key)]));
}

addEventListener("error", ({ message }) => uncaught.add(message));
addEventListener("unhandledrejection", ({ reason }) => uncaught.add(`Unhandled ${reason}`));

let run: { readonly running: Running; readonly video: HTMLVideoElement; observed(): Observed } | undefined;

window.observer = {
  async start({ player, source, timeoutMs = 60_000, isReactive, listenerThrows }) {
    playlists.clear();
    topBitrates.clear();
    prefetching.clear();
    uncaught.clear();
    const video = document.body.appendChild(document.createElement("video"));
    const events = new Set<string>();
    let untilFailure: string[] | undefined;
    const running = await PLAYERS[player]({
      video,
      source: SOURCES[source](),
      hold: (held) => (isReactive ? (ref(held).value as typeof held) : held),
      timeoutMs,
      note: (event, payload) => events.add(`${event} ${JSON.stringify(shapeOf(payload))}`),
      onFailure() {
        untilFailure ??= [...events].sort();
      },
      listener: () => listenerThrows && fail(),
    });
    const observed = () => ({
      isLoaded: video.buffered.length > 0 && video.buffered.end(video.buffered.length - 1) > 7.5,
      events: [...events].sort(),
      untilFailure,
      uncaught: [...uncaught].sort(),
      playlists: [...playlists],
      topBitrates: [...topBitrates],
    });
    run = { running, video, observed };
  },
  observed: () => run?.observed() ?? fail(),
  prefetching: () => [...prefetching],
  async abort() {
    await run?.running.abort();
  },
  async destroy() {
    Headers.prototype.keys = keys;
    await run?.running.destroy();
    run?.video.remove();
  },
};
