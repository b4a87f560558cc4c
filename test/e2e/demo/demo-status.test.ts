import assert from "node:assert/strict";
import { test } from "node:test";
import { otherViewerUrl } from "#demo/src/panel/actions.ts";
import { openDemo } from "../../demo/support/demo-stage.ts";
import { fullTest } from "../../support/full.ts";

for (const [name, run] of [
  ["video", test],
  ["live", fullTest],
] as const)
  run(
    `the status page shows the viewers of the demo's ${name} page as one site with one title`,
    async (t) => {
      const demo = await openDemo();
      t.after(() => demo.close());
      const { site } = demo;
      const url = new URL(`/${name}.html`, site.url);
      const [first, second, status] = [await demo.open("/"), await demo.open("/"), await demo.open("/")];
      await first.page.goto(url.href);
      await second.page.goto(otherViewerUrl(url, "2"));
      await status.page.goto(site.statusUrl);
      const names = (card: string): Promise<unknown[]> =>
        status.page.$$eval(`${card} a`, (links) => links.map((link) => link.textContent));
      const title = `${new URL(site.origin.url).host}${site.folders[name]}index.m3u8`;
      await status.until(
        () => names(".titles"),
        (titles) => titles.join() === title,
      );
      assert.deepEqual(await names(".sites"), [site.url]);
      assert.deepEqual([...first.errors, ...second.errors], []);
    },
  );
