import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { encodePng } from "../../../demo/assets/png.ts";
import { blankPage, openStage, type Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";

const VISITS_PER_GROUP = 24;
const MAX_VISITS = 200;
const SIDE = 400;

/** Noise, so that the file is large and the browser takes it for content. */
function hero(): Uint8Array {
  const random = seededRandom(1);
  return encodePng(
    { width: SIDE, height: SIDE },
    Uint8Array.from({ length: SIDE * SIDE * 3 }, () => random.below(256)),
  );
}

test("real visits: peers that are made harmful save bytes, and the verdict says that the page is slower", async (t) => {
  const stage = await openStage({ sizes: {}, files: { "hero.png": hero() }, signaling: false });
  t.after(() => stage.close());
  const server = await startSignalingServer({ port: 0, logLevel: "warn", reportMs: 1000 });
  t.after(() => server.close());
  server.setPolicies({ "*": { controlPercent: 50 } });
  const put = (path: string, attributes: string) =>
    stage.origin.files.set(
      path,
      new TextEncoder().encode(`<!doctype html><meta charset="utf-8"><title>hero</title><link rel="icon" href="data:,">
<script src="/sdk/rivulet.js" data-signal="${server.url}" data-manifest="/rivulet.json" ${attributes}></script>
<img data-rivulet="/assets/hero.png" width="${SIDE}" height="${SIDE}" alt="">`),
    );
  // The only peer needs some seconds for the image, and the page is told to wait for it.
  put("/seeder.html", `data-upload-bytes-per-second="${100 * KIB}"`);
  put("/visit.html", 'data-patience-ms="20000" data-min-bytes-per-second="1000" data-upload="off"');
  const visit = async (path: string): Promise<Viewer> => {
    const viewer = await stage.open(path);
    await viewer.page.waitForFunction(() => (document.querySelector("img")?.naturalWidth ?? 0) > 1, {
      timeout: 60_000,
    });
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
    return viewer;
  };

  // The seeder is drawn like any visitor, and must not be in the control group.
  for (let drawn = 0; drawn < 40; drawn++) {
    const seeder = await visit("/seeder.html");
    if ((await stats(seeder)).group === "treatment") break;
    await seeder.close();
  }

  const visits = { treatment: 0, control: 0 };
  for (
    let done = 0;
    done < MAX_VISITS && Math.min(visits.treatment, visits.control) < VISITS_PER_GROUP;
    done++
  ) {
    const viewer = await visit("/visit.html");
    const { group, peerBytes, originBytes, originReasons } = await stats(viewer);
    assert.ok(group === "treatment" || group === "control");
    visits[group]++;
    if (group === "control")
      assert.deepEqual([peerBytes, originReasons?.["control-group"]], [0, originBytes]);
    await viewer.page.evaluate(
      () =>
        new Promise<void>((painted) =>
          new PerformanceObserver(() => painted()).observe({
            type: "largest-contentful-paint",
            buffered: true,
          }),
        ),
    );
    // LCP becomes final when the visitor leaves, and goes out with the last report.
    await viewer.page.goto("about:blank");
    await viewer.close();
  }

  const { verdict } = await waitFor(() => server.status(), {
    until: ({ totals }) => (totals.lcpMs?.count ?? 0) >= visits.treatment + visits.control,
  });
  t.diagnostic(`${JSON.stringify(visits)}: ${verdict.sentence}`);
  assert.equal(verdict.outcome, "worse");
  assert.match(verdict.sentence, /^Worse with peers: LCP \d+ % slower \(\d+ to \d+\)\. Saved \d+ %/);
  assert.ok(verdict.saved && verdict.saved.low > 0.5);
});

test("a control visit loads no engine, so an engine script that is slow shows as worse", async (t) => {
  const stage = await openStage({ sizes: {}, files: { "hero.png": hero() } });
  t.after(() => stage.close());
  const { server, origin } = stage;
  assert.ok(server);
  server.setPolicies({ "*": { controlPercent: 50 } });
  origin.faults.set("/sdk/rivulet-site.js", { silent: true });
  const html = `${blankPage(server.url, "", { hasDefaults: true })}<img alt=""><script>
    const painted = new Promise((resolve) =>
      new PerformanceObserver(() => resolve()).observe({ type: "largest-contentful-paint" }));
    const stop = Rivulet.current.on("tracker", async () => {
      stop();
      const response = await Rivulet.current.fetch("/assets/hero.png");
      document.querySelector("img").src = URL.createObjectURL(await response.blob());
    });
  </script>`;
  origin.files.set("/visit.html", Buffer.from(html));

  const verdict = async () => (await server.status()).verdict;
  for (let done = 0; done < MAX_VISITS && (await verdict()).outcome !== "worse"; done++) {
    const scripts: string[] = [];
    const viewer = await stage.open("/visit.html", async (page) => {
      page.on(
        "request",
        (request) => void scripts.push(...(/rivulet[\w-]*\.js\b/.exec(request.url()) ?? [])),
      );
    });
    await viewer.page.evaluate("painted");
    if ((await stats(viewer)).group === "control")
      assert.deepEqual([...new Set(scripts)], ["rivulet.js", "rivulet-waiting-reports.js"]);
    await viewer.page.goto("about:blank");
    await viewer.close();
  }
  const { sentence, visits } = await verdict();
  t.diagnostic(`${JSON.stringify(visits)}: ${sentence}`);
  assert.match(sentence, /^Worse with peers: LCP \d+ % slower/);
});
