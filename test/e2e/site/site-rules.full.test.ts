import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { withTimeLimits } from "./support/time-limits.ts";
import {
  controlled,
  get,
  openWorkerStage,
  type PageWindow,
  servePage,
  storedOnly,
  workerTag,
} from "./support/worker-page.ts";

const SVG = `<svg xmlns="http://www.w3.org/2000/svg" width="3" height="2"><!--${"~".repeat(90_000)}--></svg>`;
const IMAGE = '<img data-rivulet="/assets/image.svg" alt="">';

/** Rivulet's messages on the page's console, as soon as there is one. */
function complaints({ console }: Viewer): Promise<readonly string[]> {
  const look = async () => console.filter((line) => line.startsWith("[rivulet]"));
  return waitFor(look, { until: ({ length }) => length > 0, otherwise: "Nothing is said" });
}

async function seesImage({ page }: Viewer): Promise<void> {
  await page.waitForFunction(() => document.images[0]?.naturalWidth === 3);
}

const readyOf = ({ page }: Viewer) =>
  page.evaluate(() => (window as unknown as PageWindow).Rivulet.current.ready);

describe("on a site with rules of its own the script tag", () => {
  let stage: Stage;
  before(async () => {
    const image = new TextEncoder().encode(SVG);
    stage = await openWorkerStage({ sizes: { "a.bin": 200_000 }, files: { "image.svg": image } });
  });
  after(() => stage.close());

  async function openPage(html: string, path = "/page-of-its-own.html"): Promise<Viewer> {
    servePage(stage, path, html);
    return stage.open(path);
  }

  for (const [how, tag] of [
    ["as a module", () => workerTag(stage, 'type="module"')],
    [
      "when a tag manager puts it in",
      () =>
        `<script>const tag = document.createElement("script");
Object.assign(tag.dataset, { signal: "${stage.signalUrl}", manifest: "/rivulet.json" });
tag.src = "/sdk/rivulet.js"; document.head.append(tag);</script>`,
    ],
  ] as const)
    it(`works ${how}`, async () => {
      const viewer = await openPage(tag() + IMAGE);
      await seesImage(viewer);
      await readyOf(viewer);
      assert.deepEqual(viewer.console, []);
      await viewer.close();
    });

  it("counts once where it is there twice, and says so", async () => {
    const viewer = await openPage(workerTag(stage) + workerTag(stage, 'data-store="memory"') + IMAGE);
    await seesImage(viewer);
    assert.match(
      (await complaints(viewer)).join("\n"),
      /^\[rivulet\] rivulet\.js is on this page twice[^\n]*$/,
    );
    assert.equal(await controlled(viewer.page), true);
    await viewer.close();
  });

  it("without its attributes says what is missing, and marked elements are loaded", async () => {
    const viewer = await openPage(`<script src="/sdk/rivulet.js"></script>${IMAGE}`);
    await seesImage(viewer);
    assert.match(
      (await complaints(viewer)).join("\n"),
      /^[^\n]*neither data-signal nor data-manifest[^\n]*$/,
    );
    await viewer.close();
  });

  it("leaves the site's own worker where it is, and says how both go together", async () => {
    servePage(stage, "/site-sw.js", `addEventListener("fetch", () => undefined);`);
    const register = `<script>navigator.serviceWorker.register("/site-sw.js");</script>`;
    const viewer = await openPage(register + workerTag(stage) + IMAGE);
    await seesImage(viewer);
    const workersOf = () =>
      viewer.page.evaluate(async () => {
        const { active } = await navigator.serviceWorker.ready;
        const all = await navigator.serviceWorker.getRegistrations();
        return [all.length, new URL(active?.scriptURL ?? "").pathname];
      });
    for (const _visit of [1, 2]) {
      assert.equal(await controlled(viewer.page), false);
      assert.deepEqual(await workersOf(), [1, "/site-sw.js"]);
      await viewer.page.reload();
    }
    assert.match((await complaints(viewer))[0] ?? "", /\/site-sw\.js stays.*importScripts/);
    await viewer.close();
  });

  it("lets a worker become active that the site registers after Rivulet's", async () => {
    servePage(stage, "/later-sw.js", "onfetch = () => undefined;");
    const viewer = await stage.open("/worker.html", withTimeLimits);
    assert.equal(await controlled(viewer.page), true);
    await viewer.page.reload();
    await readyOf(viewer);
    await viewer.page.evaluate(() => navigator.serviceWorker.register("/later-sw.js").then(Boolean));
    await viewer.page.waitForFunction(async () => {
      const all = await navigator.serviceWorker.getRegistrations();
      return all.length === 1 && all[0]?.active?.scriptURL.endsWith("/later-sw.js");
    });
    await viewer.page.reload();
    const controller = await viewer.page.evaluate(() => navigator.serviceWorker.controller?.scriptURL);
    assert.match(controller ?? "", /later-sw\.js$/);
    await viewer.close();
  });

  it("says where a worker belongs whose folder has no pages", async () => {
    const script = stage.origin.files.get("/rivulet-sw.js") ?? assert.fail();
    stage.origin.files.set("/js/rivulet-sw.js", script);
    const viewer = await openPage(workerTag(stage).replace("/rivulet-sw.js", "/js/rivulet-sw.js") + IMAGE);
    assert.equal(await controlled(viewer.page), false);
    await seesImage(viewer);
    assert.match((await complaints(viewer)).join("\n"), /^[^\n]*Service-Worker-Allowed: \/$/);
    await viewer.close();
  });

  it("throws nothing in a frame without an origin, and says one thing", async () => {
    servePage(stage, "/lesson.html", workerTag(stage) + IMAGE);
    const viewer = await openPage('<iframe sandbox="allow-scripts" src="/lesson.html"></iframe>');
    assert.equal((await complaints(viewer)).length, 1);
    const frame = viewer.page.frames()[1] ?? assert.fail();
    await frame.waitForFunction(() => document.images[0]?.naturalWidth === 3);
    assert.deepEqual(
      viewer.console.filter((line) => /^(Uncaught|\w*Error)/.test(line)),
      [],
    );
    await viewer.close();
  });

  const strict = (policy: string) =>
    `<meta http-equiv="Content-Security-Policy" content="${policy}">${workerTag(stage, 'nonce="abc"')}`;

  for (const policy of [
    "script-src 'nonce-abc' 'strict-dynamic'",
    "script-src 'nonce-abc'; worker-src 'self'",
    "require-trusted-types-for 'script'; trusted-types rivulet",
  ])
    it(`works under ${policy}, without a word on the console`, async () => {
      const viewer = await openPage(strict(policy));
      assert.equal(await controlled(viewer.page), true);
      await storedOnly(viewer.page, "/assets/a.bin");
      assert.equal((await get(viewer.page, "/assets/a.bin")).isMade, true);
      assert.deepEqual(viewer.console, []);
      await viewer.close();
    });

  for (const [policy, directive] of [
    ["script-src 'nonce-abc'", "allow it in worker-src"],
    ["worker-src 'none'", "allow it in worker-src"],
    ["require-trusted-types-for 'script'; trusted-types others", "add rivulet to trusted-types"],
  ] as const)
    it(`under ${policy} says which directive is missing, and does without the worker`, async () => {
      const viewer = await openPage(strict(policy) + IMAGE);
      await seesImage(viewer);
      await readyOf(viewer);
      assert.equal(await controlled(viewer.page), false);
      const lines = await complaints(viewer);
      assert.equal(lines.length, 1);
      assert.ok(lines[0]?.endsWith(`: ${directive}.`), lines[0]);
      await viewer.close();
    });

  it("where the policy forbids its engine says which directive is missing", async () => {
    // What the inline script puts in has the nonce; what it loads comes from another host.
    const tag = workerTag(stage, 'nonce="abc"').replace('src="/sdk', `src="${stage.origin.url}/sdk`);
    const policy = `script-src ${stage.origin.url}/sdk/rivulet.js; worker-src 'self'`;
    const viewer = await openPage(
      `<meta http-equiv="Content-Security-Policy" content="${policy}">${tag}${IMAGE}`,
    );
    await seesImage(viewer);
    assert.match((await complaints(viewer)).join("\n"), /rivulet-site\.js\S* did not load.* in the CSP/);
    await viewer.close();
  });

  it("serves from a folder that the site's server lets it leave", async () => {
    stage.origin.files.set("/js/rivulet-sw.js", stage.origin.files.get("/rivulet-sw.js") ?? assert.fail());
    stage.origin.faults.set("/js/rivulet-sw.js", { headers: { "service-worker-allowed": "/" } });
    const viewer = await openPage(workerTag(stage).replace("/rivulet-sw.js", "/js/rivulet-sw.js"));
    assert.equal(await controlled(viewer.page), true);
    await storedOnly(viewer.page, "/assets/a.bin");
    assert.equal((await get(viewer.page, "/assets/a.bin")).isMade, true);
    assert.deepEqual(viewer.console, []);
    await viewer.close();
    stage.origin.faults.delete("/js/rivulet-sw.js");
  });
});
