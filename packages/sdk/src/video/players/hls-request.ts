import type Hls from "hls.js";
import type { FragmentLoaderContext } from "hls.js";
import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import { NAMED_SEGMENTS } from "../../content/segment-query.ts";
import { type HlsLoadOptions, HlsSegmentLoad } from "./hls-loader.ts";
import { leftToPlayer, sharedRequest } from "./segment-request.ts";
import { bufferTarget, dueInMs, type PlayedStream, playedStream } from "./segment-source.ts";
import { watchChanges } from "./xhr-changes.ts";

/** What the page's `xhrSetup` or `fetchSetup` has made of a request. */
export interface RequestChanges {
  readonly url: string | undefined;
  readonly headers: Headers;
  readonly withCredentials: boolean;
  /** It has the headers of hls.js's context already. */
  readonly isComplete?: boolean;
  readonly signal?: AbortSignal;
}

/** Runs a page's `xhrSetup`. Undefined if only hls.js can send the request after that. */
export async function plainChanges(
  xhr: XMLHttpRequest,
  setUp: () => unknown,
): Promise<RequestChanges | undefined> {
  const changes = watchChanges(xhr);
  await setUp();
  for (const name in xhr) if (name.startsWith("on") && Reflect.get(xhr, name)) changes.hasListeners = true;
  return changes.isGet && !changes.hasListeners
    ? { ...changes, withCredentials: xhr.withCredentials }
    : leftToPlayer("has an xhrSetup that adds listeners, sets a user or changes the method");
}

/** Starts to load a segment through Rivulet. Undefined where peers cannot replace the origin, and after an error. */
export function sharedLoad(
  load: Omit<HlsLoadOptions, "url" | "init">,
  player: Hls | undefined,
  changes: Partial<RequestChanges> = {},
): HlsSegmentLoad | undefined {
  const { context, config, source, xhr } = load;
  return source.guard(() => {
    const { url = context.url, headers = new Headers(), withCredentials = false, signal } = changes;
    if (!changes.isComplete)
      for (const [name, value] of Object.entries(context.headers ?? {})) headers.append(name, value);
    if (context.rangeEnd) headers.set("Range", `bytes=${context.rangeStart ?? 0}-${context.rangeEnd - 1}`);
    const { frag, part } = context;
    const { maxTimeToFirstByteMs, maxLoadTimeMs } = config.loadPolicy;
    const init = sharedRequest({
      url,
      headers,
      withCredentials,
      authHeaders: source.authHeaders,
      dueMs: dueInMs(player?.media, (part ?? frag)?.start ?? 0),
      partMs: part ? part.duration * second : undefined,
      timeoutsMs: [maxTimeToFirstByteMs, maxLoadTimeMs, xhr?.timeout],
      stream: { ...streamOf(player), ...(player && frag && placeOf(player, context)) },
    });
    return init && new HlsSegmentLoad({ ...load, url, init, signal });
  });
}

export function streamOf(player: Hls | undefined): PlayedStream {
  // hls.js 1.5 has no `latestLevelDetails`.
  const details = player?.latestLevelDetails ?? player?.levels?.find((level) => level.details)?.details;
  return playedStream(player?.url, details?.live);
}

function placeOf(player: Hls, { frag, part }: FragmentLoaderContext): PlayedStream {
  const { levels, audioTracks, media, config } = player;
  const { type, level, sn, cc } = frag;
  if (sn === "initSegment") return { group: sn };
  const { details } = { main: levels, audio: audioTracks, subtitle: undefined }[type]?.[level] ?? {};
  const all = (part ? details?.partList : details?.fragments) ?? [];
  // A live playlist has new objects after each reload.
  const at = part ? all.findIndex(({ relurl }) => relurl === part.relurl) : sn - (details?.startSN ?? 0);
  const segments = all.slice(at, at < 0 ? 0 : at + NAMED_SEGMENTS).map((one) => {
    const [offset = 0, end] = one.byteRange;
    const range = end ? { offset, sizeBytes: end - offset } : undefined;
    return { url: one.url, range, sequence: +("fragment" in one ? one.fragment : one).sn };
  });
  const buffering = {
    duration: (part ?? frag).duration,
    // hls.js 1.5 does not tell how far `maxBufferSize` takes it beyond the setting.
    goal: player.maxBufferLength || Math.min(config.maxBufferLength, config.maxMaxBufferLength),
    live: details?.live && {
      newestStart: lastOf(all)?.start ?? 0,
      age: details.age,
      window: details.totalduration,
    },
    renditions: [{ bandwidth: levels[player.maxAutoLevel]?.averageBitrate }],
  };
  return { group: `${type} ${cc}`, segments, ...(media && bufferTarget(media, buffering)) };
}
