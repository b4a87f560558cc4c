import {
  createHash,
  createHmac,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
} from "node:crypto";
import { readFile } from "node:fs/promises";
import { ChainWriter } from "@rivulet/sdk/content";
import { RivuletError } from "@rivulet/sdk/protocol";
import { pemText } from "../../../files/pem.ts";

/** Signed in front of the manifest's bytes, so that no signature made for another purpose is valid here. */
const SIGNATURE_CONTEXT = "rivulet manifest 1\n";

/** A public Ed25519 key as a JSON Web Key (RFC 8037 §2), named by its thumbprint (RFC 7638). */
export interface PublicKey {
  readonly kty: "OKP";
  readonly crv: "Ed25519";
  /** 32 bytes as base64url, as the SDK's option `manifestKey` takes them. */
  readonly x: string;
  readonly kid: string;
}

/** A signed manifest. */
export interface SealedManifest {
  readonly bytes: Uint8Array;
  /** Ed25519 over the context and the bytes, base64url. */
  readonly signature: string;
  /** A strong entity tag: the SHA-256 of the bytes. */
  readonly etag: string;
}

/** Signs manifests with the server's key. */
export class ManifestSigner {
  readonly publicKey: PublicKey;
  readonly #key: KeyObject;

  /** @throws RivuletError `bad-option` for a key of another kind. */
  constructor(key: KeyObject) {
    const jwk = createPublicKey(key).export({ format: "jwk" });
    if (key.asymmetricKeyType !== "ed25519" || jwk.x === undefined)
      throw new RivuletError("bad-option", `The manifest key must be an Ed25519 key; ${HOW_TO_MAKE}`);
    const { x } = jwk;
    const thumbprint = createHash("sha256").update(`{"crv":"Ed25519","kty":"OKP","x":"${x}"}`);
    this.publicKey = { kty: "OKP", crv: "Ed25519", x, kid: thumbprint.digest("base64url") };
    this.#key = key;
  }

  /** With a new key, which is lost when the process ends. */
  static withFreshKey(): ManifestSigner {
    return new ManifestSigner(generateKeyPairSync("ed25519").privateKey);
  }

  /** @throws RivuletError `file-unreadable`, or `bad-option` for what is not an Ed25519 key. */
  static async fromFile(path: string): Promise<ManifestSigner> {
    const bytes = await readFile(path).catch((cause: unknown) => {
      throw new RivuletError("file-unreadable", `The manifest key "${path}" cannot be read.`, { cause });
    });
    let key: KeyObject;
    try {
      key = createPrivateKey(pemText(bytes, "PRIVATE KEY"));
    } catch (error) {
      // Without the cause, which may quote the file.
      const what = error instanceof RivuletError ? error.message : "is not a private key in PEM format";
      throw new RivuletError("bad-option", `"${path}" ${what}. If there is none yet, ${HOW_TO_MAKE}`);
    }
    return new ManifestSigner(key);
  }

  /** The same for all processes with this key. It does not disclose the key. */
  secretFor(purpose: string): Uint8Array {
    const key = this.#key.export({ format: "der", type: "pkcs8" });
    return createHmac("sha256", key).update(`rivulet ${purpose}`).digest();
  }

  seal(text: string): SealedManifest {
    const bytes = Buffer.from(text);
    const signature = sign(null, Buffer.concat([Buffer.from(SIGNATURE_CONTEXT), bytes]), this.#key);
    const etag = `"${createHash("sha256").update(bytes).digest("base64url")}"`;
    return { bytes, signature: signature.toString("base64url"), etag };
  }
}

/** Each chain has a key of its own, for which the signed manifest vouches. */
export function newChainWriter(): ChainWriter {
  const newSigner = () => {
    const pair = generateKeyPairSync("ed25519");
    const raw = pair.publicKey.export({ format: "raw-public" });
    return {
      key: raw.toString("base64url"),
      sign: (bytes: Uint8Array) => sign(null, bytes, pair.privateKey),
    };
  };
  return new ChainWriter({ newSigner, sha256: (bytes) => createHash("sha256").update(bytes).digest() });
}

const HOW_TO_MAKE = "generate one with `openssl genpkey -algorithm ed25519`.";
