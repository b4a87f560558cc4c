import { Fields, malformed } from "./fields.ts";
import {
  MAX_CODE_DATA_LENGTH,
  MAX_CODE_NUMBER,
  MAX_DURATION_MS,
  MAX_SIGNAL_MESSAGE_BYTES,
} from "./limits.ts";

/*
 * peer -> server, only after a welcome with `codes`
 *
 *   { "type": "code-open", "number"?: 1..999999999 }
 *   { "type": "code-guess", "number": 1..999999999, "data": <base64url> }
 *   { "type": "code-data", "data": <base64url> }
 *
 * server -> peer
 *
 *   { "type": "code-opened", "number": 1..999999999, "expiresInMs": 1..86400000 }
 *   { "type": "code-data", "data": <base64url> }
 *
 * The server pairs a number's sender with its first guess, and relays their `data`. See contributing/protocol/code.md.
 */
export type CodeClientMessage =
  /** `number`: the one that this peer had before it lost its connection. */
  | { readonly type: "code-open"; readonly number?: number }
  | { readonly type: "code-guess"; readonly number: number; readonly data: string }
  | { readonly type: "code-data"; readonly data: string };

export type CodeServerMessage =
  | { readonly type: "code-opened"; readonly number: number; readonly expiresInMs: number }
  | { readonly type: "code-data"; readonly data: string };

export function decodeCodeClientMessage(type: CodeClientMessage["type"], fields: Fields): CodeClientMessage {
  switch (type) {
    case "code-open":
      return { type, ...fields.maybe("number", () => readNumber(fields)) };
    case "code-guess":
      return { type, number: readNumber(fields), data: readData(fields) };
    case "code-data":
      return { type, data: readData(fields) };
    default:
      return type satisfies never;
  }
}

/**
 * Reads what a server message says about codes; undefined when that is nothing. It is not a part of
 * `decodeServerMessage`, which every page loads.
 * @throws RivuletError `message-too-large` or `message-malformed`.
 */
export function decodeCodeServerMessage(
  text: string,
): CodeServerMessage | { readonly type: "welcome"; readonly codes: boolean } | undefined {
  const fields = Fields.parse(text, MAX_SIGNAL_MESSAGE_BYTES);
  const type = fields.type();
  if (type === "welcome") return { type, codes: fields.raw("codes") === true };
  if (type === "code-data") return { type, data: readData(fields) };
  if (type !== "code-opened") return undefined;
  return { type, number: readNumber(fields), expiresInMs: fields.integer("expiresInMs", 1, MAX_DURATION_MS) };
}

function readNumber(fields: Fields): number {
  return fields.integer("number", 1, MAX_CODE_NUMBER);
}

function readData(fields: Fields): string {
  const data = fields.text("data", MAX_CODE_DATA_LENGTH);
  if (/[^\w-]/.test(data)) throw malformed(`"data" must be base64url without padding.`);
  return data;
}
