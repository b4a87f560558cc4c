import { execFile } from "node:child_process";
import { mkdtempDisposable, readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createSecureContext } from "node:tls";
import { promisify } from "node:util";
import { RivuletError } from "../../../packages/sdk/src/base/errors.ts";

export interface Certificate {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** @throws RivuletError `bad-option`. */
export async function readCertificate(certFile: string, keyFile: string): Promise<Certificate> {
  try {
    const certificate = { cert: await readFile(certFile), key: await readFile(keyFile) };
    createSecureContext(certificate);
    return certificate;
  } catch (cause) {
    const message = `--tls-cert and --tls-key must be a certificate and its key, as PEM files: ${(cause as Error).message}`;
    throw new RivuletError("bad-option", message, { cause });
  }
}

/** @throws RivuletError `bad-option` where openssl is missing. */
export async function selfSignedCertificate(host: string): Promise<Certificate> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rivulet-certificate-"));
  const [certFile, keyFile] = [join(folder.path, "cert.pem"), join(folder.path, "key.pem")];
  try {
    await promisify(execFile)("openssl", [
      ...["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "7", "-subj", "/CN=Rivulet demo"],
      ...[
        "-addext",
        `subjectAltName=${isIP(host) ? "IP" : "DNS"}:${host}`,
        "-addext",
        "extendedKeyUsage=serverAuth",
      ],
      ...["-keyout", keyFile, "-out", certFile],
    ]);
    return await readCertificate(certFile, keyFile);
  } catch (cause) {
    const message =
      "openssl could not make a certificate for --host. Install it, or pass --tls-cert and --tls-key.";
    throw new RivuletError("bad-option", message, { cause });
  }
}
