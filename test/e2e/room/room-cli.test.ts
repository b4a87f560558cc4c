import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { type SignalingServer, startSignalingServer } from "#signaling/index.ts";
import { root } from "../../../scripts/root.ts";
import { filesIn, plant, startCli, startNode } from "../../support/cli/run-cli.ts";
import { freePort } from "../../support/free-port.ts";
import { fullTest } from "../../support/full.ts";

describe("a room of terminals", { timeout: 600_000 }, () => {
  let server: SignalingServer;
  before(async () => {
    server = await startSignalingServer({ port: 0, logLevel: "warn", allowOrigins: ["https://www.example"] });
  });
  after(() => server?.close());

  const enter = (context: TestContext, name: string, ...args: string[]) =>
    startCli(context, ["room", ...args, "--name", name, "--signal", server.url]);

  async function makeRoom(context: TestContext, ...args: string[]) {
    const ann = enter(context, "ann", ...args);
    const [, link = ""] = await ann.said(/^rivulet room (\S+) --signal ws:/m);
    await ann.said(/You are in the room as ann, alone/);
    return { ann, link };
  }

  fullTest(
    "has messages to all and to one of two namesakes, and shows who comes and goes",
    async (context) => {
      const { ann, link } = await makeRoom(context);
      const first = enter(context, "bob", link);
      await ann.said(/^\* bob#1 is here/m);
      const second = enter(context, "bob", link);
      await ann.said(/^\* bob#2 is here/m);
      for (const line of ["/who", "/msg bob secret", "/msg bob#2 secret", "/whi", "//etc is full"])
        ann.type(line);
      await ann.said(/^ {2}ann \(you\)\n {2}bob#1.*\n {2}bob#2/m);
      await ann.said(/The name is ambiguous: bob#1, bob#2\./);
      await ann.said(/Unknown command \/whi\. Did you mean \/who\?/);
      await second.said(/^<ann#\d to you> secret\n<ann#\d> \/etc is full$/m);
      await first.said(/is full/);
      const { status, stdout } = await first.stop("SIGINT");
      assert.deepEqual({ status, stdout }, { status: 130, stdout: "<ann#1> /etc is full\n" });
      await ann.said(/^\* bob#1 left/m);
      second.type("/quit\ntoo late");
      assert.equal((await second.ended).status, 0);
      await ann.said(/^\* bob#2 left/m);
      assert.doesNotMatch((await ann.endInput()).stdout, /too late/);
    },
  );

  fullTest("gets all lines of a pipe in order, and a pipe that nobody hears fails", async (context) => {
    const { ann, link } = await makeRoom(context);
    const lines = Array.from({ length: 200 }, (_, at) => `line ${at}`);
    const piped = await enter(context, "log", link).endInput(lines.join("\n"));
    assert.equal(piped.status, 0, piped.stderr);
    await ann.said(/log#1 left/);
    const { status, stdout, stderr } = await ann.endInput("anybody?\n");
    assert.deepEqual(stdout.match(/(?<=^<log#1> ).*/gm), lines);
    assert.match(stderr, /Nobody else is here/);
    assert.equal(status, 1);
  });

  fullTest("keeps a file after its sender has left, and writes nothing over", async (context) => {
    const video = randomBytes(500_000);
    const from = plant(context, { "the alps.bin": video });
    const [anns, cats] = [plant(context, { "the alps.bin": "mine" }), plant(context)];
    const { ann, link } = await makeRoom(context, "--out", anns);
    const sent = enter(context, "bob", link).endInput(`/send ${join(from, "the alps.bin")}\n`);
    await ann.said(/From bob#1: "the alps.bin" \(.*\)\. \/get 1 downloads it/);
    assert.deepEqual(filesIn(anns), ["the alps.bin"]);
    ann.type("/get 1");
    const [, saved = ""] = await ann.said(/Saved "(.*)"/);
    assert.ok(video.equals(readFileSync(saved)));
    assert.equal(readFileSync(join(anns, "the alps.bin"), "utf8"), "mine");
    assert.equal((await sent).status, 0);
    await ann.said(/bob#1 left/);
    const taken = await enter(context, "cat", link, "--out", cats).endInput("/files ALPS\n/get alps\n");
    assert.equal(taken.status, 0, taken.stderr);
    assert.match(taken.stdout, /1 {2}"the alps.bin" .* seeded by ann#1$/m);
    assert.ok(video.equals(readFileSync(join(cats, "the alps.bin"))));
  });

  fullTest(
    "lists a file once when it is sent again, and gets it as often as it is asked to",
    async (context) => {
      const from = join(plant(context, { "note.txt": "hello" }), "note.txt");
      const out = plant(context);
      const { ann, link } = await makeRoom(context, "--out", out);
      const before = enter(context, "bob", link);
      before.type(`/send ${from}`);
      await ann.said(/\/get 1 downloads it/);
      await before.stop("SIGINT");
      await ann.said(/bob#1 left/);
      const bob = enter(context, "bob", link);
      bob.type(`/send ${from}`);
      await ann.said(/\/get 2 downloads it/);
      bob.type(`/send ${from}`);
      const [, number] = await ann.said(/(?:downloads it.*?){2}\/get (\d) downloads it/s);
      ann.type("/get note");
      await ann.said(/Saved/);
      rmSync(join(out, "note.txt"));
      const { status, stdout, stderr } = await ann.endInput(`/get note\n/get ${number}\n/files\n`);
      assert.equal(status, 0, stderr);
      assert.equal(stderr.match(/Saved/g)?.length, 3);
      assert.equal(stdout.match(/seeded by/g)?.length, 1);
      assert.deepEqual([filesIn(out), readFileSync(join(out, "note.txt"), "utf8")], [["note.txt"], "hello"]);
    },
  );

  fullTest("says so when the last holder leaves during a transfer, and keeps running", async (context) => {
    const from = plant(context, { video: randomBytes(20_000_000) });
    const { ann, link } = await makeRoom(context, "--out", plant(context));
    const bob = enter(context, "bob", link, "--upload-rate", "100000");
    bob.type(`/send ${join(from, "video")}`);
    await ann.said(/\/get 1 downloads it/);
    const ended = ann.endInput(`/get 1\n/get 7\n/send ${join(from, "missing")}\n/files\n`);
    await ann.said(/Downloading "video"/);
    await bob.stop("SIGINT");
    const { status, stdout, stderr } = await ended;
    assert.match(stderr, /Nobody here has "video".*No share matches "7".*missing/s);
    assert.doesNotMatch(stderr + stdout, /Saved|seeded by (you|bob)/);
    assert.equal(status, 1);
  });

  fullTest("shows a guest the key that the host's hook gets, while the host decides", async (context) => {
    const code = `import { joinRoom, newRoomLink } from "@rivulet/sdk/room-node";
      const link = newRoomLink();
      const admit = ({ key }) => new Promise(() => console.log("key", key));
      await joinRoom(link, { signal: "${server.url}", admit }).ready;
      console.log("link", link);`;
    const host = startNode(context, ["--input-type=module", "--eval", code]);
    const [, RIVULET_LINK = ""] = await host.said(/^link (\S+)/m);
    const args = ["room", "--key", join(plant(context), "key.pem"), "--signal", server.url];
    const [, shown] = await startCli(context, args, { RIVULET_LINK }).said(/Your key is (\w+)/);
    assert.equal(shown, (await host.said(/^key (\w+)/m))[1]);
  });

  fullTest("names a signaling server that is not there, and is joined when it comes", async (context) => {
    const port = await freePort();
    const ann = startCli(context, ["room", "--signal", `ws://127.0.0.1:${port}`]);
    await ann.said(/cannot be reached: the connection was refused/);
    const late = await startSignalingServer({ port, logLevel: "warn" });
    context.after(() => late.close());
    await ann.said(/You are in the room as guest/);
  });

  fullTest("says that --relay reaches nobody without a TURN server", async (context) => {
    await enter(context, "ann", "--relay").said(/--relay needs a TURN server/);
  });

  it("is answered by the ten lines of the documentation's bot, which ends by itself", async (context) => {
    const page = readFileSync(join(root, "docs/rooms.md"), "utf8");
    const [, code] = /^## A bot$.*?^```js\n(.*?)\n```/ms.exec(page) ?? [];
    assert.ok(code && code.split("\n").length <= 10, code);
    const { ann, link } = await makeRoom(context);
    // As in a bot that has been idle for a while, V8 collects no garbage by itself.
    const flags = ["--no-memory-reducer", "--input-type=module"];
    const bot = startNode(context, [...flags, "--eval", code, "bot.mjs", link, server.url]);
    await ann.said(/^<dice#1 to you> Say roll or bye/m);
    ann.type("roll");
    await ann.said(/^<dice#1> [1-6]$/m);
    ann.type("bye");
    assert.deepEqual(await bot.ended, { status: 0, stdout: "", stderr: "" });
    await ann.said(/dice#1 left/);
  });
});
