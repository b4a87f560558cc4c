import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeBindingRequest, encodeBindingResponse } from "#signaling/services/stun/binding.ts";
import { fc } from "#test/support/fast-check.ts";

const hex = (text: string) => Buffer.from(text.replaceAll(" ", ""), "hex");
const ID = "2112a442 b7e7a701 bc34d686 fa87dfae";
const V4 = { address: "192.0.2.1", port: 32853 };
const V6 = { address: "2001:db8:1234:5678:11:2233:4455:6677", port: 32853 };
/** RFC 5769 §2.1: a connectivity check of ICE. */
const SAMPLE = hex(
  `00010058 ${ID} 80220010 5354554e 20746573 7420636c 69656e74 00240004 6e0001ff 80290008 932ff9b1 51263b36` +
    "00060009 6576746a 3a683676 59202020 00080014 9aeaa70c bfd8cb56 781ef2b5 b2d3f249 c1b571a2 80280004 e57a3bcf",
);

function withAttributes(attributes: Buffer): Buffer {
  const bytes = Buffer.concat([hex(`00010000 ${ID}`), attributes]);
  bytes.writeUInt16BE(attributes.length, 2);
  return bytes;
}

function respond(bytes: Buffer, source = V4): Buffer | undefined {
  const request = decodeBindingRequest(bytes);
  return request && encodeBindingResponse(request, source);
}

test("a response has the XOR-MAPPED-ADDRESS of RFC 5769 §2.2 and §2.3, and nothing else", () => {
  const request = hex(`00010000 ${ID}`);
  assert.deepEqual(respond(request), hex(`0101000c ${ID} 00200008 0001a147 e112a643`));
  assert.deepEqual(
    respond(request, V6),
    hex(`01010018 ${ID} 00200014 0002a147 0113a9fa a5d3f179 bc25f4b5 bed2b9d9`),
  );
});

test("the request of RFC 5769 §2.1 has a valid fingerprint, and gets error 420 for ICE's PRIORITY", () => {
  // The response's fingerprint is from Python's zlib.
  assert.deepEqual(
    respond(SAMPLE),
    hex(`01110018 ${ID} 00090004 00000414 000a0002 00240000 80280004 4aae3985`),
  );
});

test("a request with any one bit changed under its fingerprint is dropped", () => {
  for (const at of [8, 19, 24, 70, SAMPLE.length - 1]) {
    const changed = Buffer.from(SAMPLE);
    changed.writeUInt8(SAMPLE.readUInt8(at) ^ 1, at);
    assert.equal(respond(changed), undefined, `byte ${at}`);
  }
});

test("optional attributes, credentials and what follows a message integrity are ignored", () => {
  const attributes = hex(`80220001 61000000 00060001 62000000 00080014 ${"00".repeat(20)} 00240000`);
  assert.deepEqual(respond(withAttributes(attributes)), respond(hex(`00010000 ${ID}`)));
});

test("anything but a well-formed binding request is dropped", () => {
  for (const [what, bytes] of Object.entries({
    empty: hex(""),
    text: Buffer.from("GET / HTTP/1.1\r\n\r\n  "),
    response: hex(`01010000 ${ID}`),
    indication: hex(`00110000 ${ID}`),
    allocate: hex(`00030000 ${ID}`),
    "no cookie": hex(`00010000 ${"00".repeat(16)}`),
    truncated: hex(`00010004 ${ID}`),
    trailing: hex(`00010000 ${ID} 00000000`),
    unpadded: withAttributes(hex("80220001 61")),
    overrun: withAttributes(hex("80220008 61626364")),
    "empty fingerprint": withAttributes(hex("80280000")),
    oversized: withAttributes(hex(`80220500 ${"00".repeat(0x500)}`)),
  }))
    assert.equal(respond(bytes), undefined, what);
});

test("no request throws, or gets more than 12 bytes more than it has, 24 over IPv6", async () => {
  const attribute = fc
    .tuple(fc.nat(0xffff), fc.nat(2), fc.oneof({ arbitrary: fc.constant(0), weight: 9 }, fc.nat(9)))
    .map(([type, words, excess]) =>
      Buffer.of(type >> 8, type, 0, 4 * words + excess, ...Buffer.alloc(4 * words)),
    );
  await fc.assert(
    fc.property(fc.array(attribute, { maxLength: 40 }), (attributes) => {
      const request = withAttributes(Buffer.concat(attributes));
      assert.ok((respond(request)?.length ?? 0) <= request.length + 12);
      assert.ok((respond(request, V6)?.length ?? 0) <= request.length + 24);
    }),
    { numRuns: 500 },
  );
});
