import assert from "node:assert/strict";
import {
  appendFileSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { concatBytes, KIB } from "#sdk/base/bytes.ts";
import { MemoryShareSink } from "#sdk/share/browser/memory-sink.ts";
import { FileSink } from "#sdk/share/terminal/file-sink.ts";
import { openFileSource } from "#sdk/share/terminal/file-source.ts";
import type { RunningShare } from "#sdk/share/transfer/share.ts";
import { filesIn, plant } from "#test/support/cli/run-cli.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { MemorySource } from "#test/support/share/memory-disk.ts";
import { inLab, problemsOf, type ShareLab, someBytes } from "#test/support/share/share-lab.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** A piece has 64 KiB: the log shares its first with two files, and its last with two others. */
const FILES = {
  "d/a": someBytes(70 * KIB),
  "d/b": someBytes(100),
  "d/log": someBytes(150 * KIB),
  "d/y": someBytes(1),
  "d/z": someBytes(90 * KIB),
};
const LOG = 2;
const [_ASK_REMAINDER, REMAINDER, _SETTLED] = [0x87, 0x88, 0x89];
const ONLY_THE_LOG = { code: "files-missing", message: /^1 of \d files .* removed them: "d\/log"\./ };

const completeFiles = (share: RunningShare): string[] =>
  share.files.filter((_, file) => share.has(file)).map(({ path }) => path);

async function sendWithoutLog(lab: ShareLab, files: Readonly<Record<string, Uint8Array>> = FILES) {
  const source = new MemorySource(files);
  const sender = await lab.send(source);
  await sender.done;
  source.gone.add(LOG);
  return { source, sender };
}

const CHANGES: Readonly<Record<string, (location: string) => void>> = {
  grows: (location) => appendFileSync(location, "more"),
  shrinks: (location) => truncateSync(location, 10),
  "is rewritten": (location) => writeFileSync(location, someBytes(readFileSync(location).byteLength)),
  "is replaced": (location) => {
    writeFileSync(`${location}.new`, "new");
    renameSync(`${location}.new`, location);
  },
  "is deleted": (location) => rmSync(location),
};

// Each waits three seconds for a peer that has the lost file.
describe("a lost file costs only itself", { concurrency: true, timeout: 120_000 }, () => {
  for (const [change, apply] of casesOf(Object.entries(CHANGES)))
    for (const logBytes of [50, 150 * KIB])
      it(`when one of ${logBytes} bytes ${change} before it is hashed`, (t) =>
        inLab(async (lab) => {
          const from = plant(t, { ...FILES, "d/log": someBytes(logBytes) });
          const source = await openFileSource([join(from, "d")]);
          utimesSync(join(from, "d/log"), 7, 7);
          apply(join(from, "d/log"));
          const sender = await lab.send(source);
          const to = plant(t);
          const receiver = await lab.receive(sender.token, { sink: await FileSink.open(to, "0".repeat(64)) });
          await assert.rejects(receiver.done, ONLY_THE_LOG);
          const { "d/log": _, ...others } = FILES;
          assert.deepEqual(filesIn(join(to, "d")), ["a", "b", "y", "z"]);
          for (const [path, bytes] of Object.entries(others))
            assert.ok(readFileSync(join(to, path)).equals(bytes), path);
        }));

  it("when it disappears after it was hashed, and the sender waits until the receiver has the others", () =>
    inLab(async (lab) => {
      const { sender } = await sendWithoutLog(lab);
      const sink = new MemoryShareSink();
      const receiver = await lab.receive(sender.token, { sink });
      const whenComplete: string[][] = [];
      sender.on("progress", ({ peers }) => {
        if (peers[0]?.complete === 1) whenComplete.push(completeFiles(receiver));
      });
      await assert.rejects(receiver.done, ONLY_THE_LOG);
      await waitFor(() => whenComplete.length > 0);
      assert.deepEqual(whenComplete[0], ["d/a", "d/b", "d/y", "d/z"]);
      for (const [file, bytes] of Object.values(FILES).entries())
        if (file !== LOG)
          assert.deepEqual(new Uint8Array(await (await sink.file(file)).arrayBuffer()), bytes);
      const { totalBytes, doneBytes } = receiver.progress;
      assert.equal(totalBytes - doneBytes, FILES["d/log"].byteLength);
    }));

  it("when only its bytes show the change", () =>
    inLab(async (lab) => {
      const source = new MemorySource(FILES);
      const sender = await lab.send(source);
      const problems = problemsOf(sender);
      await sender.done;
      source.contents[1] = someBytes(100);
      const receiver = await lab.receive(sender.token);
      await assert.rejects(receiver.done, { message: /^1 of 5 files .*"d\/b"/ });
      assert.deepEqual(receiver.sink.file(LOG), FILES["d/log"]);
      assert.deepEqual(
        problems.map(({ message }) => message.split(" ", 1)[0]),
        ['"d/b"'],
      );
    }));

  it("and a neighbour that has changed unnoticed is not delivered", () =>
    inLab(async (lab) => {
      const { source, sender } = await sendWithoutLog(lab);
      source.contents[3] = FILES["d/y"].map((byte) => byte ^ 1);
      const receiver = await lab.receive(sender.token);
      await assert.rejects(receiver.done, { message: /^2 of 5 files/ });
      assert.deepEqual(completeFiles(receiver), ["d/a", "d/b", "d/z"]);
    }));

  fullTest("and another receiver passes the others on when the sender has left", () =>
    inLab(async (lab) => {
      const { sender } = await sendWithoutLog(lab);
      const first = await lab.receive(sender.token);
      await assert.rejects(first.done, ONLY_THE_LOG);
      await sender.stop();
      const second = await lab.receive(sender.token);
      await assert.rejects(second.done, ONLY_THE_LOG);
      assert.deepEqual(second.sink.file(4), FILES["d/z"]);
    }),
  );

  it("and a remainder that was altered on its way is not written", () =>
    inLab(async (lab) => {
      let altered = 0;
      lab.net.alter = (bytes) => {
        if (bytes[0] !== REMAINDER || bytes.byteLength < 100) return bytes;
        altered++;
        return concatBytes([bytes.subarray(0, -1), bytes.subarray(-1).map((byte) => byte ^ 1)]);
      };
      const receiver = await lab.receive((await sendWithoutLog(lab)).sender.token);
      await assert.rejects(receiver.done, { message: /^5 of 5 files .* or an adjacent file/ });
      assert.ok(altered > 0);
      assert.deepEqual([...receiver.sink.written].sort(), [0, 4]);
    }));
});
