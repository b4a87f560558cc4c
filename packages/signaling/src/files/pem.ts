import { createPrivateKey, X509Certificate } from "node:crypto";
import { RivuletError, savedText } from "@rivulet/sdk/protocol";

type PemKind = "CERTIFICATE" | "PRIVATE KEY";

/**
 * Reads a certificate with its chain, and its key.
 * @throws RivuletError `bad-option` that names the file, and the errors of `readFile`.
 */
export function readTlsPair(
  certPath: string,
  keyPath: string,
  readFile: (path: string) => Uint8Array,
): { readonly cert: string; readonly key: string } {
  const cert = pemOf(certPath, readFile(certPath), "CERTIFICATE");
  const key = pemOf(keyPath, readFile(keyPath), "PRIVATE KEY");
  if (new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) return { cert, key };
  throw wrong(`${keyPath} is not the key of the first certificate, which must be the server's own`);
}

function pemOf(path: string, bytes: Uint8Array, kind: PemKind): string {
  try {
    return pemText(bytes, kind);
  } catch (cause) {
    throw cause instanceof RivuletError ? wrong(`${path} ${cause.message}`) : cause;
  }
}

/**
 * The text of a PEM file (RFC 7468), whichever way it was saved.
 * @throws RivuletError `bad-option` whose message continues the file's name, and quotes nothing of the file.
 */
export function pemText(bytes: Uint8Array, kind: PemKind): string {
  if (isBinary(bytes))
    throw wrong(`is in a binary format; convert it to PEM with \`${conversionOf(bytes, kind)}\``);
  // PEM that was copied from JSON or from a variable has `\n` written out.
  const text = savedText(bytes).replace(/\r\n?|\\n/g, "\n");
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z\d ]+)-----/g)].map(([, label = ""]) => label);
  if (blocks.some((label) => label.startsWith("OPENSSH")))
    throw wrong("is in OpenSSH format; generate a key with openssl");
  const isWanted = (label: string) => label.endsWith(kind);
  if (
    blocks.filter(isWanted).some((label) => label.startsWith("ENCRYPTED")) ||
    /^Proc-Type: 4,ENC/m.test(text)
  )
    throw wrong("is encrypted; remove the passphrase with `openssl pkey -in FILE -out key.pem`");
  if (blocks.some(isWanted)) return text;
  const found = blocks[0] === undefined ? "no PEM" : `BEGIN ${blocks[0]}`;
  throw wrong(text.trim() === "" ? "is empty" : `contains ${found}; expected BEGIN ${kind}`);
}

/** Whether it is DER (X.690): a sequence whose length takes several bytes, or whose first member is an integer. */
function isBinary([tag, length = 0, inner]: Uint8Array): boolean {
  return tag === 0x30 && (length > 0x80 || inner === 0x02);
}

/** Certificates often come as DER, and with their keys as PKCS #12, which begins with the integer 3. */
function conversionOf(bytes: Uint8Array, kind: PemKind): string {
  if (Buffer.from([0x02, 0x01, 0x03]).equals(bytes.subarray(4, 7)))
    return "openssl pkcs12 -in FILE -nodes -out both.pem";
  return kind === "CERTIFICATE"
    ? "openssl x509 -inform der -in FILE -out cert.pem"
    : "openssl pkey -inform der -in FILE -out key.pem";
}

function wrong(message: string): RivuletError {
  return new RivuletError("bad-option", message);
}
