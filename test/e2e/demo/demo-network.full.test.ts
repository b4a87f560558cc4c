import assert from "node:assert/strict";
import { test } from "node:test";
import { type DemoPage, openDemo } from "../../demo/support/demo-stage.ts";

const says = (viewer: DemoPage, selector: string, words: RegExp): Promise<string> =>
  viewer.until(
    () => viewer.text(selector),
    (text) => words.test(text),
  );

test("with the demo's signaling server off, a newcomer loads from a viewer, who searches and loads on", async (t) => {
  const demo = await openDemo({ channel: undefined, withNetwork: true, patience: 60 });
  t.after(() => demo.close());
  const first = await demo.open("/network.html");
  await first.complete();
  await first.page.click("#switch");
  await says(first, "#server strong", /Off/);

  const newcomer = await demo.open("/network.html");
  await newcomer.complete();
  assert.match(await newcomer.text("#you"), /[kM]B from peers.*server was off/);
  const stats = await newcomer.page.evaluate(() => window.rivuletDemoStats?.());
  assert.equal(stats?.originBytes, 0);

  await first.page.type("#words", "nebula\n");
  await says(first, "#hits", /^nebula\.png[\d. ]+kBLoad$/);
  await first.page.click("#hits button");
  await says(first, "#you strong", /[kM]B from peers/);

  const other = await demo.open("/video.html");
  await says(other, ".tracker", /Signaling: connected/);
  await other.context.close();

  await newcomer.page.click("#switch");
  await says(first, "#server strong", /On/);
  const errors = [...first.errors, ...newcomer.errors];
  assert.deepEqual(
    errors.filter((line) => !/^WebSocket connection to|The server is shutting down/.test(line)),
    [],
  );
});
