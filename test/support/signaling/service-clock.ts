import type { TestContext } from "node:test";
import { type Clock, nodeClock } from "#signaling/services/manifests/common/clock.ts";
import { HandClock } from "./manifest-stage.ts";

const REAL_CLOCK = { ...nodeClock };

/**
 * Stops the clock of the manifest service in this process's servers until the test ends. A request then waits for its
 * hashes, however busy the machine is.
 */
export function stopServiceClock(t: TestContext): HandClock {
  const clock = new HandClock();
  const stopped: Clock = {
    now: () => clock.now(),
    after: (delayMs, callback) => clock.after(delayMs, callback),
  };
  Object.assign(nodeClock, stopped);
  t.after(() => void Object.assign(nodeClock, REAL_CLOCK));
  return clock;
}
