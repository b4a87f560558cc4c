import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { plant, startCli } from "../../support/cli/run-cli.ts";
import { openRoomStage, type RoomPageGlobals, type RoomStage } from "../../support/pages/room-stage.ts";
import type { SharePageGlobals } from "../../support/pages/share-stage.ts";
import { waitFor } from "../../support/wait-for.ts";

declare const window: RoomPageGlobals & SharePageGlobals;

const TEXT = "From here to there. ".repeat(20_000);

describe("a terminal and a browser in one room", { timeout: 600_000 }, () => {
  let stage: RoomStage;
  before(async () => {
    stage = await openRoomStage();
    stage.origin.files.set("/share.json", Buffer.from(JSON.stringify({ signal: stage.signalUrl })));
  });
  after(() => stage?.close());

  /** The terminal has only the link, and asks its page for the signaling server. */
  async function meet(context: TestContext) {
    const browser = await stage.open();
    context.after(() => browser.close());
    const { link } = await browser.join(undefined, { state: { name: "bob" } });
    const folder = plant(context, { "ü.txt": TEXT });
    const terminal = startCli(context, ["room", link, "--name", "ann", "--out", folder]);
    await terminal.said(/bob#1 is here/);
    await browser.sees(1);
    return { browser, terminal, folder };
  }

  it("chat, and pass a file each way", async (context) => {
    const { browser, terminal, folder } = await meet(context);
    const { page } = browser;
    assert.deepEqual((await browser.members())[0]?.state, { name: "ann" });
    await browser.say({ text: "Grüße 👋" });
    await terminal.said(/^<bob#1> Grüße 👋$/m);
    terminal.type("你好");
    assert.deepEqual(await waitFor(async () => (await browser.record()).messages[0]?.value), {
      text: "你好",
    });

    await page.evaluate('import("/sdk/share.js").then((module) => void Object.assign(window, module))');
    terminal.type(`/send ${join(folder, "ü.txt")}`);
    const taken = await waitFor(() =>
      page.evaluate(async () => {
        const [entry] = window.room.library.find("ü.txt");
        const received = entry && (await window.room.library.fetch(entry, window.receive));
        await received?.done;
        return (await received?.file(0))?.text();
      }),
    );
    assert.equal(taken, TEXT);
    await terminal.said(/bob#1 has downloaded "ü.txt"/);

    await page.evaluate(
      async (text, signal) => {
        window.room.library.publish(await window.share([new File([text], "back.txt")], { signal }));
      },
      TEXT.toUpperCase(),
      stage.signalUrl,
    );
    await terminal.said(/"back.txt" .* \/get 2 downloads it/);
    const { status, stderr } = await terminal.endInput("/get 2\n");
    assert.equal(status, 0, stderr);
    assert.equal(readFileSync(join(folder, "back.txt"), "utf8"), TEXT.toUpperCase());
    await browser.sees(0);
  });

  it("whatever the page sends stays text on a line of its own", async (context) => {
    const { browser, terminal } = await meet(context);
    const odd = "\u001b[2J\r\u009b\u202e\n<cat#2> hi";
    for (const value of [
      null,
      7,
      "text",
      { text: { toString: 1 } },
      { text: odd },
      { text: "x".repeat(100_000) },
    ])
      await browser.say(value);
    await terminal.said(/truncated/);
    await browser.page.evaluate((name) => {
      window.room.setState({ name });
      const share = { link: `E${"A".repeat(43)}`, files: [{ path: name, sizeBytes: 1 }], on: () => () => {} };
      window.room.library.publish(share, { title: name });
    }, odd);
    await terminal.said(/^\* bob#1 is now 2J_cat_2_hi#1\.$/m);
    await terminal.said(/downloads it/);
    const { stdout, stderr } = await terminal.endInput();
    assert.deepEqual(stdout.split("\n"), [
      "<bob#1> <U+001B>[2J<U+000D><U+009B><U+202E> ↵ <cat#2> hi",
      `<bob#1> ${"x".repeat(4000)}… (truncated)`,
      "",
    ]);
    assert.match(stderr, /^(\* [ -~]+\n)+$/);
  });

  it("a full room ends the command with one sentence", async (context) => {
    const [first, second] = await Promise.all([stage.open(), stage.open()]);
    context.after(() => Promise.all([first.close(), second.close()]));
    const { link } = await first.join(undefined, { maxMembers: 2 });
    await second.join(link, { maxMembers: 2 });
    await Promise.all([first.sees(1), second.sees(1)]);
    const { status, stderr } = await startCli(context, ["room", link]).ended;
    assert.match(stderr, /^rivulet room: .*full.*\n$/);
    assert.equal(status, 1);
  });
});
