import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { shortSha256 } from "#sdk/platform/short-sha256.ts";

test("every length that fits in one block has the hash that Node gives", () => {
  for (let length = 0; length <= 55; length++) {
    const bytes = Uint8Array.from({ length }, (_, at) => 255 - 37 * at * length);
    assert.equal(
      toHex(shortSha256(bytes)),
      createHash("sha256").update(bytes).digest("hex"),
      `${length} bytes`,
    );
  }
});
