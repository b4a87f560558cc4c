import { once } from "node:events";
import { type Agent, get, type IncomingMessage, type RequestOptions } from "node:http";
import { get as getSecurely } from "node:https";
import { BlockList, isIP } from "node:net";
import { Readable } from "node:stream";
import { TLSSocket } from "node:tls";
import type { HttpsProxyAgent } from "https-proxy-agent";
import type { SocksProxyAgent } from "socks-proxy-agent";
import { second } from "../../base/time.ts";
import { badOption } from "../option-rules.ts";
import { within } from "../timers.ts";

/** The agent for a request to this URL; undefined for one that needs no proxy. */
export type Connect = (url: URL) => Agent | undefined;

/**
 * Reaches servers through the HTTP and SOCKS proxies in the environment variables.
 * @throws RivuletError `bad-option` for a malformed proxy URL, or one of another kind.
 */
export async function openProxies(env: NodeJS.ProcessEnv = process.env): Promise<Connect> {
  if (!Object.values(VARIABLES).some((names) => firstOf(names, env))) return () => undefined;
  const [{ HttpsProxyAgent }, { SocksProxyAgent }] = await Promise.all([
    import("https-proxy-agent"),
    import("socks-proxy-agent"),
  ]);
  return (url) => {
    const proxy = proxyFor(url, env);
    if (!proxy) return undefined;
    const isSocks = proxy.protocol.startsWith("socks");
    return afterHandshake(isSocks ? new SocksProxyAgent(proxy) : new HttpsProxyAgent(proxy));
  };
}

/** A request cannot be aborted until it has its socket. */
const HANDSHAKE_WAIT_MS = 5 * second;

/** Node.js refuses a socket with unread bytes, so a request would fail if the ServerHello arrived before it got its socket. */
function afterHandshake(agent: HttpsProxyAgent<string> | SocksProxyAgent): Agent {
  const connect = agent.connect.bind(agent);
  agent.connect = async (request, options) => {
    const socket = await connect(request, options);
    if (socket instanceof TLSSocket) await within(HANDSHAKE_WAIT_MS, once(socket, "secureConnect"));
    return socket;
  };
  return agent;
}

/** In the order in which curl reads them: the scheme's own variable first, and lower case before upper case. */
const VARIABLES = {
  "http:": ["http_proxy", "HTTP_PROXY"],
  "https:": ["https_proxy", "HTTPS_PROXY"],
  any: ["all_proxy", "ALL_PROXY"],
} as const;

/** @throws RivuletError `bad-option`. */
export function proxyFor(url: URL, env: NodeJS.ProcessEnv = process.env): URL | undefined {
  const text = firstOf(VARIABLES[isSecure(url) ? "https:" : "http:"], env) ?? firstOf(VARIABLES.any, env);
  if (text === undefined || isExcepted(url, firstOf(["no_proxy", "NO_PROXY"], env) ?? "")) return undefined;
  const whole = text.includes("://") ? text : `http://${text}`;
  const proxy = URL.parse(whole);
  if (proxy && /^(https?|socks(4a?|5h?)?):$/.test(proxy.protocol)) return proxy;
  throw badOption(
    "Invalid proxy URL in HTTPS_PROXY, HTTP_PROXY or ALL_PROXY. Use a URL such as http://proxy.example:3128 or socks5h://127.0.0.1:1080.",
  );
}

/** A proxy's URL without its password, for messages. */
export function withoutPassword({ protocol, host }: URL): string {
  return `${protocol}//${host}`;
}

function isSecure({ protocol }: URL): boolean {
  return protocol === "wss:" || protocol === "https:";
}

function firstOf(names: readonly string[], env: NodeJS.ProcessEnv): string | undefined {
  return names.map((name) => env[name]?.trim()).find(Boolean);
}

/** `exceptions` has `*`, hosts (with their subdomains), addresses and CIDR blocks, each with a port or without. */
function isExcepted(url: URL, exceptions: string): boolean {
  const host = url.hostname.replace(/^\[|\]$/g, "").replace(/\.$/, "");
  const port = url.port || (isSecure(url) ? "443" : "80");
  return exceptions
    .toLowerCase()
    .split(/[\s,]+/)
    .some((entry) => {
      if (entry === "*") return true;
      const [, bracketed, plain, only] = /^(?:\[(.+)\]|([^:]*|.*:.*:.*?))(?::(\d+))?$/.exec(entry) ?? [];
      const name = (bracketed ?? plain ?? "").replace(/^\*?\./, "");
      if (name === "" || (only !== undefined && only !== port)) return false;
      return host === name || (isIP(host) ? isInBlock(host, name) : host.endsWith(`.${name}`));
    });
}

function isInBlock(address: string, block: string): boolean {
  const [net = "", bits = ""] = block.split("/");
  const [family, maxBits] = isIP(net) === 6 ? (["ipv6", 128] as const) : (["ipv4", 32] as const);
  if (!isIP(net) || !/^\d{1,3}$/.test(bits) || Number(bits) > maxBits) return false;
  const list = new BlockList();
  list.addSubnet(net, Number(bits), family);
  return list.check(address, isIP(address) === 6 ? "ipv6" : "ipv4");
}

const MAX_REDIRECTS = 5;

/** Sends a GET request, and follows redirects. `at`: where the response came from. */
async function getFollowing(
  url: URL,
  connect: Connect,
  options: Pick<RequestOptions, "headers" | "signal">,
): Promise<{ readonly response: IncomingMessage; readonly at: URL }> {
  for (let at = url, redirects = 0; ; redirects++) {
    const request = (at.protocol === "https:" ? getSecurely : get)(at, { ...options, agent: connect(at) });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const { statusCode: status = 0, headers } = response;
    if (status < 300 || status >= 400 || headers.location === undefined || redirects >= MAX_REDIRECTS)
      return { response, at };
    response.destroy();
    at = new URL(headers.location, at);
  }
}

/** Loads a small file from a web server, and follows redirects. Text beyond `maxBytes` may be truncated. */
export async function getText(
  url: URL,
  options: { readonly connect: Connect; readonly maxBytes: number; readonly timeoutMs: number },
): Promise<{ readonly status: number; readonly text: string }> {
  const { connect, maxBytes } = options;
  const { response } = await getFollowing(url, connect, { signal: AbortSignal.timeout(options.timeoutMs) });
  return { status: response.statusCode ?? 0, text: (await readBounded(response, maxBytes)).toString() };
}

/** Stops as soon as it has more than `maxBytes`, so the caller recognises a longer body by its length. */
export async function readBounded(body: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  let bytes = 0;
  for await (const part of body) {
    parts.push(part);
    bytes += part.byteLength;
    if (bytes > maxBytes) break;
  }
  return Buffer.concat(parts);
}

export function headersOf({ headersDistinct }: IncomingMessage): Headers {
  const headers = new Headers();
  for (const [name, values = []] of Object.entries(headersDistinct))
    for (const value of values) headers.append(name, value);
  return headers;
}

/** A `fetch` for GET requests that uses the proxies, which Node's own ignores. Through a proxy it requests no compression. */
export function fetchThrough(connect: Connect): (url: string, init: RequestInit) => Promise<Response> {
  return async (text, init) => {
    const url = new URL(text);
    if (!connect(url)) return fetch(text, init);
    const { response, at } = await getFollowing(url, connect, {
      headers: Object.fromEntries(new Headers(init.headers)),
      signal: init.signal ?? undefined,
    });
    const { statusCode: status = 0 } = response;
    const hasBody = ![204, 205, 304].includes(status);
    if (!hasBody) response.resume();
    const body = hasBody ? (Readable.toWeb(response) as ReadableStream<Uint8Array>) : null;
    return Object.defineProperties(new Response(body, { status, headers: headersOf(response) }), {
      url: { value: at.href },
      redirected: { value: at !== url },
    });
  };
}
