import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { encodePng } from "../../../demo/assets/png.ts";
import { openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";

const SIDE = 200;
const random = seededRandom(1);
/** Noise, so that the browser takes it for content. */
const HERO = encodePng(
  { width: SIDE, height: SIDE },
  Uint8Array.from({ length: SIDE * SIDE * 3 }, () => random.below(256)),
);

/** Shows the image, and resolves with the page's LCP. */
const PAINT = `(async () => {
  const painted = new Promise((resolve) =>
    new PerformanceObserver((list) => resolve(list.getEntries()[0].startTime)).observe({ type: "largest-contentful-paint" }));
  const response = await Rivulet.current.fetch("/assets/hero.png");
  document.querySelector("img").src = URL.createObjectURL(await response.blob());
  return painted;
})()`;

/** A page with the default attributes, which has no engine until it needs one. Resolves when it knows its policy. */
async function visit(stage: Stage, signalUrl: string, scripts: string[] = []): Promise<Viewer> {
  const html = `<!doctype html><meta charset="utf-8"><title>hero</title><link rel="icon" href="data:,">
<script src="/sdk/rivulet.js" data-signal="${signalUrl}" data-manifest="/rivulet.json"></script><img alt="">`;
  stage.origin.files.set("/visit.html", Buffer.from(html));
  const viewer = await stage.open("/visit.html", async (page) => {
    page.on("request", (request) => void scripts.push(...(/rivulet[\w-]*\.js\b/.exec(request.url()) ?? [])));
  });
  await waitForStats(viewer, ({ tracker, group }) => tracker === "up" && group !== undefined);
  return viewer;
}

test("the verdict compares the LCP of a visit with peers and of a control visit, which loads no engine", async (t) => {
  const stage = await openStage({ sizes: {}, files: { "hero.png": HERO }, signaling: false });
  t.after(() => stage.close());
  const server = await runningServer(t, { reportMs: 200 });
  server.setPolicies({ "*": { controlPercent: 50 } });
  /** A page draws its group itself. Those of the other group leave before they have anything to report. */
  const visitIn = async (group: string) => {
    for (let draws = 0; draws < 40; draws++) {
      const scripts: string[] = [];
      const viewer = await visit(stage, server.url, scripts);
      if ((await stats(viewer)).group === group) return { ...viewer, scripts };
      await viewer.close();
    }
    assert.fail(`No visit is in the group ${group}.`);
  };

  const seeder = await visitIn("treatment");
  await seeder.page.evaluate("Rivulet.current.ready");
  await seeder.page.evaluate(
    "Rivulet.current.fetch('/assets/hero.png').then((got) => got.blob()).then(Boolean)",
  );

  const control = await visitIn("control");
  const controlMs = Number(await control.page.evaluate(PAINT));
  const alone = await waitForStats(control, ({ originBytes }) => originBytes > 0);
  assert.deepEqual([alone.peerBytes, alone.originReasons?.["control-group"]], [0, HERO.length]);

  const treatment = await visitIn("treatment");
  await waitForStats(treatment, ({ peers }) => peers.length === 1);
  t.after(holdResponses(stage.origin, "/assets/hero.png"));
  const treatmentMs = Number(await treatment.page.evaluate(PAINT));
  assert.equal((await stats(treatment)).peerBytes, HERO.length);

  await waitFor(() => server.status(), {
    until: ({ totals }) => totals.originBytes["control-group"] === HERO.length,
  });
  // LCP becomes final when the visitor leaves, and goes out with the last report.
  for (const { page } of [control, treatment]) await page.goto("about:blank");
  const { verdict, totals } = await waitFor(() => server.status(), {
    until: ({ totals }) => totals.lcpMs?.count === 2,
  });
  const lcp = verdict.metrics.find(({ name }) => name === "lcp") ?? assert.fail(verdict.sentence);
  assert.deepEqual(
    [lcp.control ?? 0, lcp.treatment ?? 0].map(Math.round),
    [controlMs, treatmentMs].map(Math.round),
  );
  assert.equal(totals.peerBytes, HERO.length);
  assert.deepEqual([...new Set(control.scripts)], ["rivulet.js", "rivulet-waiting-reports.js"]);
});
