import { RivuletError } from "../../../base/errors.ts";
import { isVersionRefusal } from "../../../platform/tracker/connection.ts";
import { isTextKey, type Translate } from "../texts.ts";
import type { Trouble } from "./trouble-list.ts";

/** The words for an error's code, or for one of the element's own, such as `signaling-down`. */
export function troubleNamed(text: Translate, code: string, values: Record<string, string> = {}): Trouble {
  const [title, body] = [`error.${code}.title`, `error.${code}`];
  return {
    code,
    title: text(isTextKey(title) ? title : "error.unknown.title"),
    text: text(isTextKey(body) ? body : "error.unknown", values),
  };
}

const logged = new WeakSet<Error>();

/** An error in a user's words. Its own message, which is for the site's owner, goes to the console. */
export function troubleOf(text: Translate, cause: unknown): Trouble {
  const error = cause instanceof Error ? cause : new Error(String(cause));
  const code = error instanceof RivuletError ? error.code : "unknown";
  if (code !== "aborted" && !logged.has(error)) console.warn(`[rivulet] ${error.message}`);
  logged.add(error);
  if (error instanceof RivuletError && isVersionRefusal(error))
    return { ...troubleNamed(text, "signaling-version"), code };
  // Piece numbers mean nothing to users.
  return troubleNamed(text, code, { message: error.message.replace(/\bPiece \d+\b/g, "A part of a file") });
}

/** The same before any peer is involved, where a failed connection is one to the site's own server. */
export function serverTroubleOf(text: Translate, error: unknown): Trouble {
  const trouble = troubleOf(text, error);
  return trouble.code === "connection-failed" ? troubleNamed(text, "signaling-down") : trouble;
}

/** Why this browser cannot share at all, if so. */
export function browserTrouble(): RivuletError | undefined {
  if (!isSecureContext)
    return new RivuletError("insecure-context", "<rivulet-share> needs HTTPS, or localhost.");
  if (!("RTCPeerConnection" in globalThis))
    return new RivuletError("unsupported-browser", "WebRTC is not available in this browser.");
  return undefined;
}
