import { second } from "../base/time.ts";
import { setupWaitMs } from "../client/patience.ts";
import type { RivuletRequestInit } from "../client/playback.ts";
import type { Rivulet } from "../client/rivulet.ts";
import { abortable, sleep, within } from "../client/waiting.ts";
import type { SegmentSource } from "./segment-source.ts";

/** What a Rivulet has beyond what players need. */
type Starting = SegmentSource & Partial<Pick<Rivulet, "ready" | "adopt" | "used">>;

/** So many segments are held for a Rivulet that does not run yet, and perhaps never will. */
const MOST_HELD = 6;
/** Hashing and storing a segment wait this long: the player needs the processor for its first frame. */
const HAND_OVER_AFTER_MS = second / 2;

/**
 * Stands for a Rivulet whose script is still loading. A segment that playback waits for comes from the origin at once,
 * since an engine that is only starting has no peers. Others wait briefly. The engine gets what came without it.
 */
export function lazySource(given: SegmentSource | Promise<SegmentSource>): SegmentSource {
  if (!(given instanceof Promise)) return given;
  let source: Starting | undefined;
  let isStarting = true;
  let held = 0;
  const loaded = given.then(
    (found) => {
      source = found;
    },
    // The page handles a script that cannot be loaded. Its segments come from the origin.
    () => undefined,
  );
  const started = loaded
    .then(() => source?.ready)
    .catch(() => undefined)
    .then(() => {
      isStarting = false;
    });
  const handOver = async (url: string, response: Response) => {
    const [, start = 0] = /^bytes (\d+)-/.exec(response.headers.get("content-range") ?? "") ?? [];
    const offset = Number(start);
    const bytes = new Uint8Array(await response.arrayBuffer());
    await Promise.all([started, sleep(HAND_OVER_AFTER_MS)]);
    source?.used?.(url, offset, offset + bytes.byteLength, "origin");
    await source?.adopt?.(url, bytes, offset);
  };
  return {
    async fetch(url: string, init: RivuletRequestInit = {}): Promise<Response> {
      const { playback = { dueInMs: 0 }, signal } = init;
      if (source && !isStarting) return source.fetch(url, init);
      if (playback.dueInMs > 0) {
        const since = performance.now();
        await within(setupWaitMs(playback), abortable(started, signal ?? undefined));
        // Playback went on meanwhile.
        const dueInMs = Math.max(0, playback.dueInMs - (performance.now() - since));
        if (source) return source.fetch(url, { ...init, playback: { ...playback, dueInMs } });
      }
      const response = await fetch(url, init);
      // The player notices a body that breaks off.
      if (response.ok && held++ < MOST_HELD) handOver(url, response.clone()).catch(() => undefined);
      return response;
    },
    get line() {
      return source?.line;
    },
  };
}
