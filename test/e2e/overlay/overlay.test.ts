import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import type { SearchHit } from "#sdk/entries/index.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { launchFirefox } from "../../support/firefox.ts";
import { fullTest } from "../../support/full.ts";
import { holdResponses } from "../../support/hold-responses.ts";
import { OWN_HOST } from "../../support/own-host.ts";
import { openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { serverlessPage, startSuperPeer } from "../../support/super-peer.ts";
import { startUdpForwarder } from "../../support/udp-forwarder.ts";
import { waitFor } from "../../support/wait-for.ts";
import { openTab, roleOf } from "../site/support/worker-page.ts";

const NAME = "alps.jpg";
const SIZE = 200_000;
const PATIENT = 'data-patience-ms="60000"';

/** The super peer lacks the image, so that it can only come from a viewer or the origin. */
async function site(t: TestContext) {
  const stage = await openStage({ sizes: { [NAME]: SIZE, "other.bin": 1000 } });
  t.after(() => stage.close());
  return { stage, superPeer: await startSuperPeer(t, stage, { without: [NAME] }) };
}

const search = (page: Page, ...args: unknown[]) =>
  page.evaluate(`Rivulet.current.search(...${JSON.stringify(args)}).catch(({ code }) => code)`) as Promise<
    SearchHit[]
  >;

/** A page with a manifest of its own, which lists one file. */
async function publish(t: TestContext, { origin }: Stage, folder: string, name: string, page: Uint8Array) {
  const bytes = Buffer.alloc(70_000, name);
  const { text } = await buildManifest({ directory: plant(t, { [name]: bytes }) });
  origin.files.set(`/${folder}/${name}`, bytes);
  origin.files.set(`/${folder}/rivulet.json`, Buffer.from(text));
  origin.files.set(
    `/${folder}/page.html`,
    Buffer.from(Buffer.from(page).toString().replace("/rivulet.json", "rivulet.json")),
  );
}

/** Counts in `members` the links on which the other side has said that it is a member of the ring. */
const WATCH_LINKS = `<script>
  window.members = new Set();
  const watch = (channel) => {
    channel.addEventListener("message", ({ data }) => {
      const bytes = new Uint8Array(data);
      if (bytes[0] === 0x20 && bytes[8] === 1) members.add(channel);
    });
    return channel;
  };
  RTCPeerConnection = class extends RTCPeerConnection {
    constructor(config) {
      super(config);
      this.addEventListener("datachannel", ({ channel }) => watch(channel));
    }
    createDataChannel(...args) {
      return watch(super.createDataChannel(...args));
    }
  };
</script>`;

test("after the signaling server has gone, a newcomer loads from a viewer that came by it", async (t) => {
  const { stage, superPeer } = await site(t);
  stage.origin.files.set(
    "/both.html",
    serverlessPage([superPeer.address], `data-signal="${stage.signalUrl}" ${PATIENT}`),
  );
  const first = await stage.open("/both.html");
  assertRight(stage, await fetchAll(first, [NAME]));
  await waitForStats(first, ({ peers }) => peers.length === 1);
  await stage.stopSignaling();
  holdResponses(stage.origin, `/assets/${NAME}`);
  const newcomer = await stage.open("/both.html");
  await waitForStats(newcomer, ({ peers }) => peers.length === 2, 60);
  assertRight(stage, await fetchAll(newcomer, [NAME]));
  assert.equal((await stats(newcomer)).peerBytes, SIZE);
  assert.equal((await stats(first)).tracker, "up");
});

fullTest(
  "Chromium and Firefox search each other's contents by their ring, also when the super peer has gone",
  async (t) => {
    const { stage, superPeer } = await site(t);
    const firefox = await launchFirefox();
    t.after(() => firefox.close());
    const page = (attributes = "") =>
      Buffer.concat([serverlessPage([superPeer.address], attributes), Buffer.from(WATCH_LINKS)]);
    const marked = "Älps <img onerror=alert(1)>.jpg";
    await publish(t, stage, "open", marked, page("data-searchable"));
    await publish(t, stage, "private", "alps-private.jpg", page());
    stage.origin.files.set("/asker.html", page());
    const open = await stage.open("/open/page.html", undefined, firefox.browser);
    const [hidden, asker] = [await stage.open("/private/page.html"), await stage.open("/asker.html")];
    const load = (name: string) =>
      `Rivulet.current.ready.then(() => Rivulet.current.fetch(${JSON.stringify(name)})).then((r) => r.blob()).then((b) => b.size)`;
    assert.equal(await hidden.page.evaluate(load("alps-private.jpg")), 70_000);
    for (const viewer of [open, hidden, asker])
      await waitFor(() => viewer.page.evaluate("members.size >= 3"), { seconds: 90 });
    assert.deepEqual(
      await search(asker.page, "alps"),
      [],
      "One is not searchable, and the other has nothing yet.",
    );

    assert.equal(await open.page.evaluate(load(marked)), 70_000);
    process.kill(superPeer.pid as number, "SIGINT");
    await superPeer.ended;
    const found = await waitFor(() => search(asker.page, "alps"), { until: (hits) => hits.length > 0 });
    const base = `${stage.origin.url}/open/`;
    assert.deepEqual(
      found.map((hit) => ({ ...hit, url: decodeURIComponent(hit.url ?? "") })),
      [{ name: marked, sizeBytes: 70_000, url: base + marked, manifest: `${base}rivulet.json` }],
    );
    assert.equal((await stats(asker)).tracker, "up");
    await open.close();
  },
);

fullTest(
  "without super peers the overlay's script is loaded only for a search, which names what viewers have",
  async (t) => {
    const stage = await openStage({ sizes: { [NAME]: SIZE, "alps-unseen.jpg": SIZE } });
    t.after(() => stage.close());
    await fetchAll(await stage.open(), [NAME]);
    const asker = await stage.open();
    await waitForStats(asker, ({ peers }) => peers.length === 1);
    for (const name of ["network", "chain", "ipfs"])
      assert.equal(stage.origin.log.bytes(`/sdk/rivulet-${name}.js`), 0);
    const follower = await openTab(stage, asker, "/page.html");
    assert.equal(await roleOf(follower), "follower");
    for (const page of [asker.page, follower]) {
      const found = await waitFor(() => search(page, "ALPS"), { until: (hits) => hits.length > 0 });
      assert.deepEqual(
        found.map(({ name }) => name),
        [NAME],
      );
      assert.deepEqual(await search(page, " "), []);
      for (const bad of [[], [5], ["a ".repeat(9)], ["a", 5], ["a", { limit: 51 }], ["a", { limt: 1 }]])
        assert.equal(await search(page, ...bad), "bad-option");
    }
    assert.ok(stage.origin.log.bytes("/sdk/rivulet-network.js") > 0);
  },
);

fullTest(
  "a page whose overlay script stalls uses its server meanwhile, and passes over a bad address",
  async (t) => {
    const { stage, superPeer } = await site(t);
    stage.origin.files.set(
      "/late.html",
      serverlessPage(["nonsense", superPeer.address], `data-signal="${stage.signalUrl}"`),
    );
    const held = deferred();
    const viewer = await stage.open("/blank.html");
    await viewer.page.setRequestInterception(true);
    viewer.page.on("request", async (request) => {
      if (request.url().includes("rivulet-network.js")) await held.promise;
      await request.continue();
    });
    await viewer.page.goto(`${stage.origin.url}/late.html`, { waitUntil: "domcontentloaded" });
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
    held.resolve();
    await waitForStats(viewer, ({ peers }) => peers.length === 1);
    assert.equal(viewer.console.filter((line) => line.includes("nonsense")).length, 1);
  },
);

fullTest("a site that lacks the overlay's script is told so once, and keeps working", async (t) => {
  const stage = await openStage({ sizes: { [NAME]: SIZE } });
  t.after(() => stage.close());
  const silent = await startUdpForwarder();
  t.after(silent.close);
  const { origin } = stage;
  origin.faults.set("/sdk/rivulet-network.js", { status: 404 });
  for (const [signal, state] of [
    [`data-signal="${stage.signalUrl}"`, "running"],
    ["", "origin-only"],
  ]) {
    origin.files.set(
      "/lacking.html",
      serverlessPage([`${OWN_HOST}:${silent.port}/${"A".repeat(43)}`], signal),
    );
    const viewer = await stage.open("/lacking.html");
    assertRight(stage, await fetchAll(viewer, [NAME]));
    await waitFor(() => viewer.page.evaluate(`Rivulet.current.state === "${state}"`));
    assert.equal(
      viewer.console.filter((line) => /rivulet-network.js\S* did not load/.test(line)).length,
      1,
      viewer.console.join("\n"),
    );
  }
});
