import { RivuletError } from "../base/errors.ts";
import { readRoomLink } from "../room/link.ts";
import { readShareLink } from "../share/format/link.ts";

type LinkCommand = "get" | "room";

export const LINK_ADVICE: Readonly<Record<LinkCommand, string>> = {
  get: "This is a share URL: download it with `rivulet get LINK`.",
  room: "This is a room's invite URL: join with `rivulet room LINK`.",
};

/** The command that opens a link; undefined for a damaged one. */
export function commandFor(link: string): LinkCommand | undefined {
  if (isReadBy(readShareLink, link)) return "get";
  return isReadBy(readRoomLink, link) ? "room" : undefined;
}

/** @throws RivuletError `bad-link` for a link that is the other command's. */
export function checkLinkIsFor(command: LinkCommand, link: string): void {
  const right = commandFor(link) ?? command;
  if (right !== command) throw new RivuletError("bad-link", LINK_ADVICE[right]);
}

function isReadBy(read: (text: string) => unknown, link: string): boolean {
  try {
    read(link);
    return true;
  } catch {
    return false;
  }
}

/** @throws RivuletError `bad-option`. */
export function parsePage(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url && /^https?:$/.test(url.protocol)) return url.href;
  throw new RivuletError(
    "bad-option",
    `--page must be an absolute URL such as https://share.example/, not "${text}".`,
  );
}
