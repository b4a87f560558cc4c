import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { program } from "../../scripts/setup/programs.ts";

export interface CertificateFiles {
  readonly certPath: string;
  readonly keyPath: string;
}

/**
 * Makes a certificate for localhost and an IP address, as PEM files in this folder. Without an `issuer` it is self-signed,
 * and can be an issuer itself. Firefox accepts no such certificate from a server.
 */
export function makeCertificate(
  folder: string,
  name = "localhost",
  address = "127.0.0.1",
  issuer?: CertificateFiles,
): CertificateFiles {
  const files = { certPath: join(folder, `${name}.cert.pem`), keyPath: join(folder, `${name}.key.pem`) };
  const args = [
    ...["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"],
    ...["-subj", `/CN=${name}`, "-addext", `subjectAltName=DNS:localhost,IP:${address}`],
    ...["-keyout", files.keyPath, "-out", files.certPath],
  ];
  if (issuer)
    args.push("-CA", issuer.certPath, "-CAkey", issuer.keyPath, "-addext", "basicConstraints=CA:FALSE");
  execFileSync(program("openssl"), args, { stdio: "pipe" });
  return files;
}
