import assert from "node:assert/strict";
import { createPrivateKey, generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pemText, readTlsPair } from "#signaling/files/pem.ts";
import { type CertificateFiles, makeCertificate } from "#test/support/certificate.ts";
import { complains } from "../../support/signaling/bad-option.ts";

let folder: string;
let own: CertificateFiles;
let other: CertificateFiles;

before(() => {
  folder = mkdtempSync(join(tmpdir(), "rivulet-pem-"));
  own = makeCertificate(folder, "own");
  other = makeCertificate(folder, "other");
});

after(() => rmSync(folder, { recursive: true }));

function saved(name: string, content: string | Uint8Array): string {
  const path = join(folder, name);
  writeFileSync(path, content);
  return path;
}

const { privateKey } = generateKeyPairSync("ed25519");
const PEM = privateKey.export({ format: "pem", type: "pkcs8" }).toString();

test("a key is the same however its file was saved", () => {
  const files = {
    "with a mark": `\ufeff${PEM}`,
    "UTF-16": Buffer.from(`\ufeff${PEM}`, "utf16le"),
    "lines of Windows": PEM.replaceAll("\n", "\r\n"),
    "lines of an old Mac": PEM.replaceAll("\n", "\r"),
    "on one line, from a variable": PEM.replaceAll("\n", "\\n"),
    "below a text": `Bag Attributes\n    friendlyName: manifests\n${PEM}`,
  };
  for (const [name, content] of Object.entries(files)) {
    const key = createPrivateKey(pemText(Buffer.from(content), "PRIVATE KEY"));
    assert.ok(key.equals(privateKey), name);
  }
});

test("what is no key in PEM says what it is, and how to make one of it", () => {
  const encrypted = { format: "pem", type: "pkcs8", cipher: "aes-256-cbc", passphrase: "hunter2" } as const;
  const cases: readonly (readonly [string | Uint8Array, RegExp])[] = [
    [
      privateKey.export({ format: "der", type: "pkcs8" }),
      /^is in a binary format; .*openssl pkey -inform der/,
    ],
    [privateKey.export(encrypted), /^is encrypted; .*openssl pkey -in FILE/],
    [readFileSync(own.certPath), /^contains BEGIN CERTIFICATE; expected BEGIN PRIVATE KEY$/],
    ["-----BEGIN OPENSSH PRIVATE KEY-----\nhunter2\n", /^is in OpenSSH format/],
    ["hunter2", /^contains no PEM/],
    ["\n", /^is empty$/],
  ];
  for (const [content, pattern] of cases)
    assert.throws(() => pemText(Buffer.from(content), "PRIVATE KEY"), complains(pattern));
});

test("a certificate goes with its key, and stands before those of its chain", () => {
  const [ownCert, otherCert] = [own, other].map(({ certPath }) => readFileSync(certPath, "utf8"));
  const chain = saved("chain.pem", Buffer.from(`\ufeff${ownCert}${otherCert}`, "utf16le"));
  const { cert, key } = readTlsPair(chain, own.keyPath, readFileSync);
  assert.ok(new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)));
  assert.equal(cert, `${ownCert}${otherCert}`, "the chain is sent whole");
  const reversed = saved("reversed.pem", `${otherCert}${ownCert}`);
  assert.throws(
    () => readTlsPair(reversed, own.keyPath, readFileSync),
    complains(/own\.key\.pem is not the key of the first/),
  );
  const binary = saved("cert.der", new X509Certificate(ownCert ?? "").raw);
  assert.throws(
    () => readTlsPair(binary, own.keyPath, readFileSync),
    complains(/cert\.der is in a binary format; .*openssl x509/),
  );
});
