import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { PlayerAdmission } from "#sdk/site/service-worker/player-admission.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { CHROMIUM_87, playBrowser } from "../../../support/platform/played-browser.ts";
import { listedOf, MANIFEST, openWorker, VIDEO } from "../../../support/site/worker-stage.ts";

const film = { ...(await listedOf(new Uint8Array(1), "video/mp4")), sizeBytes: 8 * MIB };

function stage(t: TestContext) {
  const { leaders, lead } = openWorker(t);
  const heads = new OriginHeads();
  const admission = new PlayerAdmission(leaders, heads);
  return { lead, heads, admission, admits: (url = VIDEO) => admission.admits({ ...film, url }, "a") };
}

test("a lone visitor's player is left to the browser at once, with an engine and without", (t) => {
  const { admission, lead } = stage(t);
  assert.equal(admission.mayAdmit({ ...film, isOptedIn: true }), false);
  lead("a", undefined, { hasPeers: false });
  admission.expectPeers(MANIFEST);
  assert.equal(admission.mayAdmit({ ...film, isOptedIn: true }), false);
});

test("peers are expected for 10 s", async (t) => {
  const { admission, admits } = stage(t);
  admission.expectPeers(MANIFEST);
  await sleep(9900);
  assert.equal(await admits(), true);
  await sleep(200);
  assert.equal(await admits(), false);
});

test("a file that the store has lost is left to a lone visitor's browser", async (t) => {
  const { heads, admits } = stage(t);
  heads.record(film, new Headers(), { isListed: true, isCached: false });
  assert.equal(await admits(), false);
});

for (const [availability, isAdmitted] of [
  ["some", false],
  ["all", true],
] as const)
  test(`a URL that may expire is ${isAdmitted ? "" : "not "}admitted if peers have ${availability} of its file`, async (t) => {
    const { lead, admits } = stage(t);
    lead("a", undefined, { availability });
    assert.deepEqual([await admits(), await admits(`${VIDEO}?signature=a`)], [true, isAdmitted]);
  });

test("where Range needs a preflight, the player of another origin's file is left to the browser, even if it is marked", async (t) => {
  const { lead, admission } = stage(t);
  lead("a");
  const admitted = () =>
    Promise.all(
      [VIDEO, "https://cdn.example/film.mp4"].map((url) =>
        admission.admits({ ...film, url, isOptedIn: true }, "a"),
      ),
    );
  playBrowser(t, { location: new URL(MANIFEST) });
  assert.deepEqual(await admitted(), [true, true]);
  playBrowser(t, CHROMIUM_87);
  assert.deepEqual(await admitted(), [true, false]);
});
