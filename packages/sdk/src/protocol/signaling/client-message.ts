import { RivuletError } from "../../base/errors.ts";
import { type AnnounceMessage, decodeAnnounceMessage } from "./announce.ts";
import { type CodeClientMessage, decodeCodeClientMessage } from "./code.ts";
import { Fields } from "./fields.ts";
import { decodeFollowMessage, type FollowMessage } from "./follow.ts";
import { decodeHelloMessage, type HelloMessage } from "./hello.ts";
import { checkSignalSize, decodeIntroduceMessage, type IntroduceMessage } from "./introduce.ts";
import { decodeLeaveMessage, type LeaveMessage } from "./leave.ts";
import { MAX_SIGNAL_MESSAGE_BYTES } from "./limits.ts";
import { decodePingMessage, type PingMessage } from "./ping.ts";
import { decodeReportMessage, type ReportMessage } from "./report.ts";
import { decodeVouchMessage, type VouchMessage } from "./vouch.ts";

/** Everything that a peer sends to a signaling server. */
export type ClientMessage =
  | HelloMessage
  | AnnounceMessage
  | LeaveMessage
  | IntroduceMessage
  | PingMessage
  | ReportMessage
  | VouchMessage
  | FollowMessage
  | CodeClientMessage;

/** @throws RivuletError `message-too-large` for an `introduce` whose signal no server would accept. */
export function encodeClientMessage(message: ClientMessage): string {
  if (message.type === "introduce") checkSignalSize(message.signal);
  return JSON.stringify(message);
}

/**
 * Reads one text message of at most `maxBytes` bytes of UTF-8.
 * @throws RivuletError `message-too-large`, `message-unknown-type` or `message-malformed`.
 */
export function decodeClientMessage(text: string, maxBytes = MAX_SIGNAL_MESSAGE_BYTES): ClientMessage {
  const fields = Fields.parse(text, maxBytes);
  const type = fields.type();
  switch (type) {
    case "hello":
      return decodeHelloMessage(fields);
    case "announce":
      return decodeAnnounceMessage(fields);
    case "leave":
      return decodeLeaveMessage(fields);
    case "introduce":
      return decodeIntroduceMessage(fields);
    case "ping":
      return decodePingMessage(fields);
    case "report":
      return decodeReportMessage(fields);
    case "vouch":
      return decodeVouchMessage(fields);
    case "follow":
      return decodeFollowMessage(fields);
    case "code-open":
    case "code-guess":
    case "code-data":
      return decodeCodeClientMessage(type, fields);
    default:
      throw new RivuletError("message-unknown-type", `Unknown message type "${type}".`);
  }
}
