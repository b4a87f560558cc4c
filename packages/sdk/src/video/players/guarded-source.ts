import { attempt } from "../../base/attempt.ts";
import type { Playback } from "../../client/playback.ts";
import { say } from "../../platform/console.ts";
import type { SegmentSource } from "./segment-source.ts";

/** A player's Rivulet; undefined while there is none, and segments then come from the origin. `playback`: of a segment that needs it. */
export type CurrentSource = (playback?: Playback) => SegmentSource | undefined;

/** What an adapter uses of a source. Only `fetch` and `authHeaders` can throw, which leaves the segment to the player. */
export interface GuardedSource extends Required<SegmentSource> {
  /** Runs adapter code, never the page's. Undefined if it throws. */
  guard<Result>(work: () => Result): Result | undefined;
  /** Logs the first error. */
  report(error: unknown): void;
}

export function guardedSource(current: CurrentSource): GuardedSource {
  const report = (error: unknown) =>
    attempt(() => say("own-loader", "The player's own loader takes over:", "warn", error));
  const guard: GuardedSource["guard"] = (work) => {
    try {
      return work();
    } catch (error) {
      return void report(error);
    }
  };
  return {
    guard,
    report,
    fetch: (url, init) => (current(init?.playback) ?? globalThis).fetch(url, init),
    bypassed: (bytes) => guard(() => current()?.bypassed?.(bytes)),
    pausePrefetch: (playlist) => guard(() => current()?.pausePrefetch?.(playlist)),
    measure: (media, player) => guard(() => current()?.measure?.(media, player)),
    get authHeaders() {
      const source = current();
      return source ? source.authHeaders : "unknown";
    },
    get line() {
      return guard(() => current()?.line);
    },
  };
}
