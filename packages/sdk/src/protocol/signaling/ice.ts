import { Fields } from "./fields.ts";
import { MAX_DURATION_MS, MAX_ICE_SERVERS, MAX_ICE_TEXT_LENGTH } from "./limits.ts";

/*
 * server -> peer
 *
 *   { "type": "ice", "ice": { "servers": [{ "urls": ["turn:…"], "username"?: …, "credential"?: … }, …],
 *     "expiresInMs"?: 7200000, "stunPort"?: 3478, "stunAltPort"?: 3479, "isTurnWithheld"?: true } }
 *
 * New credentials in place of those in the welcome. Sent when half of their lifetime is over.
 */
export interface IceMessage {
  readonly type: "ice";
  readonly ice: IceHandout;
}

/** STUN and TURN servers, with their credentials. */
export interface IceHandout {
  readonly servers: readonly IceServer[];
  /** How long the credentials are valid for new connections, in milliseconds; absent when there are none. */
  readonly expiresInMs?: number;
  /** The signaling server serves STUN on this UDP port, at the host name that the peer connected to. */
  readonly stunPort?: number;
  /** A second UDP port on the host of the first STUN server, for NAT detection only. */
  readonly stunAltPort?: number;
  /** The server has a TURN server, but only for clients with a token, and it takes none. */
  readonly isTurnWithheld?: boolean;
}

/** The part of WebRTC's RTCIceServer that a signaling server sends. */
export interface IceServer {
  readonly urls: string[];
  readonly username?: string;
  readonly credential?: string;
}

export function decodeIceMessage(fields: Fields): IceMessage {
  return { type: "ice", ice: decodeIceHandout(fields.raw("ice")) };
}

export function decodeIceHandout(value: unknown): IceHandout {
  const fields = new Fields(value);
  return {
    servers: fields.list("servers", MAX_ICE_SERVERS, decodeServer),
    ...fields.maybe("expiresInMs", () => fields.integer("expiresInMs", 1, MAX_DURATION_MS)),
    ...fields.maybe("stunPort", () => fields.integer("stunPort", 1, 0xffff)),
    ...fields.maybe("stunAltPort", () => fields.integer("stunAltPort", 1, 0xffff)),
    ...fields.maybe("isTurnWithheld", () => fields.flag("isTurnWithheld")),
  };
}

function decodeServer(value: unknown): IceServer {
  const fields = new Fields(value);
  return {
    urls: fields.list("urls", MAX_ICE_SERVERS, decodeText),
    ...fields.maybe("username", decodeText),
    ...fields.maybe("credential", decodeText),
  };
}

function decodeText(text: unknown): string {
  return new Fields({ text }).text("text", MAX_ICE_TEXT_LENGTH);
}
