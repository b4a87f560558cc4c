import * as advice from "../../protocol/advice/server-advice.ts";
import { advised, type Finding, failed, Stop } from "./checklist.ts";

const FORWARD_UPGRADE =
  "Let your proxy or CDN forward WebSockets. In nginx: proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;";
export const CORRECT_URL = "Point the URL at rivulet-signal.";

const FIXES: ReadonlyMap<string, string> = new Map([
  ["version", "Use one release for the server, the site's scripts and this command."],
  ["token-missing", "Set data-token on the tag. If your code supplies the token, pass --token."],
  ["token-expired", "Issue a new token, and cache the page for less time than its token lasts."],
  ["token-invalid", "Sign it with the server's secret or key, and for its --token-audience."],
]);

/** An error that the signaling server sent. */
export class Refusal extends Stop {
  readonly code: string;

  constructor(code: string, message: string) {
    super(failed(`The server refused (${code}): ${message}`, FIXES.get(code) ?? "See the server's log."));
    this.code = code;
  }
}

export function originRefused(server: URL, page: URL): Finding {
  return advised(advice.originRefused(page.origin), `origin ${server.host}`);
}

/** @param code the signaling server's */
export function notUpgraded(url: URL, status: number, code: string | undefined): Stop {
  const message = `${url} returned HTTP ${status}${code ? ` (${code})` : ""} instead of a WebSocket.`;
  if (code === "origin-not-allowed") return new Refusal(code, message);
  return new Stop(failed(message, upgradeAdvice(status, code)));
}

function upgradeAdvice(status: number, code: string | undefined): string {
  if (status === 426) return `Usually a proxy drops the Upgrade header. ${FORWARD_UPGRADE}`;
  if (code === "not-found") return "Correct the URL's path, or start the server with that --base-path.";
  if (code && (status === 429 || status === 503))
    return "If it persists, raise the server's limits. Behind a proxy, set --trust-proxy.";
  if (status >= 500) return "Start the signaling server, and check the proxy's upstream.";
  if (status >= 300 && status < 400) return "Use the final URL: WebSockets follow no redirect.";
  if (status === 401 || status === 403)
    return "Let WebSockets through the login, firewall or bot protection in front of it.";
  return `${CORRECT_URL} ${FORWARD_UPGRADE}`;
}
