import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { RivuletError, second } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../../config/options.ts";
import { ifValid } from "../../json/read.ts";
import type { WordCounts } from "../../monitoring/counts.ts";
import type { Runtime } from "../../ports.ts";
import type { StunResponder, StunResult } from "./responder.ts";
import { isHeldBySibling } from "./sibling.ts";

export interface StunListenerParts {
  readonly port: number;
  /** The flag that set the port, for error messages. */
  readonly flag: string;
  /** Shared by the listeners of several ports, and with it the rate limits. */
  readonly responder: StunResponder;
  readonly results: WordCounts<StunResult>;
  readonly options: Pick<SignalingOptions, "stunListen">;
  readonly runtime: Pick<Runtime, "now" | "logger">;
  /** Other processes share the swarms of this one, and one of them may hold the port. */
  readonly isClustered: boolean;
  /** Default: those of the network interfaces. */
  readonly localAddresses?: () => readonly string[];
  readonly rescanMs?: number;
}

const RESCAN_MS = 2 * second;
const WILDCARDS = ["0.0.0.0", "::"];
/** An IPv6 address that is still tentative or just gone, and a kernel without IPv6. */
const UNAVAILABLE: ReadonlySet<string | undefined> = new Set(["EADDRNOTAVAIL", "EAFNOSUPPORT"]);
/** Responses that wait for a saturated link; clients retransmit what is dropped beyond it. */
const MAX_QUEUED_RESPONSES = 1024;
/** Linux's default holds the requests that 20,000 viewers send in 10 ms, which is less than a garbage collection takes. */
const RECEIVE_BUFFER_BYTES = 4 * 1024 * 1024;

/**
 * The UDP sockets of the STUN server, one for each local address. A wildcard socket would respond from the address that
 * the route prefers (Node has no IP_PKTINFO), and a NAT drops a response from another address than the request went to.
 */
export class StunListener {
  readonly #parts: StunListenerParts;
  readonly #sockets = new Map<string, Socket>();
  #port: number;
  #timer: NodeJS.Timeout | undefined;
  #scanning: Promise<void> | undefined;
  #isClosed = false;
  /** The interfaces as they were last listed. */
  #listed: readonly string[] | undefined;

  constructor(parts: StunListenerParts) {
    this.#parts = parts;
    this.#port = parts.port;
  }

  get port(): number {
    return this.#port;
  }

  /** Addresses on which this process responds. */
  get addresses(): string[] {
    return [...this.#sockets.keys()];
  }

  /** @throws RivuletError `connection-failed` when the port cannot be listened on. */
  async listen(): Promise<void> {
    const { options, runtime, isClustered } = this.#parts;
    if (options.stunListen.some((address) => WILDCARDS.includes(address))) {
      const text =
        "On a wildcard address STUN may respond from the wrong one of several addresses, and NATs drop such responses. " +
        "List each address in --stun-listen, including that of a passthrough load balancer.";
      runtime.logger.warn({ port: this.#port }, text);
    }
    let isStandby = false;
    for (const address of this.#wanted()) {
      const error = await this.#bind(address);
      if (!error || (options.stunListen.length === 0 && UNAVAILABLE.has(error.code))) continue;
      if (error.code === "EADDRINUSE" && isClustered) {
        isStandby ||= await isHeldBySibling(address, this.#port);
        if (isStandby) continue;
      }
      await this.close();
      const why = ADVICE[error.code ?? ""]?.replace("--stun-port", this.#parts.flag) ?? error.message;
      const message = `Cannot serve STUN on UDP port ${this.#port} of ${address}: ${why}.`;
      throw new RivuletError("connection-failed", message, { cause: error });
    }
    const text = isStandby
      ? "Another process serves STUN on this port; this one takes over when that one stops."
      : "Serving STUN over UDP.";
    runtime.logger.info({ port: this.#port, addresses: this.addresses }, text);
    this.#scheduleScan();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#scanning;
    await Promise.all(this.addresses.map((address) => this.#release(address)));
  }

  #scheduleScan(): void {
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      this.#scanning = this.#scan().then(() => this.#scheduleScan());
    }, this.#parts.rescanMs ?? RESCAN_MS);
  }

  /** Follows addresses that come and go, such as a floating one, and takes over those that another process has left. */
  async #scan(): Promise<void> {
    const wanted = this.#wanted();
    for (const address of this.addresses) if (!wanted.includes(address)) await this.#release(address);
    for (const address of wanted) {
      if (this.#sockets.has(address) || (await this.#bind(address))) continue;
      this.#parts.runtime.logger.info({ port: this.#port, address }, "Serving STUN on a new address.");
    }
  }

  #wanted(): readonly string[] {
    const { options, runtime, localAddresses = interfaceAddresses } = this.#parts;
    if (options.stunListen.length > 0) return [...new Set(options.stunListen)];
    try {
      this.#listed = [...new Set(localAddresses())];
    } catch (error) {
      if (!this.#listed) {
        const text =
          "The network interfaces cannot be listed, so STUN may respond from the wrong one of several addresses. " +
          "Allow AF_NETLINK (RestrictAddressFamilies of systemd), or list the addresses in --stun-listen.";
        runtime.logger.warn({ error }, text);
      }
      this.#listed ??= WILDCARDS;
    }
    return this.#listed;
  }

  /** Resolves with the error, if there is one. */
  async #bind(address: string): Promise<NodeJS.ErrnoException | undefined> {
    const family = isIPv4(address) ? 4 : 6;
    const socket = createSocket({
      type: `udp${family}`,
      ipv6Only: family === 6,
      // Node would pass the address of each response through the resolver.
      lookup: (literal, _options, found) => found(null, literal, family),
    });
    try {
      const listening = once(socket, "listening");
      socket.bind({ address, port: this.#port, exclusive: true });
      await listening;
    } catch (error) {
      socket.close();
      return error as NodeJS.ErrnoException;
    }
    // The system may grant less, or nothing.
    ifValid(() => socket.setRecvBufferSize(RECEIVE_BUFFER_BYTES));
    this.#port = socket.address().port;
    this.#sockets.set(address, socket);
    socket.on("message", (bytes, source) => this.#receive(socket, bytes, source));
    // Anybody can cause these, with a forged source that has no route.
    socket.on("error", (error) => this.#parts.runtime.logger.debug({ error }, "A STUN datagram failed."));
    return undefined;
  }

  #release(address: string): Promise<void> {
    const socket = this.#sockets.get(address);
    this.#sockets.delete(address);
    return new Promise((resolve) => (socket ? socket.close(resolve) : resolve()));
  }

  #receive(socket: Socket, bytes: Buffer, source: RemoteInfo): void {
    const { responder, results, runtime } = this.#parts;
    if (socket.getSendQueueCount() >= MAX_QUEUED_RESPONSES) return results.add("rate-limited");
    const { result, response } = responder.respond(bytes, source, runtime.now());
    results.add(result);
    if (response) socket.send(response, source.port, source.address);
  }
}

/** Without link-local IPv6 addresses, which no browser uses for a STUN server. */
function interfaceAddresses(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses.map(({ address }) => address))
    .filter((address) => !/^fe[89ab].:/i.test(address));
}

const ADVICE: Readonly<Record<string, string>> = {
  EADDRINUSE:
    "the port is in use. Choose another --stun-port; if a STUN server such as coturn has it, set --stun-urls to that server instead",
  EACCES: "this user may not open the port. Choose a --stun-port above 1023, such as 3478",
  EADDRNOTAVAIL: "this machine has no such address. Correct --stun-listen",
};
