import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Dialog } from "puppeteer-core";
import { launchChromium } from "../../support/chromium.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  CHEAP_DEVICES,
  connectionStates,
  flowBothWays,
  flows,
  openCallStage,
  talk,
} from "./support/call-stage.ts";
import { assertHeard, enter, PATIENT } from "./support/room-visit.ts";

declare const here: CallPage;

/** Pauses a page's scripts until the dialog is accepted. */
async function openDialog({ page }: Caller): Promise<Dialog> {
  const opened = new Promise<Dialog>((resolve) => page.once("dialog", resolve));
  await page.evaluate(() => void setTimeout(() => confirm("Take this file?")));
  return opened;
}

describe("a call", { concurrency: true }, () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  it("outlasts a dialog, and what was sent meanwhile arrives after it", async (t) => {
    const join = stage.room(t);
    const own = await launchChromium({ args: CHEAP_DEVICES });
    const [paused, viewer] = [await join({ browser: own.browser }), await join()];
    t.after(() => own.close());
    await talk(paused, viewer);
    // It is not in the call, so it shows when the room has given the paused member up.
    const witness = await enter(await stage.rooms.open(), await viewer.run("room.link").then(String));
    t.after(() => witness.close());
    await witness.sees(2);

    const dialog = await openDialog(paused);
    const sent = viewer.say("meanwhile", paused.id);
    await viewer.run(() => here.send({ label: "screen" }));
    await waitFor(witness.record, { ...PATIENT, until: ({ leaves }) => leaves.includes(paused.id) });
    await flows(viewer, paused);
    await flows(viewer, paused);
    await dialog.accept();

    await sent;
    await assertHeard(paused, viewer, ["meanwhile"]);
    await flows(paused, viewer, "screen");
    await flowBothWays(paused, viewer);
    assert.deepEqual(await viewer.run(() => here.events), ["stream camera"]);
    assert.deepEqual(await paused.run(() => here.events), ["stream camera", "stream screen"]);
    assert.deepEqual(await connectionStates(viewer), ["stable"]);
    await assertNoProblems(paused, viewer);
  });

  it("ends with a member whose browser is killed", async (t) => {
    const join = stage.room(t);
    const own = await launchChromium({ args: CHEAP_DEVICES });
    const viewer = await join();
    const page = await stage.rooms.open({ context: own.browser.defaultBrowserContext() });
    t.after(() => own.close());
    const killed = await enter(page, await viewer.run("room.link").then(String));
    await talk({ ...killed, run: page.page.evaluate.bind(page.page) }, viewer);
    process.kill(-(own.browser.process()?.pid ?? assert.fail()), "SIGKILL");
    await waitFor(viewer.record, { ...PATIENT, until: ({ leaves }) => leaves.includes(killed.id) });
    assert.deepEqual(await viewer.run(() => here.events), ["stream camera", "end camera"]);
  });
});
