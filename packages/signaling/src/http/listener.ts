import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { createServer, type RequestListener, type Server, type ServerOptions } from "node:http";
import { createServer as createTlsServer, type Server as TlsServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { minute, RivuletError, second } from "@rivulet/sdk/protocol";
import { type Admission, SocketGuard } from "../admission/admission.ts";
import type { LimitScale } from "../admission/rate-limits.ts";
import type { SignalingOptions } from "../config/assemble.ts";
import type { Connections } from "../connections.ts";
import { readTlsPair } from "../files/pem.ts";
import { drainStepMs, leavingNow } from "../monitoring/health.ts";
import type { Logger } from "../monitoring/logger.ts";
import type { ProtocolParts } from "../service.ts";
import type { ClientSockets } from "./client-sockets.ts";
import { asksForWebSocket, type Routes } from "./routes.ts";
import type { WebSockets } from "./websocket-server.ts";

/** A client that sends its request byte by byte holds a socket for a few seconds, and nothing more. */
const HTTP_LIMITS = {
  // Browsers send the cookies of the whole domain. They are not read, but some are longer than Node's limit of 16 KiB.
  maxHeaderSize: 64 * 1024,
  headersTimeout: 10 * second,
  requestTimeout: 10 * second,
  connectionsCheckingInterval: 5 * second,
};
/** Closes plain HTTP connections that are silent for this long. A manifest may take almost as long. */
const SILENCE_MS = 75 * second;
const RENEWAL_CHECK_MS = minute;

interface ListenerParts extends ProtocolParts {
  readonly scaleOf: LimitScale;
  readonly connections: Connections;
  readonly admission: Admission;
  readonly routes: Routes;
  readonly clients: ClientSockets;
  readonly webSockets: WebSockets;
}

/** The listening socket, its timers, and the shutdown. */
export class SignalingListener {
  readonly #parts: ListenerParts;
  readonly #web: WebServer;
  #timers: NodeJS.Timeout[] = [];
  #closing: Promise<void> | undefined;

  /** @throws RivuletError `bad-option` for a certificate that cannot be used. */
  constructor(parts: ListenerParts) {
    this.#parts = parts;
    const { options, webSockets, routes } = parts;
    const limits = { ...HTTP_LIMITS, keepAliveTimeout: options.keepAliveMs };
    this.#web = webServer(options, limits, (request, response) => routes.respond(request, response));
    const { server } = this.#web;
    // Besides its WebSocket, a viewer requests segment lists for audio and video.
    const socketsPerClient = options.origins.length > 0 ? 3 : 1;
    const guard = new SocketGuard({
      maxConnections: options.maxConnections,
      // Behind a proxy all sockets have the proxy's address.
      maxConnectionsPerAddress:
        options.trustProxy.length === 0 ? options.maxConnectionsPerAddress * socketsPerClient : undefined,
      scaleOf: parts.scaleOf,
      closeIdle: () => server.closeIdleConnections(),
    });
    server.maxConnections = guard.most;
    server.setTimeout(SILENCE_MS);
    server.on("connection", (socket: Socket) => guard.admit(socket));
    server.on("upgrade", (request, socket, head) => {
      if (asksForWebSocket(request)) void webSockets.upgrade(request, socket, head);
      else routes.respondWithoutUpgrade(request);
    });
  }

  /**
   * Resolves with the port.
   * @throws RivuletError `connection-failed` when the port cannot be listened on.
   */
  async listen(): Promise<number> {
    const { options, runtime, clients, connections } = this.#parts;
    const { port, host, heartbeatMs } = options;
    const { server } = this.#web;
    await once(server.listen({ port, host }), "listening").catch((cause: Error) => {
      const message = `Cannot listen on ${host}:${port}: ${cause.message}.`;
      throw new RivuletError("connection-failed", message, { cause });
    });
    // Later errors are about single connections, such as too many open files. They must not end the process.
    server.on("error", (error) => runtime.logger.error({ error }, "The listening socket failed."));
    this.#timers = [
      setInterval(() => clients.beat(), heartbeatMs),
      setInterval(() => this.#sweep(), connections.sweepMs),
      // For programs that renew the certificate and do not send SIGHUP.
      setInterval(() => this.#web.isRenewed() && this.reloadCertificate(), RENEWAL_CHECK_MS),
    ];
    const address: AddressInfo | string | null = server.address();
    const at = typeof address === "object" && address !== null ? address.port : 0;
    runtime.logger.info({ host, port: at }, "Listening.");
    warnOfFewFiles(server.maxConnections, runtime.logger);
    return at;
  }

  /** Reads the TLS files again. When they cannot be used, the old certificate stays, and the log says why. */
  reloadCertificate(): void {
    const { logger } = this.#parts.runtime;
    try {
      if (this.#web.reload()) logger.info({}, "The certificate was reloaded.");
    } catch (error) {
      logger.error({ error }, "The certificate could not be reloaded; the previous one stays in use.");
    }
  }

  /** Disconnects clients gradually, so that they do not all reconnect elsewhere simultaneously. Then closes. */
  async drain(): Promise<void> {
    const { options, connections, runtime, webSockets } = this.#parts;
    const { drainMs } = options;
    this.#parts.admission.isDraining = true;
    const atStart = connections.size;
    runtime.logger.info({ connections: atStart, drainMs }, "Draining.");
    const startedAt = runtime.now();
    for (let elapsedMs = 0; elapsedMs < drainMs && connections.size > 0 && !this.#closing; ) {
      const draining = { atStart, open: connections.size, drainMs, elapsedMs };
      webSockets.deliver(connections.drain(leavingNow(draining), runtime.now()));
      await new Promise((resolve) => setTimeout(resolve, drainStepMs(drainMs)));
      elapsedMs = runtime.now() - startedAt;
    }
    await this.close();
  }

  close(): Promise<void> {
    this.#closing ??= this.#shutDown();
    return this.#closing;
  }

  async #shutDown(): Promise<void> {
    const { options, runtime, webSockets, routes } = this.#parts;
    const { server } = this.#web;
    this.#parts.admission.isDraining = true;
    for (const timer of this.#timers) clearInterval(timer);
    const closed = new Promise<void>((resolve) => server.close(() => resolve()));
    // Plain requests have as long to get their responses as WebSockets have to close.
    await Promise.all([webSockets.close(), routes.done(options.closeTimeoutMs)]);
    server.closeAllConnections();
    await closed;
    runtime.logger.info({}, "Stopped.");
  }

  #sweep(): void {
    const { runtime, admission, connections, webSockets } = this.#parts;
    const now = runtime.now();
    admission.sweep(now);
    webSockets.deliver(connections.sweep(now));
  }
}

/** HTTP's own timeouts begin only after the TLS handshake. */
const HANDSHAKE_TIMEOUT_MS = 10 * second;

/** An HTTP server, over TLS when there is a certificate. */
interface WebServer {
  readonly server: Server | TlsServer;
  /** Reads the certificate again; open connections keep theirs. False without TLS; throws like `webServer`. */
  reload(): boolean;
  /** Whether the files have changed since the last call or the last `reload`. */
  isRenewed(): boolean;
}

/** @throws RivuletError `bad-option` when the files cannot be read or do not belong together. */
function webServer(
  { tlsCert, tlsKey }: Pick<SignalingOptions, "tlsCert" | "tlsKey">,
  options: ServerOptions,
  onRequest: RequestListener,
): WebServer {
  if (tlsCert === undefined || tlsKey === undefined) {
    return { server: createServer(options, onRequest), reload: () => false, isRenewed: () => false };
  }
  const context = () => readTlsPair(tlsCert, tlsKey, readFileSync);
  const server = withFileName(tlsCert, () =>
    createTlsServer({ ...options, ...context(), handshakeTimeout: HANDSHAKE_TIMEOUT_MS }, onRequest),
  );
  let version = versionOf(tlsCert, tlsKey);
  const isRenewed = () => {
    const before = version;
    version = versionOf(tlsCert, tlsKey);
    return version !== before;
  };
  const reload = () => {
    isRenewed();
    withFileName(tlsCert, () => server.setSecureContext(context()));
    return true;
  };
  return { server, reload, isRenewed };
}

/** Changes when one of the files was written, replaced or removed. */
function versionOf(...paths: readonly string[]): string {
  return paths.map(fileVersion).join();
}

function fileVersion(path: string): string {
  try {
    const { ino, mtimeMs, size } = statSync(path);
    return `${ino} ${mtimeMs} ${size}`;
  } catch {
    // The next attempt to read the file reports why it failed.
    return "";
  }
}

/** Reports any error as a `bad-option` that names the certificate. */
function withFileName<Value>(path: string, read: () => Value): Value {
  try {
    return read();
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new RivuletError("bad-option", `The certificate ${path} and its key cannot be used: ${reason}.`, {
      cause,
    });
  }
}

/** Files in addition to sockets: the program's own, standard streams, a connection to Redis. */
const OTHER_FILES = 64;

/** The system silently closes sockets beyond the number of files that a process may open. */
function warnOfFewFiles(sockets: number, logger: Pick<Logger, "warn">): void {
  const files = readFileLimit();
  if (files === undefined || files >= sockets + OTHER_FILES) return;
  const text = "The open file limit is too low for --max-connections: raise it (ulimit -n, LimitNOFILE).";
  logger.warn({ files, needed: sockets + OTHER_FILES }, text);
}

/** How many files this process may open; undefined outside Linux. */
function readFileLimit(): number | undefined {
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync("/proc/self/limits", "utf8"))?.[1];
    return soft === undefined ? undefined : Number(soft);
  } catch {
    return undefined;
  }
}
