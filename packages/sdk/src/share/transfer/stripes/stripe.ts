import { attempt } from "../../../base/attempt.ts";
import { violation } from "../../../base/errors.ts";
import type { PeerId } from "../../../base/ids.ts";
import type { Connection, Transport } from "../../../engine/ports.ts";
import { decodeFrame, type Frame } from "../../../protocol/frame.ts";
import type { StripeMessage } from "../../format/messages.ts";

/** Stripes to one peer in one direction. With the first connection that makes six, as browsers open to an HTTP/1.1 host. */
export const MAX_STRIPES = 5;

/** A further connection to a proven peer. Its dialler sends requests on it, and gets their responses there. */
export type Stripe = ReturnType<Transport["connect"]>;

/** The connection on which the peer has proved that it knows the share URL. */
export interface ProvenConnection extends Connection {
  /** The only way of a stripe's signals: they name its certificates, so it is as authenticated as this connection. */
  sendMessage(message: StripeMessage): void;
  /** Closes the connection because of what the peer sent. */
  disconnect(cause: unknown): void;
}

export interface StripeParts {
  readonly peer: PeerId;
  readonly first: ProvenConnection;
  /** That of the first connection, so that its ICE servers and `iceTransportPolicy` apply. */
  readonly transport: Transport;
  /** Passes a frame on to the engine. */
  readonly onFrame: (bytes: Uint8Array) => void;
}

/** Undefined for a malformed frame. */
export function tryDecode(bytes: Uint8Array): Frame | undefined {
  return attempt(() => decodeFrame(bytes));
}

/** Decodes a frame from a stripe, and disconnects a peer that sends any other type there. */
export function expectFrame(
  bytes: Uint8Array,
  types: readonly Frame["type"][],
  first: ProvenConnection,
): Frame | undefined {
  const frame = tryDecode(bytes);
  if (frame && types.includes(frame.type)) return frame;
  first.disconnect(violation("a frame that does not belong on a stripe"));
  return undefined;
}
