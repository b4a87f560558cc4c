import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import { fullTest } from "../../support/full.ts";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { withTimeLimits } from "./support/time-limits.ts";
import {
  controlled,
  expireManifest,
  get,
  openTab,
  openWorkerStage,
  type PageWindow,
  roleOf,
  servePage,
  workerTag,
} from "./support/worker-page.ts";

const VIDEO_BYTES = 3_000_000;

/** Waits until a number has stopped changing, and returns it. */
async function settled(look: () => Promise<number>): Promise<number> {
  let [last, same] = [await look(), 0];
  for (let turn = 0; turn < 100 && same < 5; turn++) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    const now = await look();
    same = now === last ? same + 1 : 0;
    last = now;
  }
  return last;
}

describe("the tabs of one browser", () => {
  let stage: Stage;
  let viewer: Viewer;
  before(async () => {
    stage = await openWorkerStage({
      sizes: { "video.bin": VIDEO_BYTES, "a.bin": 400_000, "b.bin": 300_000 },
    });
    servePage(stage, "/alone.html", workerTag(stage).replace(/data-worker="[^"]*"/, ""));
  });
  after(() => stage.close());

  it("have one engine: the first leads, the second follows and sees the same", async () => {
    viewer = await stage.open("/worker.html");
    await controlled(viewer.page);
    const second = await openTab(stage, viewer);
    assert.equal(await controlled(second), true);
    assert.deepEqual([await roleOf(viewer.page), await roleOf(second)], ["leader", "follower"]);
    const seen = await second.evaluate(async () => {
      const { current } = (window as unknown as PageWindow).Rivulet;
      const response = await current.fetch("/assets/b.bin");
      return [response.status, response.url, (await response.arrayBuffer()).byteLength];
    });
    assert.deepEqual(seen, [200, `${stage.origin.url}/assets/b.bin`, 300_000]);
    assert.equal((await stats(viewer)).originBytes, 300_000);
    const look = async () => (await stats({ page: second })).originBytes;
    const expected = (bytes: number) => bytes === 300_000;
    await waitFor(look, { until: expected, otherwise: "The follower was not told" });
    await second.close();
  });

  it("download nothing twice", async () => {
    const second = await openTab(stage, viewer);
    await controlled(second);
    const got = await Promise.all([viewer.page, second].map((page) => get(page, "/assets/a.bin")));
    for (const { hash } of got) assert.equal(hash, stage.hashes.get("a.bin"));
    assert.equal(stage.origin.log.copies("/assets/a.bin"), 1);
    await second.close();
  });

  for (const [how, path] of [
    ["with a worker", "/worker.html"],
    ["without one", "/alone.html"],
  ] as const) {
    fullTest(
      `finish what the leader was getting when it is closed, and fetch nothing verified twice, ${how}`,
      async () => {
        const lone = await stage.open(path);
        const second = await openTab(stage, lone, path);
        await second.evaluate(() => (window as unknown as PageWindow).Rivulet.current.ready);
        if (path === "/worker.html") await controlled(second);
        assert.equal(await roleOf(second), "follower");
        stage.origin.log.reset();
        stage.origin.pace.bytesPerSecond = VIDEO_BYTES / 2;
        const getting = second.evaluate(async (withWorker) => {
          const { current } = (window as unknown as PageWindow).Rivulet;
          const response = await (withWorker ? fetch : current.fetch.bind(current))("/assets/video.bin");
          const body = await response.arrayBuffer();
          const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", body));
          return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
        }, path === "/worker.html");
        const asked = () =>
          stage.origin.log.requests("/assets/video.bin").filter(({ method }) => method === "GET");
        const sent = async () => stage.origin.log.bytes("/assets/video.bin");
        const half = (bytes: number) => bytes > VIDEO_BYTES / 2;
        await waitFor(sent, { until: half, otherwise: "The video did not come" });
        // From here on nothing comes, so that what the page was given is known when the leader is closed.
        let release: () => void = () => undefined;
        stage.origin.pace.held = new Promise<void>((resolve) => {
          release = resolve;
        });
        await waitForStats(lone, ({ originBytes }) => originBytes > VIDEO_BYTES / 4);
        const given = await settled(async () => (await stats(lone)).originBytes);
        const askedByLeader = asked().length;
        await lone.page.close();
        stage.origin.pace.bytesPerSecond = undefined;
        release();
        assert.equal(await getting, stage.hashes.get("video.bin"));
        const look = () => roleOf(second);
        await waitFor(look, { until: (role) => role === "leader", otherwise: "Nobody led" });
        const later = asked()
          .slice(askedByLeader)
          .map(({ range }) => Number(/^bytes=(\d+)-/.exec(range ?? "")?.[1] ?? 0));
        assert.ok(Math.min(...later) >= given, `after ${given} bytes, asked again from ${later}`);
        await lone.close();
      },
    );
  }

  fullTest(
    "give a page of a new deployment what is published now, while one of the last is still open",
    async () => {
      const old = await stage.open("/worker.html");
      await controlled(old.page);
      await get(old.page, "/assets/a.bin");
      const changed = new Uint8Array(400_000).fill(7);
      // Its last quarter is as it was.
      changed.set(stage.origin.files.get("/assets/a.bin")?.subarray(327_680) ?? [], 327_680);
      await stage.deploy("a.bin", changed);
      stage.origin.log.reset();
      await expireManifest(old.page);
      const fresh = await openTab(stage, old);
      await controlled(fresh);
      const got = await get(fresh, "/assets/a.bin");
      assert.equal(got.hash, stage.hashes.get("a.bin"));
      assert.ok(stage.origin.log.bytes("/assets/a.bin") <= 327_680 + 65_536, "The unchanged part was kept");
      await old.close();
    },
  );

  /** Stops a page's scripts, and returns how to wake them. */
  const SLEEPS = {
    "that the browser has stopped": async ({ page }: Viewer) => {
      const session = await page.createCDPSession();
      const become = (state: "frozen" | "active") => session.send("Page.setWebLifecycleState", { state });
      await become("frozen");
      return () => become("active");
    },
    // As on phones whose browsers say nothing of it: this page's only thread waits for the server.
    "that stands still without a word": async ({ page }: Viewer) => {
      let wake: (held: undefined) => void = () => undefined;
      const until = new Promise<undefined>((resolve) => {
        wake = resolve;
      });
      stage.origin.faults.set("/held", { until });
      const held = page.evaluate(() => {
        const request = new XMLHttpRequest();
        request.open("GET", "/held", false);
        request.send();
      });
      const look = async () => stage.origin.log.requests("/held").length;
      await waitFor(look, { otherwise: "It runs" });
      return async () => {
        wake(undefined);
        await held;
      };
    },
  } as const;
  for (const [which, sleep] of Object.entries(SLEEPS))
    fullTest(`are led by another than one ${which}, which follows when it wakes up`, async () => {
      const viewer = await stage.open("/alone.html");
      const { page: follower } = await stage.open("/alone.html", withTimeLimits, viewer.context);
      await follower.evaluate(() => (window as unknown as PageWindow).Rivulet.current.ready);
      assert.deepEqual([await roleOf(viewer.page), await roleOf(follower)], ["leader", "follower"]);
      const wake = await sleep(viewer);
      const fetched = await follower.evaluate(async () => {
        const { current } = (window as unknown as PageWindow).Rivulet;
        return (await (await current.fetch("/assets/b.bin")).arrayBuffer()).byteLength;
      });
      assert.equal(fetched, 300_000);
      const becomes = (page: Page, expected: string) =>
        waitFor(() => roleOf(page), {
          until: (role) => role === expected,
          otherwise: `Not ${expected}`,
        });
      await becomes(follower, "leader");
      await wake();
      await becomes(viewer.page, "follower");
      // It stays hidden, so `waitForFunction` would get no animation frame.
      await waitFor(() => viewer.page.evaluate('Rivulet.current.state === "running"'));
      await viewer.close();
    });
});
