import assert from "node:assert/strict";
import { cpSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { typeIn } from "#test/support/project.ts";
import { click, createLink, shows } from "#test/support/share/element-page.ts";
import { root } from "../../scripts/root.ts";
import { openHoldingProxy } from "./support/holding-proxy.ts";
import { keepRunning, visit } from "./support/running.ts";
import { watchTwice } from "./support/two-viewers.ts";

const FILES = (await typeIn(root, "git ls-files --cached --others --exclude-standard examples"))
  .trim()
  .split("\n");
const textOf = (file: string) => readFileSync(join(root, file), "utf8");

const CLIP = "demo/public/media/clip";
/** What Vite or http-server prints. Not a URL, because npm first echoes a command that has one. */
const LISTENS = /Local:|Hit CTRL-C/;

/** The examples as a clone has them, but with free ports, behind a proxy, and with one rendition of the clip. */
async function copyExamples(context: TestContext) {
  const [site, origin, signal] = [await freePort(), await freePort(), await freePort()];
  const copy = (file: string) =>
    file.endsWith(".jpg")
      ? readFileSync(join(root, file))
      : textOf(file)
          .replace(/(?<=(-p|--port) )8080/, `${origin}`)
          .replace(/\b(8080|8787)\b/g, (port) => `${port === "8080" ? site : signal}`)
          // However busy the machine is, the image waits for its peer.
          .replace('data-patience-ms="3000"', 'data-patience-ms="60000"');
  const clone = plant(context, Object.fromEntries(FILES.map((file) => [file, copy(file)])));
  for (const name of ["packages", "scripts"]) symlinkSync(join(root, name), join(clone, name));
  cpSync(join(root, CLIP, "240p"), join(clone, CLIP), { recursive: true });
  return {
    url: `http://localhost:${site}/`,
    proxy: await openHoldingProxy(context, site, origin),
    start: (name: string, ready = [LISTENS, /ws:\/\//]) =>
      keepRunning(context, join(clone, "examples", name), "npm start", ...ready),
  };
}

const SAYS_THAT_PEERS_GAVE = "/[1-9]\\d* % came from/.test(document.body.innerText)";

for (const name of ["hls", "react", "vue"])
  test(`the example ${name} starts with npm start, and one viewer gives to another`, async (t) => {
    const { url, proxy, start } = await copyExamples(t);
    await start(name);
    const { page } = await watchTwice(t, url, proxy);
    await page.waitForFunction(SAYS_THAT_PEERS_GAVE);
  });

test("the example react-share sends a note from a dialog, across routes, to a visitor whose dialog opens", async (t) => {
  const { url, start } = await copyExamples(t);
  await start("react-share");
  const sender = await visit(t, `${url}?session=abc#/notes`);
  await sender.page.locator("::-p-text(Send this note)").click();
  const link = await createLink(sender.page);
  assert.match(link, new RegExp(`^${url}#/\\?share=[\\w-]{44}$`));
  for (const [width, height] of [
    [1280, 720],
    [390, 664],
  ] as const) {
    await sender.page.setViewport({ width, height });
    const code = await sender.page.waitForSelector(">>> .qr");
    assert.ok(await code?.isIntersectingViewport({ threshold: 1 }), `The QR code is cut off at ${width} px.`);
  }
  for (const label of ["Close", "Home"]) await sender.page.locator(`::-p-text(${label})`).click();
  await sender.page.waitForFunction("document.body.innerText.includes('Files: sending')");

  const receiver = await visit(t, link);
  await shows(receiver.page, /Receive note\.txt\?/);
  await click(receiver.page, "Accept");
  await receiver.page.waitForFunction("document.body.innerText.includes('Files: received')");
  assert.deepEqual([...sender.complaints(), ...receiver.complaints()], []);
});

test("the example plain starts with npm start", async (t) => {
  const { url, proxy, start } = await copyExamples(t);
  await start("plain");
  const seeImage = async (context: TestContext) => {
    const { page, complaints } = await visit(context, url);
    await page.waitForFunction("document.images[0]?.naturalWidth > 0");
    assert.deepEqual(complaints(), []);
    return page;
  };
  const assertPeerGives = async (context: TestContext) => {
    context.after(proxy.hold(/alps\.jpg/));
    await (await seeImage(context)).waitForFunction(SAYS_THAT_PEERS_GAVE);
  };

  await t.test("and one visitor gives to another", async (step) => {
    await seeImage(step);
    await assertPeerGives(step);
  });

  await t.test("and the example bot gives its files to a visitor who is alone", async (step) => {
    await start("bot", [/Offering 1 file/]);
    await assertPeerGives(step);
  });
});

/** The server's example sets up four containers. */
const MOST_LINES = { plain: 60, hls: 60, react: 60, "react-share": 130, vue: 60, bot: 60, server: 70 };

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
