import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { SignalingOptions } from "#signaling/index.ts";
import { liveViewer, packager, rightHashes } from "./live-stage.ts";
import { keptLog, runningServer } from "./running-server.ts";
import { stopServiceClock } from "./service-clock.ts";

export const SOURCES = ["mapped", "downloaded"] as const;
export type Viewer = Awaited<ReturnType<typeof liveViewer>>;

interface EventOptions extends Partial<SignalingOptions> {
  /** In place of the check of signatures. */
  readonly gate?: Parameters<typeof packager>[1];
}

/** From a segment's last write until a viewer has the playlist that names it. */
const PUBLISHING_MS = 20;

/**
 * A live stream, and a server whose manifest service has a stopped clock. The CDN serves a URL whose `token` begins with
 * "paid", or is the start of the file's name.
 */
export async function liveEvent(
  t: TestContext,
  source: (typeof SOURCES)[number] = "mapped",
  { gate, ...options }: EventOptions = {},
) {
  const revoked = new Set<string>();
  const site = await packager(
    t,
    gate ??
      (({ searchParams, pathname }, response) => {
        const token = searchParams.get("token") ?? "";
        const isValid = token.startsWith("paid") || (token !== "" && pathname.startsWith(`/live/${token}`));
        return (!isValid || revoked.has(token)) && response.writeHead(403).end();
      }),
  );
  const serviceClock = stopServiceClock(t);
  const publish: typeof site.publish = (...segment) => {
    site.publish(...segment);
    serviceClock.pass(PUBLISHING_MS);
  };
  const clock = { aheadMs: 0 };
  const { logger, lines } = keptLog();
  const runtime = { logger, epochNow: () => Date.now() + clock.aheadMs };
  const server = await runningServer(t, { ...site.sources[source], ...options }, runtime);
  const viewer = (n: number, more: Partial<Parameters<typeof liveViewer>[2]> = {}) =>
    liveViewer(t, server.url, { base: site.base, n, signature: `?token=paid-${n}`, ...more });
  /** Viewers who have each requested segment 0, and follow its track. */
  const audience = async (count: number) => {
    publish("0.ts");
    const viewers = [];
    for (let n = 1; n <= count; n++) viewers.push(await viewer(n));
    for (const one of viewers) assert.deepEqual(await one.ask("0.ts"), rightHashes("0.ts"));
    for (const one of viewers) await one.messages();
    site.requests.length = 0;
    return viewers as [Viewer, Viewer, Viewer, ...Viewer[]];
  };
  const problems = () => lines.filter((line) => line.startsWith("manifest service:")).join("\n");
  return { ...site, publish, server, clock, serviceClock, revoked, viewer, audience, problems };
}
