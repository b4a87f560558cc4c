import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { runCli } from "#test/support/cli/run-cli.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, LARGE_BYTES, openPreparedSite, STALL_BYTES } from "./support/first-visit.ts";

/** The largest files and those with the lowest roots, whose swarms an engine joins unasked. No two deployments share one. */
const anchors = (deployment: number) =>
  Array.from({ length: 40 }, (_, at) => {
    const sizeBytes = at < 5 ? LARGE_BYTES + deployment : 40 * KIB;
    return [`${at}.bin`, bytesOf(sizeBytes, 100 * deployment + at)] as const;
  });

test("visitors of two deployments, who run no engine, share the large file that both load", async (t) => {
  const loader = `fetch("tour.glb").then((response) => response.blob()).then(({ size }) => (window.size = size))`;
  const site = await openPreparedSite(
    t,
    {
      "index.html": `${HEAD}<script>${loader}</script>`,
      "tour.glb": bytesOf(LARGE_BYTES),
      ...Object.fromEntries(anchors(1)),
    },
    { flags: ["--include", "*.bin"] },
  );
  const holder = await site.visit("/index.html", site.profile);
  t.after(() => holder.close().catch(() => undefined));
  await waitFor(() => holder.evaluate("window.size"));
  await waitForStats({ page: holder }, ({ tracker }) => tracker === "up");

  for (const [path, bytes] of anchors(2)) writeFileSync(join(site.folder, path), bytes);
  const listed = await runCli(["manifest", site.folder, "--out", join(site.folder, "rivulet.json")]);
  assert.equal(listed.status, 0, listed.stderr);
  site.stall(["/tour.glb"]);
  const newcomer = await site.visit("/index.html");
  assert.equal(await waitFor(() => newcomer.evaluate("window.size"), { seconds: 60 }), LARGE_BYTES);
  assert.ok(site.origin.log.bytes("/tour.glb") <= STALL_BYTES + 2);
  const listedSizes = [holder, newcomer].map((page) => page.evaluate("Rivulet.current.sizeOf('/0.bin')"));
  assert.deepEqual(await Promise.all(listedSizes), [LARGE_BYTES + 1, LARGE_BYTES + 2]);
  assert.deepEqual(site.complaints(), []);
});
