import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isFull } from "../../support/full.ts";
import { blankPage, openStage } from "../../support/pages/stage.ts";
import { limitUplink } from "../../support/pages/uplink.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";

const SIZES = { "a.bin": 3_000_000 };
const NAMES = Object.keys(SIZES);

/** The share of a file that a page with default deadlines takes from a connected holder. Rates are bytes per second. */
async function offload({ origin, holder }: { origin: number; holder?: number }): Promise<number> {
  const stage = await openStage({ sizes: SIZES, latencyMs: 10, bytesPerSecond: origin });
  try {
    stage.origin.files.set(
      "/default.html",
      new TextEncoder().encode(blankPage(stage.signalUrl, "", { hasDefaults: true })),
    );
    const first = await stage.open(undefined, holder ? (page) => limitUplink(page, holder) : undefined);
    await fetchAll(first, NAMES);
    const viewer = await stage.open("/default.html");
    await waitForStats(viewer, ({ peers }) => peers.length === 1);
    assertRight(stage, await fetchAll(viewer, NAMES));
    return (await stats(viewer)).offloadRatio;
  } finally {
    await stage.close();
  }
}

describe("while the engine's script loads on a first visit", () => {
  /** How many of four marked images the browser is given at first. */
  async function requested(deadlines: string): Promise<number> {
    const names = ["a.svg", "b.svg", "c.svg", "d.svg"];
    const svg = new TextEncoder().encode('<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>');
    const stage = await openStage({ sizes: {}, files: Object.fromEntries(names.map((name) => [name, svg])) });
    try {
      for (const path of ["/sdk/rivulet-core.js", ...names.map((name) => `/assets/${name}`)])
        stage.origin.faults.set(path, { silent: true });
      const images = names.map((name) => `<img data-rivulet="/assets/${name}">`).join("");
      // The page notes the first moment: after a second all images are left to the browser.
      const note = `<script>setTimeout(() => (window.early = document.querySelectorAll("img[src]").length))</script>`;
      const page = blankPage(stage.signalUrl, deadlines, { hasDefaults: true }) + images + note;
      stage.origin.files.set("/images.html", new TextEncoder().encode(page));
      const viewer = await stage.open("/blank.html");
      await viewer.page.goto(`${stage.origin.url}/images.html`, { waitUntil: "domcontentloaded" });
      await viewer.page.waitForFunction("window.early !== undefined");
      return Number(await viewer.page.evaluate("window.early"));
    } finally {
      await stage.close();
    }
  }

  it("the browser loads marked images itself, unless the page sets `patienceMs`", async () => {
    assert.deepEqual([await requested(""), await requested('data-patience-ms="5000"')], [4, 0]);
  });
});

if (isFull)
  describe("default deadlines follow the origin's bandwidth", () => {
    it("beside a slow origin a fast peer brings most of a file", async () => {
      const ratio = await offload({ origin: 600_000 });
      assert.ok(ratio > 0.5, `${ratio}`);
    });

    it("beside a fast origin a peer of 1 MB/s is not waited for", async () => {
      const ratio = await offload({ origin: 20_000_000, holder: 1_000_000 });
      assert.ok(ratio < 0.5, `${ratio}`);
    });
  });
