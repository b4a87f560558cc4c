import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import { RivuletError } from "../base/errors.ts";
import { readOrCreateKeyFile } from "../platform/node/key-file.ts";
import { checkRules } from "../platform/option-rules.ts";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256" };

/**
 * A key for `joinRoom` that outlasts the process. A missing file is created, in PEM and readable only by its owner.
 * @throws RivuletError `file-unreadable`, `file-unwritable`, `bad-option` for a file that holds no P-256 key.
 */
export async function loadMemberKey(path: string): Promise<CryptoKeyPair> {
  checkRules({ path }, [
    ["path", (given) => typeof given === "string" && given !== "", "the path of a file"],
  ]);
  const pem = await readOrCreateKeyFile(path, () => {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: ALGORITHM.namedCurve });
    return String(privateKey.export({ type: "pkcs8", format: "pem" }));
  });
  try {
    const key = createPrivateKey(pem);
    const [secret, open] = [key.export({ format: "jwk" }), createPublicKey(key).export({ format: "jwk" })];
    return {
      privateKey: await crypto.subtle.importKey("jwk", secret, ALGORITHM, false, ["sign"]),
      publicKey: await crypto.subtle.importKey("jwk", open, ALGORITHM, true, ["verify"]),
    };
  } catch (cause) {
    const message = `"${path}" is not a member key (P-256, PEM). Name a file that does not exist to create one.`;
    throw new RivuletError("bad-option", message, { cause });
  }
}
