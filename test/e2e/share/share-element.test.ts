import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import decodeQR from "qr/decode.js";
import { plant, startCli } from "../../support/cli/run-cli.ts";
import { fullTest } from "../../support/full.ts";
import { axeFindings } from "../../support/pages/axe.ts";
import {
  chooseFiles,
  click,
  createLink,
  downloaded,
  qrBitmap,
  receiveInFirefox,
  shows,
} from "../../support/share/element-page.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { DIST, site, visit } from "./support/element-site.ts";

const NAME = "Urlaub Zürich 1.bin";
const BYTES = randomBytes(150_000);

async function send(t: TestContext, url: string) {
  const sender = await visit(t, url);
  await chooseFiles(sender.page, [join(plant(t, { [NAME]: BYTES }), NAME)]);
  return { ...sender, link: await createLink(sender.page) };
}

test("a receiver sees name and size, declines, then accepts, and gets the file under its own name", async (t) => {
  const { url } = await site(t);
  const sender = await send(t, `${url}?session=abc123`);
  assert.equal(sender.link.split("#")[0], url);
  assert.equal(decodeQR(await qrBitmap(sender.page)), sender.link);
  // The link is pasted into a tab that is already open.
  const { page, errors, downloads } = await visit(t, url);
  await shows(page, /Choose files/);
  await page.evaluate(`ends = []; addEventListener("rivulet-end", ({ detail }) => ends.push(detail.reason))`);
  await page.goto(sender.link);
  await shows(page, /Receive Urlaub Zürich 1\.bin\?.*150 kB/s);
  await shows(sender.page, /Waiting for the receiver to start/);
  await click(page, "Decline");
  assert.doesNotMatch(await shows(sender.page, /1 person left without all the files/), / sent/);
  assert.deepEqual(readdirSync(downloads), []);

  await click(page, "Open the link again");
  await click(page, "Accept");
  assert.deepEqual(await downloaded(downloads, NAME, BYTES.length), BYTES);
  await shows(page, /All here.*Source/s);
  assert.doesNotMatch(
    await shows(sender.page, /They have everything\s+150 kB sent/),
    /left without|receiving/,
  );
  assert.deepEqual(await page.evaluate("ends"), ["declined", "complete"]);

  await click(page, "Delete from this browser");
  await click(page, "Delete");
  await shows(page, /Deleted from this browser/);
  assert.deepEqual([...sender.errors, ...errors], []);
});

fullTest("once the sender has left, the browser's copy opens only with its password", async (t) => {
  const { url } = await site(t);
  const sender = await visit(t, url);
  const link = await sender.page.evaluate(`import("/sdk/share.js").then(async ({ share }) => {
    const options = { signal: document.querySelector("rivulet-share").getAttribute("signal"), password: "right" };
    return (await share([new File(["1", "2"], "a.txt"), new File(["3"], "secret.txt")], options)).link;
  })`);
  const { page, errors } = await visit(t, link as string);
  const enter = async (password: string) => {
    await (await page.waitForSelector(">>> #password", { visible: true }))?.type(password);
    await click(page, "Open");
  };
  await enter("right");
  await click(page, "Accept");
  await shows(page, /All here/);
  await sender.page.close();
  await page.reload();
  await enter("wrong");
  assert.doesNotMatch(await shows(page, /Wrong password/), /secret/);
  await enter("right");
  await shows(page, /All here.*secret/s);
  assert.deepEqual(errors, []);
});

fullTest("forget() discards received shares: a closed one, and one that another tab has open", async (t) => {
  const { url } = await site(t);
  const { page, errors } = await visit(t, url);
  const stored = `(async () => {
    const shares = await (await navigator.storage.getDirectory()).getDirectoryHandle("rivulet-share");
    return (await Array.fromAsync(shares.keys())).length;
  })()`;
  for (const { link } of [await send(t, url), await send(t, url)]) {
    await page.goto("about:blank");
    await page.goto(link);
    await click(page, "Accept");
    await shows(page, /All here/);
  }
  assert.equal(await page.evaluate(stored), 2);
  const other = await page.browserContext().newPage();
  await other.goto(url);
  await other.evaluate(`import("/sdk/lazy.js").then(({ forget }) => forget())`);
  await waitFor(async () => (await other.evaluate(stored)) === 0);
  await page.bringToFront();
  assert.doesNotMatch(await shows(page, /Deleted from this browser/), /Urlaub/);
  assert.deepEqual(errors, []);
});

test("the element has the page's font, colours and texts, and none of its other styles", async (t) => {
  const css = `body { font-family: monospace; --rivulet-accent: rgb(120, 0, 200) } button, .button { display: none }
    rivulet-share::part(button primary) { border-radius: 3px }`;
  const texts = JSON.stringify({ "choose.files": "<b>Dateien</b>" });
  const { url } = await site(t, {
    css,
    inside: `<p id="own">Ours</p><script type="application/json">${texts}</script>`,
  });
  const { page, errors } = await visit(t, `${url}#own`);
  await shows(page, /<b>Dateien<\/b>\s+Choose a folder/);
  const look = await page.$eval(">>> .primary", (button) => {
    const { fontFamily, backgroundColor, borderRadius } = getComputedStyle(button);
    return [fontFamily, backgroundColor, borderRadius, document.querySelector("#own")?.checkVisibility()];
  });
  assert.deepEqual(look, ["monospace", "rgb(120, 0, 200)", "3px", true]);
  assert.deepEqual(errors, []);
});

fullTest("a single file is saved although the page removes the element at its end", async (t) => {
  const { page, downloads } = await visit(t, (await send(t, (await site(t)).url)).link);
  await page.evaluate(`addEventListener("rivulet-end", ({ target }) => target.remove())`);
  await click(page, "Accept");
  assert.deepEqual(await downloaded(downloads, NAME, BYTES.length), BYTES);
});

fullTest("a terminal finds the signaling server in the element of a link's page", async (t) => {
  const { link } = await send(t, (await site(t)).url);
  const to = plant(t);
  const { stderr } = await startCli(t, ["get", link, "--out", to]).ended;
  assert.match(stderr, /^1 file, 150 kB, /m);
  assert.deepEqual(readFileSync(join(to, NAME)), BYTES);
});

fullTest("a file goes from Chromium to Firefox, with the script on another origin", async (t) => {
  const cdn = await startTestOrigin({ mounts: DIST });
  t.after(() => cdn.close());
  const { link } = await send(t, (await site(t, { cdn: cdn.url })).url);
  assert.deepEqual(await receiveInFirefox(t, link, { name: NAME, sizeBytes: BYTES.length }), BYTES);
});

function findings(page: Page): Promise<string[]> {
  return axeFindings(page, { preload: false }, () =>
    page.evaluate(() => (document.documentElement.scrollWidth > innerWidth ? ["too wide"] : [])),
  );
}

fullTest("axe finds nothing on any screen", async (t) => {
  const { url } = await site(t);
  const check = async (page: Page, screen: RegExp) => {
    await shows(page, screen);
    assert.deepEqual(await findings(page), [], String(screen));
  };
  const { page: sender } = await visit(t, url);
  await check(sender, /Choose files/);
  const folder = plant(t, { [NAME]: BYTES, "notes.txt": "Notes" });
  await chooseFiles(sender, [join(folder, NAME), join(folder, "notes.txt")]);
  await shows(sender, /Require a password/);
  await sender.click(">>> #wants-password");
  await sender.type(">>> #password", "swordfish");
  await check(sender, /Create the link/);
  const { page: receiver } = await visit(t, await createLink(sender));
  await check(receiver, /password-protected/);
  await receiver.type(">>> #password", "swordfish\n");
  await check(receiver, /Receive 2 files\?/);
  await click(sender, "Show a code");
  await check(sender, /expires in/);
  await click(receiver, "Accept");
  await check(receiver, /All here/);
  await click(receiver, "Delete from this browser");
  await check(receiver, /Delete the files from this browser\?/);
  await check((await visit(t, `${url}#EHalf-of-a-link`)).page, /This link is incomplete/);
});
