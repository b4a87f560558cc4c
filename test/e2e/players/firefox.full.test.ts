import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { launchFirefox } from "../../support/firefox.ts";
import { assertShared, complaints, exampleOf, hlsPlayer, openCdnStage } from "./support/cdn-stage.ts";

// Firefox decodes H.264 and AAC with ffmpeg's libraries.
program("ffmpeg");

test("hls.js in Firefox gets segments from a viewer in Chromium", async (t) => {
  const stage = await openCdnStage(t, { mounts: { "/hls.js/": join(root, "node_modules/hls.js") } });
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  const page = exampleOf("Players built on hls.js", "html") + hlsPlayer("master.m3u8");
  const browsers = [undefined, firefox.browser];
  const viewers = await assertShared(t, stage, () => stage.visit(page, browsers.shift()));
  assert.deepEqual(complaints(...viewers), []);
});
