import assert from "node:assert/strict";
import { test } from "node:test";
import { build } from "esbuild";
import { root } from "../../scripts/root.ts";

/** A word of the list, a message type, and the start of P-256's order. */
const TRACES = [/acrobat/, /code-opened/, /ffffffff00000000ffffffffffffffffbce6/i];

async function tracesIn(names: string): Promise<boolean[]> {
  const { outputFiles } = await build({
    stdin: { contents: `export { ${names} } from "@rivulet/sdk/share";`, resolveDir: root },
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
    logLevel: "error",
  });
  return TRACES.map((trace) => trace.test(outputFiles[0]?.text ?? ""));
}

test("a user's bundle has the word list and the key exchange only if it uses short codes", async () => {
  assert.deepEqual(await tracesIn("share, receive"), [false, false, false]);
  assert.deepEqual(await tracesIn("offerCode, redeemCode"), [true, true, true]);
});
