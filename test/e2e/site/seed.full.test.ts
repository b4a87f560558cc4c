import assert from "node:assert/strict";
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { plant, startCli } from "../../support/cli/run-cli.ts";
import { openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";

const SIZES = { "video.bin": 1_000_000, "photo.bin": 300_000, "page.bin": 700 };
const NAMES = Object.keys(SIZES);
const TOTAL_BYTES = 1_300_700;

describe("a super peer on Node", () => {
  let stage: Stage;
  before(async () => {
    stage = await openStage({ sizes: SIZES });
  });
  after(() => stage?.close());

  /** The site's files and its manifest on a disk, as on the one that publishes them. */
  function site(context: TestContext): { readonly folder: string; readonly manifest: string } {
    const root = plant(context);
    const folder = join(root, "assets");
    mkdirSync(folder);
    for (const name of NAMES)
      writeFileSync(join(folder, name), stage.origin.files.get(`/assets/${name}`) as Uint8Array);
    const manifest = join(root, "rivulet.json");
    writeFileSync(manifest, stage.origin.files.get("/rivulet.json") as Uint8Array);
    return { folder, manifest };
  }

  function seed(context: TestContext, folder: string, manifest: string) {
    return startCli(context, ["seed", folder, "--manifest", manifest, "--signal", stage.signalUrl]);
  }

  async function withoutOrigin(run: () => Promise<void>): Promise<void> {
    for (const name of NAMES) stage.origin.faults.set(`/assets/${name}`, { down: true, exceptProbes: true });
    try {
      await run();
    } finally {
      for (const name of NAMES) stage.origin.faults.delete(`/assets/${name}`);
    }
  }

  it("gives a page everything when the origin only confirms its files, and ends when it is told", async (context) => {
    const { folder, manifest } = site(context);
    const seeder = seed(context, folder, manifest);
    await seeder.said(/Seeding 1\.30 MB of 1\.30 MB/);
    await seeder.said(/knows this peer/);
    await withoutOrigin(async () => {
      const viewer = await stage.open();
      await waitForStats(viewer, ({ peers }) => peers.length === 1);
      assertRight(stage, await fetchAll(viewer, NAMES));
      const { peerBytes, originBytes } = await stats(viewer);
      assert.deepEqual([peerBytes, originBytes], [TOTAL_BYTES, 0]);
      await viewer.close();
    });
    const { status, stderr } = await seeder.stop("SIGTERM");
    assert.equal(status, 0, stderr);
    assert.match(stderr, /Connected: 1 viewer/);
    assert.match(stderr, /Stopped: 1\.30 MB sent\./);
  });

  it("takes the manifest from where the site serves it", async (context) => {
    const seeder = seed(context, site(context).folder, `${stage.origin.url}/rivulet.json`);
    await seeder.said(/Seeding 1\.30 MB of 1\.30 MB/);
    assert.equal((await seeder.stop("SIGTERM")).status, 0);
  });

  it("names the files that are not what the manifest says, and offers the others", async (context) => {
    const { folder, manifest } = site(context);
    rmSync(join(folder, "page.bin"));
    writeFileSync(join(folder, "photo.bin"), new Uint8Array(SIZES["photo.bin"]));
    const seeder = seed(context, folder, manifest);
    await seeder.said(
      /2 file\(s\) differ from the manifest, or are missing: page\.bin, photo\.bin\.|photo\.bin, page\.bin\./,
    );
    await seeder.said(/Seeding 1\.00 MB of 1\.30 MB/);
    const viewer = await stage.open();
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
    assertRight(stage, await fetchAll(viewer, NAMES));
    await viewer.close();
    assert.equal((await seeder.stop("SIGTERM")).status, 0);
  });

  it("sends nothing of a file that is changed while it runs", async (context) => {
    const { folder, manifest } = site(context);
    const seeder = seed(context, folder, manifest);
    await seeder.said(/Seeding 1\.30 MB/);
    writeFileSync(join(folder, "video.bin"), new Uint8Array(SIZES["video.bin"]));
    appendFileSync(join(folder, "video.bin"), "more");
    const viewer = await stage.open();
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
    assertRight(stage, await fetchAll(viewer, NAMES));
    const { originBytes } = await stats(viewer);
    assert.ok(originBytes >= SIZES["video.bin"]);
    await viewer.close();
    assert.equal((await seeder.stop("SIGTERM")).status, 0);
  });

  it("serves the unchanged files to a page of a later deployment", async (context) => {
    const { folder, manifest } = site(context);
    const seeder = seed(context, folder, manifest);
    await seeder.said(/knows this peer/);
    await stage.deploy("a-new.bin", new Uint8Array(100_000));
    const viewer = await stage.open();
    await waitForStats(viewer, ({ peers }) => peers.length === 1);
    assertRight(stage, await fetchAll(viewer, ["video.bin", "photo.bin"]));
    const { peerBytes, originBytes } = await stats(viewer);
    assert.deepEqual([peerBytes, originBytes], [1_300_000, 0]);
    await viewer.close();
    await seeder.stop("SIGTERM");
  });
});
