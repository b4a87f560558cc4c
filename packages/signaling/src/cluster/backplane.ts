import type { RivuletError } from "@rivulet/sdk/protocol";
import type { ProcessId } from "../ports.ts";
import type { Scope } from "./messages.ts";

export interface BackplaneEvents {
  /** A message on a channel that is subscribed to, which may be one of this process itself. */
  onMessage(channel: string, text: string): void;
  /** A subscription that was requested while the backplane was connected is active. */
  onSubscribed(channel: string): void;
  /** The backplane is connected, and all requested subscriptions are active. */
  onUp(): void;
  /** The connection is lost, or fails at the start. Emitted once until it is up again. */
  onDown(cause: RivuletError): void;
}

/**
 * The pub/sub bus between processes. It delivers each publisher's messages once and in order, or emits `onDown` at one end.
 * It stores nothing, and never emits synchronously.
 */
export interface Backplane {
  publish(channel: string, text: string): void;
  /** Lasts until `unsubscribe`, however often the connection is lost. */
  subscribe(channel: string): void;
  unsubscribe(channel: string): void;
  /** Still delivers what was published before, unless that takes long. No event is emitted afterwards. */
  close(): Promise<void>;
}

/** Starts to connect. Never throws because the backplane is out of reach. */
export type ConnectBackplane = (events: BackplaneEvents) => Backplane;

/** The channels of one set of processes. */
export class Channels {
  readonly #prefix: string;

  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Shows which processes are alive. */
  get all(): string {
    return `${this.#prefix}:all`;
  }

  /** A swarm's membership, subscribed to while it has a local member. */
  swarm(swarm: string): string {
    return `${this.#prefix}:swarm:${swarm}`;
  }

  /** Messages to one process. */
  process(id: ProcessId): string {
    return `${this.#prefix}:process:${id}`;
  }

  /** Undefined for a channel that is not about a swarm. */
  swarmOf(channel: string): string | undefined {
    const start = this.swarm("");
    return channel.startsWith(start) ? channel.slice(start.length) : undefined;
  }

  scopeOf(channel: string): Scope {
    if (channel === this.all) return "all";
    return this.swarmOf(channel) === undefined ? "process" : "swarm";
  }
}
