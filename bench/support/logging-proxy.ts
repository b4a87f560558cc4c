import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";

export interface LoggingProxy {
  readonly url: string;
  /** The path of each request so far, whatever its method. */
  readonly paths: readonly string[];
  close(): Promise<unknown>;
}

/** Stands in front of an HTTP server that keeps no access log, as a CDN would. It caches nothing. */
export async function startLoggingProxy(upstream: string): Promise<LoggingProxy> {
  const { hostname, port } = new URL(upstream);
  const paths: string[] = [];
  const server = createServer((incoming, outgoing) => {
    const { url: path = "/", method, headers } = incoming;
    paths.push(new URL(path, upstream).pathname);
    const forwarded = request({ hostname, port, path, method, headers }, (response) =>
      pipeline(response, outgoing.writeHead(response.statusCode ?? 502, response.headers)).catch(() =>
        response.destroy(),
      ),
    );
    forwarded.on("error", () => outgoing.destroy()).end();
    outgoing.on("close", () => forwarded.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    paths,
    close() {
      server.closeAllConnections();
      return once(server.close(), "close");
    },
  };
}
