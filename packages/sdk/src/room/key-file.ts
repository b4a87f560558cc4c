import { createPrivateKey, createPublicKey, generateKeyPairSync } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { RivuletError } from "../base/errors.ts";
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
  const pem = (await readKey(path)) ?? (await createKey(path));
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

async function readKey(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOENT") return undefined;
    throw new RivuletError("file-unreadable", `The key "${path}" cannot be read: ${message}`, { cause });
  }
}

async function createKey(path: string): Promise<string> {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: ALGORITHM.namedCurve });
  const pem = String(privateKey.export({ type: "pkcs8", format: "pem" }));
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, pem, { flag: "wx", mode: 0o600 });
    return pem;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    // Another process was faster.
    const theirs = code === "EEXIST" && (await readKey(path));
    if (theirs) return theirs;
    throw new RivuletError("file-unwritable", `The key "${path}" cannot be written: ${message}`, { cause });
  }
}
