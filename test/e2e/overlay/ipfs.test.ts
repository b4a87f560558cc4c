import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import type { RivuletGlobal } from "#sdk/page/tag/global.ts";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";
import { bytesOf } from "../../support/client/sample.ts";
import { isFull } from "../../support/full.ts";
import { importToIpfs, LEAVES, startGateway, V0 } from "../../support/ipfs.ts";
import { openStage, type Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";

declare const Rivulet: RivuletGlobal;

const VIDEO = bytesOf(600_000, 5);
const VIDEO_HASH = createHash("sha256").update(VIDEO).digest().join();
const FILES = {
  "videos/a video.bin": VIDEO,
  "dot.svg": Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="7" height="7"/>'),
};

test("a script tag with a CID", { timeout: 600_000 }, async (t) => {
  const stage = await openStage({ sizes: { unused: 1 } });
  t.after(() => stage.close());
  const imported = await importToIpfs(FILES, {});
  const usualRoot = `ipfs://${imported.cid}`;
  const good = (await startGateway(t, imported)).url;
  const liar = (await startGateway(t, imported, LEAVES)).url;
  const open = (gateways: string, attributes = "", root = usualRoot) => {
    const html = `<!doctype html><link rel="icon" href="data:,">
<script src="/sdk/rivulet.js" data-signal="${stage.signalUrl}" data-manifest="${root}" data-gateways="${gateways}"
  data-patience-ms="60000" ${attributes}></script><img data-rivulet="${root}/dot.svg">`;
    stage.origin.files.set("/ipfs.html", Buffer.from(html));
    return stage.open("/ipfs.html");
  };
  const video = (page: Page, root = usualRoot) =>
    page.evaluate(async (url) => {
      const response = (await Rivulet.current?.fetch(url)) as Response;
      return new Uint8Array(await crypto.subtle.digest("SHA-256", await response.arrayBuffer())).join();
    }, `${root}/videos/a video.bin`);
  const image = (page: Page) => page.waitForFunction(() => document.images[0]?.naturalWidth === 7);

  await t.test("shows an image, serves a second tab, and names the gateway that lies", async () => {
    const viewer = await open(`${liar}, ${good}`);
    await image(viewer.page);
    const follower = await viewer.context.newPage();
    await follower.goto(viewer.page.url());
    assert.equal(await video(follower), VIDEO_HASH);
    assert.equal(await follower.evaluate(() => Rivulet.current?.role), "follower");
    assert.ok((await stats(viewer)).originBytes >= VIDEO.length);
    assert.equal(viewer.console.length, 1, viewer.console.join("\n"));
    assert.match(viewer.console.join(), RegExp(`integrity-mismatch: The gateway ${liar} sent`));
    await viewer.close();
  });

  if (isFull)
    await t.test("verifies without its engine too, before the visitor agrees", async () => {
      const viewer = await open(`${liar}, ${good}`, 'data-consent="required"');
      await image(viewer.page);
      assert.equal(await video(viewer.page), VIDEO_HASH);
      await viewer.close();
    });

  if (isFull)
    await t.test("and an app's instance gets files without WebRTC, and after it was destroyed", async () => {
      const options = { signal: stage.signalUrl, manifest: usualRoot, gateways: [good] };
      const html = `<!doctype html><link rel="icon" href="data:,"><script type="module">
      import * as sdk from "/sdk/lazy.js";
      delete window.RTCPeerConnection;
      window.Rivulet = { current: new sdk.Rivulet(${JSON.stringify(options)}) }</script>`;
      stage.origin.files.set("/app.html", Buffer.from(html));
      const viewer = await stage.open("/app.html");
      assert.equal(await video(viewer.page), VIDEO_HASH);
      await viewer.page.evaluate("Rivulet.current.destroy()");
      assert.equal(await video(viewer.page), VIDEO_HASH);
      await viewer.close();
    });

  if (isFull)
    await t.test(
      "shows an untrusted SVG, but gives no file of IPFS the site's origin, nor any amount of memory",
      async (t) => {
        const foreign = await importToIpfs(
          {
            "a.svg": FILES["dot.svg"],
            "a.html": Buffer.from("<p>"),
            "big.png": new Uint8Array(65 * 2 ** 20),
          },
          {},
        );
        const viewer = await open(`${good} ${(await startGateway(t, foreign)).url}`);
        await viewer.page.evaluate((cid) => {
          const create = URL.createObjectURL;
          URL.createObjectURL = (blob) => {
            document.title += (blob as Blob).type;
            return create(blob);
          };
          document.body.innerHTML = ["a.svg", "a.html", "big.png"]
            .map((name) => `<img data-rivulet="ipfs://${cid}/${name}">`)
            .join("");
        }, foreign.cid);
        await image(viewer.page);
        await viewer.page.waitForFunction(
          () => document.querySelectorAll("[data-rivulet-state=origin]").length === 2,
        );
        assert.equal(await viewer.page.title(), "application/octet-stream");
        await viewer.close();
      },
    );

  if (isFull)
    await t.test(
      "shares what `ipfs add` makes by default, from a visitor, the store and a seeder",
      async (t) => {
        const plain = await importToIpfs(FILES, V0);
        const root = `ipfs://${plain.cid}`;
        const gateway = await startGateway(t, plain);
        const allBytes = [...plain.blocks.values()].reduce((sum, { length }) => sum + length, 0);
        const visit = async (): Promise<Viewer> => {
          gateway.log.reset();
          return open(gateway.url, "", root);
        };
        const fromPeer = async (): Promise<Viewer> => {
          const viewer = await visit();
          await waitForStats(viewer, ({ peers }) => peers.length > 0, 60);
          assert.equal(await video(viewer.page, root), VIDEO_HASH);
          await image(viewer.page);
          assert.ok((await stats(viewer)).peerBytes >= VIDEO.length);
          assert.ok(gateway.log.bytes() < 1000, `${gateway.log.bytes()} bytes`);
          assert.deepEqual(viewer.console, []);
          return viewer;
        };

        const first = await visit();
        assert.equal(await video(first.page, root), VIDEO_HASH);
        await image(first.page);
        assert.equal(gateway.log.bytes(), allBytes);
        const second = await fromPeer();
        await first.close();

        await second.page.reload();
        assert.equal(await video(second.page, root), VIDEO_HASH);
        assert.ok(gateway.log.bytes() < 2000, `${gateway.log.bytes()} bytes`);
        await second.close();

        const manifest = join(plant(t), "rivulet.json");
        await runCli(["manifest", "--cid", plain.cid, "--gateway", gateway.url, "--out", manifest]);
        const seeder = startCli(t, [
          "seed",
          plant(t, FILES),
          "--manifest",
          manifest,
          "--signal",
          stage.signalUrl,
        ]);
        await seeder.said(/knows this peer/);
        await (await fromPeer()).close();
      },
    );

  if (isFull)
    await t.test("gets nothing from a lying gateway, and everything once `rivulet seed` runs", async (t) => {
      const viewer = await open(liar);
      await assert.rejects(video(viewer.page), /No gateway returned/);
      const manifest = join(plant(t), "rivulet.json");
      await runCli(["manifest", "--cid", imported.cid, "--gateway", good, "--out", manifest]);
      const seeder = startCli(t, [
        "seed",
        plant(t, FILES),
        "--manifest",
        manifest,
        "--signal",
        stage.signalUrl,
      ]);
      await seeder.said(/knows this peer/);
      await viewer.page.reload();
      await waitForStats(viewer, ({ peers }) => peers.length > 0, 60);
      assert.equal(await video(viewer.page), VIDEO_HASH);
      assert.ok((await stats(viewer)).peerBytes >= VIDEO.length);
    });
});
