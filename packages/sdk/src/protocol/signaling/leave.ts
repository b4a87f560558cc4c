import { type ContentId, parseContentId } from "../../base/ids.ts";
import type { Fields } from "./fields.ts";

/*
 * peer -> server; no response, even if the peer was not a member
 *
 *   { "type": "leave", "content": <64 hex digits> }
 *
 * A peer whose connection closes leaves all its swarms.
 */
export interface LeaveMessage {
  readonly type: "leave";
  readonly content: ContentId;
}

export function decodeLeaveMessage(fields: Fields): LeaveMessage {
  return { type: "leave", content: parseContentId(fields.raw("content")) };
}
