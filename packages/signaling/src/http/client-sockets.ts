import type { SignalCloseReason } from "@rivulet/sdk/protocol";
import type { Counts } from "../monitoring/counts.ts";
import type { Logger } from "../monitoring/logger.ts";
import type { ConnectionId, Outgoing } from "../outgoing.ts";
import type { ClientSocket } from "./client-socket.ts";

/** The open connections. Performs what was decided: sends and closes. */
export class ClientSockets {
  readonly #clients = new Map<ConnectionId, ClientSocket>();
  /** Why the server closes or terminated a connection that is still here. */
  readonly #closing = new Map<ConnectionId, SignalCloseReason | "cut">();
  readonly #counts: Counts;
  readonly #logger: Pick<Logger, "debug">;
  /** Sockets with frames that leave at the end of the turn. */
  #pending: ClientSocket[] = [];
  #turn = 0;

  constructor(counts: Counts, logger: Pick<Logger, "debug">) {
    this.#counts = counts;
    this.#logger = logger;
  }

  get size(): number {
    return this.#clients.size;
  }

  /** Another number in each turn of the event loop in which something was sent. */
  get turn(): number {
    return this.#turn;
  }

  add(connection: ConnectionId, client: ClientSocket): void {
    this.#clients.set(connection, client);
  }

  /** The connection is closed, by either side. */
  remove(connection: ConnectionId): void {
    if (!this.#clients.delete(connection)) return;
    this.#counts.ends.add(this.#closing.get(connection) ?? "client");
    this.#closing.delete(connection);
  }

  deliver(outgoing: readonly Outgoing[]): void {
    for (const item of outgoing) {
      const client = this.#clients.get(item.to);
      if (!client) continue;
      if (item.type === "close") {
        client.close(item.reason);
        this.#closing.set(item.to, item.reason);
        continue;
      }
      const hadPending = client.hasPending;
      if (!client.send(item.text)) {
        this.#terminate(item.to, "slow-reader");
        continue;
      }
      this.#counts.messagesSent += 1;
      if (!hadPending && client.hasPending) this.#flushLater(client);
    }
  }

  /** Sends every client a ping, and terminates those from which nothing has arrived since the last one. */
  beat(): void {
    for (const [connection, client] of this.#clients)
      if (!client.beat()) this.#terminate(connection, "silent");
  }

  /** Flushes once all messages that have arrived by now are handled, so that their responses leave in one write. */
  #flushLater(client: ClientSocket): void {
    if (this.#pending.push(client) > 1) return;
    setImmediate(() => {
      const clients = this.#pending;
      this.#pending = [];
      this.#turn += 1;
      for (const each of clients) each.flush();
    });
  }

  #terminate(connection: ConnectionId, reason: "silent" | "slow-reader"): void {
    this.#counts.cuts.add(reason);
    this.#logger.debug({ connection, reason }, "A connection was terminated.");
    this.#closing.set(connection, "cut");
  }
}
