import { randomBytes } from "node:crypto";
import { on, once } from "node:events";
import { WebSocket } from "ws";
import { attempt } from "../../base/attempt.ts";
import { KIB } from "../../base/bytes.ts";
import { createIdentity } from "../../platform/crypto.ts";
import { readBounded } from "../../platform/node/proxy.ts";
import { sha256 } from "../../platform/node/sha256.ts";
import { socketUrl } from "../../platform/tracker/connection.ts";
import {
  type ClientMessage,
  decodeServerMessage,
  encodeClientMessage,
  type ServerMessage,
  SIGNAL_VERSION,
} from "../../protocol/signaling/index.ts";
import { refusalText, versionMismatch } from "../../protocol/signaling/version.ts";
import { whyBlocked } from "./addresses.ts";
import { fail, stop } from "./checklist.ts";
import { serverError, USER_AGENT, unreachable } from "./http-client.ts";
import { CORRECT_URL, notUpgraded, Refusal } from "./refusals.ts";
import type { Setup } from "./setup.ts";

export type SignalingSocket = Awaited<ReturnType<typeof connect>>;

const MAX_MESSAGE_BYTES = 256 * KIB;
const MAX_ERROR_BYTES = 4 * KIB;

/**
 * Connects once, as a page does, and follows no redirect. The connection lasts for one timeout at most.
 * @param policy whether the site's policy applies to this peer
 */
export async function connect({ options, visitor, token }: Setup, policy: boolean) {
  const url = visitor.upgraded(new URL(options.signal));
  const blocked = whyBlocked(url, visitor.page);
  if (blocked) stop(blocked);
  const { peer, secret } = await createIdentity(sha256, (length) => new Uint8Array(randomBytes(length)));
  const ws = new WebSocket(socketUrl(url.href, token), {
    ...visitor.http.optionsFor(url),
    origin: visitor.page.url.origin,
    headers: { "user-agent": USER_AGENT },
    maxPayload: MAX_MESSAGE_BYTES,
  }).on("error", () => {});
  setTimeout(() => ws.terminate(), visitor.http.timeoutMs).unref();
  const received = on(ws, "message", { close: ["close"] });
  const send = (message: ClientMessage) => ws.send(encodeClientMessage(message), () => {});
  /** Undefined when the connection has ended, or speaks another protocol. */
  const next = async <Type extends ServerMessage["type"]>(type: Type) => {
    for (;;) {
      const event = await received.next().catch(() => undefined);
      const message = attempt(() => decodeServerMessage(String(event?.value?.[0])));
      if (message?.type === "error") throw new Refusal(message.code, refusalText(message));
      if (!message || message.type === type)
        return message as Extract<ServerMessage, { type: Type }> | undefined;
    }
  };
  try {
    const opening = Promise.race([once(ws, "open"), once(ws, "unexpected-response")]);
    const [, response] = await opening.catch((error) => stop(unreachable(url, error)));
    if (response) {
      const body = await readBounded(response, MAX_ERROR_BYTES).catch(() => Buffer.alloc(0));
      throw notUpgraded(url, response.statusCode, serverError(body).code);
    }
    send({ type: "hello", version: SIGNAL_VERSION, peer, secret, policy });
    const welcome = await next("welcome");
    if (!welcome) fail(`${url} opens a WebSocket, but sends no Rivulet welcome.`, CORRECT_URL);
    if (welcome.version !== SIGNAL_VERSION)
      throw new Refusal("version", versionMismatch({ server: welcome.version, client: SIGNAL_VERSION }));
    return { peer, welcome, send, next, close: () => ws.close(1000) };
  } catch (error) {
    ws.terminate();
    throw error;
  }
}
