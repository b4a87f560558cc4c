import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { KIB, MIB, toBase64Url } from "#sdk/base/bytes.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { plant, runProgram } from "../../support/cli/run-cli.ts";

const preload = new URL("../../support/cli/print-peak-memory.mjs", import.meta.url).href;

/** Hashes a sparse file and returns the peak memory of the process, in bytes. */
async function peakBytes(context: TestContext, sizeBytes: number): Promise<number> {
  const folder = plant(context);
  const file = join(folder, "film.mp4");
  writeFileSync(file, "");
  truncateSync(file, sizeBytes);
  const { status, stdout, stderr } = await runProgram(["manifest", folder], ["--import", preload]);
  assert.equal(status, 0, stderr);
  const [resource] = parseManifest(stdout).resources;
  assert.equal(resource?.sizeBytes, sizeBytes);
  const zeros = createHash("sha256").update(new Uint8Array(resource.pieceBytes)).digest();
  const isWhole = sizeBytes % resource.pieceBytes === 0;
  const last = resource.hashes.slice(-32);
  if (isWhole) assert.equal(toBase64Url(last), zeros.toString("base64url"));
  return Number(/peak memory (\d+) KiB/.exec(stderr)?.[1]) * KIB;
}

/** Beyond the 2 GiB that Node.js reads at once. */
const LARGE_MIB = 2100;

test(`hashing ${LARGE_MIB} MiB takes no more memory than hashing 100 MiB`, {
  skip: process.platform === "linux" ? false : "reads the peak from /proc",
}, async (context) => {
  const small = await peakBytes(context, 100 * MIB);
  const large = await peakBytes(context, LARGE_MIB * MIB);
  context.diagnostic(
    `${Math.round(small / MIB)} MiB for 100 MiB, ${Math.round(large / MIB)} MiB for ${LARGE_MIB} MiB`,
  );
  assert.ok(large < 200 * MIB, `${large} bytes`);
  assert.ok(large - small < 64 * MIB, `${small} and ${large} bytes`);
});
