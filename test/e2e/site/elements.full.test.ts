import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { startTestOrigin, type TestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { controlled, openWorkerStage, servePage, workerTag } from "./support/worker-page.ts";

const drawing = (width: number) =>
  new TextEncoder().encode(
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="100"><!--${"~".repeat(40_000)}--></svg>`,
  );
const FILES = { "small.svg": drawing(400), "large.svg": drawing(1600), "far.svg": drawing(300) };

describe("images with data-rivulet", () => {
  let stage: Stage;
  /** It lets no other site's scripts read its files. */
  let cdn: TestOrigin;
  before(async () => {
    stage = await openWorkerStage({ sizes: {}, files: FILES });
    cdn = await startTestOrigin({ cors: false, files: assets() });
  });
  after(async () => {
    await cdn?.close();
    await stage?.close();
  });

  const assets = () => new Map(Object.entries(FILES).map(([name, bytes]) => [`/assets/${name}`, bytes]));

  /** Which files were asked for, in the order in which that began. */
  const loaded = ({ log } = stage.origin) => {
    const names = log.requests().map(({ path }) => path.replace("/assets/", ""));
    return [...new Set(names)].filter((name) => name in FILES);
  };

  /** On a phone. `host`: where the manifest says that the files are, when that is not the page's own. */
  async function open(body: string, { worker = false, host = "" } = {}): Promise<Viewer> {
    const text = new TextDecoder().decode(stage.origin.files.get("/rivulet.json"));
    const manifest = { ...JSON.parse(text), ...(host && { base: `${host}/assets/` }) };
    servePage(stage, "/elsewhere.json", JSON.stringify(manifest));
    const tag = workerTag(stage, 'data-store="memory"').replace("/rivulet.json", "/elsewhere.json");
    servePage(stage, "/marked.html", (worker ? tag : tag.replace(/data-worker="[^"]*"/, "")) + body);
    stage.origin.log.reset();
    const phone = (page: Page) => page.setViewport({ width: 390, height: 800 });
    return stage.open("/marked.html", phone);
  }

  const shows = (page: Page, file: string) =>
    page.waitForFunction(
      (path) => {
        const [image] = document.images;
        return image?.src.endsWith(path) && image.naturalWidth > 0;
      },
      { timeout: 20_000 },
      file,
    );

  it("load the file for the window's width, and another when that changes", async () => {
    const srcset = "/assets/small.svg 400w, /assets/large.svg 1600w";
    const { page, close } = await open(
      `<img data-rivulet="/assets/large.svg" data-rivulet-srcset="${srcset}" sizes="100vw" alt="">`,
    );
    await shows(page, "large.svg");
    assert.deepEqual(loaded(), ["small.svg"]);
    await page.setViewport({ width: 1400, height: 800 });
    await waitFor(() => loaded().length >= 2);
    assert.deepEqual(loaded(), ["small.svg", "large.svg"]);
    await close();
  });

  it("load when the visitor comes near them", async () => {
    const lazy = (file: string) => `<img loading="lazy" data-rivulet="/assets/${file}" alt="">`;
    const { page, close } = await open(
      `${lazy("small.svg")}<p style="height: 9000px"></p>${lazy("far.svg")}`,
    );
    await shows(page, "small.svg");
    assert.deepEqual(loaded(), ["small.svg"]);
    await page.evaluate(() => scrollTo(0, 8000));
    await page.waitForFunction(() => document.images[1]?.naturalWidth === 300);
    await close();
  });

  it("of a host that lets no script read them are the browser's after one request", async () => {
    cdn.log.reset();
    const img = (file: string) => `<img data-rivulet="${cdn.url}/assets/${file}" alt="">`;
    const viewer = await open(img("small.svg") + img("far.svg"), { host: cdn.url });
    await viewer.page.waitForFunction(() => document.images[1]?.naturalWidth === 300);
    await shows(viewer.page, "small.svg");
    assert.equal(cdn.log.requests().length, 3);
    const ours = viewer.console.filter((line) => line.startsWith("[rivulet]"));
    assert.equal(ours.length, 1, ours.join("\n"));
    assert.match(ours[0] ?? "", /Access-Control-Allow-Origin/);
    await viewer.close();
  });

  it("of another host come through Rivulet beside a worker, which cannot intercept it", async () => {
    const host = stage.origin.url.replace("127.0.0.1", "localhost");
    const url = `${host}/assets/small.svg`;
    const { page, close } = await open(`<img data-rivulet="${url}" alt="">`, {
      worker: true,
      host,
    });
    assert.equal(await controlled(page), true);
    await shows(page, "small.svg");
    const shown = await page.evaluate(() => document.images[0]?.currentSrc);
    assert.match(shown ?? "", /^blob:/);
    await close();
  });
});
