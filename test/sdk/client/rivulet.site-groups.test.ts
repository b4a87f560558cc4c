import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Engine } from "#sdk/engine/engine.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { bytesIn, VIDEO, type Visitor } from "#test/support/client/site.ts";
import { openStreamSite } from "#test/support/client/stream-site.ts";
import { inVirtualTime } from "#test/support/client/virtual-site.ts";
import { fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";

const openFilmSite = inVirtualTime(openStreamSite);

/** Two connected pages, on a server that has no site groups yet. */
async function twoPages(t: TestContext, announceIntervalMs = 120_000) {
  const siteGroupsFile = join(plant(t, { "groups.json": "{}" }), "groups.json");
  const site = await openFilmSite(t, { siteGroupsFile, announceIntervalMs });
  const visit = () => site.viewer({ manifest: "/rivulet.json", patienceMs: 600_000, minBytesPerSecond: 1 });
  const [ann, bob] = [visit(), visit()];
  const areConnected = () =>
    waitFor(() => [ann, bob].every(({ rivulet }) => rivulet.stats.peers.length === 1));
  await areConnected();
  const setMode = (mode: string) => {
    writeFileSync(siteGroupsFile, JSON.stringify({ here: { networks: ["127.0.0.0/8"], mode } }));
    return site.server.reloadSiteGroups();
  };
  return { ann, bob, areConnected, setMode, origin: site.origin };
}

const load = async ({ rivulet }: Visitor) =>
  assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);

test("the server's count of members reaches the engine, and the site group with every response", async (t) => {
  const step = t.mock.method(Engine.prototype, "step");
  await twoPages(t);
  const inputs = step.mock.calls.map(({ arguments: [input] }) => input);
  const counts = inputs.flatMap((input) => (input.type === "candidates" ? [input.members] : []));
  assert.deepEqual(new Set(counts), new Set([1, 2]));
  assert.ok(inputs.filter(({ type }) => type === "site-group").length >= counts.length);
});

for (const mode of ["off", "download-only"])
  test(`pages in a site group that is ${mode} load from the origin, and name the group as the reason`, async (t) => {
    const { ann, bob, setMode } = await twoPages(t);
    await setMode(mode);
    for (const { rivulet } of [ann, bob])
      await waitFor(() => `${rivulet.sharing.because}` === "site-group" && rivulet.stats.peers.length === 0);
    await load(bob);
    assert.equal(bob.rivulet.stats.originReasons?.["site-group"], VIDEO.length);
  });

fullTest("pages that are put in a site group start over, and share within it", async (t) => {
  const { ann, bob, areConnected, setMode, origin } = await twoPages(t, 1000);
  await load(ann);
  await setMode("on");
  await waitFor(() =>
    [ann, bob].every((page) =>
      page.of("peer-disconnected").some(({ reason }) => /site group|leaving/.test(reason)),
    ),
  );
  await areConnected();
  await load(bob);
  assert.equal(origin.log.copies("/video.bin"), 1);
});
