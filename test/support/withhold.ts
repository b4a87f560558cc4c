import type { IncomingHttpHeaders } from "node:http";
import { SMALL_RESOURCE_BYTES } from "#sdk/engine/options.ts";
import type { TestOrigin } from "./test-origin.ts";
import { isProbe } from "./test-origin-log.ts";

/** An old browser's has no range, and only its cache mode marks it. */
export function isAccessCheck({ range, pragma }: IncomingHttpHeaders): boolean {
  return range ? isProbe(range) : pragma === "no-cache";
}

/** `start`: the first byte that is requested. */
export type IsWithheld = (path: string, start: number, headers: IncomingHttpHeaders) => boolean;

/**
 * The origin responds to these requests of pages only after the returned function is called, so that a page which loads them has
 * them from a peer. Unlike `holdResponses`, it still serves the manifest service, and can tell a file's ranges apart.
 * A request for one byte is not held.
 */
export function withhold({ server }: Pick<TestOrigin, "server">, isWithheld: IsWithheld): () => void {
  const listeners = server.listeners("request");
  let waiting: (() => void)[] | undefined = [];
  server.removeAllListeners("request").on("request", (request, response) => {
    const { url = "", method, headers } = request;
    const respond = () => {
      if (!request.socket.destroyed) for (const listener of listeners) listener(request, response);
    };
    const isOfPage = method === "GET" && headers["sec-fetch-mode"] !== undefined && !isAccessCheck(headers);
    const start = Number(/\d+/.exec(headers.range ?? "")?.[0] ?? 0);
    if (waiting && isOfPage && isWithheld(url.replace(/\?.*/, ""), start, headers)) waiting.push(respond);
    else respond();
  });
  return () => {
    const released = waiting ?? [];
    waiting = undefined;
    for (const respond of released) respond();
  };
}

/** Withholds these files, but not their init segments and indexes: no peer is asked for a range that small. */
export function withholdMedia(origin: Pick<TestOrigin, "server">, names: readonly string[]): () => void {
  return withhold(origin, (path, start, { range = "" }) => {
    const isSmall = Number(/-(\d+)$/.exec(range)?.[1]) - start < SMALL_RESOURCE_BYTES;
    return !isSmall && names.some((name) => path.endsWith(`/${name}`));
  });
}
