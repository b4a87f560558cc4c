import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { type DemoPage, type DemoStage, openDemo } from "../../demo/support/demo-stage.ts";
import { choose, focused, leave, press, says, shownLink } from "../../demo/support/share-visitors.ts";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";
import { misheard, redeem } from "../../support/share/code-stage.ts";
import { startTestOrigin } from "../../support/test-origin.ts";

const TEXT = "Read aloud. ".repeat(5000);

describe("a short code on the share page", { timeout: 600_000 }, () => {
  let demo: DemoStage;
  before(async () => {
    demo = await openDemo({ channel: undefined });
  });
  after(() => demo?.close());

  async function shownCode(sender: DemoPage, button: string): Promise<string> {
    await press(sender, button);
    await sender.page.waitForSelector(">>> .code", { visible: true });
    return (await sender.text(">>> .code")).trim().split(/\s+/).join(" ");
  }

  it("goes from a browser to a terminal, after a wrong guess has ended the first one", async (context) => {
    const sender = await demo.open("/share.html");
    await choose(sender, [join(plant(context, { "notes.txt": TEXT }), "notes.txt")]);
    await press(sender, "Create the link");
    const to = plant(context);
    const page = `${demo.site.url}/share.html`;

    const first = await shownCode(sender, "Show a code");
    const wrong = await runCli(["get", misheard(first), "--page", page, "--json"]);
    assert.deepEqual([wrong.status, JSON.parse(wrong.stdout).code], [1, "code-wrong"]);
    await says(sender, "Someone tried this code with the wrong words");
    assert.equal(await focused(sender), "Show a new code");

    const words = (await shownCode(sender, "Show a new code")).toUpperCase().split(" ");
    const { status, stdout, stderr } = await startCli(context, [
      "get",
      ...words,
      "--page",
      page,
      "--out",
      to,
      "--json",
    ]).ended;
    assert.equal(status, 0, stdout + stderr);
    assert.equal(readFileSync(join(to, "notes.txt"), "utf8"), TEXT);
    assert.equal(JSON.parse(stdout.split("\n")[0] ?? "").link, await shownLink(sender));
    await says(sender, "The code was accepted.");

    const last = await shownCode(sender, "Show a new code");
    await press(sender, "Stop");
    await says(sender, "Send again");
    await assert.rejects(redeem({ url: demo.site.signalUrl }, last), {
      code: /^code-(unknown|interrupted)$/,
    });
    await leave(sender);
  });

  it("goes from a terminal to a browser, which stays on its site and asks for the password", async (context) => {
    const file = join(plant(context, { "notes.txt": TEXT }), "notes.txt");
    const elsewhere = await startTestOrigin({ files: new Map() });
    context.after(() => elsewhere.close());
    const options = [
      "--signal",
      demo.site.signalUrl,
      "--page",
      `${elsewhere.url}/`,
      "--password",
      "swordfish",
    ];
    const sender = startCli(context, ["send", file, "--code", ...options]);
    const [, code = ""] = await sender.said(/^Code: (\S+)$/m);
    const receiver = await demo.open("/share.html");
    const { page } = receiver;
    await says(receiver, "Receive with a code");
    await page.locator(">>> #code").fill(`${code}q`);
    await page.keyboard.press("Enter");
    await says(receiver, `Did you mean "${code.split("-")[2]}"?`);
    await page.keyboard.press("Backspace");
    await page.keyboard.press("Enter");
    await page.waitForSelector(">>> #password", { visible: true });
    await page.locator(">>> #password").fill("swordfish");
    assert.ok(page.url().startsWith(demo.site.origin.url));
    await page.keyboard.press("Enter");
    await press(receiver, "Accept");
    await says(receiver, "All here");
    await sender.said(/The code was accepted/);
    assert.deepEqual(elsewhere.log.requests(), []);
    await leave(receiver);
  });

  it("or a token is found in a command that is pasted into the page", async (context) => {
    const file = join(plant(context, { "notes.txt": TEXT }), "notes.txt");
    const sender = startCli(context, ["send", file, "--code", "--signal", demo.site.signalUrl]);
    for (const pattern of [/rivulet get \d.*/, /rivulet get E.*/]) {
      const [line] = await sender.said(pattern);
      const receiver = await demo.open("/share.html");
      await says(receiver, "Receive with a code");
      await receiver.page.locator(">>> #code").fill(line);
      await receiver.page.keyboard.press("Enter");
      await press(receiver, "Accept");
      await says(receiver, "All here");
      await leave(receiver);
    }
  });
});
