import { attempt } from "../base/attempt.ts";
import { RivuletError } from "../base/errors.ts";
import { readRoomLink } from "../room/link.ts";
import { readShareLink } from "../share/format/link.ts";
import { parseHttpUrl } from "./command.ts";

type LinkCommand = "get" | "room";

export const LINK_ADVICE: Readonly<Record<LinkCommand, string>> = {
  get: "This is a share URL: download it with `rivulet get LINK`.",
  room: "This is a room's invite URL: join with `rivulet room LINK`.",
};

/** The command that opens a link; undefined for a damaged one. */
export function commandFor(link: string): LinkCommand | undefined {
  if (attempt(() => readShareLink(link))) return "get";
  return attempt(() => readRoomLink(link)) ? "room" : undefined;
}

/** @throws RivuletError `bad-link` for a link that is the other command's. */
export function checkLinkIsFor(command: LinkCommand, link: string): void {
  const right = commandFor(link) ?? command;
  if (right !== command) throw new RivuletError("bad-link", LINK_ADVICE[right]);
}

/** @throws RivuletError `bad-option`. */
export function parsePage(text: string | undefined): string | undefined {
  return text && parseHttpUrl(text, "--page", "https://share.example/").href;
}
