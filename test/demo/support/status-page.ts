import assert from "node:assert/strict";
import type { DemoPage as PageName } from "#demo/server/options.ts";
import type { DemoStage } from "./demo-stage.ts";

/** Asserts that the status page shows the viewers of this page, whatever their hosts, as one site with one title. */
export async function assertOneTitle(demo: DemoStage, name: PageName): Promise<void> {
  const { site } = demo;
  const status = await demo.open(site.statusUrl);
  const names = (card: string): Promise<unknown[]> =>
    status.page.$$eval(`${card} a`, (links) => links.map((link) => link.textContent));
  const title = `${new URL(site.origin.url).host}${site.folders[name]}index.m3u8`;
  await status.until(
    () => names(".titles"),
    (titles) => titles.join() === title,
  );
  assert.deepEqual(await names(".sites"), [site.url]);
  await status.context.close();
}
