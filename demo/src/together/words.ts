import type { RoomStatus } from "@rivulet/sdk/room";
import { type Trouble, troubleOf } from "../share/parts/trouble-words.ts";
import type { Cue } from "./video/cue.ts";

/** Each member sends its picture to each other, which does not carry further. */
export const MAX_MEMBERS = 8;

/** Where the share page's words do not fit. */
const WORDS: Readonly<Record<string, Partial<Trouble>>> = {
  "room-full": {
    title: "This room is full",
    text: `It has ${MAX_MEMBERS} seats. Try again when somebody has left, or start a room of your own.`,
  },
  "bad-link": { title: "This link leads to no room" },
  "insecure-context": {
    text: "With http, browsers refuse what keeps a room private. Open it with https://.",
  },
  "connection-failed": { title: "Somebody cannot be reached" },
  "call-crowded": { title: "The call is crowded" },
};

export const VIDEO_FAILED: Trouble = {
  code: "video-failed",
  title: "The film cannot be played",
  text: "Check your connection, and load the page again. You can go on talking meanwhile.",
};

export function roomTrouble(error: unknown): Trouble {
  const trouble = troubleOf(error);
  return { ...trouble, ...WORDS[trouble.code] };
}

export function statusWords(status: RoomStatus, others: number): string {
  if (others > 0) return `You and ${others} ${others === 1 ? "other" : "others"} are here`;
  if (status === "no-server") return "Waiting for the server…";
  return status === "joined" ? "Only you are here" : "Joining the room…";
}

export function commandWords(cue: Cue, before: Cue | undefined): string {
  if (cue.playing === (before?.playing ?? false)) return `jumped to ${formatPosition(cue.seconds)}`;
  return cue.playing ? "started the film" : `paused at ${formatPosition(cue.seconds)}`;
}

/** "1:05" */
export function formatPosition(seconds: number): string {
  return `${Math.floor(seconds / 60)}:${String(Math.floor(seconds % 60)).padStart(2, "0")}`;
}
