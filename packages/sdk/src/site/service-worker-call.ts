import { resultWithin } from "../platform/timers.ts";
import type { ToServiceWorker } from "./service-worker/messages.ts";

/** Sends a message with a port for the reply. Resolves with the reply, or with undefined after the timeout. */
export function callServiceWorker<Reply>(
  worker: Pick<ServiceWorker, "postMessage"> | null,
  message: ToServiceWorker,
  timeoutMs: number,
): Promise<Reply | undefined> {
  const { port1, port2 } = new MessageChannel();
  worker?.postMessage(message, [port2]);
  return nextMessage<Reply>(port1, timeoutMs).finally(() => port1.close());
}

export function nextMessage<Data>(port: MessagePort, timeoutMs: number): Promise<Data | undefined> {
  const received = new Promise<Data>((resolve) => {
    port.onmessage = ({ data }) => resolve(data);
  });
  return resultWithin(timeoutMs, received);
}
