import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { NAMED_SEGMENTS } from "../../content/segment-query.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import { type CurrentSource, type GuardedSource, guardedSource } from "./guarded-source.ts";
import { hiddenField } from "./hidden-field.ts";
import { leftToPlayer, type SegmentRequest, sharedRequest } from "./segment-request.ts";
import { bufferTarget, dueInMs, type PlayedStream, playedStream } from "./segment-source.ts";
import type {
  Vhs,
  VhsRequestOptions,
  VhsSegment,
  VideojsLibrary,
  VideojsPlayer,
  VideojsTech,
} from "./videojs-api.ts";
import { VideojsSegmentLoad } from "./videojs-loader.ts";
import { watchChanges } from "./xhr-changes.ts";

const ATTACHED = hiddenField<VideojsPlayer, boolean>();
/**
 * Older versions have no event for a new VHS, but it adds a text track for its metadata at once. `loadstart` is the last
 * resort: it may follow the first segment.
 */
const NEW_SOURCE = ["xhr-hooks-ready", "sourceset", "texttrackchange", "loadstart"];

/** See `rivuletVideojs`. */
export function attachVideojs(player: VideojsPlayer, current: CurrentSource): () => void {
  if (typeof player?.tech !== "function")
    throw new RivuletError("bad-option", "Pass rivuletVideojs() the player that videojs(…) returned.");
  if (ATTACHED.get(player))
    throw new RivuletError(
      "bad-option",
      "This player is already attached. First call the detach function that rivuletVideojs() returned.",
    );
  const source = guardedSource(current);
  const extended = hiddenField<Vhs, boolean>();
  let isAttached = true;
  /** That of the latest segment. */
  let playlist: string | undefined;
  const pausePrefetch = () => isAttached && source.pausePrefetch(playlist);
  const extendVhs = () => {
    const tech = player.tech(true) as VideojsTech | undefined;
    const vhs = tech?.vhs;
    if (!vhs || extended.get(vhs)) return;
    extended.set(vhs, true);
    const state = { bitrate: () => playingBitrate(tech) };
    const measure = () => source.measure(tech.el() as HTMLMediaElement, state);
    measure();
    // With the player, and for `reset` and the next source.
    vhs.on?.("dispose", pausePrefetch);
    // Not a hook of the player, which would switch the page's global hooks off. Hooks are members of this function.
    vhs.xhr = new Proxy(vhs.xhr, {
      apply(send, _this, [options, callback]: Parameters<Vhs["xhr"]>) {
        const segment = isAttached && source.guard(() => segmentOf(tech, vhs, options));
        if (!segment) return send(options, callback);
        playlist = segment.stream?.playlist;
        // Rivulet may be loaded after the player.
        measure();
        return requestSegment({ source, segment, send }, options, callback);
      },
    });
  };
  const extend = () => source.guard(extendVhs);
  ATTACHED.set(player, true);
  for (const type of NEW_SOURCE) player.on(type, extend);
  extend();
  return () => {
    if (!isAttached) return;
    pausePrefetch();
    isAttached = false;
    ATTACHED.set(player, false);
    for (const type of NEW_SOURCE) player.off(type, extend);
  };
}

export function installVideojs(videojs: VideojsLibrary, current: CurrentSource): void {
  const attach = (player: VideojsPlayer) => void (ATTACHED.get(player) || attachVideojs(player, current));
  videojs.hook("setup", attach);
  for (const player of videojs.getAllPlayers()) attach(player);
}

/** VHS has a cue for each buffered segment. Its `playlists.media()` is the rendition that it loads, not that which plays. */
function playingBitrate(tech: VideojsTech): number | undefined {
  const track = Array.from(tech.textTracks()).find(({ label }) => label === "segment-metadata");
  const { currentTime } = tech.el();
  // Reading `activeCues` would swallow the track's next `cuechange` event.
  return Array.from(track?.cues ?? []).find(
    ({ startTime, endTime }) => startTime <= currentTime && currentTime <= endTime,
  )?.value?.bandwidth;
}

type Segment = Pick<SegmentRequest, "dueMs" | "stream" | "partMs">;

/** The media segment that a request is for, or whose init segment. Undefined for anything else, such as a key. */
function segmentOf(
  tech: VideojsTech,
  vhs: Vhs,
  { uri, responseType }: VhsRequestOptions,
): Segment | undefined {
  if (responseType !== "arraybuffer") return undefined;
  const { mainSegmentLoader_, audioSegmentLoader_ } =
    vhs.playlistController_ ?? vhs.masterPlaylistController_ ?? {};
  if (mainSegmentLoader_?.pendingSegment_ === undefined)
    return leftToPlayer("is an unsupported version of Video.js", " Use video.js@8.");
  for (const loader of [mainSegmentLoader_, audioSegmentLoader_]) {
    const pending = loader?.pendingSegment_;
    if (!pending || (uri !== pending.uri && uri !== pending.segment.map?.resolvedUri)) continue;
    const { currentTime, playbackRate } = tech.el();
    return {
      dueMs: dueInMs(
        { currentTime, playbackRate, buffered: loader.buffered_() },
        pending.startOfSegment || 0,
      ),
      stream: {
        ...playedStream(vhs.source_?.src, !pending.playlist.endList),
        ...(uri === pending.uri ? placeOf(pending, loader === mainSegmentLoader_) : { group: "init" }),
        ...(uri === pending.uri && targetOf(tech, pending, loader.goalBufferLength_?.() ?? 0)),
      },
      partMs: uri === pending.uri && pending.part ? (pending.part.duration ?? 0) * second : undefined,
    };
  }
  return undefined;
}

function placeOf({ uri, playlist, mediaIndex, part, timeline }: VhsSegment, isMain: boolean): PlayedStream {
  const following = part
    ? [{ resolvedUri: uri }]
    : playlist.segments?.slice(mediaIndex, mediaIndex + NAMED_SEGMENTS);
  const segments = following?.map(({ resolvedUri: url, byterange, presentationTime }, ahead) => ({
    url,
    range: byterange && { offset: Number(byterange.offset), sizeBytes: Number(byterange.length) },
    sequence: presentationTime ?? (playlist.mediaSequence ?? 0) + mediaIndex + ahead,
  }));
  return { group: `${isMain ? "main" : "audio"} ${timeline}`, segments };
}

function targetOf(tech: VideojsTech, segment: VhsSegment, goal: number): PlayedStream {
  const { playlist, mediaIndex, startOfSegment, duration } = segment;
  const segmentDuration = playlist.targetDuration ?? duration;
  const count = playlist.segments?.length ?? 0;
  const live = !playlist.endList && {
    newestStart: startOfSegment + (count - 1 - mediaIndex) * duration,
    age: playlist.lastRequest && (Date.now() - playlist.lastRequest) / second,
    window: count * segmentDuration,
  };
  return bufferTarget(tech.el(), { duration, goal, live, renditions: tech.vhs?.representations?.() });
}

/** Who loads a segment is decided when its request is sent: by then all of the page's hooks have changed it. */
function requestSegment(
  { source, segment, send }: { source: GuardedSource; segment: Segment; send: Vhs["xhr"] },
  ...[options, callback]: Parameters<Vhs["xhr"]>
): XMLHttpRequest {
  let load: VideojsSegmentLoad | undefined;
  const counted: typeof callback = (error, request) => {
    if (!error && !load) source.bypassed(request.response?.byteLength ?? 0);
    callback(error, request);
  };
  const { line } = source;
  // VHS switches down at a timeout, so a request that waits for no peer keeps its own.
  const mayWait = line !== undefined && !line.isDirect;
  let timeout = options.timeout ? extendedTimeoutMs(options.timeout, mayWait ? segment.dueMs : 0) : 0;
  const xhr = new XMLHttpRequest();
  const changes = watchChanges(xhr);
  const { send: sendPlainly, abort: abortPlainly } = xhr;
  xhr.abort = () => (load ? load.abort() : abortPlainly.call(xhr));
  xhr.send = (body) => {
    const { url = options.uri, headers, isGet } = changes;
    const { withCredentials } = xhr;
    const fallBack = (error: unknown) => {
      source.report(error);
      load = undefined;
      sendPlainly.call(xhr, body);
    };
    load = source.guard(() => {
      const { authHeaders } = source;
      const timeoutsMs = [timeout, xhr.timeout];
      const init = isGet
        ? sharedRequest({ ...segment, url, headers, withCredentials, authHeaders, timeoutsMs })
        : leftToPlayer("has a request hook that sets a user or changes the method");
      return init && new VideojsSegmentLoad({ source, url, init, xhr, fallBack });
    });
    if (!load) sendPlainly.call(xhr, body);
  };
  function beforeSend(this: VhsRequestOptions): void {
    // A hook may have changed it.
    timeout = this.timeout ?? 0;
  }
  const request = send({ ...options, ...(timeout && { timeout }), xhr, beforeSend }, counted);
  if (request !== xhr) leftToPlayer("has a custom xhr function");
  return request;
}

/**
 * VHS gives a segment 1.5 times its duration, and then drops to the lowest rendition. A segment that may wait for peers
 * gets that wait in addition, as long as half of the buffer's reserve is left for the switch.
 */
function extendedTimeoutMs(timeoutMs: number, dueMs: number): number {
  const budgetMs = segmentBudgetMs({ dueInMs: dueMs });
  return Math.max(timeoutMs, budgetMs + Math.min(timeoutMs, (dueMs - budgetMs) / 2));
}
