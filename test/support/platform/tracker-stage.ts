import type { TestContext } from "node:test";
import { WebSocket } from "ws";
import { parseContentId, parseDialId, parsePeerId } from "#sdk/base/ids.ts";
import { TrackerClient, type TrackerClientOptions } from "#sdk/platform/tracker/client.ts";
import { TrackerLog } from "#test/contracts/tracker.ts";
import { constantRandom, FakeServer, FakeTimers } from "./tracker-fakes.ts";

export const PEER = parsePeerId("aa".repeat(16));
export const OTHER = parsePeerId("bb".repeat(16));
export const SECRET = "cc".repeat(32);
export const VIDEO = parseContentId("f1".repeat(32));
export const SONG = parseContentId("50".repeat(32));
export const DIAL = parseDialId("d1".repeat(8));

export const TIMEOUT = { timeout: 20_000 };

/** A tracker whose server and timers the test controls. */
export async function stage(t: TestContext, options: Partial<TrackerClientOptions> = {}) {
  const server = await FakeServer.start(t);
  const timers = new FakeTimers();
  const log = new TrackerLog();
  const tracker = new TrackerClient({
    url: server.url,
    token: "",
    onIceServers: () => {},
    peer: PEER,
    secret: SECRET,
    events: log,
    random: constantRandom(1),
    WebSocket,
    startTimer: timers.start,
    ...options,
  });
  t.after(() => tracker.close());
  return { server, timers, log, tracker };
}

/** The same, after the first welcome. */
export async function stageUp(t: TestContext, options: Partial<TrackerClientOptions> = {}) {
  const staged = await stage(t, options);
  await staged.server.received(1);
  staged.server.welcome();
  await staged.log.until("up");
  return staged;
}
