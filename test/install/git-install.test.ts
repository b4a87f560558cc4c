import assert from "node:assert/strict";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { rotate } from "#test/demo/support/own-video-stage.ts";
import { read } from "#test/docs/pages.ts";
import { withoutTimeLimits } from "#test/e2e/site/support/time-limits.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { INSTALL, projectWith, typeIn } from "#test/support/project.ts";
import { chooseFiles, click, createLink, downloaded } from "#test/support/share/element-page.ts";
import { root } from "../../scripts/root.mjs";
import { program } from "../../scripts/setup/programs.mjs";
import { healthyImage } from "./support/healthy-image.ts";
import { openHoldingProxy } from "./support/holding-proxy.ts";
import { assertEntriesResolve, filesFor, USED } from "./support/package-user.ts";
import { keepRunning, visit } from "./support/running.ts";
import { watchTwice } from "./support/two-viewers.ts";

/** The code blocks below a heading, up to the next one. */
function blocksOf(page: string, heading: string): string[] {
  const [section = ""] = new RegExp(`^#+ ${heading}$.*?^##`, "ms").exec(read(page)) ?? [];
  const blocks = Array.from(section.matchAll(/```\w+\n(.*?)\n```/gs), ([, code = ""]) => code);
  assert.ok(blocks.length > 0, `${page} has no code below "${heading}".`);
  return blocks.map((code) => code.replace(/^ffmpeg/m, program("ffmpeg")));
}

/** A block's last line is a server, which keeps running. */
function splitServer(block: string): [commands: string, server: string] {
  const at = block.lastIndexOf("\n") + 1;
  return [block.slice(0, at), block.slice(at)];
}

const [SET_UP, WEB_SERVER] = splitServer(blocksOf("README.md", "Set-up").join());
const MAKE_MP4 = `${program("ffmpeg")} -loglevel error ${/`ffmpeg (-f lavfi .*?)`/.exec(read("docs/start.md"))?.[1]}`;

/** Follows the README's section in a copy of a project that is set up, with this machine's ports. */
async function follow(context: TestContext, installed: string, heading: string) {
  const folder = plant(context);
  cpSync(installed, folder, { recursive: true, verbatimSymlinks: true });
  const [site, origin, signal] = [await freePort(), await freePort(), await freePort()];
  const local = (text: string) =>
    text.replace(/-p 8080|8080|8787/g, (port) => `${{ 8080: site, 8787: signal }[port] ?? `-p ${origin}`}`);
  const [page = "", block = ""] = blocksOf("README.md", heading).map(local);
  const [commands, server] = splitServer(block);
  const proxy = await openHoldingProxy(context, site, origin);
  await keepRunning(context, folder, local(WEB_SERVER), /Hit CTRL-C/);
  writeFileSync(join(folder, "public/index.html"), page);
  await typeIn(folder, commands);
  await keepRunning(context, folder, server, /ws:\/\//);
  return { url: `http://localhost:${site}/`, proxy, folder };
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

  await t.test("the README's set-up shares a phone's portrait video, and keeps it upright", async (step) => {
    const reader = await follow(step, installed, "Video");
    const { page } = await watchTwice(step, reader.url, reader.proxy);
    assert.ok(await page.$eval("video", ({ videoHeight, videoWidth }) => videoHeight > videoWidth));
  });

  await t.test("the README's set-up shares a site's large file", async (step) => {
    const reader = await follow(step, installed, "A site's assets");
    const load = async () => {
      const { page, complaints } = await visit(step, "about:blank");
      await withoutTimeLimits(page);
      await page.goto(reader.url);
      await page.waitForFunction('document.body.innerText.includes("Loaded 20000000 bytes")');
      assert.deepEqual(complaints(), []);
    };
    await load();
    reader.proxy.hold(/game\.data/);
    await load();
  });

  await t.test("the README's set-up sends a file by its link", async (step) => {
    const { url, folder } = await follow(step, installed, "File sharing");
    const bytes = readFileSync(join(folder, "my.mp4"));
    const sender = await visit(step, url);
    await chooseFiles(sender.page, [join(folder, "my.mp4")]);
    const { page } = await visit(step, await createLink(sender.page));
    const downloadPath = plant(step);
    const session = await page.createCDPSession();
    await session.send("Page.setDownloadBehavior", { behavior: "allow", downloadPath });
    await click(page, "Accept");
    assert.deepEqual(await downloaded(downloadPath, "my.mp4", bytes.length), bytes);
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
