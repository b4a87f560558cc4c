import { once } from "node:events";
import { createServer, request as httpRequest } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import { forwardUpgrade } from "./device/forward-upgrade.ts";

export interface OneSiteProxy {
  readonly url: string;
  /** WebSockets end when the signaling server closes them. */
  close(): void;
}

const HOST = "127.0.0.1";
/** See `otherViewerUrl`. */
const VIEWER_HOST = /^http:\/\/(viewer-\w+\.localhost|127\.0\.0\.1)(?=:|$)/;

/**
 * Each viewer of the demo has its own host name, and to the signaling server each origin is a site. This proxy in front of
 * the server gives their WebSockets one origin, so that they are one audience for the status page and the policy.
 */
export async function openOneSiteProxy(port: number, serverPort: number): Promise<OneSiteProxy> {
  const proxy = createServer((request, response) => {
    const { method, url: path, headers } = request;
    const forwarded = httpRequest({ host: HOST, port: serverPort, method, path, headers }, (reply) =>
      pipeline(reply, response.writeHead(reply.statusCode ?? 502, reply.headers)).catch(() =>
        reply.destroy(),
      ),
    );
    request.pipe(forwarded).on("error", () => response.destroy());
  });
  proxy.on("upgrade", (request, socket, head) => {
    const { headers, url = "/" } = request;
    headers.origin &&= headers.origin.replace(VIEWER_HOST, "http://localhost");
    forwardUpgrade(serverPort, url)(request, socket, head);
  });
  await once(proxy.listen(port, HOST), "listening");
  return {
    url: `ws://${HOST}:${(proxy.address() as AddressInfo).port}`,
    close: () => proxy.close().closeAllConnections(),
  };
}
