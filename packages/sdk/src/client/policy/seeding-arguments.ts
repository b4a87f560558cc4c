import { RivuletError } from "../../base/errors.ts";
import { parseUrl } from "../../platform/urls.ts";

/** A string such as "off" is truthy, and must not switch anything on. @throws RivuletError `bad-option`. */
export function checkSwitch(enabled: unknown): boolean {
  if (typeof enabled === "boolean") return enabled;
  throw new RivuletError("bad-option", "Pass true or false.");
}

/** Returns the absolute URL without its fragment, as players name it. @throws RivuletError `bad-option`. */
export function checkPlaylist(playlist: unknown, pageUrl: string): string {
  const url = typeof playlist === "string" && playlist && parseUrl(playlist, pageUrl);
  if (url) return url.href.replace(/#.*/, "");
  throw new RivuletError("bad-option", "stopSeeding takes a playlist's URL.");
}
