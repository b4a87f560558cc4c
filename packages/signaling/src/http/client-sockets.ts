import type { SignalCloseReason } from "@rivulet/sdk/protocol";
import type { Counts } from "../monitoring/counts.ts";
import type { Logger } from "../monitoring/logger.ts";
import type { ConnectionId, Outgoing } from "../outgoing.ts";
import type { Link } from "./client-socket.ts";

/** The open connections. Performs what was decided: sends and closes. */
export class Links {
  readonly #links = new Map<ConnectionId, Link>();
  /** Why the server closes or cut a connection that is still here. */
  readonly #closing = new Map<ConnectionId, SignalCloseReason | "cut">();
  readonly #counts: Counts;
  readonly #logger: Pick<Logger, "debug">;
  /** Links with frames that leave at the end of the turn. */
  #pending: Link[] = [];
  #turn = 0;

  constructor(counts: Counts, logger: Pick<Logger, "debug">) {
    this.#counts = counts;
    this.#logger = logger;
  }

  get size(): number {
    return this.#links.size;
  }

  /** Another number in each turn of the event loop in which something was sent. */
  get turn(): number {
    return this.#turn;
  }

  add(connection: ConnectionId, link: Link): void {
    this.#links.set(connection, link);
  }

  /** The connection is closed, by either side. */
  remove(connection: ConnectionId): void {
    if (!this.#links.delete(connection)) return;
    this.#counts.ended(this.#closing.get(connection) ?? "client");
    this.#closing.delete(connection);
  }

  deliver(outgoing: readonly Outgoing[]): void {
    for (const item of outgoing) {
      const link = this.#links.get(item.to);
      if (!link) continue;
      if (item.type === "close") {
        link.close(item.reason);
        this.#closing.set(item.to, item.reason);
        continue;
      }
      const hadPending = link.hasPending;
      if (!link.send(item.text)) {
        this.#cut(item.to, "slow-reader");
        continue;
      }
      this.#counts.messagesSent += 1;
      if (!hadPending && link.hasPending) this.#flushLater(link);
    }
  }

  /** Sends every client a ping, and cuts off those from which nothing has arrived since the last one. */
  beat(): void {
    for (const [connection, link] of this.#links) if (!link.beat()) this.#cut(connection, "silent");
  }

  /** Flushes once all messages that have arrived by now are handled, so that their answers leave in one write. */
  #flushLater(link: Link): void {
    if (this.#pending.push(link) > 1) return;
    setImmediate(() => {
      const links = this.#pending;
      this.#pending = [];
      this.#turn += 1;
      for (const each of links) each.flush();
    });
  }

  #cut(connection: ConnectionId, reason: "silent" | "slow-reader"): void {
    this.#counts.cut(reason);
    this.#logger.debug({ connection, reason }, "A client was cut off.");
    this.#closing.set(connection, "cut");
  }
}
