import {
  type ContentId,
  type DialId,
  type PeerId,
  parseContentId,
  parseDialId,
  parsePeerId,
} from "../../base/ids.ts";
import { Fields } from "./fields.ts";
import { MAX_ERROR_TEXT_LENGTH } from "./limits.ts";

/*
 * server -> peer
 *
 *   { "type": "error", "code": "unknown-peer", "message": "…",
 *     "about": { "content"?: <64 hex digits>, "to"?: <32 hex digits>, "dial"?: <16 hex digits> } }
 *
 * `about` names the announce or introduce that was refused; it is absent when the server could not read it.
 */
export interface ErrorMessage {
  readonly type: "error";
  /** A `SignalErrorCode`, or an unknown code from a later server, which must not cause another error. */
  readonly code: string;
  /** For people, in English. Programs should check the code. */
  readonly message: string;
  readonly about?: ErrorSubject;
}

export interface ErrorSubject {
  readonly content?: ContentId;
  readonly to?: PeerId;
  readonly dial?: DialId;
}

/** Why a signaling server refuses something, as stable strings. */
export const SIGNAL_ERROR_CODES = [
  // the message itself
  "malformed", // Invalid JSON, an invalid field, or a binary frame. Follow the protocol.
  "too-large", // A message or its `signal` exceeds the limit. Send less, or check `maxMessageBytes`.
  "unknown-type", // The message's `type` is unknown. Upgrade the server.
  // the sender's identity
  "version", // The client speaks another protocol version. Update the side that the message names.
  "bad-secret", // The peer id does not match the secret. Derive the id from the secret.
  "not-greeted", // `hello` was not the first message, or came too late. Send it right after connecting.
  "already-greeted", // A second `hello` has another peer id. Open a connection per id.
  "replaced", // The same peer id connected again. Use one secret per connection.
  // its token
  "token-missing", // The server requires a token. Set the client's `token`.
  "token-invalid", // The token's signature, audience or claims are wrong. Correct the issuer.
  "token-expired", // The token's `exp` has passed. Pass a function as `token`, to refresh it.
  "token-unverifiable", // The JWKS is unavailable. Check `tokenJwks`; clients retry.
  // its request
  "content-not-allowed", // The token does not allow this content or title. Add its id to `contents`, or a prefix of its URL to `streams`.
  "unknown-peer", // The recipient of `introduce` is not in the swarm. Dial another peer.
  "not-a-member", // Its sender is not in the swarm. Send `announce` first.
  "room-full", // The swarm is full. Raise `maxMembersPerRoom`.
  "too-many-rooms", // Too many swarms. Raise `maxRoomsPerPeer`, `maxRoomsPerAddress` or `maxRooms`.
  "unknown-code", // No open short code has this number. Check the number, or get a new code.
  "code-taken", // A reconnecting sender's number went to another code. Open a new code.
  // limits
  "rate-limited", // Too many messages. Slow down, or raise `messageRate` or `addressMessageRate`.
  "too-many-connections", // The server is full. Raise `maxConnections`, or add a process.
  "too-many-connections-from-address", // An address is at its limit. Set `trustProxy` behind a proxy; raise `maxConnectionsPerAddress`.
  "too-many-connections-with-token", // A holder is at its limit. Give each user a `sub`; raise `maxConnectionsPerToken`.
  "connecting-too-fast", // Too many reconnects. Back off, or raise `addressConnectRate`.
  "too-many-codes", // Codes are opened too often. Wait, or raise `codesPerMinute`.
  "too-many-guesses", // Codes are tried too often. Wait, or raise `codeGuessesPerMinute`.
  "origin-not-allowed", // The page's origin is not allowed. Add it to `allowOrigins`.
  // the server's own state
  "draining", // The server is shutting down. Reconnect; the SDK does.
  "internal", // A bug in the server. Report it with the server's log.
] as const;

export type SignalErrorCode = (typeof SIGNAL_ERROR_CODES)[number];

/**
 * WebSocket close codes by the reason that is sent with them. 4000 and up are free for applications (RFC 6455 §7.4.2).
 * What is wrong with a token, and whether it may be accepted later, is in the error message before the close.
 */
export const SIGNAL_CLOSE_CODES = {
  draining: 1001,
  "rate-limited": 4000,
  "not-greeted": 4001,
  replaced: 4002,
  "token-refused": 4003,
} as const satisfies Partial<Record<SignalErrorCode | "token-refused", number>>;

/** Refusals that end the connection; all others leave it open. */
export type SignalCloseReason = keyof typeof SIGNAL_CLOSE_CODES;

export function decodeErrorMessage(fields: Fields): ErrorMessage {
  return {
    type: "error",
    code: fields.text("code", MAX_ERROR_TEXT_LENGTH),
    message: fields.text("message", MAX_ERROR_TEXT_LENGTH),
    ...fields.maybe("about", decodeSubject),
  };
}

function decodeSubject(value: unknown): ErrorSubject {
  const fields = new Fields(value);
  return {
    ...fields.maybe("content", parseContentId),
    ...fields.maybe("to", parsePeerId),
    ...fields.maybe("dial", parseDialId),
  };
}
