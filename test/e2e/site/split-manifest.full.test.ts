import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { splitManifest } from "#sdk/cli/manifest-split.ts";
import { formatManifest, formatResource, parseManifest } from "#sdk/content/manifest.ts";
import { partPath } from "#sdk/content/manifest-parts.ts";
import { blankPage, type Stage } from "../../support/pages/stage.ts";
import { stats } from "../../support/pages/visit.ts";
import {
  controlled,
  get,
  openWorkerStage,
  servePage,
  svgImage,
  text,
  workerTag,
} from "./support/worker-page.ts";

const SIZES = { "a.bin": 600_000, "b.bin": 500_000, "unused.bin": 1000 };

describe("a site with a split manifest", () => {
  let stage: Stage;
  /** The URL of the part that lists each file. */
  const partOf = new Map<string, string>();
  before(async () => {
    stage = await openWorkerStage({ sizes: SIZES, files: { "image.svg": svgImage(7) } });
    const { files } = stage.origin;
    const { base, resources } = parseManifest(new TextDecoder().decode(files.get("/rivulet.json")));
    const parts = resources.flatMap((resource, at) =>
      splitManifest([resource.path], [formatResource(resource)]).map(({ id, bytes }) => {
        partOf.set(resource.path, `/${partPath(id)}`);
        files.set(`/${partPath(id)}`, bytes);
        return { id, from: at === 0 ? "" : resource.path };
      }),
    );
    files.set("/rivulet.json", text(formatManifest({ base, resources: [], parts })));
    const image = '<img data-rivulet="/assets/image.svg" alt="">';
    servePage(stage, "/worker.html", workerTag(stage) + image);
  });
  after(() => stage.close());

  it("shares the files of marked elements, of `fetch` and of the Service Worker, and loads no other part", async () => {
    for (const isFirst of [true, false]) {
      const viewer = await stage.open("/worker.html");
      await controlled(viewer.page);
      await viewer.page.waitForFunction("document.images[0].naturalWidth === 7");
      await viewer.page.evaluate("Rivulet.current.fetch('/assets/a.bin').then((one) => one.arrayBuffer())");
      if (isFirst)
        await viewer.page.evaluate("Rivulet.current.fetch('/assets/b.bin').then((one) => one.blob())");
      else assert.equal((await get(viewer.page, "/assets/b.bin")).hash, stage.hashes.get("b.bin"));
      if (isFirst) continue;
      const shared = (await stats(viewer)).resources.filter(({ peerBytes }) => peerBytes > 0);
      assert.deepEqual(shared.map(({ path }) => path).sort(), ["a.bin", "b.bin", "image.svg"]);
    }
    assert.deepEqual(stage.origin.log.requests(partOf.get("unused.bin") as string), []);
  });

  it("requests each part once where the parts are in the folder that they list", async () => {
    const { files, log } = stage.origin;
    const { parts = [] } = parseManifest(new TextDecoder().decode(files.get("/rivulet.json")));
    const paths = parts.map(({ id }) => `/${partPath(id)}`);
    for (const path of paths) files.set(`/assets${path}`, files.get(path) as Uint8Array);
    files.set("/assets/rivulet.json", text(formatManifest({ base: undefined, resources: [], parts })));
    files.set("/beside.html", text(blankPage(stage.signalUrl).replace("/rivulet.json", "/assets$&")));
    const { page } = await stage.open("/beside.html");
    await page.evaluate("Rivulet.current.ready");
    for (const [name, size] of Object.entries(SIZES))
      assert.equal(await page.evaluate(`Rivulet.current.lookUp("/assets/${name}")`), size);
    assert.equal(Math.max(...paths.map((path) => log.requests(`/assets${path}`).length)), 1);
  });
});
