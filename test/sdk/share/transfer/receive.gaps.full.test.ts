import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { MemorySource } from "#test/support/share/memory-disk.ts";
import { inLab, someBytes } from "#test/support/share/share-lab.ts";

test(
  "the download continues further behind a lost file than the read-ahead window reaches",
  { timeout: 300_000 },
  () =>
    inLab(async (lab) => {
      const video = someBytes(270 * MIB);
      const source = new MemorySource({ log: someBytes(100), video });
      source.gone.add(0);
      const receiver = await lab.receive((await lab.send(source)).token);
      await assert.rejects(receiver.done, { message: /^1 of 2 files/ });
      assert.ok(Buffer.from(video.buffer).equals(receiver.sink.file(1)));
    }),
);
