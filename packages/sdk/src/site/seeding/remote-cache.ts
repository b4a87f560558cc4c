import { second } from "../../base/time.ts";
import { nextMessage } from "../service-worker-call.ts";
import { type CachedPart, type CacheQuery, PART_BYTES } from "./cache-reader.ts";

/*
 * A page reads the HTTP cache through the Service Worker, because its own miss would log an error to its console. Over the
 * port of the message `read`, the Service Worker sends one `CachedPart` at first and one for each `true` from the page, then
 * null. The page sends `false` when it wants no more. With `inBatches` each message is an array of those, so that a small
 * file costs the page one task.
 */

/** Chromium lets a read wait while the file is being downloaded, and the earliest Service Workers never reply. */
const REPLY_TIMEOUT_MS = 5 * second;
/** The page has gone by then, and an open read must not hold up the next one's requests. */
const PULL_TIMEOUT_MS = 10 * second;

export async function* readThrough(
  worker: Pick<ServiceWorker, "postMessage">,
  query: CacheQuery,
): AsyncGenerator<CachedPart> {
  const { port1: port, port2 } = new MessageChannel();
  worker.postMessage({ rivulet: "read", ...query, inParts: true, inBatches: true }, [port2]);
  try {
    for (;;) {
      const reply = await nextMessage<CachedPart | (CachedPart | null)[] | ArrayBuffer | null>(
        port,
        REPLY_TIMEOUT_MS,
      );
      // A Service Worker of an earlier release sends the whole file.
      if (reply instanceof ArrayBuffer) {
        yield { type: "head", isPrivate: false, date: 0, ageMs: 0 };
        return yield { type: "bytes", offset: 0, bytes: new Uint8Array(reply) };
      }
      for (const part of [reply].flat()) {
        if (!part) return;
        yield part;
      }
      port.postMessage(true);
    }
  } finally {
    port.postMessage(false);
    port.close();
  }
}

export async function sendParts(
  parts: AsyncIterable<CachedPart>,
  port: MessagePort,
  inBatches = false,
): Promise<void> {
  const batch: CachedPart[] = [];
  for await (const part of parts) {
    batch.push(part);
    if (inBatches && (part.type !== "bytes" || part.bytes.byteLength < PART_BYTES)) continue;
    port.postMessage(inBatches ? batch.splice(0) : batch.pop());
    if (!(await nextMessage<boolean>(port, PULL_TIMEOUT_MS))) break;
  }
  port.postMessage(inBatches ? [...batch, null] : null);
  port.close();
}

/** For pages of earlier releases, which expect the whole file or null. */
export async function sendWhole(parts: AsyncIterable<CachedPart>, port: MessagePort): Promise<void> {
  const chunks: BlobPart[] = [];
  for await (const part of parts) {
    if (part.type === "head" && part.isPrivate) break;
    if (part.type === "bytes") chunks.push(part.bytes as Uint8Array<ArrayBuffer>);
  }
  const whole = chunks.length > 0 ? await new Blob(chunks).arrayBuffer() : null;
  port.postMessage(whole, whole ? [whole] : []);
}
