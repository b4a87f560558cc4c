import type { Fields } from "./fields.ts";

/*
 * peer -> server   { "type": "ping", "unreachable"?: <cause> }
 * server -> peer   { "type": "pong" }
 *
 * Scripts in a browser do not see WebSocket pings, so a peer sends this to find out whether its server still responds.
 * Allowed before hello.
 */
export interface PingMessage {
  readonly type: "ping";
  /** The sender reached none of its peers. */
  readonly unreachable?: UnreachableCause;
}

/** The likely reasons why a page reaches no peer; see docs/troubleshooting.md. */
export const UNREACHABLE_CAUSES = [
  "no-stun",
  "stun-unreachable",
  "udp-blocked",
  "webrtc-blocked",
  "peer-blocked",
  "same-network",
  "symmetric-nat",
  "turn-failed",
  "other",
] as const;
export type UnreachableCause = (typeof UNREACHABLE_CAUSES)[number];

export interface PongMessage {
  readonly type: "pong";
}

/** A cause that only a later release knows is read as `other`. */
export function decodePingMessage(fields: Fields): PingMessage {
  const readCause = (value: unknown) => UNREACHABLE_CAUSES.find((cause) => cause === value) ?? "other";
  return { type: "ping", ...fields.maybe("unreachable", readCause) };
}
