import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { isIPv4 } from "node:net";
import { decodeBindingRequest, encodeBindingRequest, encodeBindingResponse } from "./binding.ts";

const RETRY_MS = 250;
/** A process that is starting may be busy for a while. */
const ATTEMPTS = 8;
const LOOPBACK: Readonly<Record<string, string>> = { "0.0.0.0": "127.0.0.1", "::": "::1" };

/** Whether what holds this UDP port of this machine responds byte for byte as this server would. coturn does not. */
export async function isHeldBySibling(boundAddress: string, port: number): Promise<boolean> {
  const address = LOOPBACK[boundAddress] ?? boundAddress;
  const socket = createSocket(isIPv4(address) ? "udp4" : "udp6");
  const bytes = encodeBindingRequest(randomBytes(12));
  const request = decodeBindingRequest(bytes);
  let timer: NodeJS.Timeout | undefined;
  const isSibling = await new Promise<boolean>((resolve) => {
    const send = (attempt: number) => {
      if (attempt === ATTEMPTS) return resolve(false);
      socket.send(bytes);
      timer = setTimeout(() => send(attempt + 1), RETRY_MS);
    };
    socket.on("error", () => resolve(false));
    socket.on("connect", () => send(0));
    socket.on("message", (response) =>
      resolve(request !== undefined && response.equals(encodeBindingResponse(request, socket.address()))),
    );
    socket.connect(port, address);
  });
  clearTimeout(timer);
  socket.close();
  return isSibling;
}
