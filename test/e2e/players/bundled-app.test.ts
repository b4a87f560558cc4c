import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { typeIn } from "#test/support/project.ts";
import { buildWithVite, INDEX_HTML } from "#test/support/vite-app.ts";
import {
  assertLightApp,
  complaintsOf,
  GUIDE_APP,
  openAppStage,
  PLAIN_APP,
  plainBytes,
} from "./support/app-stage.ts";
import { exampleOf, watch } from "./support/cdn-stage.ts";

/** The scripts of the app without Rivulet are the same for each test. */
let plain: number | undefined;

async function assertLight(t: TestContext, code: string): Promise<void> {
  const stage = await openAppStage(t);
  const build = async (main: string) => stage.serve(await buildWithVite(t, { "main.js": stage.local(main) }));
  plain ??= await plainBytes(stage, await build(PLAIN_APP));
  await assertLightApp(t, stage, await build(code), plain);
}

test("the guide's app, built by Vite, loads its engine only for a peer, and runs it in a worker", (t) =>
  assertLight(t, GUIDE_APP));

fullTest("so does an app with streamId and a token function", (t) => {
  const options = 'streamId: (url) => new URL(url).pathname, token: async () => "ticket", signal:';
  assert.match(GUIDE_APP, /signal:/);
  return assertLight(t, GUIDE_APP.replace("signal:", options));
});

fullTest("an app that bundles hls.js shares through the script tags", async (t) => {
  const stage = await openAppStage(t);
  const tags = exampleOf("Script tags with a bundled hls.js", "html", "docs/apps.md");
  const dist = await buildWithVite(t, {
    "index.html": stage.local(INDEX_HTML.replace("<script", `${tags}<script`)),
    "main.js": stage.local(PLAIN_APP.replace("new Hls()", "new Hls(window.rivuletHls())")),
  });
  await typeIn(dist, "cp ../../node_modules/@rivulet/sdk/dist/rivulet*.js .");
  const url = await stage.serve(dist);
  const first = await stage.open(url);
  await watch(first);
  const second = await stage.assertSaves(() => stage.open(url));
  assert.deepEqual(complaintsOf(first, second), []);
});
