import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { visit } from "./support/running.ts";

test("with the Vite plugin, Workbox precaches the page with its tag, and none of Rivulet's scripts", async (t) => {
  const folder = await projectWith(t, [(await release()).sdk, "vite@8", "vite-plugin-pwa@2"], {
    "index.html": "<!doctype html><html><head><title>Notes</title></head><body></body></html>",
    "vite.config.mjs": `import { rivulet } from "@rivulet/sdk/vite";
      import { VitePWA } from "vite-plugin-pwa";
      export default { base: "/app/", plugins: [
        rivulet({ signal: "wss://signal.example", set: { consent: "required" } }),
        VitePWA({ workbox: { importScripts: ["rivulet-sw.js"] } }),
      ] };`,
  });
  assert.match(await typeIn(folder, "npx vite build"), /1 page with the tag, for the URL path \/app\//);
  const read = (name: string) => readFileSync(join(folder, "dist", name), "utf8");
  assert.match(read("index.html"), /data-worker="\/app\/sw.js".*data-consent="required"/);
  assert.ok(read("sw.js").includes(createHash("md5").update(read("index.html")).digest("hex")));
  assert.deepEqual(read("sw.js").match(/rivulet[\w.-]*/g), ["rivulet-sw.js"]);

  const site = await startTestOrigin({ mounts: { "/app/": join(folder, "dist") } });
  t.after(() => site.close());
  const { page } = await visit(t, `${site.url}/app/index.html`);
  await page.waitForFunction(
    'navigator.serviceWorker.ready.then(({ active }) => active.state === "activated")',
  );
  await site.close();
  await page.reload();
  assert.equal(await page.title(), "Notes");
});
