import { createHash } from "node:crypto";
import { concatBytes, equalBytes, toHex } from "#sdk/base/bytes.ts";
import { parseContentId } from "#sdk/base/ids.ts";
import { createRoomKeys, type MemberKeys, type RoomKeys } from "#sdk/room/keys.ts";

export const digest = (bytes: Uint8Array | string, algorithm = "sha256") =>
  new Uint8Array(createHash(algorithm).update(bytes).digest());

/** Insecure, deterministic stubs of the real sizes. Real keys are random, and slow. */
export function stubKeys(secret: string, publicKeys: Uint8Array): RoomKeys {
  const signature = (keys: Uint8Array, message: Uint8Array) => digest(concatBytes([keys, message]), "sha512");
  const member = (keys: Uint8Array): MemberKeys => ({
    id: toHex(digest(keys).subarray(0, 16)),
    print: toHex(keys.subarray(0, 16)),
    publicKeys: keys,
    verify: async (message, given) => equalBytes(signature(keys, message), given),
    seal: async (bytes) => concatBytes([new Uint8Array(28), bytes]),
    unseal: async (bytes) => bytes.subarray(28),
  });
  return {
    content: parseContentId(toHex(digest(secret))),
    prove: async (message) => digest(message),
    self: member(publicKeys),
    sign: async (message) => signature(publicKeys, message),
    importMember: async (keys) => member(keys),
  };
}

/** The real keys. Their work is in `pending` until it is done, so that virtual time can wait for it. */
export async function realKeys(
  pending: Set<Promise<unknown>>,
  ...given: Parameters<typeof createRoomKeys>
): Promise<RoomKeys> {
  const watched =
    <Given extends unknown[], Result>(work: (...given: Given) => Promise<Result>) =>
    (...given: Given) => {
      const promise: Promise<Result> = work(...given).finally(() => pending.delete(promise));
      pending.add(promise);
      return promise;
    };
  const keys = await watched(createRoomKeys)(...given);
  return {
    ...keys,
    prove: watched(keys.prove),
    sign: watched(keys.sign),
    async importMember(publicKeys) {
      const one = await watched(keys.importMember)(publicKeys);
      return (
        one && { ...one, verify: watched(one.verify), seal: watched(one.seal), unseal: watched(one.unseal) }
      );
    },
  };
}
