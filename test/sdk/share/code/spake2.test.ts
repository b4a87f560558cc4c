import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { p256 } from "@noble/curves/nist.js";
import { fromHex, toHex } from "#sdk/base/bytes.ts";
import { P256, type Spake2, startSpake2 } from "#sdk/share/code/spake2.ts";

type Vector = Record<"A" | "B" | "w" | "x" | "y" | "pA" | "pB" | "Ke" | "cA" | "cB", string>;

const { vectors }: { vectors: Vector[] } = JSON.parse(
  readFileSync(new URL("../../../vectors/spake2.json", import.meta.url), "utf8"),
);

for (const vector of vectors) {
  test(`both sides compute RFC 9382's test vector for A="${vector.A}" and B="${vector.B}"`, () => {
    const common = { identities: [vector.A, vector.B] as const, w: BigInt(`0x${vector.w}`) };
    const run = (
      role: "A" | "B",
      scalar: string,
      [share, confirmation]: readonly [string, string],
    ): string[] => {
      const side = startSpake2({ ...common, role, scalar: BigInt(`0x${scalar}`) });
      const keys = side.finish(fromHex(share)) ?? assert.fail("The share was refused.");
      const secret = keys.confirm(fromHex(confirmation)) ?? assert.fail("The confirmation was refused.");
      return [side.share, keys.confirmation, secret].map(toHex);
    };
    assert.deepEqual(run("A", vector.x, [vector.pB, vector.cB]), [vector.pA, vector.cA, vector.Ke]);
    assert.deepEqual(run("B", vector.y, [vector.pA, vector.cA]), [vector.pB, vector.cB, vector.Ke]);
  });
}

test("the curve is noble's P-256", () => {
  assert.deepEqual(P256, { ...p256.Point.CURVE() });
});

const side = (role: "A" | "B", w: bigint): Spake2 =>
  startSpake2({ role, identities: ["a", "b"], w, scalar: 77n });

test("another password, a reflected confirmation and an empty one yield no secret", () => {
  const [a, b] = [side("A", 5n), side("B", 6n)];
  const [ofA, ofB] = [a.finish(b.share), b.finish(a.share)];
  assert.ok(ofA && ofB);
  for (const given of [ofB.confirmation, ofA.confirmation, new Uint8Array(0)])
    assert.equal(ofA.confirm(given), undefined);
});

test("a share that is off the curve, compressed or empty, or that cancels the mask, is refused", () => {
  const b = side("B", 1n);
  const { share } = side("A", 1n);
  const offCurve = share.map((byte, at) => (at === 64 ? byte ^ 1 : byte));
  const M = p256.Point.fromHex("02886e2f97ace46e55ba9dd7242579f2993b64e16ef3dcab95afd497333d8fa12f");
  const compressed = p256.Point.fromBytes(share).toBytes(true);
  for (const given of [offCurve, compressed, new Uint8Array(65), new Uint8Array(0), M.toBytes(false)])
    assert.equal(b.finish(given), undefined);
  assert.ok(b.finish(share));
});
