import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { NAMED_SEGMENTS } from "../../content/segment-query.ts";
import { guarded } from "../../platform/guard.ts";
import { guardedSource } from "./guarded-source.ts";
import { hiddenField } from "./hidden-field.ts";
import { isSupported, leftToPlayer, sharedRequest } from "./segment-request.ts";
import {
  bufferTarget,
  dueInMs,
  type PlayedStream,
  playedStream,
  type SegmentSource,
} from "./segment-source.ts";
import type {
  ShakaContext,
  ShakaLibrary,
  ShakaNetworkingEngine,
  ShakaOperation,
  ShakaPlayer,
  ShakaPlugin,
  ShakaRequest,
  ShakaRequestFilter,
  ShakaResponseFilter,
} from "./shaka-api.ts";
import { ShakaBypasses } from "./shaka-bypasses.ts";
import { ShakaSegmentLoad } from "./shaka-loader.ts";
import { ShakaQuality } from "./shaka-quality.ts";

export type { SegmentSource, ShakaLibrary, ShakaPlayer };

const ATTACHED = hiddenField<ShakaNetworkingEngine, boolean>();

/**
 * Attaches a player; call it before `load()`. The returned function detaches it, which restarts requests in flight.
 * @param shaka the library, when it is not `window.shaka`.
 * @throws RivuletError `bad-option` when there is no library, or the player was destroyed or is attached already.
 */
export function rivuletShaka(player: ShakaPlayer, source: SegmentSource, shaka?: ShakaLibrary): () => void {
  return guarded(() => attachShaka(player, source, shaka ?? libraryOfPage())) ?? (() => undefined);
}

function attachShaka(
  player: ShakaPlayer,
  source: SegmentSource,
  shaka: ShakaLibrary,
): (() => void) | undefined {
  const { version } = player.constructor as { readonly version?: string };
  if (!isSupported("Shaka Player", version)) return undefined;
  const engine = player.getNetworkingEngine();
  if (!engine) throw new RivuletError("bad-option", "This player has been destroyed. Create a new one.");
  if (ATTACHED.get(engine))
    throw new RivuletError(
      "bad-option",
      "This player is already attached. First call the detach function that rivuletShaka() returned.",
    );
  const { SEGMENT } = shaka.net.NetworkingEngine.RequestType;
  const schemePlugin = ShakaSchemePlugin.of(shaka);
  const safe = guardedSource(() => source);
  /** The loads that are under way. */
  const loads = new Set<ShakaSegmentLoad>();
  /** Whether a request for a segment has reached `load`. */
  const hasReached = new WeakMap<ShakaRequest, boolean>();
  const quality = safe.guard(() => new ShakaQuality(player, safe));
  const bypasses = new ShakaBypasses(player, safe);
  let isAttached = true;
  /** That of the latest segment. A player that unloads may have forgotten it. */
  let playlist: string | undefined;
  const pausePrefetch = () => safe.pausePrefetch(playlist);

  const sharedLoad = (
    context: ShakaContext | undefined,
    args: Parameters<ShakaPlugin>,
    loadPlainly: () => ShakaOperation,
  ) => {
    const [uri, request, requestType, progressUpdated, headersReceived, config] = args;
    const part = context?.segment?.isPartial() ? context.segment : undefined;
    const { timeout, connectionTimeout, stallTimeout } = request.retryParameters;
    const dueMs = shakaDueInMs(player, context);
    // All request filters have run by now, also those that were registered after this one.
    const init = sharedRequest({
      url: uri,
      headers: new Headers(request.headers),
      withCredentials: request.allowCrossSiteCredentials,
      authHeaders: source.authHeaders,
      dueMs,
      partMs: part && (part.getEndTime() - part.getStartTime()) * second,
      timeoutsMs: [connectionTimeout, timeout],
      stallTimeoutMs: stallTimeout,
      stream: context?.isPreload
        ? {}
        : { ...streamOf(player), ...placeOf(player, context), ...targetOf(player, context) },
    });
    if (!init) return undefined;
    bypasses.onSegment(context, dueMs);
    if (!context?.isPreload) playlist = init.playback?.playlist;
    const load = new ShakaSegmentLoad({
      source: safe,
      shaka,
      uri,
      init,
      request,
      requestType,
      minStepBytes: config?.minBytesForProgressEvents ?? 0,
      progressUpdated,
      headersReceived,
      loadPlainly,
    });
    loads.add(load);
    return load.finally(() => loads.delete(load));
  };
  const load = (context: ShakaContext | undefined, args: Parameters<ShakaPlugin>) => {
    const [, request] = args;
    hasReached.set(request, true);
    if (!isAttached || request.method !== "GET" || request.body) return schemePlugin.http(...args);
    const loadPlainly = () => {
      const operation = schemePlugin.http(...args);
      operation.promise.then(
        ({ data }) => isAttached && safe.bypassed(data.byteLength),
        () => undefined,
      );
      return operation;
    };
    return safe.guard(() => sharedLoad(context, args, loadPlainly)) ?? loadPlainly();
  };
  const onRequest: ShakaRequestFilter = (type, request, context) => {
    // Preloaded streams keep a copy of this filter after it was unregistered.
    if (!isAttached || type !== SEGMENT) return;
    safe.guard(() => quality?.onSegment(context));
    hasReached.set(request, false);
    schemePlugin.handle(request, (...args) => load(context, args));
  };
  const onResponse: ShakaResponseFilter = (_type, { originalRequest, originalUri }) => {
    if (hasReached.get(originalRequest) !== false || !/^https?:/.test(originalUri)) return;
    leftToPlayer(
      "has a custom http plugin",
      " Replace its registerScheme() call with request and response filters.",
    );
  };

  schemePlugin.attach();
  engine.registerRequestFilter(onRequest);
  engine.registerResponseFilter(onResponse);
  // Also for `detach`, `destroy` and the next `load`. Shaka's method throws for a player in Vue's reactive state.
  safe.guard(() => player.addEventListener?.("unloading", pausePrefetch));
  ATTACHED.set(engine, true);
  return () => {
    if (!isAttached) return;
    isAttached = false;
    ATTACHED.set(engine, false);
    engine.unregisterRequestFilter(onRequest);
    engine.unregisterResponseFilter(onResponse);
    player.removeEventListener?.("unloading", pausePrefetch);
    pausePrefetch();
    schemePlugin.detach();
    quality?.close();
    for (const load of [...loads]) load.fallBack("Rivulet was detached.");
  };
}

function libraryOfPage(): ShakaLibrary {
  const found: unknown = Reflect.get(globalThis, "shaka");
  if (isLibrary(found)) return found;
  const message = "window.shaka is undefined. Pass the library as the third argument of rivuletShaka().";
  throw new RivuletError("bad-option", message);
}

function isLibrary(value: unknown): value is ShakaLibrary {
  return typeof value === "object" && value !== null && "net" in value && "util" in value;
}

const SCHEMES = ["http", "https"];
/** One for each copy of the library on a page, because all players of a copy share its plugins. */
const SCHEME_PLUGINS = new WeakMap<ShakaLibrary["net"]["NetworkingEngine"], ShakaSchemePlugin>();

/**
 * Shaka's plugin for http and https while at least one player loads through Rivulet. A scheme of our own would not do:
 * Shaka chooses the plugin before a request filter can change the URI, and other filters would see that URI. So single
 * requests get a plugin of their own here, and all others go to the library's.
 */
class ShakaSchemePlugin {
  /** The library's own plugin. */
  readonly http: ShakaPlugin;
  readonly #shaka: ShakaLibrary;
  readonly #plugins = new WeakMap<ShakaRequest, ShakaPlugin>();
  #players = 0;

  static of(shaka: ShakaLibrary): ShakaSchemePlugin {
    const key = shaka.net.NetworkingEngine;
    const plugin = SCHEME_PLUGINS.get(key) ?? new ShakaSchemePlugin(shaka);
    SCHEME_PLUGINS.set(key, plugin);
    return plugin;
  }

  private constructor(shaka: ShakaLibrary) {
    this.#shaka = shaka;
    const { HttpFetchPlugin, HttpXHRPlugin } = shaka.net;
    this.http = HttpFetchPlugin.isSupported() ? HttpFetchPlugin.parse : HttpXHRPlugin.parse;
  }

  /** A player begins to load through Rivulet. */
  attach(): void {
    if (this.#players++ > 0) return;
    this.#register((uri, request, ...rest) => {
      const plugin = this.#plugins.get(request) ?? this.http;
      return plugin(uri, request, ...rest);
    });
  }

  detach(): void {
    if (--this.#players === 0) this.#register(this.http);
  }

  /** Uses `plugin` for all attempts of this request. */
  handle(request: ShakaRequest, plugin: ShakaPlugin): void {
    this.#plugins.set(request, plugin);
  }

  /** With the library's own priority, so that a plugin of the page, which has a higher one, stays. */
  #register(plugin: ShakaPlugin): void {
    const { NetworkingEngine } = this.#shaka.net;
    const { PREFERRED } = NetworkingEngine.PluginPriority;
    for (const scheme of SCHEMES) NetworkingEngine.registerScheme(scheme, plugin, PREFERRED, true);
  }
}

function streamOf(player: ShakaPlayer): PlayedStream {
  const live = player.getManifestType?.() ? player.isLive?.() || player.isInProgress?.() : undefined;
  return playedStream(player.getAssetUri?.(), live);
}

function placeOf(player: ShakaPlayer, { segment, stream }: ShakaContext = {}): PlayedStream {
  if (!segment) return { group: "init" };
  const index = stream?.segmentIndex;
  const at = index?.find((segment.getStartTime() + segment.getEndTime()) / 2) ?? Number.NaN;
  const count = segment.isPartial() ? 1 : NAMED_SEGMENTS;
  const following = Array.from({ length: at >= 0 ? count : 0 }, (_, ahead) => index?.get(at + ahead) ?? []);
  const isDash = player.getManifestType?.() === "DASH";
  const segments = following.flat().map((one, ahead) => {
    const [offset, last] = [one.getStartByte(), one.getEndByte()];
    return {
      url: one.getUris()[0] ?? "",
      range: last ? { offset, sizeBytes: last + 1 - offset } : undefined,
      // Shaka does not tell the media sequence numbers of HLS, but its positions advance with them.
      sequence: isDash ? one.getStartTime() : at + ahead,
    };
  });
  return { group: stream?.type ?? "", segments };
}

function targetOf(player: ShakaPlayer, { segment, stream }: ShakaContext = {}): PlayedStream {
  const media = player.getMediaElement();
  const goal = player.getConfiguration?.().streaming.bufferingGoal;
  if (!segment || !media || goal === undefined) return {};
  const [start, end] = [segment.getStartTime(), segment.getEndTime()];
  const range = streamOf(player).live && player.seekRange?.();
  const buffering = { duration: end - start, goal, renditions: player.getVariantTracks?.() };
  if (!range) return bufferTarget(media, buffering);
  const index = stream?.segmentIndex;
  let newestStart = start;
  for (let at = index?.find(end) ?? Number.NaN; at >= 0 && newestStart < start + goal; at++) {
    const next = index?.get(at);
    if (!next) break;
    newestStart = Math.max(start, next.getStartTime());
  }
  return bufferTarget(media, {
    ...buffering,
    // Shaka extends its index by a timer, on average half a segment late.
    live: { newestStart: newestStart + (end - start) / 2, window: end - range.start },
  });
}

/** When playback needs the first byte of a segment, ms from now. Init segments and indexes are due immediately. */
function shakaDueInMs(player: ShakaPlayer, context: ShakaContext | undefined): number {
  const segment = context?.segment;
  const media = player.getMediaElement();
  if (!segment || !media) return 0;
  const type = context.stream?.type;
  const buffered = type === "audio" || type === "video" ? player.getBufferedInfo()[type] : undefined;
  return dueInMs(media, segment.getStartTime(), buffered);
}
