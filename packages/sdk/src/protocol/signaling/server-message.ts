import { RivuletError } from "../../base/errors.ts";
import type { CodeServerMessage } from "./code.ts";
import { decodeErrorMessage, type ErrorMessage } from "./error.ts";
import { Fields } from "./fields.ts";
import { decodeSegmentsMessage, type SegmentsMessage } from "./follow.ts";
import { decodeIceMessage, type IceMessage } from "./ice.ts";
import { decodeIntroducedMessage, type IntroducedMessage } from "./introduce.ts";
import { MAX_SIGNAL_MESSAGE_BYTES } from "./limits.ts";
import { decodePeersMessage, type PeersMessage } from "./peers.ts";
import type { PongMessage } from "./ping.ts";
import { decodePolicyMessage, type PolicyMessage } from "./policy.ts";
import { decodeVouchedMessage, type VouchedMessage } from "./vouch.ts";
import { decodeWelcomeMessage, type WelcomeMessage } from "./welcome.ts";

/** Everything that a signaling server sends to a peer, unless that peer uses short codes. */
export type ServerMessage =
  | WelcomeMessage
  | PeersMessage
  | IntroducedMessage
  | IceMessage
  | PongMessage
  | PolicyMessage
  | VouchedMessage
  | SegmentsMessage
  | ErrorMessage;

export function encodeServerMessage(message: ServerMessage | CodeServerMessage): string {
  return JSON.stringify(message);
}

/**
 * Reads one text message of at most `maxBytes` bytes of UTF-8.
 * @throws RivuletError `message-too-large`, `message-unknown-type` or `message-malformed`.
 */
export function decodeServerMessage(text: string, maxBytes = MAX_SIGNAL_MESSAGE_BYTES): ServerMessage {
  const fields = Fields.parse(text, maxBytes);
  const type = fields.type();
  switch (type) {
    case "welcome":
      return decodeWelcomeMessage(fields);
    case "peers":
      return decodePeersMessage(fields);
    case "introduce":
      return decodeIntroducedMessage(fields);
    case "ice":
      return decodeIceMessage(fields);
    case "pong":
      return { type };
    case "policy":
      return decodePolicyMessage(fields);
    case "vouched":
      return decodeVouchedMessage(fields);
    case "segments":
      return decodeSegmentsMessage(fields);
    case "error":
      return decodeErrorMessage(fields);
    default:
      throw new RivuletError("message-unknown-type", `Unknown server message type "${type}".`);
  }
}
