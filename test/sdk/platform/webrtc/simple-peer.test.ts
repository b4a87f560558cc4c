import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { build } from "esbuild";
import { browserOptions } from "../../../../scripts/build/browser.ts";
import { root } from "../../../../scripts/root.ts";

test("simple-peer is bundled as published, and none of its dependencies is", async () => {
  const { outputFiles } = await build({
    ...browserOptions(),
    entryPoints: ["packages/sdk/src/platform/webrtc/simple-peer.ts"],
    outfile: "bundle.js",
    sourcemap: "external",
    write: false,
  });
  const { sources, sourcesContent }: { sources: string[]; sourcesContent: string[] } = JSON.parse(
    outputFiles.find(({ path }) => path.endsWith(".map"))?.text ?? "",
  );
  const library = "node_modules/simple-peer/index.js";
  assert.deepEqual(
    sources.filter((path) => path.includes("node_modules")),
    [library],
  );
  assert.ok(sourcesContent[sources.indexOf(library)] === readFileSync(join(root, library), "utf8"));
});
