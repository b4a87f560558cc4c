import { attempt } from "../../base/attempt.ts";
import { isMetered, type NavigatorLike } from "../conditions.ts";
import { socketUrl, type Token } from "./connection.ts";

/**
 * Opens a socket to the signaling server while the engine's script is still loading, so that its round trips are over
 * when the engine starts. Returns undefined where the engine has to decide: when the visitor or the browser may object
 * to connections, when the token comes from a function, and for a malformed URL, which the engine reports.
 *
 * This is a part of `rivulet.js`, so it imports little.
 */
export function dialEarly({
  signal,
  token = "",
}: {
  readonly signal?: string | undefined;
  readonly token?: Token;
}) {
  const { globalPrivacyControl, connection = {} } = navigator as NavigatorLike;
  const mayObject = globalPrivacyControl || connection.saveData || isMetered(navigator);
  if (!signal || mayObject || typeof token !== "string") return undefined;
  return attempt(() => new WebSocket(socketUrl(signal, token)));
}
