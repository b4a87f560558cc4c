import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  type AppStage,
  type AppViewer,
  assertEngineInWorker,
  assertLightApp,
  complaintsOf,
  GUIDE_APP,
  openAppStage,
  PLAIN_APP,
  plainBytes,
} from "#test/e2e/players/support/app-stage.ts";
import { exampleOf, PEERS_MODULE, watch } from "#test/e2e/players/support/cdn-stage.ts";
import { freePort } from "#test/support/free-port.ts";
import { typeIn } from "#test/support/project.ts";
import { keepRunning } from "./support/running.ts";
import { projectWithTools } from "./support/tools.ts";

/* The manual's video apps in a user's project, with no setting for Rivulet. test/e2e/players/bundled-app.test.ts has Vite's build. */

function project(t: TestContext, stage: AppStage, files: Record<string, string>) {
  const local = Object.entries(files).map(([name, code]) => [name, stage.local(code)]);
  return projectWithTools(t, Object.fromEntries(local));
}

async function startVite(t: TestContext, folder: string): Promise<string> {
  const port = await freePort();
  await keepRunning(t, folder, `npx vite --host 127.0.0.1 --port ${port}`, /Local:/);
  return `http://127.0.0.1:${port}/`;
}

test("the guide's app, built by webpack, loads its engine only for a peer, and runs it in a worker", async (t) => {
  const stage = await openAppStage(t);
  const html =
    '<!doctype html><link rel="icon" href="data:,"><video></video><script src="/hls.min.js"></script><script src="/main.js"></script>';
  const folder = await project(t, stage, {
    // Minifying hls.js would take most of both builds.
    "webpack.config.js": 'export default { externals: { "hls.js": "Hls" } };',
    "plain.js": PLAIN_APP,
    "plain/index.html": html,
    "app.js": GUIDE_APP,
    "app/index.html": html,
  });
  const build = async (name: string) => {
    const line = `npx webpack ./${name}.js -o ${name} --mode production --no-performance-hints`;
    assert.doesNotMatch(await typeIn(folder, line), /warning/i);
    await typeIn(folder, `cp node_modules/hls.js/dist/hls.min.js ${name}`);
    return stage.serve(join(folder, name));
  };
  const plain = await plainBytes(stage, await build("plain"));
  await assertLightApp(t, stage, await build("app"), plain);
});

const SOURCE = "https://cdn.example/video/master.m3u8";
const REACT_PLAYER = exampleOf("React", "jsx", "docs/apps.md");

const html = (main: string) =>
  `<!doctype html><link rel="icon" href="data:,"><main></main><script type="module" src="/${main}"></script>`;

/** Each has the routes `/` and `/watch`, with a link to the other. */
const ROUTED_APPS = {
  React: {
    "index.html": html("main.jsx"),
    "VideoPlayer.jsx": REACT_PLAYER,
    "main.jsx": `import { StrictMode } from "react";
        import { createRoot } from "react-dom/client";
        import { BrowserRouter, Link, Route, Routes } from "react-router";
        import { VideoPlayer } from "./VideoPlayer.jsx";
        createRoot(document.querySelector("main")).render(
          <StrictMode><BrowserRouter><Routes>
            <Route path="/" element={<Link to="/watch">Watch</Link>} />
            <Route path="/watch" element={<><Link to="/">Home</Link><VideoPlayer src="${SOURCE}" muted /></>} />
          </Routes></BrowserRouter></StrictMode>,
        );`,
  },
  Vue: {
    "index.html": html("main.js"),
    "vite.config.js": 'import vue from "@vitejs/plugin-vue"; export default { plugins: [vue()] };',
    "VideoPlayer.vue": exampleOf("Vue", "vue", "docs/apps.md"),
    "main.js": `import { createApp, h } from "vue";
        import { createRouter, createWebHistory, RouterLink, RouterView } from "vue-router";
        import VideoPlayer from "./VideoPlayer.vue";
        const link = (to) => h(RouterLink, { to }, () => to);
        const routes = [
          { path: "/", component: { render: () => link("/watch") } },
          { path: "/watch", component: { render: () => [link("/"), h(VideoPlayer, { src: "${SOURCE}", muted: true })] } },
        ];
        createApp(RouterView).use(createRouter({ history: createWebHistory(), routes })).mount("main");`,
  },
};

// StrictMode mounts twice only in development.
for (const [name, files] of Object.entries(ROUTED_APPS))
  test(`the ${name} component keeps one socket and still shares after a router has remounted it, in Vite's development server`, async (t) => {
    const stage = await openAppStage(t);
    const folder = await project(t, stage, { "peers.js": PEERS_MODULE, ...files });
    const url = `${await startVite(t, folder)}watch`;
    const remount = async ({ page }: AppViewer) => {
      await page.locator('a[href="/"]').click();
      await page.waitForSelector("video", { hidden: true });
      await page.locator('a[href="/watch"]').click();
    };

    const first = await stage.open(url);
    await watch(first);
    await remount(first);
    await watch(first);
    assert.deepEqual(await first.connections(), { opened: 1, open: 1, peers: 0 });

    const second = await stage.assertSaves(() => stage.open(url));
    await assertEngineInWorker(first);
    await remount(second);
    await watch(second);
    for (const viewer of [first, second])
      assert.deepEqual(await viewer.connections(), { opened: 1, open: 1, peers: 1 });

    await first.close();
    const third = await stage.assertSaves(() => stage.open(url));
    assert.deepEqual(complaintsOf(first, second, third), []);
  });
