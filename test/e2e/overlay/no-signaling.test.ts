// The wait for a silent server is tested in virtual time in test/sdk/engine; bench/no-signaling.ts measures what it costs.
import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { blankPage, openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats } from "../../support/pages/visit.ts";
import { type SilentServer, startSilentServer } from "../../support/silent-server.ts";

const SIZES = Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`image-${i}.png`, 700_000]));
const NAMES = Object.keys(SIZES);

describe("a page gets every file from the origin, verified and once,", () => {
  let stage: Stage;
  let silent: SilentServer;
  before(async () => {
    stage = await openStage({ sizes: SIZES, signaling: false, compress: true, latencyMs: 25 });
    silent = await startSilentServer();
  });
  after(async () => {
    await stage.close();
    silent.close();
  });

  for (const [when, signalUrl, hasDefaults] of [
    ["is down", () => stage.signalUrl, true],
    ["is down, with fixed deadlines", () => stage.signalUrl, false],
    ["accepts and never responds", () => silent.url, true],
  ] as const)
    it(`when the signaling server ${when}`, async () => {
      stage.origin.files.set("/test.html", Buffer.from(blankPage(signalUrl(), "", { hasDefaults })));
      stage.origin.log.reset();
      const viewer = await stage.open("/test.html");
      assertRight(stage, await fetchAll(viewer, NAMES));
      const { originBytes, tracker } = await stats(viewer);
      assert.equal(originBytes, stage.totalBytes);
      assert.notEqual(tracker, "up");
      assert.ok(stage.copies() <= 1.01, `${stage.copies()} copies`);
      await viewer.close();
    });
});
