import type { Counts } from "./tally.ts";

/** `tracker`: the WebTorrent protocol; `rivulet`: our own; `bare`: no protocol, for the echo server. */
export type Protocol = "tracker" | "rivulet" | "bare";

/** The path under which each is served. */
export const PATHS: Readonly<Record<Protocol, string>> = {
  tracker: "/announce",
  rivulet: "/",
  bare: "/",
};

export interface Crowd {
  readonly protocol: Protocol;
  readonly count: number;
  /** The first one's number; peers of the same number are the same peer. */
  readonly first: number;
  readonly port: number;
  readonly swarmSize: number;
  /** Connections from one loopback address. */
  readonly perAddress: number;
  /** Left out: they join their swarms; `idle`: they connect, and send nothing. */
  readonly idle?: boolean;
}

/** Commands of a load process; each responds with the type of the same name below. */
export type Command =
  /** Opens connections, and joins; more of them add to those that are there. */
  | { readonly type: "open"; readonly crowd: Crowd }
  /** Every peer sends its next request or relayed message as soon as it receives one. */
  | {
      readonly type: "loop";
      readonly warmupMs: number;
      readonly windowMs: number;
      readonly serverPid: number;
      /** Messages in flight for each connection, where messages are relayed. */
      readonly depth: number;
    }
  /** Everybody sends one large request. */
  | { readonly type: "announce-once" };

export interface LoopResult extends Counts {
  readonly seconds: number;
  /** CPU utilisation in the window, of the server and of the load. */
  readonly serverBusy: number;
  readonly loadBusy: number;
  /** Relayed messages ÷ requests, over the whole loop, all of both delivered. */
  readonly relayedPerRequest: number;
}

export interface Results {
  readonly open: { readonly opened: number };
  readonly loop: LoopResult;
  readonly "announce-once": { readonly relayed: number };
}

export type LoadResponse =
  | { readonly type: "result"; readonly result: Results[keyof Results] }
  | { readonly type: "failure"; readonly message: string };
