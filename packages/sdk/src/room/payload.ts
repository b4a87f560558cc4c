import { KIB, MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { isInstance } from "../base/realms.ts";
import { unshared } from "../platform/crypto.ts";
import { utf8 } from "../platform/secure/keys.ts";
import { isRecord } from "../protocol/signaling/fields.ts";
import { readJson } from "./mesh/frames.ts";

/** A message's value, serialized. */
export interface Payload {
  readonly isJson: 0 | 1;
  readonly sizeBytes: number;
  /** A `Header` as JSON, if there is anything to say. */
  readonly header: Uint8Array | undefined;
  /** Rejects with `file-unreadable`. */
  read(): Promise<Uint8Array>;
}

/** `type` makes the bytes a `Blob`, and `name` a `File`. */
interface Header {
  readonly metadata?: unknown;
  readonly type?: string;
  readonly name?: string;
  readonly lastModified?: number;
}

export const MAX_MESSAGE_BYTES = 16 * MIB;
const MAX_HEADER_BYTES = 32 * KIB;

/**
 * Bytes are copied, so that the caller may keep using them. A `Blob` is read once, when its turn comes.
 * @throws RivuletError `bad-option`, `message-too-large`.
 */
export function writePayload(value: unknown, metadata?: unknown): Payload {
  const header = writeHeader({ metadata, ...describeBlob(value) });
  if (isInstance(value, Blob)) {
    // A Blob of a frame cannot be read once that frame is removed.
    const blob = new Blob([value]);
    let reading: Promise<Uint8Array> | undefined;
    return { isJson: 0, sizeBytes: checkSize(blob.size), header, read: () => (reading ??= readBlob(blob)) };
  }
  const view = isInstance(value, ArrayBuffer) ? new Uint8Array(value) : value;
  const isBytes = ArrayBuffer.isView(view);
  const bytes = isBytes ? new Uint8Array(view.buffer, view.byteOffset, view.byteLength) : writeJson(value);
  const sizeBytes = checkSize(bytes.length);
  const body = isBytes ? bytes.slice() : bytes;
  return { isJson: isBytes ? 0 : 1, sizeBytes, header, read: async () => body };
}

/** Undefined for invalid JSON. */
export function readValue(isJson: number, body: Uint8Array, header: Uint8Array | undefined): unknown {
  if (isJson) return readJson(body);
  const { type, name, lastModified } = readHeader(header);
  if (typeof type !== "string") return body;
  if (typeof name !== "string") return new Blob([unshared(body)], { type });
  const options = { type, lastModified: typeof lastModified === "number" ? lastModified : 0 };
  // A bot may save the file under this name.
  return new File([unshared(body)], name.replace(/[/\\]/g, "_"), options);
}

export function readMetadata(header: Uint8Array | undefined): { readonly metadata?: unknown } {
  const { metadata } = readHeader(header);
  return metadata === undefined ? {} : { metadata };
}

/**
 * No bytes for `undefined`.
 * @throws RivuletError `bad-option`, also for what JSON would silently spoil.
 */
export function writeJson(value: unknown): Uint8Array {
  try {
    const text = JSON.stringify(value, (_, inner: unknown) => {
      if (
        ArrayBuffer.isView(inner) ||
        [ArrayBuffer, Blob, Map, Set].some((type) => isInstance<object>(inner, type))
      )
        throw new Error(`it contains a ${(inner as object).constructor.name}`);
      return inner;
    });
    return utf8(text ?? "");
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : cause;
    throw new RivuletError(
      "bad-option",
      `The value cannot be serialized as JSON: ${why}. Send bytes or a Blob as the message, and the JSON as its \`metadata\`.`,
      { cause },
    );
  }
}

function describeBlob(value: unknown): Header {
  if (isInstance(value, File))
    return { type: value.type, name: value.name, lastModified: value.lastModified };
  return isInstance(value, Blob) ? { type: value.type } : {};
}

function writeHeader(header: Header): Uint8Array | undefined {
  if (header.metadata === undefined && header.type === undefined) return undefined;
  const bytes = writeJson(header);
  if (bytes.length <= MAX_HEADER_BYTES) return bytes;
  throw new RivuletError(
    "message-too-large",
    `\`metadata\` has at most 32 KiB, not ${bytes.length} bytes. Send the rest as a message.`,
  );
}

function readHeader(bytes: Uint8Array | undefined): { readonly [Name in keyof Header]?: unknown } {
  const header = bytes && readJson(bytes);
  return isRecord(header) ? header : {};
}

function checkSize(bytes: number): number {
  if (bytes <= MAX_MESSAGE_BYTES) return bytes;
  throw new RivuletError(
    "message-too-large",
    `A message has at most 16 MiB, not ${bytes} bytes. Send larger files with \`share()\` and \`room.library\`.`,
  );
}

async function readBlob(blob: Blob): Promise<Uint8Array> {
  try {
    return new Uint8Array(await blob.arrayBuffer());
  } catch (cause) {
    throw new RivuletError("file-unreadable", "The file was changed or removed. Select it again.", { cause });
  }
}
