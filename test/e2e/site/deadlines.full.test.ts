import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { blankPage, openStage } from "../../support/pages/stage.ts";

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
    assert.deepEqual([await requested(""), await requested('data-patience-ms="60000"')], [4, 0]);
  });
});
