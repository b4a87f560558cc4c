import { attempt } from "../../base/attempt.ts";
import type { ContentId } from "../../base/ids.ts";
import { OPEN_POLICY, SIGNAL_VERSION, type WelcomeMessage } from "../../protocol/signaling/index.ts";
import { whyBlocked } from "./addresses.ts";
import { type Finding, type Found, fail, failed, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import { unreachable } from "./http-client.ts";
import { originRefused } from "./manifest-reader.ts";
import { connect, type Handshake, type SignalingTarget } from "./signaling-socket.ts";
import type { Setup } from "./tag.ts";

/** A connection to the signaling server, of which three checks judge one stage each. */
export interface Attempt {
  readonly target: SignalingTarget;
  readonly handshake: Handshake;
}

/** A signaling server that admits the page. */
export interface Admission {
  readonly target: SignalingTarget;
  readonly welcome: WelcomeMessage;
}

const FORWARD_UPGRADE =
  "Let your proxy or CDN forward WebSockets. In nginx: proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;";
const CORRECT_URL = "Point the URL at rivulet-signal.";

export async function checkWebSocket(
  { options, visitor, url: page }: Setup,
  token: string,
): Promise<Found<Attempt>> {
  if (!options.signal) stop(skipped("No signaling server; super peers are not checked."));
  if (options.signal.includes("#")) fail("A WebSocket URL must not have a fragment.", "Remove the # part.");
  const url = visitor.upgraded(new URL(options.signal));
  const blocked = whyBlocked(url, visitor.page);
  if (blocked) stop(blocked);
  const target = { url, token, origin: page.origin, http: visitor.http };
  // Only such a hello gets the site's policy. This connection joins no swarm and sends no report.
  const handshake = await connect(target, true);
  if (handshake.outcome === "welcomed") handshake.socket.close();
  if (!isAboutAccess(handshake)) {
    const finding = whyNotConnected(url, handshake);
    if (finding) stop(finding);
  }
  return { ...ok(`${url} is a signaling server.`), value: { target, handshake } };
}

function isAboutAccess(handshake: Handshake): boolean {
  if (handshake.outcome === "refused") return /token/.test(handshake.error.code);
  return handshake.outcome === "not-upgraded" && handshake.code === "origin-not-allowed";
}

/** Undefined for a connection that works. */
export function whyNotConnected(url: URL, handshake: Handshake): Finding | undefined {
  switch (handshake.outcome) {
    case "welcomed":
      return handshake.welcome.version === SIGNAL_VERSION
        ? undefined
        : failed(`${url} uses protocol version ${handshake.welcome.version}.`, "Run one release everywhere.");
    case "unreachable":
      return unreachable(url, handshake.error);
    case "no-welcome":
      return failed(`${url} opens a WebSocket, but sends no Rivulet welcome.`, CORRECT_URL);
    case "refused":
      return failed(`${url} refused (${handshake.error.code}): ${handshake.error.message}`, "See its log.");
    case "not-upgraded":
      return notUpgraded(url, handshake);
    default:
      return handshake satisfies never;
  }
}

function notUpgraded(url: URL, { status, code }: Extract<Handshake, { outcome: "not-upgraded" }>): Finding {
  const returned = `${url} returned HTTP ${status}${code ? ` (${code})` : ""} instead of a WebSocket`;
  if (status === 426) return failed(`${returned}: a proxy drops the Upgrade header.`, FORWARD_UPGRADE);
  return failed(`${returned}.`, upgradeAdvice(status, code));
}

function upgradeAdvice(status: number, code: string | undefined): string {
  if (code === "not-found") return "Correct the URL's path, or start the server with that --base-path.";
  if (code && (status === 429 || status === 503))
    return "If it persists, raise the server's limits. Behind a proxy, set --trust-proxy.";
  if (status >= 500) return "Start the signaling server, and check the proxy's upstream.";
  if (status >= 300 && status < 400) return "Use the final URL: WebSockets follow no redirect.";
  if (status === 401 || status === 403)
    return "Let WebSockets through the login, firewall or bot protection in front of it.";
  return `${CORRECT_URL} ${FORWARD_UPGRADE}`;
}

export function checkOrigin(attempt: Attempt): Found<Attempt> {
  const { target, handshake } = attempt;
  if (handshake.outcome === "not-upgraded") stop(originRefused(target.url, new URL(target.origin)));
  return { ...ok(`The server accepts pages of ${target.origin}`), value: attempt };
}

/** @param content the manifest's id */
export function checkToken(
  setup: Setup,
  { target, handshake }: Attempt,
  content?: ContentId,
): Found<Admission> {
  if (handshake.outcome !== "welcomed") {
    const { code = "", message = "" } = handshake.outcome === "refused" ? handshake.error : {};
    return fail(`The server refused (${code}): ${message}`, tokenAdvice(code), `token ${target.url.host}`);
  }
  const { welcome } = handshake;
  const { options, hasTagOptions } = setup;
  const allowed = welcome.guard && !options.authHeaders ? contentsOf(target.token) : undefined;
  const findings = [
    options.authHeaders &&
      !welcome.guard &&
      failed(
        "The page has authHeaders, but the server checks no tokens.",
        "Start it with --token-secret-file.",
      ),
    allowed &&
      content &&
      !allowed.includes(content) &&
      failed(
        "The token does not allow this manifest.",
        `Add its id ${content} to the token's contents claim.`,
      ),
    welcome.guard &&
      hasTagOptions &&
      !options.token &&
      !target.url.searchParams.has("token") &&
      warning(
        "The server requires a token, and the tag has none.",
        "Render data-token for every visitor who may share.",
      ),
  ];
  const fine = ok(welcome.guard ? "The server accepts the token." : "The server requires no token.");
  return { ...worstOf(findings, fine), value: { target, welcome } };
}

function tokenAdvice(code: string): string {
  if (code === "token-missing")
    return "Set data-token on the tag. If your code supplies the token, pass --token.";
  if (code === "token-expired")
    return "Issue a new token, and cache the page for less time than its token lasts.";
  if (code === "token-invalid")
    return "Sign it with the server's secret or key, and for its --token-audience.";
  return "See that code in docs/signaling/access.md.";
}

/** The content ids to which a JWT is restricted. The server has verified it. */
function contentsOf(token: string): string[] | undefined {
  const claims = attempt(() => JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()));
  const contents: unknown = claims?.rivulet_contents ?? claims?.contents;
  return Array.isArray(contents) ? contents.map((id) => String(id).toLowerCase()) : undefined;
}

export function checkPolicy({ policy = OPEN_POLICY }: WelcomeMessage): Finding {
  const { mode, sharePercent, controlPercent, uploads, minViewers } = policy;
  const change = (what: string) =>
    `To save bytes, set ${what} in the signaling server's policy for this site.`;
  const limits = [
    sharePercent < 100 && `for ${sharePercent} % of visitors`,
    controlPercent > 0 && `with a control group of ${controlPercent} %`,
    minViewers > 0 && `from ${minViewers} viewers`,
  ].filter(Boolean);
  if (mode === "off") return warning("The site's policy turns peers off.", change('"mode": "on"'));
  if (mode === "dry-run")
    return warning("Dry run: pages announce, and connect to nobody.", change('"mode": "on"'));
  if (sharePercent === 0)
    return warning("The site's policy lets no visitor take part.", change("sharePercent"));
  if (controlPercent === 100)
    return warning("Every visit is in the control group.", change("a lower controlPercent"));
  if (!uploads)
    return warning("The site's policy turns uploads off, so only seeders send.", change('"uploads": true'));
  return ok(`Peers are on ${limits.join(", ") || "for all visitors"}.`);
}
