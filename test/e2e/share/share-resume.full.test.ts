import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { type Chromium, launchChromium } from "#test/support/chromium.ts";
import { plant, startCli } from "#test/support/cli/run-cli.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { openShareStage, type SharePageGlobals } from "#test/support/pages/share-stage.ts";
import { click, downloaded, shows } from "#test/support/share/element-page.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { site, visit } from "./support/element-site.ts";
import { HALF_BYTES, sendFirstHalf } from "./support/half-sender.ts";
import { progressOf, receiveOn, whole } from "./support/share-visit.ts";

declare const window: SharePageGlobals;

after(endSoon);

/** A sender of half a file, and the arguments that download it. */
async function terminalDownload(t: TestContext) {
  const { url } = await runningServer(t);
  const sender = await sendFirstHalf(t, url);
  const to = plant(t);
  return { sender, to, get: ["get", sender.token, "--out", to, "--signal", url] };
}

test("a terminal that was killed half way resumes, and nothing comes twice", async (t) => {
  const { sender, to, get } = await terminalDownload(t);
  const killed = startCli(t, [...get, "--json"]);
  await killed.said(new RegExp(`"doneBytes":${HALF_BYTES},`));
  assert.equal((await killed.stop("SIGKILL")).status, null);
  const sentBefore = sender.share.progress.uploadedBytes;
  sender.release();
  const { status, stderr } = await startCommand(t, get).ended;
  assert.equal(status, 0, stderr);
  assert.ok(readFileSync(join(to, "video.bin")).equals(sender.bytes));
  assert.deepEqual(readdirSync(to), ["video.bin"]);
  assert.equal(sender.share.progress.uploadedBytes - sentBefore, HALF_BYTES);
});

test("a terminal that is told to end says how to resume, and keeps what it has", async (t) => {
  const { sender, to, get } = await terminalDownload(t);
  const receiver = startCli(t, get);
  await waitFor(() => sender.share.progress.peers[0]?.complete === 0.5, { seconds: 60 });
  const { status, stderr } = await receiver.stop("SIGINT");
  assert.equal(status, 130);
  assert.match(stderr, /Stopped\. .* are there\. Run the same command to resume\./);
  const part = readFileSync(join(to, "video.bin.part"));
  assert.ok(part.subarray(0, HALF_BYTES).equals(sender.bytes.subarray(0, HALF_BYTES)));
  assert.ok(!readdirSync(to).some((name) => name.endsWith(".lock")));
});

test("a browser that was killed half way resumes, and nothing comes twice", async (t) => {
  const stage = await openShareStage();
  t.after(() => stage.close());
  const sender = await sendFirstHalf(t, stage.signalUrl);
  let chromium: Chromium | undefined;
  // Before the profile is removed.
  t.after(() => chromium?.close());
  const profile = plant(t);
  const receive = async () => {
    chromium = await launchChromium({ profile });
    const receiver = await stage.open({ context: chromium.browser.defaultBrowserContext() });
    await receiveOn(receiver, sender.token, stage);
    return receiver;
  };

  const first = await receive();
  await waitFor(() => progressOf(first), { until: (seen) => seen?.doneBytes === HALF_BYTES, seconds: 60 });
  const killed = chromium?.browser.process() ?? assert.fail();
  killed.kill("SIGKILL");
  await once(killed, "exit");
  sender.release();

  const second = await receive();
  await whole(second);
  const hash = await second.page.evaluate(async () => {
    const bytes = await (await window.received?.file(0))?.arrayBuffer();
    return [...new Uint8Array(await crypto.subtle.digest("SHA-256", bytes ?? new ArrayBuffer(0)))];
  });
  assert.deepEqual(hash, [...createHash("sha256").update(sender.bytes).digest()]);
  const { peers = [] } = (await progressOf(second)) ?? {};
  assert.deepEqual(
    peers.map(({ downloadedBytes }) => downloadedBytes),
    [HALF_BYTES],
  );
});

test("the element resumes after a reload, without a second question", async (t) => {
  const { url, signal } = await site(t);
  const { token, bytes, release } = await sendFirstHalf(t, signal);
  const { page, downloads } = await visit(t, `${url}#${token}`);
  page.on("dialog", (dialog) => void dialog.accept());
  await click(page, "Accept");
  await shows(page, /1\.05 MB of 2\.10 MB/);
  await page.reload();
  release();
  await shows(page, /All here/);
  await click(page, "Download");
  assert.ok((await downloaded(downloads, "video.bin", bytes.length))?.equals(bytes));
});
