import { concatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { PROTOCOL_VERSION } from "./limits.ts";

/*
 * How a connection of a share or a room begins.
 *
 *   80 greeting   version (1) | nonce (32)
 *   81 proof      knows (32) | bound (32)
 *   82 refusal    reason (1): 1 another version, 2 wrong URL secret or password, 3 man in the middle
 */
export type HandshakeMessage =
  | { readonly type: "greeting"; readonly version: number; readonly nonce: Uint8Array }
  | { readonly type: "proof"; readonly knows: Uint8Array; readonly bound: Uint8Array }
  | { readonly type: "refusal"; readonly reason: RefusalReason };

export type RefusalReason = "version" | "unknown" | "intercepted";

export const NONCE_BYTES = 32;
/** An uncompressed point of P-256. */
export const PUBLIC_KEY_BYTES = 65;
/** A key fingerprint: the first bytes of the SHA-256 of a public key. */
export const KEY_PRINT_BYTES = 16;
/** HMAC-SHA-256. */
const MAC_BYTES = 32;

const GREETING = 0x80;
const PROOF = 0x81;
const REFUSAL = 0x82;

const REFUSAL_REASONS: readonly RefusalReason[] = ["version", "unknown", "intercepted"];

export function writeHandshakeMessage(message: HandshakeMessage): Uint8Array {
  switch (message.type) {
    case "greeting":
      return concatBytes([Uint8Array.of(GREETING, message.version), message.nonce]);
    case "proof":
      return concatBytes([Uint8Array.of(PROOF), message.knows, message.bound]);
    case "refusal":
      return Uint8Array.of(REFUSAL, REFUSAL_REASONS.indexOf(message.reason) + 1);
    default:
      return message satisfies never;
  }
}

/**
 * Undefined for bytes of another type. The fields of the result are views into `bytes`.
 * @throws RivuletError `message-malformed`.
 */
export function readHandshakeMessage(bytes: Uint8Array): HandshakeMessage | undefined {
  switch (bytes[0]) {
    case GREETING:
      // Another version may have another layout behind the version.
      if (bytes[1] !== undefined && bytes[1] !== PROTOCOL_VERSION)
        return { type: "greeting", version: bytes[1], nonce: bytes.subarray(0, 0) };
      return {
        type: "greeting",
        version: PROTOCOL_VERSION,
        nonce: bodyOf(bytes, 1 + NONCE_BYTES).subarray(1),
      };
    case PROOF: {
      const body = bodyOf(bytes, 2 * MAC_BYTES);
      return { type: "proof", knows: body.subarray(0, MAC_BYTES), bound: body.subarray(MAC_BYTES) };
    }
    case REFUSAL:
      return { type: "refusal", reason: REFUSAL_REASONS[(bodyOf(bytes, 1)[0] as number) - 1] ?? "unknown" };
    default:
      return undefined;
  }
}

function bodyOf(bytes: Uint8Array, length: number): Uint8Array {
  if (bytes.byteLength === 1 + length) return bytes.subarray(1);
  throw new RivuletError("message-malformed", "Malformed handshake message: length.");
}
