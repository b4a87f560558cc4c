import assert from "node:assert/strict";
import { test } from "node:test";
import { Frames, type RawSocket } from "#signaling/http/frames.ts";
import { joined, lengthOf, type WireMessage, wireText } from "#signaling/outgoing.ts";
import { fc } from "#test/support/fast-check.ts";
import { anyCharacter } from "../../support/signaling/any-character.ts";

/** A socket that passes each write on at once, or one that holds on to all of them. */
class WrittenSocket implements RawSocket {
  writableLength = 0;
  readonly #isSlow: boolean;
  readonly #writes: Uint8Array[] = [];

  constructor({ isSlow } = { isSlow: false }) {
    this.#isSlow = isSlow;
  }

  write(bytes: Uint8Array | string): void {
    if (this.#isSlow) this.writableLength += bytes.length;
    if (typeof bytes === "string") this.#writes.push(Buffer.from(bytes, "latin1"));
    else this.#writes.push(this.#isSlow ? bytes : Buffer.from(bytes));
  }

  get received(): Buffer {
    return Buffer.concat(this.#writes);
  }
}

function frameOf(message: WireMessage): Buffer {
  const socket = new WrittenSocket();
  const frames = new Frames(message);
  assert.equal(frames.lendTo(socket), false);
  assert.equal(socket.received.length, frames.bytes);
  return socket.received;
}

test("a frame's length takes one byte, three or nine, as RFC 6455 has it", () => {
  for (const [length, header] of [
    [0, "8100"],
    [125, "817d"],
    [126, "817e007e"],
    [65_535, "817effff"],
    [65_536, "817f0000000000010000"],
    [0x123456, "817f0000000000123456"],
  ] as const) {
    const text = "x".repeat(length);
    assert.ok(frameOf(wireText(text)).equals(Buffer.concat([Buffer.from(header, "hex"), Buffer.from(text)])));
  }
});

test("messages in parts of text and of bytes are written as if each were one text, lent or copied", async () => {
  const part = fc.record({ text: fc.string({ unit: anyCharacter, maxLength: 80 }), isBytes: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(fc.array(part)), (lists) => {
      const frames = new Frames(wireText(""));
      const expected = [frameOf(wireText(""))];
      for (const list of lists) {
        const parts = list.map(({ text, isBytes }) => (isBytes ? Buffer.from(text) : wireText(text)));
        const whole = wireText(list.map(({ text }) => Buffer.from(text).toString()).join(""));
        assert.deepEqual([joined(parts), lengthOf(parts)], [whole, whole.length]);
        frames.add(parts);
        expected.push(frameOf(whole));
      }
      const [lent, copied] = [new WrittenSocket(), new WrittenSocket()];
      frames.lendTo(lent);
      frames.copyTo(copied);
      assert.deepEqual([lent.received, copied.received], [Buffer.concat(expected), Buffer.concat(expected)]);
    }),
  );
});

test("what a slow socket holds is not overwritten by what others are sent", () => {
  const slow = new WrittenSocket({ isSlow: true });
  assert.equal(new Frames(wireText("mine")).lendTo(slow), true);
  frameOf(wireText("somebody else's"));
  new Frames(wireText("too")).copyTo(slow);
  frameOf(wireText("somebody else's"));
  assert.equal(slow.received.toString("latin1"), "\x81\x04mine\x81\x03too");
});
