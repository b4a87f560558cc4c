import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { createServer as createTlsServer, Server as TlsServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { minute, RivuletError, second } from "@rivulet/sdk/protocol";
import type { Admission } from "../admission/admission.ts";
import type { LimitScale } from "../admission/rate-limits.ts";
import { SocketGuard } from "../admission/socket-guard.ts";
import type { SignalingOptions } from "../config/assemble.ts";
import { badOption } from "../config/option-names.ts";
import type { Connections } from "../connections.ts";
import { readTlsPair } from "../files/pem.ts";
import { ifValid } from "../json/read.ts";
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
/** Connections that wait to be accepted, as far as the system allows. Beyond Node's 511, a crowd's would be retried after seconds. */
const BACKLOG = 8192;
const RENEWAL_CHECK_MS = minute;

type TlsPair = ReturnType<typeof readTlsPair>;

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
  readonly #server: Server | TlsServer;
  /** Of the TLS files when they were last read. */
  #version = "";
  #timers: NodeJS.Timeout[] = [];
  #closing: Promise<void> | undefined;

  /** @throws RivuletError `bad-option` for a certificate that cannot be used. */
  constructor(parts: ListenerParts) {
    this.#parts = parts;
    const { options, webSockets, routes } = parts;
    const limits = { ...HTTP_LIMITS, keepAliveTimeout: options.keepAliveMs };
    const overTls = (pair: TlsPair) =>
      createTlsServer({ ...limits, ...pair, handshakeTimeout: HANDSHAKE_TIMEOUT_MS });
    const server: Server = this.#withCertificate(overTls) ?? createServer(limits);
    this.#server = server;
    // Besides its WebSocket, a viewer requests segment lists for audio and video.
    const hasLists = options.origins.length + options.originMap.length > 0;
    const socketsPerClient = hasLists ? 3 : 1;
    const guard = new SocketGuard({
      // A full server still has to take those requests.
      maxConnections: options.maxConnections * socketsPerClient,
      // Behind a proxy all sockets have the proxy's address.
      maxConnectionsPerAddress:
        options.trustProxy.length === 0 ? options.maxConnectionsPerAddress * socketsPerClient : undefined,
      scaleOf: parts.scaleOf,
    });
    server.maxConnections = guard.most;
    server.setTimeout(SILENCE_MS);
    server.on("connection", (socket: Socket) => guard.admit(socket));
    server.on("request", (request, response) => {
      const { socket } = request;
      guard.busy(socket);
      response.on("finish", () => guard.idle(socket));
      routes.respond(request, response);
    });
    server.on("upgrade", (request, socket, head) => {
      guard.busy(request.socket);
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
    const server = this.#server;
    await once(server.listen({ port, host, backlog: BACKLOG }), "listening").catch((cause: Error) => {
      const message = `Cannot listen on ${host}:${port}: ${cause.message}.`;
      throw new RivuletError("connection-failed", message, { cause });
    });
    // Later errors are about single connections, such as too many open files. They must not end the process.
    server.on("error", (error) => runtime.logger.error({ error }, "The listening socket failed."));
    this.#timers = [
      setInterval(() => clients.beat(), heartbeatMs),
      setInterval(() => this.#sweep(), connections.sweepMs),
      // For programs that renew the certificate and do not send SIGHUP.
      setInterval(() => versionOf(options) !== this.#version && this.reloadCertificate(), RENEWAL_CHECK_MS),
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
    const server = this.#server;
    if (!(server instanceof TlsServer)) return;
    try {
      // Open connections keep their certificate.
      this.#withCertificate((pair) => server.setSecureContext(pair));
      logger.info({}, "The certificate was reloaded.");
    } catch (error) {
      logger.error({ error }, "The certificate could not be reloaded; the previous one stays in use.");
    }
  }

  /** Undefined without TLS. @throws RivuletError `bad-option` when the files cannot be read or do not belong together. */
  #withCertificate<Result>(use: (pair: TlsPair) => Result): Result | undefined {
    const { tlsCert, tlsKey } = this.#parts.options;
    if (tlsCert === undefined || tlsKey === undefined) return undefined;
    this.#version = versionOf(this.#parts.options);
    try {
      return use(readTlsPair(tlsCert, tlsKey, readFileSync));
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      throw badOption(`The certificate ${tlsCert} and its key cannot be used: ${reason}.`, { cause });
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
    for (let elapsedMs = 0; elapsedMs < drainMs && connections.size > 0 && !this.#closing;) {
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
    const server = this.#server;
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

/** Changes when a TLS file was written, replaced or removed. The next attempt to read it reports any error. */
function versionOf({ tlsCert, tlsKey }: SignalingOptions): string {
  const files = [tlsCert, tlsKey].flatMap((path) => (path && ifValid(() => statSync(path))) || []);
  return files.map(({ ino, mtimeMs, size }) => `${ino} ${mtimeMs} ${size}`).join();
}

/** Files in addition to sockets: the program's own, standard streams, a connection to Redis. */
const OTHER_FILES = 64;

/** The system silently closes sockets beyond the number of files that a process may open. */
function warnOfFewFiles(sockets: number, logger: Pick<Logger, "warn">): void {
  // Only Linux has this file.
  const limits = ifValid(() => readFileSync("/proc/self/limits", "utf8"));
  const files = Number(/^Max open files\s+(\d+)/m.exec(limits ?? "")?.[1]);
  if (Number.isNaN(files) || files >= sockets + OTHER_FILES) return;
  const text = "The open file limit is too low for --max-connections: raise it (ulimit -n, LimitNOFILE).";
  logger.warn({ files, needed: sockets + OTHER_FILES }, text);
}
