// What the pages of all players share. It runs in the page.
import type { Rivulet } from "#sdk/entries/index.ts";
import type { Loaded, PlaybackApi, PlayOptions } from "./player-page.ts";

declare const window: Window & {
  readonly Rivulet: { readonly current?: Rivulet };
  playback: PlaybackApi;
};

/** A player that was made for one video. */
export interface PlayerState {
  readonly video: HTMLVideoElement;
  readonly errors: string[];
  readonly loads: Loaded[];
  readonly liveDelay: number | undefined;
}

/** Makes a player and starts it; `rivulet` is to be loaded through, when there is one. Gives how to stop it. */
export type MakePlayer = (
  playlist: string,
  rivulet: Rivulet | undefined,
  state: PlayerState,
) => Promise<() => Promise<void>>;

/** Leaves `window.playback` for the tests. */
export function servePlayer(makePlayer: MakePlayer): void {
  const open = async (playlist: string, { withRivulet = true, liveDelay }: PlayOptions) => {
    const { current } = window.Rivulet;
    if (!current) throw new Error("The script tag made no instance.");
    await current.ready;
    const video = document.createElement("video");
    video.muted = true;
    document.body.append(video);
    const state: PlayerState = { video, errors: [], loads: [], liveDelay };
    video.addEventListener("error", () => state.errors.push(`element: ${video.error?.message}`));
    const stop = await makePlayer(playlist, withRivulet ? current : undefined, state);
    return { state, stop };
  };
  let started: { readonly stop: () => Promise<void> } | undefined;
  window.playback = {
    async play(playlist, options) {
      const { video, errors, loads } = (await open(playlist, options)).state;
      const until = async (isDone: () => boolean) => {
        for (let turn = 0; !isDone() && errors.length === 0; turn++) {
          if (turn > MAX_TURNS) errors.push(stoodStill(video));
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
      };
      await until(() => isLoaded(video));
      if (!options.onlyLoads && errors.length === 0) {
        if (video.duration > PLAYED_SECONDS + 1) video.currentTime = video.duration - PLAYED_SECONDS;
        video.playbackRate = 8;
        // A player that takes a busy machine for a stall may be left paused.
        await until(() => {
          if (video.paused && !video.ended) video.play().catch(() => undefined);
          return video.ended;
        });
      }
      return { ended: video.ended, currentTime: video.currentTime, duration: video.duration, errors, loads };
    },
    async start(playlist, options) {
      started = await open(playlist, options);
    },
    async seek(seconds) {
      for (const video of document.querySelectorAll("video")) video.currentTime = seconds;
    },
    async stop() {
      await started?.stop();
    },
  };
}

/** A minute of polling: the player has stopped for good. */
const MAX_TURNS = 1200;
/** Of a longer video, only the end is decoded. */
const PLAYED_SECONDS = 8;

function isLoaded({ buffered, duration }: HTMLVideoElement): boolean {
  return buffered.length > 0 && buffered.end(buffered.length - 1) > duration - 0.5;
}

function stoodStill({ currentTime, paused, readyState, buffered }: HTMLVideoElement): string {
  const ranges = Array.from({ length: buffered.length }, (_, i) => [buffered.start(i), buffered.end(i)]);
  return `stood still: ${JSON.stringify({ currentTime, paused, readyState, ranges })}`;
}

/** What a player was given, as the tests compare it with the origin's file. */
export async function loaded(url: string, range: string | undefined, data: BufferSource): Promise<Loaded> {
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", data));
  const sha256 = Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return { url, range: range ?? null, bytes: data.byteLength, sha256 };
}
