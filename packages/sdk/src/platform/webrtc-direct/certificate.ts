import { createPrivateKey, generateKeyPairSync, randomBytes, sign, X509Certificate } from "node:crypto";
import { RivuletError } from "../../base/errors.ts";
import { readOrCreateKeyFile } from "../node/key-file.ts";

/** What a super peer proves its address with. */
export interface Certificate {
  readonly certificatePem: string;
  readonly keyPem: string;
  /** The SHA-256 of the certificate, as hex digits. */
  readonly hash: string;
}

/**
 * Reads key and certificate from one PEM file, which is made when there is none.
 * @throws RivuletError `file-unreadable`, `file-unwritable`.
 */
export async function loadOrCreateCertificate(file: string): Promise<Certificate> {
  const create = () => {
    const { keyPem, certificatePem } = makeCertificate();
    return keyPem + certificatePem;
  };
  const pem = await readOrCreateKeyFile(file, create, "--key-file");
  try {
    return readCertificate(pem);
  } catch (cause) {
    const message = `The key file "${file}" holds no P-256 key with its certificate. Restore it, or choose a new file, which changes the address.`;
    throw new RivuletError("file-unreadable", message, { cause });
  }
}

/** The one that every browser has to take (RFC 8827, section 6.5). */
const CURVE = "prime256v1";

function readCertificate(pem: string): Certificate {
  const certificate = new X509Certificate(pem);
  const key = createPrivateKey(pem);
  if (key.asymmetricKeyDetails?.namedCurve !== CURVE || !certificate.checkPrivateKey(key))
    throw new Error("The key is of another kind, or of another certificate.");
  return {
    certificatePem: certificate.toString(),
    keyPem: key.export({ type: "pkcs8", format: "pem" }).toString(),
    hash: certificate.fingerprint256.replaceAll(":", "").toLowerCase(),
  };
}

const TAGS = {
  integer: 2,
  bits: 3,
  id: 6,
  text: 12,
  shortTime: 23,
  time: 24,
  sequence: 48,
  set: 49,
} as const;
const ECDSA_WITH_SHA256 = Buffer.from("2a8648ce3d040302", "hex");
const COMMON_NAME = Buffer.from("550403", "hex");

/**
 * Node reads certificates but writes none. WebRTC compares only the hash, so this is the least that RFC 5280, section
 * 4.1, allows: version 1, signed by its own key, without expiry.
 */
export function makeCertificate(): Certificate {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: CURVE });
  const algorithm = der("sequence", der("id", ECDSA_WITH_SHA256));
  const name = der("sequence", der("set", der("sequence", der("id", COMMON_NAME), der("text", "WebRTC"))));
  const signed = der(
    "sequence",
    der("integer", Buffer.of(1), randomBytes(15)),
    algorithm,
    name,
    der("sequence", der("shortTime", "200101000000Z"), der("time", "99991231235959Z")),
    name,
    publicKey.export({ type: "spki", format: "der" }),
  );
  const signature = der("bits", Buffer.of(0), sign("sha256", signed, privateKey));
  const certificate = new X509Certificate(der("sequence", signed, algorithm, signature));
  return readCertificate(`${privateKey.export({ type: "pkcs8", format: "pem" })}${certificate}`);
}

/** One value of less than 64 KiB: its tag, its length, its parts. */
function der(tag: keyof typeof TAGS, ...parts: readonly (Uint8Array | string)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  const { length } = body;
  const size =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(TAGS[tag], ...size), body]);
}
