import assert from "node:assert/strict";
import type { Hooks } from "#sdk/client/session/plugin.ts";
import type { Tracker, TrackerEvents } from "#sdk/engine/ports.ts";
import { Discovery, type TrackerListener } from "#sdk/platform/tracker/discovery.ts";

const ignore = () => undefined;

/** A `Discovery` with one plugin's hooks. `sent` gets what goes to the server, and the test speaks as `server`. */
export function discoveryStage(
  hooksFor: (discovery: Discovery) => Hooks | undefined,
  sent: Partial<Tracker> = {},
  listener: Partial<TrackerListener> = {},
) {
  const all: Hooks[] = [];
  const servers: TrackerEvents[] = [];
  const open = (events: TrackerEvents): Tracker => {
    servers.push(events);
    return { announce: ignore, leave: ignore, introduce: ignore, close: ignore, ...sent };
  };
  const tracker = new Discovery(open, all, false);
  const hooks = hooksFor(tracker) ?? {};
  all.push(hooks);
  tracker.allow(true);
  tracker.listen({
    onState: ignore,
    onReached: ignore,
    onPeers: ignore,
    onIntroduction: ignore,
    onUnknownPeer: ignore,
    onRefused: ignore,
    ...listener,
  });
  return { tracker, hooks, server: servers[0] ?? assert.fail() };
}
