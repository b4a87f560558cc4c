import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setImmediate as turn } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { KIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { resourceOf } from "../client/sample.ts";
import type { GeneratedFile } from "./generated-site.ts";

const BLOCK_BYTES = 32 * KIB;
const SHORT_PART_BYTES = 96 * KIB;
/** Of the manifest and the files, on a site with a CDN host. Only a date shows an edit there: CORS hides the ETag. */
const PUBLISHED = "Mon, 01 Jan 2024 00:00:00 GMT";
const EDITED = "Tue, 02 Jan 2024 00:00:00 GMT";

/** The end of a holder's user agent. */
export const HOLDER = " Holder";

/** What one file cost the origin. */
export interface Load {
  requests: string[];
  /** Those of the holders, which count nowhere else. */
  checks: string[];
  bytes: number;
  /** Those of them in responses to requests with a Range header. */
  rangeBytes: number;
  openResponses: number;
}

export interface OriginSpeed {
  readonly latencyMs: number;
  /** The pause after each block of a response. */
  readonly blockMs: number;
}

export interface GeneratedOrigin {
  readonly url: string;
  /** Another origin, which serves the same files with their `cors` headers. */
  readonly cdnUrl: string;
  readonly server: Server;
  /** Further responses, such as pages and scripts, by path. */
  readonly others: Map<string, { readonly type: string; readonly body: string | Uint8Array }>;
  /**
   * Begins a visit in which the files have their troubles, and returns what each costs the origin. A response with a whole
   * file stops halfway until `resumed` has settled.
   */
  beginVisit(resumed?: Promise<void>): ReadonlyMap<GeneratedFile, Load>;
  /** Ends the troubles. */
  endVisit(): void;
  close(): Promise<void>;
}

/** Serves a generated site as nginx would: whole files are compressed, ranges are not. Until a visit nothing goes wrong. */
export async function startGeneratedOrigin(
  files: readonly GeneratedFile[],
  { latencyMs, blockMs }: OriginSpeed = { latencyMs: 0, blockMs: 0 },
): Promise<GeneratedOrigin> {
  const resources = await Promise.all(
    files.map(({ path, bytes, mediaType }) => resourceOf(path.slice(1), bytes, mediaType)),
  );
  const others: GeneratedOrigin["others"] = new Map();
  others.set("/rivulet.json", {
    type: "application/json",
    body: formatManifest({ base: undefined, resources }),
  });
  let loads: Map<GeneratedFile, Load> | undefined;
  let resumed: Promise<void> | undefined;
  const dates = files.some(({ cors }) => cors) ? { "last-modified": PUBLISHED } : {};
  const respond = async (request: IncomingMessage, response: ServerResponse, isCdn: boolean) => {
    await sleep(latencyMs);
    const { pathname } = new URL(request.url ?? "", "http://origin");
    const file = files.find(({ path }) => pathname.endsWith(path));
    if (file && isCdn) response.setHeaders(new Map(Object.entries(corsHeaders(file, request))));
    if (file) return void serve({ file, load: loads?.get(file), blockMs, resumed }, request, response);
    const other = others.get(pathname);
    const head = { "content-type": other?.type ?? "text/plain", ...(pathname === "/rivulet.json" && dates) };
    response.writeHead(other ? 200 : 404, head).end(other?.body);
  };
  const server = createServer((request, response) => respond(request, response, false));
  const cdn = createServer((request, response) => respond(request, response, true));
  return {
    url: await listen(server),
    cdnUrl: await listen(cdn),
    server,
    others,
    beginVisit(given) {
      resumed = given;
      loads = new Map(
        files.map((file) => [file, { requests: [], checks: [], bytes: 0, rangeBytes: 0, openResponses: 0 }]),
      );
      return loads;
    },
    endVisit() {
      loads = resumed = undefined;
    },
    async close() {
      for (const one of [server, cdn]) {
        const closed = once(one.close(), "close");
        one.closeAllConnections();
        await closed;
      }
    },
  };
}

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** None of them allows a request header, so a preflight fails. */
function corsHeaders({ cors = "none" }: GeneratedFile, { headers }: IncomingMessage): Record<string, string> {
  return {
    none: {},
    "allow-origin": { "access-control-allow-origin": "*" },
    exposed: { "access-control-allow-origin": "*", "access-control-expose-headers": "*" },
    credentials: {
      "access-control-allow-origin": headers.origin ?? "",
      "access-control-allow-credentials": "true",
    },
  }[cors];
}

interface Serving {
  readonly file: GeneratedFile;
  readonly load: Load | undefined;
  readonly blockMs: number;
  readonly resumed: Promise<void> | undefined;
}

async function serve(
  { file, load: visit, blockMs, resumed }: Serving,
  request: IncomingMessage,
  response: ServerResponse,
) {
  const { url = "", method, headers } = request;
  const isHolder = headers["user-agent"]?.endsWith(HOLDER);
  const load = isHolder ? undefined : visit;
  const trouble = visit ? file.trouble : "none";
  // A redirect and what it leads to count as one request.
  if (trouble === "redirect" && !url.startsWith("/moved"))
    return response.writeHead(302, { location: `/moved${url}` }).end();
  const parts = [method, headers.range, headers["cache-control"], headers.cookie];
  visit?.[isHolder ? "checks" : "requests"].push(parts.filter(Boolean).join(" "));
  if (method === "OPTIONS") return response.writeHead(204).end();
  if (load) {
    load.openResponses++;
    response.once("close", () => load.openResponses--);
  }
  // After a silent close Chromium repeats the request on each of its idle connections, whose number is chance.
  // Headers that contradict each other are a network error too, and are not retried.
  // The response has no socket while the one before it on that connection has not ended.
  if (trouble === "dropped" && headers["user-agent"]?.includes("Chrome"))
    return request.socket.end("HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\n");
  if (trouble === "dropped") return response.destroy();
  if (typeof trouble === "number")
    return response.writeHead(trouble, { "retry-after": "1", "content-type": "text/plain" }).end("Not now.");
  if (trouble === "slow") await sleep(150);

  const isOther = url.replace("/moved", "") !== file.path;
  const isChanged =
    /edited|longer|shorter/.test(trouble) ||
    (trouble === "deployed" && visit?.bytes !== 0) ||
    (trouble === "by-cookie" && headers.cookie !== undefined);
  let body = isOther || isChanged ? file.changed : file.bytes;
  const head: Record<string, string> = {
    "content-type": file.mediaType,
    "cache-control": file.cacheControl,
    etag: body === file.bytes ? '"listed"' : '"changed"',
    "accept-ranges": file.ranges === "none" ? "none" : "bytes",
    "x-served-by": "generated",
  };
  if (file.cors) head["last-modified"] = isChanged && /edited|deployed/.test(trouble) ? EDITED : PUBLISHED;
  const [, first, last] = (file.ranges !== "none" && /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? "")) || [];
  if (first !== undefined) {
    const start = Number(first);
    if (start >= body.length)
      return response.writeHead(416, { "content-range": `bytes */${body.length}` }).end();
    const most = file.ranges === "short" ? start + SHORT_PART_BYTES : body.length;
    const end = Math.min(body.length, most, last ? Number(last) + 1 : body.length);
    head["content-range"] = `bytes ${start}-${end - 1}/${body.length}`;
    body = body.subarray(start, end);
  } else if (file.isCompressed) {
    head["content-encoding"] = "gzip";
    body = compressed(body);
  }
  // Clients notice a compressed body that breaks off only by its length.
  if (file.hasLength || first !== undefined || trouble === "broken")
    head["content-length"] = String(body.length);
  response.writeHead(first === undefined ? 200 : 206, head).flushHeaders();
  if (method === "HEAD") return response.end();
  const end = trouble === "broken" ? Math.floor(body.length / 2) : body.length;
  for (let at = 0; at < end; at += BLOCK_BYTES) {
    if (resumed && first === undefined && at >= end / 2) await resumed;
    if (response.destroyed) break;
    const block = body.subarray(at, Math.min(end, at + BLOCK_BYTES));
    if (load) load.bytes += block.length;
    if (load && headers.range) load.rangeBytes += block.length;
    await new Promise((resolve) => response.write(block, resolve));
    const pauseMs = trouble === "slow" ? 5 : blockMs;
    await (pauseMs > 0 ? sleep(pauseMs) : turn());
  }
  return trouble === "broken" ? response.socket?.end() : response.end();
}

const packed = new WeakMap<Uint8Array, Uint8Array>();

function compressed(bytes: Uint8Array): Uint8Array {
  const known = packed.get(bytes) ?? gzipSync(bytes, { level: 1 });
  packed.set(bytes, known);
  return known;
}
