import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SignJWT } from "jose";
import { filesIn, plant, startCli } from "#test/support/cli/run-cli.ts";
import { sha256 } from "#test/support/client/sample.ts";
import { fullTest } from "#test/support/full.ts";
import { openShareStage, type SharePageGlobals } from "#test/support/pages/share-stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type Files, fixture } from "./fixture.ts";

declare const window: SharePageGlobals;

/** What an interrupted download left, and how many bytes of the share are in it. */
interface Interrupted {
  files: Files;
  storedBytes: number;
}

const { link, files, folder, opfs } = fixture<{
  link: string;
  files: Files;
  folder: Interrupted;
  opfs: Interrupted;
}>("downloads");
const totalBytes = Buffer.concat(Object.values(files)).byteLength;
const video = files["video.bin"] as Uint8Array;
/** A receiver waits for ever for a sender that it cannot find. */
const UNLESS_STUCK = { timeout: 300_000 };

fullTest("`rivulet get` finishes a released download, and only the rest is sent", UNLESS_STUCK, async (t) => {
  const { url } = await runningServer(t);
  const seeder = await startSeeder(t, url);
  const out = plant(t, folder.files);
  const { status, stderr } = await startCli(t, ["get", link, "--out", out, "--signal", url]).ended;
  assert.equal(status, 0, stderr);
  assertFinished(out);
  assert.equal(await stopAndCountBytes(seeder), totalBytes - folder.storedBytes);
});

test(
  "a new link finishes it too, with server, token and password in the released variables",
  UNLESS_STUCK,
  async (t) => {
    const tokenSecret = "s".repeat(32);
    const { url } = await runningServer(t, { tokenSecret });
    const token = await new SignJWT({ aud: "rivulet", sub: "user" })
      .setProtectedHeader({ alg: "HS256" })
      .setExpirationTime("1h")
      .sign(Buffer.from(tokenSecret));
    const env = { RIVULET_SIGNAL: url, RIVULET_TOKEN: token };
    const sent = plant(t, files);
    const paths = [join(sent, "trip"), join(sent, "video.bin")];
    const sender = startCli(t, ["send", ...paths, "--password", "sesame", "--json"], env);
    const [, newLink = ""] = await sender.said(/"link":"(.+?)"/);
    const out = plant(t, folder.files);
    const { status, stderr } = await startCli(t, ["get", newLink, "--out", out], {
      ...env,
      RIVULET_PASSWORD: "sesame",
    }).ended;
    assert.equal(status, 0, stderr);
    assertFinished(out);
    assert.equal(await stopAndCountBytes(sender), totalBytes - folder.storedBytes);
  },
);

test(
  "a page finishes the download that a released page left in OPFS, and only the rest is sent",
  UNLESS_STUCK,
  async (t) => {
    const { stage, page } = await pageWith(t, opfs.files);
    const received = await page.evaluateHandle(
      (link, signal) => window.receive(link, { signal }),
      link,
      stage.signalUrl,
    );
    // Nobody else is there yet, so the list of files and the hashes are the stored ones.
    await waitFor(() => received.evaluate(({ progress }) => progress.doneBytes), {
      until: (bytes) => bytes === opfs.storedBytes,
    });
    const seeder = await startSeeder(t, stage.signalUrl);
    await received.evaluate(({ done }) => done);
    for (const [path, bytes] of Object.entries(files)) {
      const hash = await received.evaluate(async (share, path) => {
        const file = (await share.file(share.files.findIndex((file) => file.path === path))) as File;
        return [...new Uint8Array(await crypto.subtle.digest("SHA-256", await file.arrayBuffer()))];
      }, path);
      assert.deepEqual(hash, [...(await sha256(bytes))], path);
    }
    assert.equal(await stopAndCountBytes(seeder), totalBytes - opfs.storedBytes);
  },
);

const guarded = fixture<{
  password: string;
  notes: Uint8Array;
  folder: { link: string; files: Files };
  opfs: { link: string; files: Files };
}>("protected-downloads");

test(
  "`rivulet get` finishes a released download that has a password, with nobody online",
  UNLESS_STUCK,
  async (t) => {
    const { url } = await runningServer(t);
    const { link, files } = guarded.folder;
    const out = plant(t, files);
    const args = ["get", link, "--out", out, "--signal", url, "--password", guarded.password];
    const { status, stderr } = await startCli(t, args).ended;
    assert.equal(status, 0, stderr);
    assert.ok(readFileSync(join(out, "notes.txt")).equals(guarded.notes));
  },
);

test(
  "a mistyped password does not lock the right one out of a released page's copy",
  UNLESS_STUCK,
  async (t) => {
    const { stage, page } = await pageWith(t, guarded.opfs.files);
    for (const password of ["mistyped", guarded.password]) {
      const text = await page.evaluate(
        async (link, options) => {
          const share = await window.receive(link, options);
          await share.done;
          const text = await (await share.file(0))?.text();
          await share.stop();
          return text;
        },
        guarded.opfs.link,
        { signal: stage.signalUrl, password },
      );
      assert.equal(text, Buffer.from(guarded.notes).toString());
    }
  },
);

async function pageWith(t: TestContext, files: Files) {
  const stage = await openShareStage();
  t.after(() => stage.close());
  const { page } = await stage.open();
  for (const [path, bytes] of Object.entries(files)) {
    stage.origin.files.set(`/${path}`, bytes);
    await page.evaluate(copyToOpfs, path);
  }
  return { stage, page };
}

/** The sender's key ended with its process. A receiver whose parts are complete can give the share all the same. */
async function startSeeder(t: TestContext, signal: string) {
  const out = plant(t, { ...folder.files, "video (2).bin.part": video });
  const seeder = startCli(t, ["get", link, "--out", out, "--signal", signal, "--seed", "--json"]);
  await seeder.said(/"type":"done"/);
  return seeder;
}

async function stopAndCountBytes(sender: ReturnType<typeof startCli>): Promise<number> {
  const { stdout } = await sender.stop("SIGINT");
  return Number(/"type":"stopped".*"uploadedBytes":(\d+)/.exec(stdout)?.[1]);
}

/** The folder had a `video.bin` of its own, so the released command chose another name. */
function assertFinished(out: string): void {
  const expected = { ...files, "video.bin": folder.files["video.bin"] as Uint8Array, "video (2).bin": video };
  assert.deepEqual(filesIn(out), Object.keys(expected).sort());
  for (const [path, bytes] of Object.entries(expected))
    assert.ok(readFileSync(join(out, path)).equals(bytes), path);
}

/** Runs in the page. */
async function copyToOpfs(path: string): Promise<void> {
  const names = path.split("/");
  let parent = await navigator.storage.getDirectory();
  for (const name of names.slice(0, -1)) parent = await parent.getDirectoryHandle(name, { create: true });
  const file = await parent.getFileHandle(names.at(-1) as string, { create: true });
  await (await fetch(`/${path}`)).body?.pipeTo(await file.createWritable());
}
