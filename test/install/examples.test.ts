import assert from "node:assert/strict";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { typeIn } from "#test/support/project.ts";
import { root } from "../../scripts/root.mjs";
import { keepRunning, visit } from "./support/running.ts";

const FILES = (await typeIn(root, "git ls-files --cached --others --exclude-standard examples"))
  .trim()
  .split("\n");
const textOf = (file: string) => readFileSync(join(root, file), "utf8");

/** The examples as a clone has them, but with free ports. */
async function copyExamples(context: TestContext) {
  const [site, signal] = (await Promise.all([freePort(), freePort()])).map(String) as [string, string];
  const copy = (file: string) =>
    file.endsWith(".jpg")
      ? readFileSync(join(root, file))
      : textOf(file).replace(/8080|8787/g, (port) => (port === "8080" ? site : signal));
  const clone = plant(context, Object.fromEntries(FILES.map((file) => [file, copy(file)])));
  for (const name of ["packages", "scripts", "demo"]) symlinkSync(join(root, name), join(clone, name));
  return {
    url: `http://localhost:${site}/`,
    start: (name: string, ready = [/http:\/\/localhost/, /ws:\/\//]) =>
      keepRunning(context, join(clone, "examples", name), "npm start", ...ready),
  };
}

async function watch(context: TestContext, url: string) {
  const { page, complaints } = await visit(context, url);
  await page.waitForFunction(
    "document.images[0]?.naturalWidth > 0 || document.querySelector('video')?.currentTime > 1",
  );
  assert.deepEqual(complaints(), []);
  return page;
}

/** On a busy machine a visitor may rightly prefer the origin, which is next door. The next one then tries. */
async function assertPeersDeliver(context: TestContext, url: string): Promise<void> {
  for (let visitor = 1; visitor <= 5; visitor++) {
    const page = await watch(context, url);
    const shown = page.waitForFunction("/[1-9]\\d* % came from/.test(document.body.innerText)", {
      timeout: 10_000,
    });
    if (await shown.catch(() => false)) return context.diagnostic(`visitor ${visitor} got bytes from a peer`);
    await page.close();
  }
  assert.fail("None of five visitors got a byte from a peer.");
}

for (const name of ["plain", "hls", "react", "vue"])
  test(`the example ${name} starts with npm start, and one visitor gives to another`, async (t) => {
    const { url, start } = await copyExamples(t);
    await start(name);
    await watch(t, url);
    await assertPeersDeliver(t, url);
  });

test("the example bot gives a site's files to a visitor who is alone", async (t) => {
  const { url, start } = await copyExamples(t);
  await start("plain");
  await start("bot", [/Offering 1 file/]);
  await assertPeersDeliver(t, url);
});

/** The server's example sets up four containers. */
const MOST_LINES = { plain: 60, hls: 60, react: 60, vue: 60, bot: 60, server: 70 };

test("each example is short, besides the files that the manual prints", (t) => {
  for (const [name, most] of Object.entries(MOST_LINES)) {
    const own = FILES.filter((file) => file.startsWith(`examples/${name}/`) && !/\.(md|jpg)$/.test(file));
    const lines =
      own
        .filter((file) => !/(VideoPlayer\.\w+|peers\.js)$/.test(file))
        .map(textOf)
        .join("")
        .split("\n").length - 1;
    t.diagnostic(`${name}: ${lines}`);
    assert.ok(lines > 0 && lines <= most, `${name} has ${lines}.`);
  }
});
