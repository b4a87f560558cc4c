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
  "malformed",
  "too-large",
  "unknown-type",
  // the sender's identity
  "version",
  "bad-secret",
  "not-greeted",
  "already-greeted",
  "replaced",
  // its token
  "token-missing",
  "token-invalid",
  "token-expired",
  "token-unverifiable",
  // its request
  "content-not-allowed",
  "unknown-peer",
  "not-a-member",
  "room-full",
  "too-many-rooms",
  "unknown-code",
  "code-taken",
  // limits
  "rate-limited",
  "too-many-connections",
  "too-many-connections-from-address",
  "too-many-connections-with-token",
  "connecting-too-fast",
  "too-many-codes",
  "too-many-guesses",
  "origin-not-allowed",
  // the server's own state
  "draining",
  "internal",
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
