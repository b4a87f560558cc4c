import type { Fields } from "./fields.ts";
import { MAX_SIGNAL_MESSAGE_BYTES } from "./limits.ts";

const MAX_TICKET_LENGTH = 256;

/*
 * peer -> server, only with the ticket that came with a segment list
 *
 *   { "type": "follow", "ticket": "…", "stop"?: true }
 *
 * server -> peer, for each new segment of the ticket's track; without a list when it sends no more
 *
 *   { "type": "segments", "track": "https://cdn.example/video/s*.m4s", "oneIn": 156, "list": "{…}", "signature": "…" }
 */
export interface FollowMessage {
  readonly type: "follow";
  readonly ticket: string;
  /** The page no longer plays the track. */
  readonly stop?: boolean | undefined;
}

export interface SegmentsMessage {
  readonly type: "segments";
  /** See `FollowedTrack`. */
  readonly track: string;
  /** One in so many pages requests a segment that it lacks at once, which makes the server hash it. The others wait. */
  readonly oneIn: number;
  /** The text of a segment list, and its signature. Both are empty in the last message. */
  readonly list: string;
  readonly signature: string;
}

export function decodeFollowMessage(fields: Fields): FollowMessage {
  return {
    type: "follow",
    ticket: fields.text("ticket", MAX_TICKET_LENGTH),
    ...fields.maybe("stop", () => fields.flag("stop")),
  };
}

export function decodeSegmentsMessage(fields: Fields): SegmentsMessage {
  const text = (name: string) => fields.text(name, MAX_SIGNAL_MESSAGE_BYTES);
  return {
    type: "segments",
    track: text("track"),
    oneIn: fields.integer("oneIn", 1, 0xffff),
    list: text("list"),
    signature: text("signature"),
  };
}
