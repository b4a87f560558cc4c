import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Worker } from "node:worker_threads";
import { FolderThreads } from "#signaling/services/manifests/origin/folder-threads.ts";
import { MappedFolder } from "#signaling/services/manifests/origin/mapped-folder.ts";
import { segmentBytes } from "#test/support/signaling/live-stage.ts";
import { cdn, hashOf, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const BYTES = "\0a segment";

/** Keeps the calls for a folder from its thread, as a mount without its server does. Returns the function that ends that. */
function hang(t: TestContext, folder: string): () => void {
  const { postMessage } = Worker.prototype;
  const held: (() => void)[] = [];
  const { mock } = t.mock.method(Worker.prototype, "postMessage", function (this: Worker, message: unknown) {
    const send = () => postMessage.call(this, message);
    if (String(message).includes(folder)) held.push(send);
    else send();
  });
  return () => {
    mock.restore();
    for (const send of held) send();
  };
}

test("a file is read in chunks, whole or as much of a range as it has", async (t) => {
  const [path, bytes] = [storeFolder(t), segmentBytes("large", 2_500_000)];
  writeFileSync(join(path, "a b.ts"), bytes);
  const folder = await MappedFolder.open(path, new FolderThreads(60_000));
  t.after(() => folder.close());
  for (const range of [
    undefined,
    { offset: 7, sizeBytes: 1_200_000 },
    { offset: 1_000_000, sizeBytes: 2_000_000 },
  ]) {
    const chunks: Uint8Array[] = [];
    await folder.read("a%20b.ts?v=1", {
      range,
      maxBytes: 3e6,
      receive: () => (chunk) => void chunks.push(chunk),
    });
    assert.ok(
      Buffer.concat(chunks).equals(bytes.subarray(range?.offset, range && range.offset + range.sizeBytes)),
    );
  }
});

test("a mount that hangs costs only its own titles their hashes, also on the same CDN", async (t) => {
  const [mount, local] = [storeFolder(t), storeFolder(t)];
  for (const folder of [mount, local]) writeFileSync(join(folder, "0.ts"), BYTES);
  const origin = await cdn(t, () => BYTES);
  const originMap = [`${origin.url}/archive/=${mount}`, `${origin.url}/live/=${local}`];
  const { post } = await titleStage(t, [], { originMap, manifestSilenceMs: 120_000 });
  const release = hang(t, mount);
  const waiting = Array.from({ length: 40 }, (_, n) =>
    post([`/archive/0.ts?v=${n}`], {
      address: `${n}`,
      live: n % 2 > 0,
      playlist: `/archive/${n}/index.m3u8`,
    }),
  );
  assert.deepEqual(await post(["/live/0.ts"], { live: true, playlist: "/live/index.m3u8" }), {
    "/live/0.ts": hashOf(BYTES),
  });
  release();
  assert.deepEqual(new Set((await Promise.all(waiting)).flatMap(Object.values)), new Set([hashOf(BYTES)]));
});

test("a folder that stays silent is named as the cause, and is read again when it is back", async (t) => {
  const path = storeFolder(t);
  writeFileSync(join(path, "0.ts"), BYTES);
  const folder = await MappedFolder.open(path, new FolderThreads(20));
  t.after(() => folder.close());
  const read = () => folder.read("0.ts", { maxBytes: 100, receive: () => () => undefined });
  const release = hang(t, path);
  for (const _time of ["after the timeout", "immediately"])
    assert.match(JSON.stringify(await read()), /origin-timeout.*does not respond\. Check its mount/);
  release();
  await waitFor(async () => "sizeBytes" in (await read()));
});

test("sixty folders share three threads, and hung ones keep no other waiting", async (t) => {
  const [mount, local] = [storeFolder(t), storeFolder(t)];
  const threads = new FolderThreads(120_000);
  t.after(() => threads.close());
  const statAll = (path: string, count: number) =>
    Promise.all(Array.from({ length: count }, (_, n) => threads.call(`${path}/${n}`, "stat", path)));
  // A busy machine would look like a stalled mount.
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const posted = t.mock.method(Worker.prototype, "postMessage");
  const alive = setInterval(() => undefined, 1000);
  t.after(() => clearInterval(alive));
  await statAll(local, 60);
  const used = () => new Set(posted.mock.calls.map((call) => call.this as Worker));
  assert.equal(used().size, 3);

  const release = hang(t, mount);
  const [hung, other] = [statAll(mount, 3), statAll(local, 1)];
  t.mock.timers.tick(100);
  await other;
  release();
  await hung;
  assert.equal(used().size, 4);
  await Promise.race(Array.from(used(), (worker) => worker.threadId < 0 || once(worker, "exit")));
});
