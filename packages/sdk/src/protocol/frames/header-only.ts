import type { FrameCodec, FrameHeader } from "./wire.ts";

/*
 * Frames that are only a header:
 *
 *   close    0x03  handle             the sender no longer holds this content open
 *   choke    0x06  request            the sender stops serving this connection, and rejects what is queued
 *   unchoke  0x07                     the sender will serve requests
 *   cancel   0x09  handle, request    the sender no longer needs the response to its request
 *   ping     0x0c  request            requests a pong with the same request number
 *   pong     0x0d  request
 */
export interface HeaderOnlyFrame<Type extends string = string> extends FrameHeader {
  readonly type: Type;
}

/** The `request` of a choke whose sender serves nobody, until its next choke or unchoke. */
export const UPLOADS_OFF = 1;

export function headerOnly<Type extends string>(type: Type, code: number): FrameCodec<HeaderOnlyFrame<Type>> {
  return { type, code, write: () => {}, read: () => ({}) };
}
