import assert from "node:assert/strict";
import { test } from "node:test";
import { signalingOptions } from "#signaling/config/assemble.ts";
import { exclusion } from "#signaling/services/manifests/digests/segment-rules.ts";

test("a folder is excluded whatever characters its name has", () => {
  for (const folder of ["...And More", "[2020]", "Part:2", "Am%c3%a9lie", "M%2AA%2AS%2AH"]) {
    const prefix = `https://cdn.example/${folder}/`;
    const options = signalingOptions({ manifestExclude: [prefix] });
    assert.equal(exclusion([`${prefix}1.ts`], options)?.code, "resource-excluded", folder);
  }
});
