import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import type { LookupAddress } from "node:dns";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { second } from "../../base/time.ts";
import { failureReason } from "../../platform/node/signaling-sockets.ts";
import {
  ATTRIBUTES,
  KINDS,
  METHODS,
  readAddress,
  readStun,
  writeStun,
} from "../../platform/node/stun-message.ts";
import { TurnAllocation, type TurnServer, turnServersOf } from "../../platform/node/turn.ts";
import { abortable } from "../../platform/timers.ts";
import { iceServersOf, natProbeUrls } from "../../platform/tracker/ice-servers.ts";
import type { WelcomeMessage } from "../../protocol/signaling/index.ts";
import { isNarrower, outOfReach, type Scope, scopeOf } from "./addresses.ts";
import { type Finding, type Found, fail, failed, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import type { Setup } from "./setup.ts";

/** An ICE server with one URL. */
export type IceUrl = RTCIceServer & { readonly urls: string };

const MAX_URLS = 8;
const REPEAT_AFTER_MS = second / 2;
/** A server that responds at all does so within a few retransmissions. */
const STUN_TIMEOUT_MS = 4 * second;

function iceUrls({ options }: Setup, welcome: WelcomeMessage, scheme: RegExp): IceUrl[] {
  const handedOut = welcome.ice ? iceServersOf(welcome.ice, options.signal) : [];
  const all = [...options.iceServers, ...handedOut].flatMap((server) =>
    [server.urls].flat().map((urls) => [urls, { ...server, urls }] as const),
  );
  return [...new Map(all).values()].filter(({ urls }) => scheme.test(urls)).slice(0, MAX_URLS);
}

/** The server, or why it is not contacted. Host and port have the same syntax in STUN and TURN URLs. */
function serverOf(ice: IceUrl, scope: Scope): TurnServer | Finding {
  const [server] = turnServersOf([{ ...ice, urls: ice.urls.replace(/^stun/i, "turn") }]);
  if (server && server.port > 0 && server.port <= 0xffff) return outOfReach(server.host, scope) ?? server;
  return failed(
    `"${ice.urls}" is not a valid URL.`,
    "Write it as stun:HOST:PORT or turn:HOST:PORT, without slashes.",
  );
}

/** One server that works is enough, so the others are a warning. */
function anyOf(findings: readonly Finding[]): Finding {
  const working = findings.filter(({ status }) => status !== "failed");
  const fine = ok(working.map(({ message }) => message).join(" "));
  const asWarning = (one: Finding) => (one.status === "failed" ? warning(one.message, one.fix) : one);
  return worstOf(working.length > 0 ? findings.map(asWarning) : findings, fine);
}

export async function checkStun(setup: Setup, welcome: WelcomeMessage): Promise<Finding> {
  if (setup.options.iceTransportPolicy === "relay") return skipped("The page connects through TURN only.");
  const servers = iceUrls(setup, welcome, /^stun:/i);
  if (servers.length === 0) {
    if (iceUrls(setup, welcome, /^turn:(?!.*transport=tcp)/i).length > 0)
      return skipped("No STUN server; the TURN server takes its place.");
    return noStun(setup.scope);
  }
  const timeoutMs = Math.min(STUN_TIMEOUT_MS, setup.visitor.http.timeoutMs);
  const test = (server: IceUrl) => tryStun(server, setup.scope, timeoutMs);
  const altUrl = welcome.ice && natProbeUrls(welcome.ice, setup.options.signal)?.[1];
  const [findings, alt] = await Promise.all([
    Promise.all(servers.map(test)),
    altUrl && test({ urls: altUrl }),
  ]);
  const finding = anyOf(findings);
  if (!alt || finding.status !== "ok") return finding;
  return alt.status === "ok"
    ? ok(`${finding.message} So does its port for NAT detection.`)
    : warning(`${alt.message} Pages cannot detect their kind of NAT without it.`, alt.fix ?? "");
}

export function noStun(scope: Scope): Finding {
  return (scope === "public" ? failed : warning)(
    "Neither the options nor the signaling server name a STUN server. Without one, only visitors in the same network can connect.",
    "Start the signaling server with --stun-port 3478 and open that UDP port, or set --stun-urls.",
  );
}

async function tryStun(ice: IceUrl, scope: Scope, timeoutMs: number): Promise<Finding> {
  const server = serverOf(ice, scope);
  if ("status" in server) return server;
  const done = new AbortController();
  const timer = setTimeout(() => done.abort(), timeoutMs);
  try {
    const addresses = await abortable(lookup(server.host, { all: true }), done.signal);
    const each = [4, 6].flatMap((family) => addresses.find((one) => one.family === family) ?? []);
    const seen = await Promise.any(each.map((address) => bind(address, server.port, done.signal)));
    return judgeMapping(ice.urls, seen);
  } catch (error) {
    const isSilent = error instanceof AggregateError || done.signal.aborted;
    return failed(
      `${ice.urls} ${isSilent ? "does not respond" : `cannot be reached: ${failureReason(error)}`}.`,
      `Open UDP port ${server.port}, also in Docker and on this machine's network. A CDN forwards no UDP: behind one, set --stun-urls.`,
    );
  } finally {
    clearTimeout(timer);
    done.abort();
  }
}

/** IP addresses: the STUN server's, this machine's, and the one that the server saw. */
interface Mapping {
  readonly server: string;
  readonly local: string;
  readonly mapped: string;
}

export function judgeMapping(url: string, { server, local, mapped }: Mapping): Finding {
  const isHidden = scopeOf(mapped) !== "public" && scopeOf(server) !== "private" && mapped !== local;
  if (!isHidden) return ok(`${url} responds.`);
  return warning(
    `${url} sees the private address ${mapped} instead of the visitor's.`,
    "Unless this machine is in the server's network, a proxy or NAT hides the source: use host networking in Docker.",
  );
}

/** A Binding request (RFC 8489), retransmitted until the signal aborts. */
async function bind({ address, family }: LookupAddress, port: number, signal: AbortSignal): Promise<Mapping> {
  const socket = createSocket({ type: family === 6 ? "udp6" : "udp4", signal }).on("error", () => {});
  socket.connect(port, address);
  await once(socket, "connect", { signal });
  const id = randomBytes(12);
  const send = () =>
    signal.aborted || socket.send(writeStun({ type: METHODS.binding | KINDS.request, id }, []));
  const timer = setInterval(send, REPEAT_AFTER_MS);
  socket.on("close", () => clearInterval(timer));
  send();
  for (;;) {
    const response = readStun((await once(socket, "message", { signal }))[0]);
    const mapped = response?.id.equals(id) && readAddress(response.attributes.get(ATTRIBUTES.mapped), id);
    if (mapped) return { server: address, local: socket.address().address, mapped: mapped.ip };
  }
}

/** Its value has the URLs that work. */
export async function checkTurn(setup: Setup, welcome: WelcomeMessage): Promise<Found<readonly IceUrl[]>> {
  const servers = iceUrls(setup, welcome, /^turns?:/i);
  const isRelayOnly = setup.options.iceTransportPolicy === "relay";
  if (servers.length === 0 && welcome.ice?.isTurnWithheld)
    stop(
      (isRelayOnly ? failed : warning)(
        `The signaling server gives no TURN credentials, because it requires no tokens.${isRelayOnly ? " The page connects through TURN only." : ""}`,
        "Start it with --token-secret-file, or with --turn-without-tokens, which lets anybody relay at your cost.",
      ),
    );
  if (servers.length === 0 && isRelayOnly)
    fail(
      "The page connects through TURN only, and there is no TURN server.",
      "Set --turn-urls and --turn-secret-file, and require tokens or set --turn-without-tokens.",
    );
  if (servers.length === 0) stop(skipped("No TURN server: visitors who reach no peer use the origin."));
  const findings = await Promise.all(servers.map((server) => tryTurn(server, setup)));
  const finding = anyOf(findings);
  if (finding.status === "failed") stop(finding);
  return { ...finding, value: servers.filter((_, at) => findings[at]?.status === "ok") };
}

async function tryTurn(ice: IceUrl, { scope, visitor }: Setup): Promise<Finding> {
  const server = serverOf(ice, scope);
  if ("status" in server) return server;
  const ignore = () => {};
  const opening = TurnAllocation.open(server);
  opening.then((allocation) => allocation.close(), ignore);
  try {
    const { relayed } = await abortable(opening, AbortSignal.timeout(visitor.http.timeoutMs));
    return judgeRelay(ice.urls, relayed.ip, scope);
  } catch (error) {
    const reason = failureReason(error)
      .replace(/^The TURN server/, "it")
      .replace(/\0|\.$/g, "");
    const fix = /error 401/.test(reason)
      ? "Give coturn use-auth-secret with the signaling server's TURN secret, and check both clocks."
      : /error \d/.test(reason)
        ? "See the TURN server's log and quotas."
        : /certificate/.test(reason)
          ? `Give it a valid certificate for ${server.host}.`
          : `Start it, and open ${server.transport === "udp" ? "UDP" : "TCP"} port ${server.port}.`;
    return failed(`${ice.urls} allocates no relay: ${reason}.`, fix);
  }
}

export function judgeRelay(url: string, relayed: string, scope: Scope): Finding {
  if (!isNarrower(scopeOf(relayed), scope)) return ok(`${url} allocates a relay.`);
  return failed(
    `${url} relays at the private address ${relayed}.`,
    "Set coturn's external-ip to its public address.",
  );
}
