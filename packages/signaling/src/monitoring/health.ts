import type { ServerStats } from "./counts.ts";

interface HealthResponse {
  readonly status: 200 | 503;
  readonly body: Readonly<Record<string, unknown>>;
}

/** `/healthz`. Any response means that the process works; without one it should be restarted. */
export function liveness(stats: Readonly<Record<string, unknown>>): HealthResponse {
  return { status: 200, body: { status: "ok", ...stats } };
}

/**
 * `/readyz`: whether new clients should be sent here. They should without a backplane too: the process still relays
 * between its own clients.
 */
export function readiness(
  { draining, maxConnections, cluster }: ServerStats,
  admitted: number,
): HealthResponse {
  if (draining) return notReady("draining", "The server is stopping.");
  if (admitted >= maxConnections) return notReady("full", `All ${maxConnections} connections are taken.`);
  if (cluster?.isUp === false)
    return { status: 200, body: { status: "degraded", reason: "The other processes are unreachable." } };
  return { status: 200, body: { status: "ready" } };
}

function notReady(status: string, reason: string): HealthResponse {
  return { status: 503, body: { status, reason } };
}

interface Draining {
  /** Connections at the start of draining. */
  readonly atStart: number;
  /** Connections that are still open. */
  readonly open: number;
  /** Milliseconds over which clients are disconnected; with 0, immediately. */
  readonly drainMs: number;
  /** Milliseconds since the start of draining. */
  readonly elapsedMs: number;
}

/**
 * How many clients to disconnect now. They leave evenly, so that they do not all connect to the remaining servers at the
 * same moment. Clients that leave by themselves count too.
 */
export function leavingNow({ atStart, open, drainMs, elapsedMs }: Draining): number {
  const gone = elapsedMs >= drainMs ? atStart : Math.ceil((atStart * Math.max(0, elapsedMs)) / drainMs);
  return Math.max(0, open - (atStart - gone));
}

const DRAIN_STEPS = 100;
const MIN_DRAIN_STEP_MS = 20;

/** Milliseconds between two groups of clients that are disconnected. */
export function drainStepMs(drainMs: number): number {
  return Math.max(MIN_DRAIN_STEP_MS, Math.ceil(drainMs / DRAIN_STEPS));
}
