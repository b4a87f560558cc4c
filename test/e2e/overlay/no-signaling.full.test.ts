// The wait for a silent server is tested in virtual time in test/sdk/engine; bench/no-signaling.ts measures what it costs.
import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats } from "../../support/pages/visit.ts";
import { type SilentServer, startSilentServer } from "../../support/silent-server.ts";

const SIZES = Object.fromEntries(Array.from({ length: 3 }, (_, i) => [`image-${i}.png`, 100_000]));
const NAMES = Object.keys(SIZES);

describe("a page gets every file from the origin, verified and once,", () => {
  let stage: Stage;
  let silent: SilentServer;
  before(async () => {
    stage = await openStage({ sizes: SIZES, compress: true });
    await stage.stopSignaling();
    silent = await startSilentServer();
  });
  after(async () => {
    await stage.close();
    silent.close();
  });

  for (const [when, signalUrl] of [
    ["is down", () => stage.signalUrl],
    ["accepts and never responds", () => silent.url],
  ] as const)
    it(`when the signaling server ${when}`, async () => {
      const html = `<!doctype html><script src="/sdk/rivulet.js" data-signal="${signalUrl()}" data-manifest="/rivulet.json"></script>`;
      stage.origin.files.set("/test.html", Buffer.from(html));
      stage.origin.log.reset();
      const viewer = await stage.open("/test.html");
      // A request that outwaits a slow start bypasses the engine.
      await viewer.page.evaluate("Rivulet.current.ready");
      assertRight(stage, await fetchAll(viewer, NAMES));
      const { originBytes, tracker } = await stats(viewer);
      assert.equal(originBytes, stage.totalBytes);
      assert.notEqual(tracker, "up");
      assert.equal(stage.originBytes(), stage.totalBytes);
      await viewer.close();
    });
});
