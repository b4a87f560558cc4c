import { RivuletError } from "../base/errors.ts";
import { warnInConsole } from "../platform/console.ts";
import { findRoomLink, newRoomLink } from "./link.ts";

/** How every token begins. Headings rarely have a capital in the second place. */
const LIKE_A_TOKEN = /^#I[A-P][\w-]{6}/;

/** The invite token that the address bar keeps. */
let kept: string | undefined;

/**
 * The invite URL in the address bar, or else a new one, which it puts there. Pasting another reloads the page.
 *
 * It survives a link to a heading. A truncated invite gives a new room, and logs `bad-link`.
 * @throws RivuletError `unsupported-browser` outside a page.
 */
export function pageRoomLink(): string {
  if (!globalThis.history)
    throw new RivuletError("unsupported-browser", "`pageRoomLink` needs a page. Use `newRoomLink` here.");
  if (kept === undefined) addEventListener("hashchange", followAddress);
  const found = tokenInAddress();
  if (!found) leaveFragment();
  kept = found ?? kept ?? newRoomLink().split("#")[1];
  showInvite();
  return location.href;
}

function followAddress(): void {
  const token = tokenInAddress();
  if (token && token !== kept) return location.reload();
  if (!token) leaveFragment();
  showInvite();
}

function tokenInAddress(): string | undefined {
  return findRoomLink(location.hash)?.token;
}

/** The browser may not have scrolled to the heading yet, and will not once the fragment is replaced. */
function leaveFragment(): void {
  const { hash } = location;
  const find = (): Element | undefined =>
    [...document.querySelectorAll("[id], a[name]")].find(
      (element) => new URL(`#${element.id || element.getAttribute("name")}`, location.href).hash === hash,
    );
  const scroll = (): void => {
    const target = find();
    target?.scrollIntoView();
    if (target || !LIKE_A_TOKEN.test(hash)) return;
    const message = "The invite URL is incomplete or mistyped, and was ignored. Copy all of it.";
    warnInConsole(new RivuletError("bad-link", message));
  };
  if (hash === "") return;
  if (document.readyState === "loading") addEventListener("DOMContentLoaded", scroll);
  else scroll();
}

function showInvite(): void {
  const url = new URL(location.href);
  url.hash = kept ?? "";
  history.replaceState(history.state, "", url);
}
