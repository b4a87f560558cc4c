import type { Fields } from "./fields.ts";
import { decodeIceHandout, type IceHandout } from "./ice.ts";
import { MAX_DURATION_MS } from "./limits.ts";

/*
 * server -> peer, the response to hello
 *
 *   { "type": "welcome", "version": 1, "heartbeatMs": 25000, "ice"?: { … } }
 */
export interface WelcomeMessage {
  readonly type: "welcome";
  readonly version: number;
  /** How often the server pings, in milliseconds. A connection that is silent for much longer is dead. */
  readonly heartbeatMs: number;
  /** STUN and TURN servers; an `IceMessage` may replace them later. */
  readonly ice?: IceHandout;
}

export function decodeWelcomeMessage(fields: Fields): WelcomeMessage {
  return {
    type: "welcome",
    version: fields.integer("version", 0, 0xffff),
    heartbeatMs: fields.integer("heartbeatMs", 1, MAX_DURATION_MS),
    ...fields.maybe("ice", decodeIceHandout),
  };
}
