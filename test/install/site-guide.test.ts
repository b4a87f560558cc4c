import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { PHOTO, typeQuickStart } from "#test/support/quick-start.ts";

async function project(
  context: TestContext,
  packages: readonly string[],
  files: Record<string, string | Uint8Array>,
) {
  const { sdk, signaling } = await release();
  return projectWith(context, [sdk, signaling, ...packages], files);
}

test("the site guide's quick start lets the visitors of a plain folder share an image", async (t) => {
  const files = {
    "dist/index.html": '<!doctype html><title>Alps</title><img src="alps.jpg">',
    "dist/alps.jpg": PHOTO,
  };
  await typeQuickStart(t, await project(t, [], files));
});

test("the site guide's quick start works after a Vite build for a subpath", async (t) => {
  const folder = await project(t, ["vite@8"], {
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
  const folder = await project(t, ["vitepress@1"], {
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
