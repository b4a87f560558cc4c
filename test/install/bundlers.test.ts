import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { freePort } from "#test/support/free-port.ts";
import { openStage } from "#test/support/pages/stage.ts";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { assertMainJob, fileApp, ON_DEMAND, openApp, openFileStage } from "./support/file-app.ts";
import { keepRunning, visit } from "./support/running.ts";
import { projectWithTools } from "./support/tools.ts";

/* A project for each tool, with no setting for Rivulet. next.test.ts has Next.js. */

const MAIN = 'import { create, offer } from "./app.js"; offer(create());';
const html = (attributes: string) => `<!doctype html><script ${attributes}></script>`;

async function setUp(context: TestContext, files: Record<string, string>, imports?: string) {
  const stage = await openFileStage(context);
  const folder = await projectWithTools(context, {
    "app.js": fileApp(stage, imports),
    "main.js": MAIN,
    ...files,
  });
  return { stage, folder };
}

async function serveBuilt(context: TestContext, folder: string, headers = {}): Promise<string> {
  const site = await startTestOrigin({ root: join(folder, "dist"), headers });
  context.after(() => site.close());
  return `${site.url}/index.html`;
}

const VITE = { "index.html": html('type="module" src="/main.js"') };
const MODULE = { "dist/index.html": html('type="module" src="/main.js"') };
const CLASSIC = { "dist/index.html": html('src="/main.js"') };
const WEBPACK = "webpack ./main.js --mode production --no-performance-hints";
const ESBUILD = "esbuild main.js --bundle --outdir=dist";

for (const [command, files, imports] of [
  ["vite build", VITE, ON_DEMAND],
  [WEBPACK, CLASSIC],
  ["rollup main.js -p node-resolve -o dist/main.js", MODULE],
  [ESBUILD, CLASSIC],
] as const)
  test(`what \`${command}\` makes fetches from peers and shares files`, async (t) => {
    const { stage, folder } = await setUp(t, files, imports);
    assert.doesNotMatch(await typeIn(folder, `npx ${command}`), /warning|\(!\)/i);
    await assertMainJob(t, stage, await serveBuilt(t, folder));
  });

for (const vite of ["vite@7", "vite@8"])
  test(`a page of the development server of ${vite} fetches from peers and shares files`, async (t) => {
    const stage = await openFileStage(t);
    const files = { ...VITE, "app.js": fileApp(stage), "main.js": MAIN };
    const folder = await (vite === "vite@8"
      ? projectWithTools(t, files)
      : projectWith(t, [(await release()).sdk, vite], files));
    const port = await freePort();
    await keepRunning(t, folder, `npx vite --port ${port}`, /Local:/);
    await assertMainJob(t, stage, `http://localhost:${port}/`);
  });

test("React's double mount leaves one instance, which alone asks for the manifest", async (t) => {
  const main = `import { createElement as h, StrictMode, useEffect } from "react";
    import { createRoot } from "react-dom/client";
    import { create, offer } from "./app.js";
    window.made = [];
    const App = () => useEffect(() => {
      const rivulet = create();
      made.push(rivulet);
      offer(rivulet);
      return () => void rivulet.destroy();
    }, []);
    createRoot(document.body).render(h(StrictMode, null, h(App)));`;
  const { stage, folder } = await setUp(t, {
    ...MODULE,
    "main.js": main,
  });
  await typeIn(folder, `npx ${ESBUILD}`);
  const { page, complaints } = await openApp(t, await serveBuilt(t, folder));
  await page.evaluate("app.get()");
  assert.deepEqual(await page.evaluate("made.map(({ state }) => state)"), ["destroyed", "running"]);
  assert.equal(stage.origin.log.requests("/rivulet.json").length, 1);
  assert.deepEqual(complaints(), []);
});

test("where a CSP forbids the worker's copy, the error names the line that helps", async (t) => {
  const { stage, folder } = await setUp(t, MODULE);
  assert.doesNotMatch(await typeIn(folder, `npx ${ESBUILD} --format=esm`), /warning/i);
  const sender = await openApp(t, await serveBuilt(t, folder));
  const link = await sender.page.evaluate('app.send("text")');
  const strict = await serveBuilt(t, folder, { "content-security-policy": "worker-src 'self'" });
  const { page } = await openApp(t, strict);
  await assert.rejects(page.evaluate(`app.take("${link}")`), /workerUrl: "\/rivulet-share-worker\.js"/);
  await typeIn(folder, "cp node_modules/@rivulet/sdk/dist/rivulet-share-worker.js dist");
  await assertMainJob(t, stage, strict);
});

test("rivulet.js finds its engine when webpack has bundled it", async (t) => {
  const stage = await openStage({ sizes: { "a.bin": 1 } });
  t.after(() => stage.close());
  const { url } = stage.origin;
  const folder = await projectWithTools(t, {
    "main.js": 'import "@rivulet/sdk/rivulet.js";',
    "dist/index.html": html(
      `src="/main.js" data-signal="${stage.signalUrl}" data-manifest="${url}/rivulet.json" data-engine="${url}/sdk/"`,
    ),
  });
  assert.doesNotMatch(await typeIn(folder, `npx ${WEBPACK}`), /warning/i);
  const { page } = await visit(t, await serveBuilt(t, folder));
  assert.equal(await page.evaluate("Rivulet.current.ready.then(() => Rivulet.current.state)"), "running");
});
