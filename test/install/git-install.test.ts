import assert from "node:assert/strict";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { read } from "#test/docs/pages.ts";
import { withoutTimeLimits } from "#test/e2e/site/support/time-limits.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { INSTALL, projectWith, typeIn } from "#test/support/project.ts";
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

const [FROM_GIT = ""] = blocksOf("docs/start.md", "Install");
const [PACKAGE_VIDEO = "", PLAYER = ""] = blocksOf("docs/start.md", "Try it on your machine");
const [MAKE_SITE = "", GAME = ""] = blocksOf("docs/site.md", "Try it on your machine");
const [README_INSTALL, README_COPY = "", README_SERVE = ""] = blocksOf("README.md", "Set-up")
  .join()
  .split("\n");
const MAKE_MP4 = `${program("ffmpeg")} -loglevel error ${/`ffmpeg (-f lavfi .*?)`/.exec(read("docs/start.md"))?.[1]}`;

/** Types the README's steps in a copy of an installed project, with this machine's ports. */
async function follow(context: TestContext, installed: string) {
  const folder = plant(context);
  cpSync(installed, folder, { recursive: true, verbatimSymlinks: true });
  const [site, origin, signal] = [await freePort(), await freePort(), await freePort()];
  const local = (text: string) =>
    text.replace(/-p 8080|8080|8787/g, (port) => `${{ 8080: site, 8787: signal }[port] ?? `-p ${origin}`}`);
  return {
    url: `http://localhost:${site}/`,
    proxy: await openHoldingProxy(context, site, origin),
    type: (lines: string) => typeIn(folder, local(lines)),
    save: (name: string, text: string) => writeFileSync(join(folder, name), local(text)),
    async run(lines: string) {
      for (const line of lines.split("\n"))
        await keepRunning(context, folder, local(line), /(http|ws):\/\/(127|local)/);
    },
  };
}

test("the README installs Rivulet as docs/start.md does", () => {
  assert.equal(README_INSTALL, FROM_GIT);
});

// One test, because npm builds Rivulet for each such install.
test("after an install from a git URL of the last commit", async (t) => {
  const [remote, installed] = [plant(t), plant(t)];
  await typeIn(remote, `git clone --quiet --bare ${root} rivulet.git`);
  await typeIn(installed, `npm init -y\n${FROM_GIT.replace("https://git.example", `file://${remote}`)}`);
  const packageFolder = join(installed, "node_modules/@rivulet/sdk");

  await t.test("the README's set-up shares the video of an hls.js page", async (step) => {
    const [tags = "", server = ""] = blocksOf("README.md", "Video");
    const reader = await follow(step, installed);
    await reader.type(MAKE_MP4.replace("-t 300", "-t 24"));
    await reader.type(PACKAGE_VIDEO.replace(/^npx rivulet.*/m, "mkdir public"));
    await reader.type(README_COPY);
    reader.save("public/index.html", PLAYER.replace(/(<script src=.*\n)+/, `${tags}\n`));
    await reader.run(`${README_SERVE}\n${server}`);
    await watchTwice(step, reader.url, reader.proxy);
  });

  await t.test("the README's set-up shares a site's large file", async (step) => {
    const [prepare = "", server = ""] = blocksOf("README.md", "A site's assets").join().split("\n");
    const reader = await follow(step, installed);
    await reader.type(MAKE_SITE.replaceAll("site", "public"));
    reader.save("public/index.html", GAME);
    await reader.type(`${README_COPY}\n${prepare}`);
    await reader.run(`${README_SERVE}\n${server}`);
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
