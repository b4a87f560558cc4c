import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { byteWriter } from "#sdk/cli/standard-streams.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { StreamSink } from "#sdk/share/terminal/stream-sink.ts";
import { fullTest } from "#test/support/full.ts";
import { inLab, someBytes } from "#test/support/share/share-lab.ts";
import { waitFor } from "#test/support/wait-for.ts";

function collecting(gate: Promise<void> = Promise.resolve()): { sink: StreamSink; written: Uint8Array[] } {
  const written: Uint8Array[] = [];
  const sink = new StreamSink(async (bytes) => {
    await gate;
    written.push(bytes);
  });
  return { sink, written };
}

const sha256 = (text: string): Uint8Array => createHash("sha256").update(text).digest();

test("pieces are written in order and once, and a corrupt one never", async () => {
  const { sink, written } = collecting();
  const store = (piece: number, text: string, right = text) =>
    sink.store(piece, [Buffer.from(text)], sha256(right));
  const early = [store(2, "c"), store(1, "b")];
  assert.equal(await store(0, "x", "a"), false);
  assert.equal(written.length, 0);
  assert.deepEqual(await Promise.all([...early, store(0, "a")]), [true, true, true]);
  assert.equal(await store(1, "b"), true);
  assert.equal(Buffer.concat(written).toString(), "abc");
});

fullTest("a reader that stalls stops the download 16 MiB ahead", () =>
  inLab(async (lab) => {
    const bytes = someBytes(28 * MIB);
    const sender = await lab.send({ "a.tar": bytes });
    const reader = deferred();
    const { sink, written } = collecting(reader.promise);
    const stalled = await lab.receive(sender.token, { sink, inOrder: true });
    const downloaded = () => stalled.progress.peers.reduce((sum, peer) => sum + peer.downloadedBytes, 0);
    await waitFor(downloaded, { until: (count) => count >= 16 * MIB });
    // It also gives the stalled one time to download too much.
    await (await lab.receive(sender.token)).done;
    assert.equal(downloaded(), 16 * MIB);
    reader.resolve();
    await stalled.done;
    assert.ok(Buffer.concat(written).equals(bytes));
  }),
);

fullTest("a receiver finishes beside one that has kept none of its pieces", () =>
  inLab(async (lab) => {
    const bytes = someBytes(2 * MIB);
    const sender = await lab.send({ "a.tar": bytes });
    for (const { sink, written } of [collecting(), collecting()]) {
      await (await lab.receive(sender.token, { sink, inOrder: true })).done;
      assert.ok(Buffer.concat(written).equals(bytes));
    }
  }),
);

test("a terminal gets lines and tabs, but no escape sequence", async () => {
  const terminal = Object.assign(new PassThrough(), { isTTY: true });
  const write = byteWriter(terminal);
  const bytes = Buffer.from("é\t\u001b[2J\r\nb\n");
  await write(bytes.subarray(0, 1));
  await write(bytes.subarray(1));
  assert.equal(`${terminal.read()}`, "é\t<U+001B>[2J\nb\n");
});
