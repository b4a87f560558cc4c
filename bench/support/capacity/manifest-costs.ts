import { setTimeout as pause } from "node:timers/promises";
import { startEvent } from "../audience/event.ts";
import { SEGMENT_MS } from "../audience/packager.ts";
import type { Assumptions } from "./assumptions.ts";

/** Fewer than the process takes in at full speed. */
const ARRIVALS_PER_SECOND = 250;
const SETTLE_MS = 15_000;
const MEASURED_SECONDS = 30;

/** Of the built server with `measuredViewers`; see bench/help/audience.txt. Times are its CPU time. */
export interface ManifestCosts {
  /** Everything that a viewer causes, with segments of 2 s. */
  readonly viewerMinuteUs: number;
  /** Of that, one segment's hashes for one viewer: the difference from a stream that has paused. */
  readonly segmentListUs: number;
}

export async function measureManifests({ measuredViewers: viewers }: Assumptions): Promise<ManifestCosts> {
  const event = await startEvent({ viewers, processes: 1, isSigned: false });
  try {
    event.crowd.arrive(viewers, (1000 * viewers) / ARRIVALS_PER_SECOND);
    await event.allIn();
    await pause(SETTLE_MS);
    const playing = await event.measure(MEASURED_SECONDS);
    if (!(playing.inTime > 0.99)) throw new Error(`Only ${playing.inTime} of the hashes came in time.`);
    event.setOnAir(false);
    await pause(2 * SEGMENT_MS);
    const paused = await event.measure(MEASURED_SECONDS);
    return {
      viewerMinuteUs: Math.round(playing.cpuUs),
      segmentListUs: Math.round(((playing.cpuUs - paused.cpuUs) * SEGMENT_MS) / 60_000),
    };
  } finally {
    await event.stop();
  }
}
