import assert from "node:assert/strict";
import { test } from "node:test";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { PHOTO, typeQuickStart } from "#test/support/quick-start.ts";
import { projectWithTools } from "./support/tools.ts";

test("the site guide's quick start works after a Vite build for a subpath", async (t) => {
  const folder = await projectWithTools(t, {
    "index.html":
      '<!doctype html><title>Alps</title><img src="./alps.jpg"><script type="module" src="./main.js"></script>',
    "main.js": "window.started = true;",
    "alps.jpg": PHOTO,
  });
  await typeIn(folder, "npx vite build --base /app/");
  const { page } = await typeQuickStart(t, folder, "/app/");
  assert.equal(await page.evaluate("started"), true);
});

test("the site guide's quick start works after a VitePress build, which hydrates the page", async (t) => {
  const { sdk, signaling } = await release();
  const folder = await projectWith(t, [sdk, signaling, "vitepress@1"], {
    "docs/index.md": `# Alps

![The Alps](./alps.jpg) <button id="count" @click="count++">{{ count }}</button>

<script setup>
import { ref } from "vue";
const count = ref(0);
</script>
`,
    "docs/alps.jpg": PHOTO,
  });
  await typeIn(folder, "npx vitepress build docs --outDir dist");
  const { page } = await typeQuickStart(t, folder);
  await page.waitForFunction(
    'document.querySelector("#count").click(), document.querySelector("#count").textContent > 0',
  );
});
