import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { Certificates } from "#sdk/platform/secure/handshake.ts";
import { certificateFingerprint } from "#sdk/platform/webrtc/fingerprint.ts";
import { DISGUISES, printLine } from "../../../support/share/disguised-prints.ts";

const hex = (fill: string) => fill.repeat(32);
const described = (...lines: readonly string[]) => ({
  type: "answer",
  sdp: `v=0\r\n${lines.join("\r\n")}\r\n`,
});
const printOf = (...lines: readonly string[]) => {
  const print = certificateFingerprint(described(...lines));
  return print && toHex(print);
};

test("the certificate is the one that all fingerprints of a description name", () => {
  assert.equal(printOf(printLine("ab")), hex("ab"));
  assert.equal(printOf(printLine("ab").toLowerCase()), hex("ab"));
  assert.equal(
    printOf(printLine("ab"), "m=application 9 UDP/DTLS/SCTP webrtc-datachannel", printLine("ab")),
    hex("ab"),
  );
  assert.equal(certificateFingerprint({ type: "answer", sdp: `v=0\n${printLine("ab")}\n` })?.[0], 0xab);
});

test("a description with no fingerprint, several, or another kind is not accepted", () => {
  assert.equal(printOf("s=-"), undefined);
  assert.equal(printOf(printLine("ab"), printLine("cd")), undefined);
  assert.equal(printOf(`a=fingerprint:sha-1 ${Array(20).fill("AB").join(":")}`), undefined);
  assert.equal(printOf(printLine("ab"), `a=fingerprint:sha-1 ${Array(20).fill("AB").join(":")}`), undefined);
  assert.equal(printOf(`${printLine("ab")}:AB`), undefined);
  assert.equal(certificateFingerprint({ type: "answer" }), undefined);
  assert.equal(certificateFingerprint({ type: "answer", sdp: 5 }), undefined);
});

test("a description with a second fingerprint that only some browsers recognise is not accepted", () => {
  for (const [name, disguised] of Object.entries(DISGUISES))
    assert.equal(
      printOf(printLine("ab"), "m=application 9 UDP/DTLS/SCTP webrtc-datachannel", disguised("cd")),
      undefined,
      name,
    );
});

test("only the first description of each end counts", () => {
  const certificates = new Certificates();
  const named = () => Object.values(certificates.fingerprints).map((print) => print && toHex(print));
  // A candidate is no description, even with an `sdp`.
  certificates.add("answerer", { type: "candidate", ...{ sdp: `${printLine("cd")}\r\n` } });
  certificates.add("answerer", { ...described(printLine("cd")), type: "offer" });
  assert.deepEqual(named(), [undefined, undefined]);
  certificates.add("answerer", described(printLine("ab")));
  certificates.add("answerer", described(printLine("cd")));
  assert.deepEqual(named(), [undefined, hex("ab")]);
  assert.equal(certificates.isComplete, false);
  certificates.add("dialler", { ...described(printLine("ef")), type: "offer" });
  assert.equal(certificates.isComplete, true);
});
