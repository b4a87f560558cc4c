import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import { fullTest } from "#test/support/full.ts";
import { besideEngine } from "#test/support/pages/beside-engine.ts";
import { blankPage, openStage, type Stage, type Viewer } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, listen, stats, waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { COUNTER, NO_WORK, workOf } from "./support/page-work.ts";

const SIZE = 300_000;
const built = (name: string) => readFileSync(join(root, "packages/sdk/dist", name), "utf8");

describe("the engine's worker", () => {
  let stage: Stage;
  beforeEach(async () => {
    stage = await openStage({ sizes: { "a.bin": SIZE, "b.bin": SIZE } });
  });
  afterEach(() => stage.close());

  function serve(attributes = "", head = ""): string {
    const html = blankPage(stage.signalUrl, attributes).replace("<script", `${head}${COUNTER}<script`);
    stage.origin.files.set("/test.html", Buffer.from(html));
    return "/test.html";
  }

  const open = (attributes = "") => stage.open(serve(attributes));

  /** Each of the two takes one file from the origin, and the other one from the other. */
  async function exchange(one: Viewer, other: Viewer): Promise<void> {
    for (const [from, to, name] of [
      [one, other, "a.bin"],
      [other, one, "b.bin"],
    ] as const) {
      await waitForStats(to, ({ peers }) => peers.length === 1);
      assertRight(stage, await fetchAll(from, [name]));
      assertRight(stage, await fetchAll(to, [name]));
      assert.equal((await stats(to)).peerBytes, SIZE);
    }
  }

  /** The page gets its file by its own thread, which says so much on the console. */
  async function assertInPage(viewer: Viewer, complaint?: RegExp): Promise<void> {
    assertRight(stage, await fetchAll(viewer, ["a.bin"]));
    assert.ok((await workOf(viewer)).digest > 0);
    const complaints = viewer.console.filter((line) => line.startsWith("[rivulet]"));
    assert.equal(complaints.length, complaint ? 1 : 0, complaints.join());
    if (complaint) assert.match(complaints.join(), complaint);
    assert.equal(await viewer.page.evaluate("workers"), 0);
  }

  fullTest("sets no timer for its status while nobody else is there", async () => {
    const viewer = await stage.open(serve(), (page) =>
      besideEngine(page, () => {
        if (typeof document !== "undefined") return;
        const channel = new BroadcastChannel("timers");
        const { setTimeout: set } = globalThis;
        const told = (run: () => void, ms: number) => {
          if (ms === 250) channel.postMessage(ms);
          return set(run, ms);
        };
        Object.assign(globalThis, { setTimeout: told });
      }),
    );
    const timersInTwoSeconds = () =>
      viewer.page.evaluate(`new Promise((resolve) => {
        let timers = 0;
        new BroadcastChannel("timers").onmessage = () => timers++;
        setTimeout(() => resolve(timers), 2000);
      })`);
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
    await waitFor(timersInTwoSeconds, { until: (timers) => timers === 0, seconds: 0.5 });
    await open();
    await waitFor(timersInTwoSeconds, { until: (timers) => timers !== 0, seconds: 0.5 });
  });

  fullTest("exchanges files with an engine that was told to stay in its page", async () => {
    const [inWorker, inPage] = [await open(), await open('data-engine-worker="off"')];
    await exchange(inWorker, inPage);
    assert.deepEqual(await workOf(inWorker), NO_WORK);
    // Pieces are stored after they were delivered.
    await waitFor(() => workOf(inPage), { until: (work) => Object.values(work).every((count) => count > 0) });
    assert.equal(await inPage.page.evaluate("workers"), 0);
  });

  fullTest("uploads while its page is blocked", async () => {
    const [seeder, earlier] = [await open(), await open()];
    await fetchAll(seeder, ["a.bin"]);
    // The page checks a file with the origin before its first upload.
    await waitForStats(earlier, ({ peers }) => peers.length === 1);
    await fetchAll(earlier, ["a.bin"]);
    await earlier.page.goto("about:blank");
    const viewer = await open();
    await waitForStats(viewer, ({ peers }) => peers.length === 1);
    const fetched = waitFor(() => stage.origin.log.requests("/blank.html").length > 0).then(() =>
      fetchAll(viewer, ["a.bin"]),
    );
    stage.origin.faults.set("/blank.html", { until: fetched });
    await seeder.page.evaluate(`{
      const request = new XMLHttpRequest();
      request.open("GET", "/blank.html", false);
      request.send();
    }`);
    assertRight(stage, await fetched);
    assert.equal((await stats(viewer)).peerBytes, SIZE);
  });

  fullTest("reads what an engine in the page has stored, and the other way round", async () => {
    const viewer = await open('data-engine-worker="off"');
    const visit = async (attributes: string, names: string[]) => {
      await viewer.page.evaluate("Rivulet.current.destroy()");
      await viewer.page.goto(stage.origin.url + serve(attributes));
      assertRight(stage, await fetchAll(viewer, names));
      return (await stats(viewer)).storeBytes;
    };
    await fetchAll(viewer, ["a.bin"]);
    assert.equal(await visit("", ["a.bin", "b.bin"]), SIZE);
    assert.equal(await visit('data-engine-worker="off"', ["a.bin", "b.bin"]), 2 * SIZE);
  });

  fullTest("ends with destroy, after a `bye`", async () => {
    const [leaving, staying] = [await open(), await open()];
    await exchange(leaving, staying);
    const heard = await listen(staying, "peer-disconnected");
    assert.equal(await leaving.page.evaluate("workers"), 1);
    await leaving.page.evaluate("Rivulet.current.destroy()");
    await waitFor(() => leaving.page.evaluate("workers === 0"));
    assert.match(JSON.stringify(await waitFor(heard, { until: (all) => all.length > 0 })), /leaving/);
  });

  fullTest("does not leave its peers to a timeout when the page goes elsewhere", async () => {
    const [leaving, staying] = [await open(), await open()];
    await exchange(leaving, staying);
    const heard = await listen(staying, "peer-disconnected");
    await leaving.page.goto(`${stage.origin.url}/blank.html`);
    // Half of the time after which a silent connection is closed.
    await waitFor(heard, { until: (all) => all.length > 0, seconds: 10 });
  });

  fullTest("runs a module's engine where the option names its script", async () => {
    const options = { signal: stage.signalUrl, manifest: "/rivulet.json", patienceMs: 60_000 };
    const given = JSON.stringify({ ...options, engineWorker: "/sdk/rivulet-worker.js" });
    const html = `<!doctype html>${COUNTER}<script type="module">import { Rivulet } from "/sdk/index.js";
      window.Rivulet = { current: new Rivulet(${given}) };</script>`;
    stage.origin.files.set("/module.html", Buffer.from(html));
    const viewer = await stage.open("/module.html");
    await exchange(viewer, await open());
    assert.deepEqual([await workOf(viewer), viewer.console], [NO_WORK, []]);
  });

  fullTest("gives way to the page where workers have no data channels", async () => {
    const without = (page: Page) =>
      besideEngine(
        page,
        () => typeof document === "undefined" && Reflect.deleteProperty(globalThis, "RTCDataChannel"),
      );
    await assertInPage(await stage.open(serve(), without));
  });

  it("gives way to the page where a policy forbids it", async () => {
    const policy = `<meta http-equiv="Content-Security-Policy" content="worker-src 'none'">`;
    await assertInPage(await stage.open(serve("", policy)));
  });

  fullTest("gives way to the page when its script does not come", async () => {
    stage.origin.faults.set("/late.js", { until: new Promise(() => undefined) });
    const html = blankPage(stage.signalUrl, 'data-engine-worker="/late.js" data-patience-ms="2500"').replace(
      "<script",
      `${COUNTER}<script`,
    );
    stage.origin.files.set("/late.js", Buffer.from(built("rivulet-worker.js")));
    stage.origin.files.set("/late.html", Buffer.from(html));
    const viewer = await stage.open("/late.html");
    await viewer.page.evaluate("Rivulet.current.ready.then(() => {})");
    await assertInPage(viewer);
  });

  fullTest(
    "says what to fix when the script that the site named is missing, or of another release",
    async () => {
      stage.origin.files.set("/old.js", Buffer.from('postMessage({ version: "0.2.0", hasChannels: true })'));
      await assertInPage(
        await open('data-engine-worker="/none.js"'),
        /worker-unavailable: .*none.js does not run/,
      );
      await assertInPage(await open('data-engine-worker="/old.js"'), /old.js is from another release/);
    },
  );

  fullTest("is not started for a tag with integrity or a nonce, unless the tag asks for it", async () => {
    const integrity = `integrity="sha256-${createHash("sha256").update(built("rivulet.js")).digest("base64")}"`;
    for (const attribute of [integrity, 'nonce="abc"']) await assertInPage(await open(attribute));
    const asking = await open(`${integrity} data-engine-worker="/sdk/rivulet-worker.js"`);
    assertRight(stage, await fetchAll(asking, ["b.bin"]));
    assert.deepEqual(await workOf(asking), NO_WORK);
  });
});
