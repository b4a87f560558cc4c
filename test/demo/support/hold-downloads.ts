import { deferred } from "#sdk/platform/timers.ts";
import type { TestOrigin } from "../../support/test-origin.ts";

/**
 * The origin responds to a GET of these paths only after the returned function is called. Unlike `holdResponses`, it still
 * responds to HEAD, without which the manifest service gives no hashes.
 */
export function holdDownloads({ server }: TestOrigin, ...paths: readonly string[]): () => void {
  const { promise, resolve } = deferred();
  const listeners = server.listeners("request");
  server.removeAllListeners("request").on("request", async (request, response) => {
    if (request.method === "GET" && paths.includes(request.url ?? "")) await promise;
    if (!request.socket.destroyed) for (const listener of listeners) listener(request, response);
  });
  return resolve;
}
