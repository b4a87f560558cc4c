import assert from "node:assert/strict";
import { test } from "node:test";
import { deferred } from "../../support/client/sample.ts";
import { openBrowser } from "../../support/site/browser.ts";
import { waitFor } from "../../support/wait-for.ts";

const [ONE, TWO] = ["https://site.example/1.m3u8", "https://site.example/2.m3u8"];

test("nothing is uploaded while any tab has uploads off", async (t) => {
  const { open } = openBrowser(t);
  const leader = open();
  await leader.ready;
  const follower = open({}, { upload: false });
  await follower.ready;
  await waitFor(() => !leader.sharing.uploads && !follower.sharing.uploads);
  leader.setUpload(true);
  assert.equal(leader.sharing.uploads, false);
  follower.setUpload(true);
  await waitFor(() => leader.sharing.uploads && follower.sharing.uploads);
  leader.setUpload(false);
  await waitFor(() => !follower.sharing.uploads);
  leader.setUpload(true);
  follower.setUpload(false);
  await waitFor(() => !leader.sharing.uploads);
  await follower.destroy();
  await waitFor(() => leader.sharing.uploads);
});

for (const [role, at] of [
  ["leader", 1],
  ["follower", 2],
] as const)
  test(`both choices outlast a change of leader, in the tab that is then the ${role}`, async (t) => {
    const { open, engines } = openBrowser(t);
    const tabs = [open(), open(), open()] as const;
    await Promise.all(tabs.map(({ ready }) => ready));
    const tab = tabs[at];
    tab.setUpload(false);
    tab.stopSeeding("/1.m3u8");
    tab.stopSeeding("/2.m3u8");
    await waitFor(() => engines[0]?.stopped.length === 2);
    await tab.fetch("/video.bin", { playback: { dueInMs: 0, playlist: ONE } });
    await tabs[0].destroy();
    await waitFor(() => engines[1]?.sharing.uploads === false && engines[1].stopped.length > 0);
    assert.deepEqual([tab.role, new Set(engines[1]?.stopped)], [role, new Set([TWO])]);
  });

test("what a page chooses before it has an engine applies to its first one", async (t) => {
  const { open, engines } = openBrowser(t);
  const consent = deferred<void>();
  const tab = open({ consent: consent.promise });
  assert.throws(() => tab.setUpload("off" as never), { code: "bad-option" });
  assert.throws(() => tab.stopSeeding(undefined as never), { code: "bad-option" });
  tab.setUpload(false);
  tab.stopSeeding(ONE);
  assert.deepEqual(tab.sharing.because, ["consent", "upload"]);
  consent.resolve();
  await tab.ready;
  assert.equal(tab.sharing.uploads, false);
  await waitFor(() => engines[0]?.stopped.includes(ONE));
});

test("an engine has no peers while any tab has them off, also after a change of leader", async (t) => {
  const { open, engines } = openBrowser(t);
  const [first, second, third] = [open(), open(), open()];
  third.setPeers(false);
  assert.deepEqual(third.sharing.because, ["peers"]);
  await Promise.all([first.ready, second.ready, third.ready]);
  await waitFor(() => !first.sharing.downloads);
  await first.destroy();
  assert.equal(engines[0]?.sharing.downloads, false);
  await waitFor(() => engines[1]?.sharing.downloads === false);
  third.setPeers(true);
  await waitFor(() => second.sharing.downloads);
});
