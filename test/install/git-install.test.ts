import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { rotate } from "#test/demo/support/own-video-stage.ts";
import { blocksOf, read } from "#test/docs/pages.ts";
import { withoutTimeLimits } from "#test/e2e/site/support/time-limits.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { INSTALL, projectWith, typeIn } from "#test/support/project.ts";
import { chooseFiles, click, createLink, downloaded } from "#test/support/share/element-page.ts";
import { root } from "../../scripts/root.ts";
import { program } from "../../scripts/setup/programs.ts";
import { healthyImage } from "./support/healthy-image.ts";
import { openHoldingProxy } from "./support/holding-proxy.ts";
import { assertEntriesResolve, filesFor, USED } from "./support/package-user.ts";
import { keepRunning, newProfile, visit } from "./support/running.ts";
import { followServerGuide } from "./support/service.ts";
import { watchTwice } from "./support/two-viewers.ts";

/** A block's last line is a server, which keeps running. */
function splitServer(block: string): [commands: string, server: string] {
  const at = block.lastIndexOf("\n") + 1;
  return [block.slice(0, at), block.slice(at)];
}

const [SET_UP, WEB_SERVER] = splitServer(blocksOf("README.md", "Set-up").join());
const MAKE_MP4 = `${program("ffmpeg")} -loglevel error ${/`ffmpeg (-f lavfi .*?)`/.exec(read("docs/start.md"))?.[1]}`;

/** Starts the README's web server, with this machine's ports. The reader keeps that folder and two browser profiles for every use. */
async function startReading(context: TestContext, folder: string) {
  const [site, origin, signal] = [await freePort(), await freePort(), await freePort()];
  const local = (text: string) =>
    text
      .replace(/-p 8080|8080|8787/g, (port) => `${{ 8080: site, 8787: signal }[port] ?? `-p ${origin}`}`)
      .replace(/^ffmpeg/m, program("ffmpeg"));
  await keepRunning(context, folder, local(WEB_SERVER), /Hit CTRL-C/);
  return {
    url: `http://localhost:${site}/`,
    proxy: await openHoldingProxy(context, site, origin),
    profiles: [await newProfile(context), await newProfile(context)],
    async follow(step: TestContext, heading: string): Promise<void> {
      const [page = "", block = ""] = blocksOf("README.md", heading).map(local);
      const [commands, server] = splitServer(block);
      writeFileSync(join(folder, "public/index.html"), page);
      await typeIn(folder, commands);
      await keepRunning(step, folder, server, /ws:\/\//);
    },
  };
}

test("the README installs Rivulet and packages a video as docs/start.md does", () => {
  const [fromGit = ""] = blocksOf("docs/start.md", "Install");
  assert.ok(SET_UP.includes(`\n${fromGit}\n`));
  const [packaging = "", page] = blocksOf("docs/start.md", "Try it on your machine");
  const [readmePage, commands = ""] = blocksOf("README.md", "Video");
  assert.deepEqual([readmePage, splitServer(commands)[0]], [page, `${packaging.replace(/^npx.*\n/m, "")}\n`]);
});

// One test, because npm builds Rivulet for each such install.
test("after an install from a git URL of the last commit", async (t) => {
  const [remote, installed] = [plant(t), plant(t)];
  await typeIn(remote, `git clone --quiet --bare ${root} rivulet.git`);
  await typeIn(installed, SET_UP.replace("https://git.example", `file://${remote}`));
  await typeIn(installed, MAKE_MP4.replace("-t 300", "-t 24").replace("my.mp4", "wide.mp4"));
  await rotate(installed, "wide.mp4", "my.mp4");
  const packageFolder = join(installed, "node_modules/@rivulet/sdk");
  const { url, proxy, profiles, follow } = await startReading(t, installed);

  await t.test("the README's set-up shares a phone's portrait video, and keeps it upright", async (step) => {
    await follow(step, "Video");
    const { page } = await watchTwice(step, url, proxy, profiles);
    assert.ok(await page.$eval("video", ({ videoHeight, videoWidth }) => videoHeight > videoWidth));
  });

  await t.test("then, in the same browsers, it shares a site's large file", async (step) => {
    await follow(step, "A site's assets");
    const load = async (visitor: number) => {
      const { page, complaints } = await visit(step, "about:blank", undefined, profiles[visitor]);
      await withoutTimeLimits(page);
      await page.goto(url);
      await page.waitForFunction('document.body.innerText.includes("Loaded 20000000 bytes")');
      assert.deepEqual(complaints(), []);
    };
    await load(0);
    proxy.hold(/game\.data/);
    await load(1);
  });

  await t.test("then, beside that site's Service Worker, it sends a file by its link", async (step) => {
    await follow(step, "File sharing");
    const bytes = readFileSync(join(installed, "my.mp4"));
    const sender = await visit(step, url, undefined, profiles[0]);
    assert.ok(await sender.page.evaluate("navigator.serviceWorker.controller !== null"));
    await chooseFiles(sender.page, [join(installed, "my.mp4")]);
    const { page } = await visit(step, await createLink(sender.page), undefined, profiles[1]);
    const downloadPath = plant(step);
    const session = await page.createCDPSession();
    await session.send("Page.setDownloadBehavior", { behavior: "allow", downloadPath });
    await click(page, "Accept");
    assert.deepEqual(await downloaded(downloadPath, "my.mp4", bytes.length), bytes);
  });

  await t.test("docs/server.md leads to a service with a status page and a kill switch", async (step) => {
    await followServerGuide(step, installed);
  });

  await t.test("every entry point of the SDK has the name that the guides import", async () => {
    await assertEntriesResolve(installed);
  });

  await t.test(
    "the package gives the modules, the scripts and both commands under its own name too",
    async (step) => {
      const folder = await projectWith(step, [], filesFor("rivulet", "rivulet/signaling"));
      await typeIn(folder, `tar cf rivulet.tar -C ${packageFolder}/.. sdk\n${INSTALL} ./rivulet.tar`);
      assert.match(await typeIn(folder, "npm run use"), USED);
    },
  );

  await t.test("the package has all that its compose file and its Dockerfile need", async (step) => {
    await healthyImage(step, join(packageFolder, "packages/signaling/deploy"));
  });
});
