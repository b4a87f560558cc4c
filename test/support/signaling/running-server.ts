import type { TestContext } from "node:test";
import type { ConnectBackplane } from "#signaling/cluster/backplane.ts";
import { type SignalingOptions, type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import type { Logger } from "#signaling/monitoring/logger.ts";
import type { Runtime } from "#signaling/ports.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";

/** No rate limit refills, and no deadline passes. */
export const STOPPED_CLOCK: Partial<Runtime> = { now: () => 0 };

/** A server on a free port that is closed when the test ends; silent unless it is given another logger. It stores nothing. */
export async function runningServer(
  t: TestContext,
  options: Partial<SignalingOptions> = {},
  runtime: Partial<Runtime> = {},
  connect?: ConnectBackplane,
): Promise<SignalingServer> {
  const server = await startSignalingServer(
    { port: 0, manifestStoreBytes: 0, ...options },
    { logger: SILENT_LOGGER, ...runtime },
    connect,
  );
  t.after(() => server.close());
  return server;
}

export function httpUrl(server: SignalingServer, path: string): string {
  return server.url.replace("ws:", "http:") + path;
}

/** A logger that keeps its warnings and errors, each as its text and the message of its error. */
export function keptLog(): { readonly logger: Logger; readonly lines: string[] } {
  const lines: string[] = [];
  const keep: Logger["error"] = ({ error }, text) => {
    lines.push(error instanceof Error ? `${text} ${error.message}` : text);
  };
  return { lines, logger: { ...SILENT_LOGGER, warn: keep, error: keep } };
}
