import { second } from "../../base/time.ts";
import type { ServerMessage } from "../../protocol/signaling/index.ts";
import type { Presence } from "./presence.ts";

/** By then the engine has joined the swarms that it wants, and the dials that wait for it have timed out. */
const JOINED_WITHIN_MS = 15 * second;

/**
 * Ends a page's presence, and returns its socket for the engine. An engine refuses offers in a swarm that it has not joined
 * yet, so a swarm's signals are held until the server responds to the engine's own announce.
 */
export function adoptSocket(presence: Presence): WebSocket | undefined {
  const socket = presence.release();
  if (!socket) return undefined;
  const { queued, offered = [] } = presence;
  const swarms = new Set([...presence.swarms.keys(), ...offered]);
  let isWelcomed = false;
  const onMessage = (event: MessageEvent<string>) => {
    const message: ServerMessage = JSON.parse(event.data);
    isWelcomed ||= message.type === "welcome";
    if (message.type === "introduce" && swarms.has(message.content)) {
      queued.push(message);
      event.stopImmediatePropagation();
    } else if (message.type === "peers" && isWelcomed && swarms.delete(message.content))
      for (const signal of queued.filter(({ content }) => content === message.content))
        socket.dispatchEvent(new MessageEvent("message", { data: JSON.stringify(signal) }));
  };
  socket.addEventListener("message", onMessage);
  setTimeout(() => {
    socket.removeEventListener("message", onMessage);
    if (socket.readyState !== socket.OPEN) return;
    // An engine that failed to start has not taken it.
    if (!isWelcomed) return socket.close();
    for (const content of swarms) socket.send(JSON.stringify({ type: "leave", content }));
  }, JOINED_WITHIN_MS);
  return socket;
}
