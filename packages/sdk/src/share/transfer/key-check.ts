import { concatBytes, equalBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { uint32 } from "../format/messages.ts";
import type { ShareKeys } from "./keys.ts";

/*
 * A share's id does not depend on its password, so a receiver's stored manifest begins with a key check value:
 *
 *   length = 64 (4) ‖ MAC (32) ‖ the same MAC (32) ‖ manifest
 *
 * The MAC is there twice, so that damage is not taken for another password. A manifest begins with the length of its listing, which
 * is never 64.
 */
const MAC_BYTES = 32;
const HEAD = uint32(2 * MAC_BYTES);
const CHECK_BYTES = HEAD.byteLength + 2 * MAC_BYTES;
/** The messages of the handshake's proofs begin with 1 and 2. */
const MESSAGE = Uint8Array.of(3);

/** What a receiver has stored, and may use. */
export interface Unlocked {
  readonly manifest: Uint8Array | undefined;
  /** What to store in front of the manifest. */
  readonly keyCheck: Uint8Array;
}

/** @throws RivuletError `password-wrong` if it was stored under another password. */
export async function unlock(
  stored: Uint8Array | undefined,
  keys: Pick<ShareKeys, "prove">,
): Promise<Unlocked> {
  const mac = await keys.prove(MESSAGE);
  const keyCheck = concatBytes([HEAD, mac, mac]);
  if (!stored) return { manifest: undefined, keyCheck };
  // Releases up to 0.7.0 stored none. Adding one now would lock the right password out, if this one is mistyped.
  if (!hasKeyCheck(stored)) return { manifest: stored, keyCheck: new Uint8Array(0) };
  const copy = (at: number) => stored.subarray(HEAD.byteLength + at, HEAD.byteLength + at + MAC_BYTES);
  const [first, second] = [copy(0), copy(MAC_BYTES)];
  if (equalBytes(first, mac) || equalBytes(second, mac))
    return { manifest: withoutKeyCheck(stored), keyCheck };
  // Peers send a damaged one again.
  if (!equalBytes(first, second)) return { manifest: undefined, keyCheck };
  throw new RivuletError(
    "password-wrong",
    "The password is wrong. The files that were received with the right one are kept.",
  );
}

export function withoutKeyCheck(stored: Uint8Array): Uint8Array {
  return hasKeyCheck(stored) ? stored.subarray(CHECK_BYTES) : stored;
}

function hasKeyCheck(stored: Uint8Array): boolean {
  return equalBytes(stored.subarray(0, HEAD.byteLength), HEAD);
}
