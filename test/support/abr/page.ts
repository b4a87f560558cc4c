// The viewer's page: it plays titles, and notes what their players buffer and when they stall.
import type { RivuletWindow } from "../pages/visit.ts";
import { type Controls, CREATE, type PlayerSettings } from "./page-players.ts";
import type { Player } from "./players.ts";
import { readLabel, type SegmentLabel } from "./segment-label.ts";

declare const window: Partial<RivuletWindow> & { abr: AbrPage };

export interface PlayOptions extends PlayerSettings {
  readonly playbackRate?: number;
  /** It pauses at its first frame until it has this much. With one segment, a busy machine would decide whether it stalls. */
  readonly startSeconds?: number;
}

export interface Seen {
  /** What the players have put into their buffers: of each number, the latest rendition. */
  readonly segments: readonly (SegmentLabel & { readonly bytes: number })[];
  /** Of all players, after their starts. */
  readonly stalls: number;
  readonly stalledMs: number;
  /** Of the first player, s. */
  readonly position: number;
  readonly peers: number;
  readonly peerBytes: number;
}

export interface AbrPage {
  play(player: Player, url: string, options: PlayOptions): Promise<void>;
  /** In the order of `play`. */
  readonly players: readonly Controls[];
  seen(): Seen;
  /** Waits at most `ms` for more than `count` segments. */
  seenAfter(count: number, ms: number): Promise<Seen>;
}

const LOOK_MS = 250;
const players: Controls[] = [];
const segments = new Map<string, Seen["segments"][number]>();
let append = Promise.withResolvers<void>();
let stalls = 0;
let stalledMs = 0;

const { appendBuffer } = SourceBuffer.prototype;
SourceBuffer.prototype.appendBuffer = function (data) {
  const bytes = ArrayBuffer.isView(data)
    ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
    : new Uint8Array(data);
  const label = readLabel(bytes);
  appendBuffer.call(this, data);
  if (!label) return;
  const count = segments.size;
  segments.set(`${label.title} ${label.number}`, { ...label, bytes: bytes.length });
  if (segments.size === count) return;
  append.resolve();
  append = Promise.withResolvers();
};

function secondsAhead({ buffered, currentTime }: HTMLVideoElement): number {
  for (let at = buffered.length - 1; at >= 0; at--)
    if (buffered.start(at) <= currentTime + 0.5) return buffered.end(at) - currentTime;
  return 0;
}

/** A stall is an empty buffer. `waiting` also fires for a starved decoder, and not always for a video without audio. */
function watch(video: HTMLVideoElement, startSeconds: number): void {
  let state: "starting" | "playing" | "stalled" = "starting";
  let lookedAt = performance.now();
  const look = () => {
    const [ahead, now] = [secondsAhead(video), performance.now()];
    if (state === "stalled") stalledMs += now - lookedAt;
    lookedAt = now;
    if (state === "starting") {
      if (ahead < startSeconds) return video.pause();
      if (video.paused) void video.play();
    }
    const isEmpty = ahead <= 0 || (ahead < 1 && video.readyState < video.HAVE_FUTURE_DATA);
    const isStalled = isEmpty && video.currentTime < video.duration - 1;
    if (isStalled && state !== "stalled") stalls++;
    state = isStalled ? "stalled" : "playing";
  };
  video.addEventListener("playing", () => setInterval(look, LOOK_MS), { once: true });
}

window.abr = {
  players,
  async play(player, url, { playbackRate = 1, startSeconds = 0, ...settings }) {
    const video = document.body.appendChild(document.createElement("video"));
    Object.assign(video, { muted: true, defaultPlaybackRate: playbackRate, playbackRate });
    // Drawing would take most of the page's CPU time. A hidden element does not autoplay.
    video.addEventListener("loadedmetadata", () => video.play().catch(() => undefined));
    watch(video, startSeconds);
    const controls = await CREATE[player](video, settings);
    players.push(controls);
    if (settings.bufferSeconds) controls.setBuffer(settings.bufferSeconds);
    controls.load(url);
  },
  async seenAfter(count, ms) {
    if (segments.size <= count)
      await Promise.race([append.promise, new Promise((resolve) => setTimeout(resolve, ms))]);
    return this.seen();
  },
  seen() {
    const { peers = [], peerBytes = 0 } = window.Rivulet?.current?.stats ?? {};
    const position = document.querySelector("video")?.currentTime ?? 0;
    return { segments: [...segments.values()], stalls, stalledMs, position, peers: peers.length, peerBytes };
  },
};
