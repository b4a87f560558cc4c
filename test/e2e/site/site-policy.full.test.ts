import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import type { Sharing } from "#sdk/client/policy/sharing.ts";
import type { SitePolicy } from "#sdk/protocol/signaling/policy.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { blankPage, openStage, type Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { startSuperPeer } from "../../support/super-peer.ts";
import { waitFor } from "../../support/wait-for.ts";
import { cutSignaling, makeSignalingCuttable } from "../support/signaling.ts";

const SIZE = 100_000;
/** A request that waited for peers would outlast the test. */
const PATIENT = 'data-patience-ms="600000" data-min-bytes-per-second="1"';

/** Counts a page's peer connections and WebSockets, and keeps the signaling messages that it sends. */
const WATCH = `<script>
  window.seen = { connections: 0, sockets: 0, sent: [] };
  RTCPeerConnection = class extends RTCPeerConnection {
    constructor(config) { super(config); seen.connections++; }
  };
  WebSocket = class extends WebSocket {
    constructor(url) {
      super(url);
      seen.sockets++;
      this.addEventListener("message", ({ data }) => (window.members = JSON.parse(data).members ?? window.members));
    }
    send(text) { seen.sent.push(JSON.parse(text).type); super.send(text); }
  };
</script>`;

type Tab = Pick<Viewer, "page">;
const seen = ({ page }: Tab) =>
  page.evaluate("seen") as Promise<{ connections: number; sockets: number; sent: string[] }>;
const sharing = ({ page }: Tab) => page.evaluate("Rivulet.current.sharing") as Promise<Sharing>;
const stored = ({ page }: Tab) => page.evaluate("Object.keys(localStorage)") as Promise<string[]>;
const knowsOf = ({ page }: Tab, members: number) =>
  waitFor(() => page.evaluate(`window.members === ${members}`));
const hasPeers = (tab: Tab, count: number) => waitForStats(tab, ({ peers }) => peers.length === count, 40);
const isIn = (tab: Tab, group: string) =>
  waitForStats(tab, (now) => now.group === group && now.tracker === "up");
const withLot = (lot: number) => async (page: Page) =>
  void (await page.evaluateOnNewDocument(`localStorage.setItem("rivulet: rollout lot", "${lot}")`));

async function openSite(t: TestContext, first: Partial<SitePolicy> = {}) {
  // Before the file is deleted, which the server would log.
  t.after(() => stage.close());
  const policyFile = join(plant(t, { "policy.json": JSON.stringify({ "*": first }) }), "policy.json");
  const stage = await openStage({ sizes: { "a.bin": SIZE, "b.bin": SIZE, "c.bin": SIZE }, policyFile });
  const save = (policy: Partial<SitePolicy>) =>
    writeFile(policyFile, JSON.stringify({ [stage.origin.url]: policy }));
  const publish = (path: string, attributes = "", build = "sdk") => {
    const html = blankPage(stage.signalUrl, `${PATIENT} ${attributes}`).replace("/sdk/", `/${build}/`);
    stage.origin.files.set(path, Buffer.from(html.replace("<script", `${WATCH}<script`)));
  };
  publish("/page.html");
  return {
    stage,
    save,
    publish,
    async set(policy: Partial<SitePolicy>) {
      await save(policy);
      assert.ok(await stage.server?.reloadPolicy());
    },
    /** A visitor that has its welcome, and has loaded these files. */
    async visit(names: readonly string[], path?: string, prepare?: (page: Page) => Promise<void>) {
      const viewer = await stage.open(path, prepare);
      await waitForStats(viewer, ({ tracker }) => tracker === "up");
      assertRight(stage, await fetchAll(viewer, names));
      return viewer;
    },
    /** How many bytes of a file come from peers. */
    async fromPeers(viewer: Viewer, name: string) {
      const before = (await stats(viewer)).peerBytes;
      assertRight(stage, await fetchAll(viewer, [name]));
      return (await stats(viewer)).peerBytes - before;
    },
  };
}

test("open pages leave their peers when the site is switched off, and share again when it is on", async (t) => {
  const { visit, set, fromPeers } = await openSite(t);
  const [ann, bob] = [await visit(["a.bin", "b.bin"]), await visit([])];
  await hasPeers(bob, 1);
  await set({ mode: "off" });
  for (const viewer of [ann, bob]) await isIn(viewer, "off");
  await hasPeers(bob, 0);
  assert.deepEqual(await sharing(bob), { downloads: false, uploads: false, because: ["site-policy"] });
  assert.equal(await fromPeers(bob, "a.bin"), 0);
  await set({});
  await hasPeers(bob, 1);
  assert.equal(await fromPeers(bob, "b.bin"), SIZE);
  assert.equal((await seen(bob)).sockets, 1);
});

test("saving the policy file is enough, and other tabs of a visitor know the group", async (t) => {
  const { visit, save, stage } = await openSite(t);
  const ann = await visit([]);
  const follower = { page: await ann.context.newPage() };
  await follower.page.goto(`${stage.origin.url}/page.html`);
  await isIn(follower, "peers");
  await save({ controlPercent: 100 });
  await isIn(follower, "control");
  assert.deepEqual(
    [(await sharing(follower)).because, (await seen(follower)).sockets],
    [["control-group"], 0],
  );
});

test("only visitors in the share connect, on every page, and a larger share adds the others", async (t) => {
  const { visit, set, fromPeers } = await openSite(t, { sharePercent: 50 });
  await visit(["a.bin", "b.bin"], undefined, withLot(100));
  const [inside, outside] = [
    await visit([], undefined, withLot(499)),
    await visit([], undefined, withLot(500)),
  ];
  assert.deepEqual([await fromPeers(inside, "a.bin"), await fromPeers(outside, "a.bin")], [SIZE, 0]);
  const { connections, sent } = await seen(outside);
  assert.deepEqual([connections, sent.includes("announce")], [0, false]);
  await set({ sharePercent: 51 });
  await hasPeers(outside, 2);
  assert.equal(await fromPeers(outside, "b.bin"), SIZE);

  const newcomer = await visit([]);
  const lotOf = () => newcomer.page.evaluate(`localStorage.getItem("rivulet: rollout lot")`);
  const [lot, { group }] = [await lotOf(), await stats(newcomer)];
  assert.equal(group, Number(lot ?? assert.fail()) < 510 ? "peers" : "off");
  await newcomer.page.reload();
  await isIn(newcomer, group);
  assert.equal(await lotOf(), lot);
  await newcomer.page.evaluate("Rivulet.forget()");
  assert.deepEqual(await stored(newcomer), []);
});

test("with uploads off, pages wait for no other page, and still load from a seeder", async (t) => {
  const { visit, set, fromPeers, stage } = await openSite(t);
  await startSuperPeer(t, stage, { without: ["a.bin"], args: ["--signal", stage.signalUrl] });
  await waitFor(() => stage.server?.stats().members);
  const [ann, bob] = [await visit(["a.bin"]), await visit([])];
  await hasPeers(bob, 2);
  await set({ uploads: false });
  for (const viewer of [ann, bob]) await waitFor(async () => !(await sharing(viewer)).uploads);
  assert.deepEqual(await sharing(bob), { downloads: true, uploads: false, because: ["site-policy"] });
  assert.equal(await fromPeers(bob, "a.bin"), 0);
  const { peer } = await stats(ann);
  await waitForStats(bob, ({ peers }) => peers.some((one) => one.peer !== peer), 40);
  assert.equal(await fromPeers(bob, "b.bin"), SIZE);
  for (const viewer of [ann, bob]) assert.equal((await stats(viewer)).uploadedBytes, 0);
});

test("a small audience shows no address, also with a super peer, and disconnects when it shrinks", async (t) => {
  const { visit, publish, fromPeers, stage } = await openSite(t, { minViewers: 3 });
  const { address } = await startSuperPeer(t, stage, { without: ["a.bin", "b.bin"] });
  publish("/page.html", `data-super-peers="${address}"`);
  const [ann, bob] = [await visit(["a.bin", "b.bin"]), await visit([])];
  await knowsOf(bob, 2);
  assert.equal(await fromPeers(bob, "a.bin"), 0);
  assert.equal((await stats(bob)).originReasons?.["site-policy"], SIZE);
  for (const viewer of [ann, bob]) assert.equal((await seen(viewer)).connections, 0);
  const third = await visit([]);
  assert.equal(await fromPeers(third, "b.bin"), SIZE);
  await third.close();
  for (const viewer of [ann, bob]) {
    await waitFor(async () => !(await sharing(viewer)).downloads, { seconds: 40 });
    await hasPeers(viewer, 0);
  }
});

test("a dry run makes no peer connection, also with a super peer, and bounds the saving", async (t) => {
  const { visit, publish, fromPeers, stage } = await openSite(t, { mode: "dry-run" });
  publish("/page.html", `data-super-peers="${(await startSuperPeer(t, stage)).address}"`);
  const ann = await visit([]);
  await knowsOf(ann, 1);
  await fromPeers(ann, "a.bin");
  assert.equal((await stats(ann)).originReasons?.alone, SIZE);
  const bob = await visit([]);
  await knowsOf(bob, 2);
  assert.equal(await fromPeers(bob, "a.bin"), 0);
  assert.equal((await stats(bob)).originReasons?.["dry-run"], SIZE);
  for (const viewer of [ann, bob]) {
    const { connections, sent } = await seen(viewer);
    assert.deepEqual([connections, sent.includes("announce"), sent.includes("introduce")], [0, true, false]);
  }
});

test("a control visit meets nobody, and leaves the next visit as it found it", async (t) => {
  const { visit, set, fromPeers } = await openSite(t, { controlPercent: 100 });
  const [ann, bob] = [await visit(["a.bin", "b.bin"]), await visit(["a.bin"])];
  const { group, originReasons } = await stats(bob);
  assert.deepEqual([group, originReasons?.["control-group"]], ["control", SIZE]);
  const { connections, sent } = await seen(bob);
  assert.deepEqual([connections, sent.includes("announce")], [0, false]);
  await waitFor(async () => !(await stored(bob)).some((key) => key.includes("out of reach")));
  await bob.page.goto("about:blank");
  await set({ controlPercent: 1e-9 });
  await isIn(ann, "treatment");
  await bob.page.goBack();
  await bob.page.reload();
  await isIn(bob, "treatment");
  assert.equal(await fromPeers(bob, "b.bin"), SIZE);
});

test("pages that met through a neighbour disconnect too, and one without a server is left alone", async (t) => {
  const { visit, set, fromPeers } = await openSite(t);
  const ann = await visit(["a.bin"], undefined, makeSignalingCuttable);
  const bob = await visit([]);
  await hasPeers(bob, 1);
  await cutSignaling(ann);
  await waitForStats(ann, ({ tracker }) => tracker !== "up");
  const eve = await visit([]);
  await hasPeers(eve, 2);
  await set({ mode: "off" });
  for (const viewer of [ann, bob, eve]) await hasPeers(viewer, 0);
  assert.equal(await fromPeers(eve, "a.bin"), 0);
});

test("no policy connects a visitor who has refused", async (t) => {
  const { visit, set, publish, stage, fromPeers } = await openSite(t, { sharePercent: 99 });
  publish("/consent.html", 'data-consent="required"');
  const undecided = await stage.open("/consent.html");
  const objecting = await stage.open(undefined, async (page) => {
    await page.evaluateOnNewDocument(
      `Object.defineProperty(navigator, "globalPrivacyControl", { value: true })`,
    );
  });
  await set({});
  await visit(["a.bin"]);
  assert.equal(await fromPeers(objecting, "a.bin"), 0);
  for (const viewer of [undecided, objecting]) {
    assert.deepEqual(await seen(viewer), { connections: 0, sockets: 0, sent: [] });
    assert.ok(!(await stored(viewer)).some((key) => /policy|lot/.test(key)));
  }
});
