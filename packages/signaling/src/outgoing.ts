import {
  type CodeServerMessage,
  type ErrorSubject,
  encodeServerMessage,
  type ServerMessage,
  type SignalCloseReason,
  type SignalErrorCode,
} from "@rivulet/sdk/protocol";

declare const connectionBrand: unique symbol;
/** Names one connection for the life of the process. It is never used again, unlike a peer id. */
export type ConnectionId = number & { readonly [connectionBrand]: "ConnectionId" };

/** What a decision leads to. The server performs it in order; see `http/client-sockets.ts`. */
export type Outgoing =
  | { readonly type: "send"; readonly to: ConnectionId; readonly text: WireMessage }
  | { readonly type: "close"; readonly to: ConnectionId; readonly reason: SignalCloseReason };

/** A message of Rivulet's own protocol. */
export function send(to: ConnectionId, message: ServerMessage | CodeServerMessage): Outgoing[] {
  return [{ type: "send", to, text: wireText(encodeServerMessage(message)) }];
}

/** Why a client does not get what it asked for. */
export interface Refusal {
  readonly code: SignalErrorCode;
  readonly message: string;
  readonly about?: ErrorSubject;
}

/** An error of Rivulet's own protocol. */
export function refuse(to: ConnectionId, refusal: Refusal): Outgoing[] {
  return send(to, { type: "error", ...refusal });
}

declare const wireTextBrand: unique symbol;
/**
 * A message's UTF-8 with one character a byte, which Node calls `latin1`. Its length is its number of
 * bytes, and it is copied to a socket as it is.
 */
export type WireText = string & { readonly [wireTextBrand]: "WireText" };

/** Wire text, or UTF-8 that is never changed: usually a part of a received message. */
export type WirePart = WireText | Uint8Array;

/**
 * What is passed on for a client stays in the bytes that it came in, as one of several parts. As a string it would be
 * copied three times more, and be most of what the garbage collector has to move.
 */
export type WireMessage = WireText | readonly WirePart[];

/** In bytes. */
export function lengthOf(message: WireMessage): number {
  if (typeof message === "string") return message.length;
  let length = 0;
  for (const part of message) length += part.length;
  return length;
}

/** A message as one string, in which it goes to other processes. */
export function joined(message: WireMessage): WireText {
  if (typeof message === "string") return message;
  const texts = message.map((part) =>
    typeof part === "string"
      ? part
      : Buffer.from(part.buffer, part.byteOffset, part.length).toString("latin1"),
  );
  return asWireText(texts.join(""));
}

/** For a part of many messages: bytes are copied faster than a string. */
export function wireBytes(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}

/** ASCII, as most messages are, is wire text already. */
export function wireText(text: string): WireText {
  return isAscii(text) ? text : asWireText(Buffer.from(text, "utf8").toString("latin1"));
}

/** For a string that is wire text already: joined from wire texts and ASCII, or cut out of a received message. */
export function asWireText(text: string): WireText {
  return text as WireText;
}

function isAscii(text: string): text is WireText {
  return Buffer.byteLength(text, "utf8") === text.length;
}
