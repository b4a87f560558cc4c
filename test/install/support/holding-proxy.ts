import { once } from "node:events";
import { createServer, request } from "node:http";
import type { TestContext } from "node:test";
import { deferred } from "#sdk/platform/timers.ts";
import { isValidation } from "#test/e2e/site/support/held-requests.ts";

export interface HoldingProxy {
  /** Requests for these paths wait until the returned function is called, except the probes that sharing depends on. */
  hold(paths: RegExp): () => void;
}

/** Stands before the web server on `originPort` until the test ends. */
export async function openHoldingProxy(
  context: TestContext,
  port: number,
  originPort: number,
): Promise<HoldingProxy> {
  const holds = new Map<RegExp, Promise<unknown>>();
  const proxy = createServer(async (incoming, outgoing) => {
    const { method, url: path = "", headers } = incoming;
    for (const [paths, released] of holds) if (!isValidation(incoming) && paths.test(path)) await released;
    const forwarded = request({ host: "localhost", port: originPort, method, path, headers }, (response) => {
      outgoing.writeHead(response.statusCode ?? 502, response.headers);
      response.pipe(outgoing);
    });
    forwarded.on("error", () => outgoing.destroy()).end();
    outgoing.on("close", () => forwarded.destroy());
  });
  await once(proxy.listen(port, "127.0.0.1"), "listening");
  context.after(() => proxy.close().closeAllConnections());
  return {
    hold(paths) {
      const { promise, resolve } = deferred();
      holds.set(paths, promise);
      return resolve;
    },
  };
}
