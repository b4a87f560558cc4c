// Each player, as a page uses it. It runs in the page.
import type * as dashjs from "dashjs";
import type Hls from "hls.js";
import type { HlsConfig } from "hls.js";
import type shaka from "shaka-player";
import type videojs from "video.js";
import { rivuletDash } from "#sdk/video/players/dash.ts";
import { rivuletHls, type SegmentSource } from "#sdk/video/players/hls.ts";
import { rivuletShaka } from "#sdk/video/players/shaka.ts";
import { rivuletVideojs } from "#sdk/video/players/videojs.ts";

declare const window: {
  readonly Hls: typeof Hls;
  readonly shaka: typeof shaka;
  readonly dashjs: typeof dashjs;
  readonly videojs: typeof videojs;
};

export interface Setting {
  readonly video: HTMLVideoElement;
  /** Undefined: without Rivulet. */
  readonly source: SegmentSource | undefined;
  /** Where the page keeps its player. */
  readonly hold: <Player extends object>(player: Player) => Player;
  /** For a segment. */
  readonly timeoutMs: number;
  /** Gets each event of a segment's request. */
  readonly note: (event: string, payload: unknown) => void;
  readonly onFailure: () => void;
  /** A listener of the page that runs while segments load. */
  readonly listener: () => void;
}

export interface Running {
  /** Aborts the requests in flight. */
  abort(): unknown;
  destroy(): unknown;
}

type Start = (setting: Setting) => Promise<Running>;

const hls =
  (config: () => Partial<HlsConfig>): Start =>
  async ({ video, source, hold, timeoutMs, note, onFailure, listener }) => {
    const { Hls } = window;
    const policy = {
      maxTimeToFirstByteMs: timeoutMs,
      maxLoadTimeMs: timeoutMs,
      timeoutRetry: null,
      errorRetry: null,
    };
    const player = hold(
      new Hls({ ...(source && rivuletHls(source)), fragLoadPolicy: { default: policy }, ...config() }),
    );
    const { FRAG_LOADING, FRAG_LOADED, FRAG_BUFFERED, ERROR } = Hls.Events;
    for (const event of [FRAG_LOADING, FRAG_LOADED, FRAG_BUFFERED] as const) player.on(event, note);
    player.on(FRAG_LOADED, listener);
    player.on(ERROR, (event, payload) => {
      if (payload.type === Hls.ErrorTypes.MEDIA_ERROR) return;
      note(event, payload);
      if (payload.type === Hls.ErrorTypes.NETWORK_ERROR) onFailure();
    });
    player.loadSource("/assets/stream.m3u8");
    player.attachMedia(video);
    return { abort: () => player.stopLoad(), destroy: () => player.destroy() };
  };

const startShaka: Start = async ({ video, source, hold, timeoutMs, note, onFailure, listener }) => {
  const player = new window.shaka.Player();
  const { SEGMENT } = window.shaka.net.NetworkingEngine.RequestType;
  await player.attach(video);
  player.configure({ streaming: { retryParameters: { timeout: timeoutMs, maxAttempts: 1 } } });
  // Shaka itself cannot attach or load through a proxy, so only the adapter gets one.
  const detach = source && rivuletShaka(hold(player), source);
  for (const type of ["downloadheadersreceived", "downloadcompleted", "downloadfailed"])
    player.addEventListener(type, (event: Event) => {
      const { requestType, request, response, headers, error, httpResponseCode, aborted } =
        event as never as Record<string, unknown>;
      if (requestType !== SEGMENT) return;
      note(type, { request, response, headers, error, code: httpResponseCode, aborted });
      if (type === "downloadfailed") onFailure();
    });
  player.addEventListener("downloadheadersreceived", listener);
  player.getNetworkingEngine()?.registerResponseFilter((type, response) => {
    if (type === SEGMENT) note("response filter", response);
  });
  // From 0 s Shaka seeks to the first frame, at 0.08 s, and that aborts a request at random.
  player.load("/assets/segments.mpd", 1).catch(() => undefined);
  return {
    abort: () => player.unload(),
    async destroy() {
      await player.destroy();
      detach?.();
    },
  };
};

const startDash: Start = async ({ video, source, hold, timeoutMs, note, onFailure, listener }) => {
  const player = hold(window.dashjs.MediaPlayer().create());
  if (source) rivuletDash(player, source);
  player.updateSettings({
    debug: { logLevel: 0 },
    streaming: { fragmentRequestTimeout: timeoutMs, retryAttempts: { MediaSegment: 0 } },
  });
  player.addResponseInterceptor(async (response) => {
    const { request, ...rest } = response;
    // After a video segment has failed, dash.js aborts the audio request if that is still in flight.
    if (!/video-\d+\.m4s$/.test(request.url)) return response;
    note("response interceptor", rest);
    // The error event follows within this task.
    if (response.status !== 200) setTimeout(onFailure);
    return response;
  });
  player.on("fragmentLoadingCompleted", ({ response, error }: { response?: unknown; error?: unknown }) =>
    note("fragmentLoadingCompleted", { response, error }),
  );
  player.on("fragmentLoadingProgress", listener);
  player.initialize(video, "/assets/segments.mpd", false);
  return { abort: () => player.reset(), destroy: () => player.destroy() };
};

interface HookedTech {
  readonly vhs: {
    readonly xhr: {
      onResponse(hook: (request: XMLHttpRequest, error: unknown, response: unknown) => void): void;
    };
    readonly playlistController_: { readonly mainSegmentLoader_: { abort(): void } };
  };
}

const startVideojs: Start = async ({ video, source, hold, timeoutMs, note, onFailure, listener }) => {
  const unproxied = window.videojs(video, {
    muted: true,
    autoplay: true,
    html5: { vhs: { overrideNative: true } },
  });
  const player = hold(unproxied);
  if (source) rivuletVideojs(player, source);
  const vhs = () => (player.tech(true) as unknown as HookedTech).vhs;
  const onRequest = (options: { uri: string }) => {
    const beforeSend = (xhr: XMLHttpRequest) => {
      xhr.addEventListener("load", listener);
      for (const type of ["load", "error", "abort", "loadend"])
        xhr.addEventListener(type, (event) => note(type, { event, xhr }));
      xhr.addEventListener("abort", () => setTimeout(onFailure));
    };
    return options.uri.endsWith(".ts") ? { ...options, beforeSend, timeout: timeoutMs } : options;
  };
  player.on("xhr-hooks-ready", () => {
    Reflect.get(vhs().xhr, "onRequest")(onRequest);
    vhs().xhr.onResponse((request, error, response) => {
      if (request.responseType !== "arraybuffer") return;
      note("response hook", { request, error, response });
      if (request.status !== 200) setTimeout(onFailure);
    });
  });
  // Through a proxy, `src()` stalls after the first MPEG-TS segment, also without Rivulet.
  unproxied.src({ src: "/assets/stream.m3u8", type: "application/x-mpegURL" });
  return {
    abort: () => vhs().playlistController_.mainSegmentLoader_.abort(),
    destroy: () => player.dispose(),
  };
};

export const PLAYERS = {
  "hls.js": hls(() => ({})),
  "hls.js with progressive loading": hls(() => ({ progressive: true })),
  "hls.js with an xhrSetup": hls(() => ({ xhrSetup: () => undefined })),
  "hls.js with an fLoader of the page": hls(() => ({
    fLoader: class extends window.Hls.DefaultConfig.loader {} as never,
  })),
  "Shaka Player": startShaka,
  "dash.js": startDash,
  "Video.js": startVideojs,
} satisfies Record<string, Start>;
