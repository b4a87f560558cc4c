import { once } from "node:events";
import {
  createServer,
  get,
  type IncomingMessage,
  type RequestListener,
  type ServerResponse,
} from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, isIPv6, type Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { RivuletError } from "../../../packages/sdk/src/base/errors.ts";
import { RUN_PATH, SIGNAL_PATH } from "../../src/device/messages.ts";
import { routeUpgrades } from "../upgrades.ts";
import type { Certificate } from "./certificate.ts";
import { forwardUpgrade } from "./forward-upgrade.ts";
import { withHttpRedirect } from "./http-redirect.ts";

/** All that the device page loads. The rest of the demo has no access control, so it stays on the loopback address. */
const FORWARDED =
  /^\/(device\.html|device-frame\.js|favicon\.svg|(styles|build)\/[\w-]+\.(css|js)|device\/[\w-]+\/(rivulet\.json|\w+\.bin))$/;

export interface GatewayOptions {
  /** An address of this machine, or a name for one. */
  readonly host: string;
  readonly port: number;
  /** Undefined: plain HTTP, for a proxy that adds TLS. */
  readonly certificate: Certificate | undefined;
  /** Of the demo's site, on the loopback address. */
  readonly sitePort: number;
}

export interface Gateway {
  /** What a person types on the device, or gives to the proxy. */
  readonly url: string;
  close(): Promise<void>;
}

/** Serves the device page to other devices. @throws RivuletError `connection-failed`. */
export async function openGateway({ host, port, certificate, sitePort }: GatewayOptions): Promise<Gateway> {
  const serve: RequestListener = (request, response) => forward(request, response, sitePort);
  const site = certificate ? createHttpsServer(certificate, serve) : createServer(serve);
  const server = certificate ? withHttpRedirect(site) : site;
  const upgrades = routeUpgrades(site);
  for (const path of [RUN_PATH, SIGNAL_PATH]) upgrades.set(path, forwardUpgrade(sitePort, path));
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  try {
    await once(server.listen(port, host), "listening");
  } catch (cause) {
    const message = `Cannot listen on ${host}. --host must be an address of this machine, or a name for one.`;
    throw new RivuletError("connection-failed", message, { cause });
  }
  return {
    url: `${certificate ? "https" : "http"}://${isIPv6(host) ? `[${host}]` : host}:${(server.address() as AddressInfo).port}`,
    async close() {
      const closed = once(server.close(), "close");
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

function forward({ url = "", headers }: IncomingMessage, response: ServerResponse, port: number): void {
  const [asked = ""] = url.split("?");
  // The shortest address to type with a remote control.
  const path = asked === "/" ? "/device.html" : asked;
  if (!FORWARDED.test(path)) {
    response
      .writeHead(404, { "Content-Type": "text/plain" })
      .end("This address serves only the device test.\n");
    return;
  }
  const { "accept-encoding": encodings = "identity", range } = headers;
  const passed = { "accept-encoding": encodings, ...(range && { range }) };
  get({ host: "127.0.0.1", port, path, headers: passed }, (reply) => {
    pipeline(reply, response.writeHead(reply.statusCode ?? 502, reply.headers)).catch(() => reply.destroy());
  }).on("error", () => response.destroy());
}
