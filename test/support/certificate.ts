import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { program } from "../../scripts/setup/programs.ts";

export interface CertificateFiles {
  readonly certPath: string;
  readonly keyPath: string;
}

/** Makes a self-signed certificate for localhost and an IP address, as PEM files in this folder. */
export function makeCertificate(folder: string, name = "localhost", address = "127.0.0.1"): CertificateFiles {
  const files = { certPath: join(folder, `${name}.cert.pem`), keyPath: join(folder, `${name}.key.pem`) };
  const args = [
    ...["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"],
    ...["-subj", `/CN=${name}`, "-addext", `subjectAltName=DNS:localhost,IP:${address}`],
    ...["-keyout", files.keyPath, "-out", files.certPath],
  ];
  execFileSync(program("openssl"), args, { stdio: "pipe" });
  return files;
}
