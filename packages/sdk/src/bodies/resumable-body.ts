import { concatBytes, equalBytes } from "../base/bytes.ts";
import type { ByteRange } from "../client/response.ts";
import { abortReason } from "../platform/abort.ts";

/** A part of a body that one source brings, such as a Response or a `RemoteResponse`. */
export interface BodyPart {
  /** The next bytes; undefined at the end. Throws when the source fails. */
  read(): Promise<Uint8Array | undefined>;
  cancel(): void;
}

/** After this many sources in a row that brought nothing, the body fails. */
const MAX_FAILURES = 6;

/**
 * A body that several sources bring, one after the other. Where one ends early, `next` gives the source of the rest, from
 * byte `start` on. When it gives none, the body fails with the last source's error.
 */
export function resumableBody(parts: {
  readonly first: BodyPart;
  readonly range: ByteRange;
  readonly next: (start: number) => Promise<BodyPart | undefined>;
  /** The body has ended or failed, or its reader has cancelled it. */
  readonly onEnd?: (isComplete: boolean) => void;
  /** Fails the body with its reason. */
  readonly signal?: AbortSignal | null | undefined;
}): ReadableStream<Uint8Array> {
  const { range, signal } = parts;
  let source: BodyPart | undefined = parts.first;
  let position = range.start;
  let failures = 0;
  let error: unknown;
  let isOver = false;
  let onAbort: () => void;
  const end = () => {
    if (isOver) return;
    isOver = true;
    source?.cancel();
    signal?.removeEventListener("abort", onAbort);
    parts.onEnd?.(position >= range.end);
  };
  const readFrom = async (part: BodyPart) => {
    try {
      return await part.read();
    } catch (cause) {
      error = cause;
      return undefined;
    }
  };
  return new ReadableStream<Uint8Array>(
    {
      start(controller) {
        onAbort = () => {
          end();
          controller.error(abortReason(signal));
        };
        if (signal?.aborted) onAbort();
        else signal?.addEventListener("abort", onAbort);
      },
      async pull(controller) {
        while (!isOver) {
          if (position >= range.end) {
            end();
            return controller.close();
          }
          const bytes = source && (await readFrom(source));
          if (isOver) return;
          if (bytes && bytes.byteLength > 0) {
            failures = 0;
            // The Content-Length was sent already: a source that brings more must not exceed it.
            const wanted = bytes.subarray(0, range.end - position);
            position += wanted.byteLength;
            controller.enqueue(wanted);
            if (position < range.end) return;
            continue;
          }
          source?.cancel();
          source = failures++ < MAX_FAILURES ? await parts.next(position).catch(() => undefined) : undefined;
          // The reader cancelled the body while the next source was being found.
          if (isOver) return source?.cancel();
          if (source) continue;
          end();
          return controller.error(error ?? new TypeError("The response body ended early."));
        }
      },
      cancel: end,
    },
    { highWaterMark: 0 },
  );
}

export function bodyPartOf({ body }: { readonly body: ReadableStream<Uint8Array> | null }): BodyPart {
  const reader = body?.getReader();
  return {
    read: async () => (await reader?.read())?.value,
    cancel: () => void reader?.cancel().catch(() => undefined),
  };
}

/** Where a response's body begins within the file, by its Content-Range. */
export function firstByteOf(headers: Headers): number {
  const [, start = 0] = /^bytes (\d+)-/.exec(headers.get("content-range") ?? "") ?? [];
  return Number(start);
}

/**
 * A part without its first bytes, which the page has from another source already. Undefined unless they are the same, so that
 * no body has bytes of two versions.
 */
export async function after(sent: Uint8Array, part: BodyPart): Promise<BodyPart | undefined> {
  let read: Uint8Array = new Uint8Array();
  while (read.byteLength <= sent.byteLength) {
    const bytes = await part.read();
    if (!bytes) return undefined;
    read = concatBytes([read, bytes]);
  }
  if (!equalBytes(read.subarray(0, sent.byteLength), sent)) return undefined;
  const unread = [read.subarray(sent.byteLength)];
  return { read: async () => unread.pop() ?? part.read(), cancel: () => part.cancel() };
}
