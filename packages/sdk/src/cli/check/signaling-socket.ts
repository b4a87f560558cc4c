import { randomBytes } from "node:crypto";
import { WebSocket } from "ws";
import { attempt } from "../../base/attempt.ts";
import { KIB } from "../../base/bytes.ts";
import type { PeerId } from "../../base/ids.ts";
import { createIdentity } from "../../platform/crypto.ts";
import { sha256 } from "../../platform/node/peer-platform.ts";
import { readBounded } from "../../platform/node/proxy.ts";
import { socketUrl } from "../../platform/tracker/connection.ts";
import {
  type ClientMessage,
  decodeServerMessage,
  type ErrorMessage,
  encodeClientMessage,
  type ServerMessage,
  SIGNAL_VERSION,
  type WelcomeMessage,
} from "../../protocol/signaling/index.ts";
import { type HttpClient, serverError, USER_AGENT } from "./http-client.ts";

export interface SignalingTarget {
  readonly url: URL;
  readonly token: string;
  /** The page's. */
  readonly origin: string;
  readonly http: HttpClient;
}

/** How far a connection got. */
export type Handshake =
  | { readonly outcome: "welcomed"; readonly welcome: WelcomeMessage; readonly socket: SignalingSocket }
  | { readonly outcome: "unreachable"; readonly error: unknown }
  /** `code` is the signaling server's. */
  | { readonly outcome: "not-upgraded"; readonly status: number; readonly code: string | undefined }
  | { readonly outcome: "refused"; readonly error: ErrorMessage }
  /** The WebSocket opened, and then closed, stayed silent, or spoke another protocol. */
  | { readonly outcome: "no-welcome" };

export interface SignalingSocket {
  readonly peer: PeerId;
  send(message: ClientMessage): void;
  /** Replaces the listener. It gets undefined when the connection ends. */
  listen(listener: (message: ServerMessage | undefined) => void): void;
  close(): void;
}

const MAX_MESSAGE_BYTES = 256 * KIB;
const MAX_ERROR_BYTES = 4 * KIB;

/**
 * Connects once, as a page does, and follows no redirect.
 * @param policy whether the site's policy applies to this peer
 */
export async function connect(
  { url, token, origin, http }: SignalingTarget,
  policy: boolean,
): Promise<Handshake> {
  const { peer, secret } = await createIdentity(sha256, (length) => new Uint8Array(randomBytes(length)));
  return new Promise((resolve) => {
    const ws = new WebSocket(socketUrl(url.href, token), {
      ...http.optionsFor(url),
      origin,
      headers: { "user-agent": USER_AGENT },
      maxPayload: MAX_MESSAGE_BYTES,
    });
    let isOpen = false;
    const end = (handshake: Handshake) => {
      clearTimeout(timer);
      resolve(handshake);
      if (handshake.outcome !== "welcomed") ws.terminate();
    };
    const lose = (error: unknown) =>
      end(isOpen ? { outcome: "no-welcome" } : { outcome: "unreachable", error });
    const timer = setTimeout(() => lose({ code: "ETIMEDOUT" }), http.timeoutMs);
    const socket: SignalingSocket = {
      peer,
      send: (message) => ws.send(encodeClientMessage(message), () => {}),
      listen: (next) => {
        listener = next;
        if (ws.readyState === WebSocket.CLOSED) next(undefined);
      },
      close: () => {
        listener = () => {};
        ws.close(1000);
        setTimeout(() => ws.terminate(), http.timeoutMs).unref();
      },
    };
    let listener = (message: ServerMessage | undefined): void => {
      listener = () => {};
      if (message?.type === "welcome") end({ outcome: "welcomed", welcome: message, socket });
      else
        end(message?.type === "error" ? { outcome: "refused", error: message } : { outcome: "no-welcome" });
    };
    ws.on("open", () => {
      isOpen = true;
      socket.send({ type: "hello", version: SIGNAL_VERSION, peer, secret, policy });
    });
    ws.on("message", (data) => listener(attempt(() => decodeServerMessage(String(data)))));
    ws.on("error", lose);
    ws.on("close", () => listener(undefined));
    ws.on("unexpected-response", async (_, response) => {
      const { code } = serverError(await readBounded(response, MAX_ERROR_BYTES).catch(() => Buffer.alloc(0)));
      end({ outcome: "not-upgraded", status: response.statusCode ?? 0, code });
    });
  });
}
