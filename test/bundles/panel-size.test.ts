import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import { browserOptions } from "../../scripts/build/browser.ts";

const FOLDER = "packages/sdk/src";

async function compressed(entry: string): Promise<number> {
  const options = { ...browserOptions(), entryPoints: [`${FOLDER}/${entry}`], format: "esm" as const };
  const { outputFiles } = await build({ ...options, minify: true, write: false });
  return gzipSync(outputFiles[0]?.contents ?? "", { level: 9 }).length;
}

for (const [what, entry, most] of [
  ["the panel is at most 10,900 bytes", "panel/index.ts", 10_900],
  ["the beacon is at most 1,250 bytes", "page/tag/beacon.ts", 1_250],
] as const)
  test(`${what}, compressed`, async (t) => {
    const bytes = await compressed(entry);
    t.diagnostic(`it is ${bytes} bytes; ${most - bytes} are left`);
    assert.ok(bytes <= most, `It is ${bytes} bytes.`);
  });
