import assert from "node:assert/strict";
import { describe, it, test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { StreamSink } from "#sdk/share/terminal/stream-sink.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { MemorySource } from "../../../support/share/memory-disk.ts";
import { inLab, someBytes } from "../../../support/share/share-lab.ts";

/** A piece has 65,536 bytes, so the second and third file have no piece in common. */
const FILES = {
  "a.bin": someBytes(65_536),
  "b.bin": someBytes(65_536 * 3),
  "c.bin": someBytes(65_536 * 2),
  "d.txt": someBytes(100),
};

const incomplete = (missing: string) => (error: unknown) =>
  error instanceof RivuletError && error.code === "files-missing" && error.message.includes(missing);

// Each waits three seconds for a peer that has the lost file.
describe("when no peer has a lost file", { concurrency: true }, () => {
  for (const when of ["before it is hashed", "after it is hashed"])
    it(`a file that is lost ${when} is reported, and the others are finished`, () =>
      inLab(async (lab) => {
        const source = new MemorySource(FILES);
        if (when === "before it is hashed") source.gone.add(1);
        const sender = await lab.send(source);
        await sender.done;
        source.gone.add(1);
        const receiver = await lab.receive(sender.token);
        await assert.rejects(receiver.done, incomplete("1 of 4 files did not arrive"));
        await assert.rejects(receiver.done, incomplete('"b.bin"'));
        assert.deepEqual(receiver.lost, [1]);
        assert.deepEqual(
          [0, 1, 2, 3].map((file) => receiver.has(file)),
          [true, false, true, true],
        );
        assert.deepEqual(receiver.sink.named, [0, 2, 3]);
        assert.equal(receiver.progress.state, "failed");
        // It has everything that the sender can still send.
        assert.deepEqual(
          sender.progress.peers.map(({ complete }) => complete),
          [1],
        );
      }));

  it("a stream's output ends with an error before the first piece that has changed", () =>
    inLab(async (lab) => {
      const bytes = someBytes(10 * 65_536);
      const sender = await lab.send({ "a.tar": bytes });
      await sender.done;
      bytes.fill(0, 3 * 65_536, 4 * 65_536);
      const written: Uint8Array[] = [];
      const sink = new StreamSink(async (piece) => void written.push(piece));
      const receiver = await lab.receive(sender.token, { sink, inOrder: true });
      await assert.rejects(receiver.done, { code: "files-missing" });
      assert.ok(Buffer.concat(written).equals(bytes.subarray(0, 3 * 65_536)));
    }));
});

test("a file that the sender has lost comes from a receiver that has it", () =>
  inLab(async (lab) => {
    const source = new MemorySource(FILES);
    const sender = await lab.send(source);
    const first = await lab.receive(sender.token);
    await first.done;
    source.gone.add(1);
    const second = await lab.receive(sender.token);
    await second.done;
    assert.deepEqual(second.sink.file(1), FILES["b.bin"]);
  }));

test("a file that changed after it was read arrives as it was shared, and receivers are notified", () =>
  inLab(async (lab) => {
    const source = new MemorySource(FILES);
    const sender = await lab.send(source);
    await sender.done;
    source.changed.add(2);
    const receiver = await lab.receive(sender.token);
    await receiver.done;
    assert.deepEqual(receiver.sink.file(2), FILES["c.bin"]);
    await waitFor(() => receiver.problems.length > 0);
    assert.match(receiver.problems[0]?.message ?? "", /^Received as originally shared.*"c\.bin"/);
  }));
