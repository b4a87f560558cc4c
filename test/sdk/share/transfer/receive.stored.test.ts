import assert from "node:assert/strict";
import { beforeEach, type TestContext, test } from "node:test";
import { MemorySink } from "../../../support/share/memory-disk.ts";
import { useQuickPasswords } from "../../../support/share/quick-passwords.ts";
import { inLab, type ShareLab, someBytes } from "../../../support/share/share-lab.ts";
import { waitFor } from "../../../support/wait-for.ts";

beforeEach((t) => useQuickPasswords(t as TestContext));

/** The first bytes of messages. */
const ASK = 0x83;
const LISTING = 0x84;
const HASHES = 0x85;

test("the stored manifest is not replaced by a shorter one when peers are faster than the disk", () =>
  inLab(async (lab) => {
    const sender = await lab.send({ "video.bin": someBytes(1_000_000) });
    const sink = new MemorySink();
    const first = await lab.receive(sender.token, { sink });
    await first.done;
    await first.stop();
    const { stored } = sink;
    let open: () => void = () => undefined;
    const opens = new Promise<void>((resolve) => (open = resolve));
    // The listing arrives before the disk is open, and the hashes never arrive.
    let lists = 0;
    lab.net.alter = (bytes) => {
      if (bytes[0] === LISTING) lists++;
      return bytes[0] === HASHES ? undefined : bytes;
    };
    const coming = lab.receive(sender.token, { sink, opens: () => opens });
    await waitFor(() => lists > 0);
    await new Promise((resolve) => setTimeout(resolve, 50));
    open();
    const second = await coming;
    await second.done;
    // Without `stop`, as after a crash of the browser.
    assert.deepEqual(sink.stored, stored);
  }));

/** Receives a share with a password into a sink, and stops both sides. */
async function storedWithPassword(lab: ShareLab) {
  const sender = await lab.send({ "secret.bin": someBytes(100_000) }, { password: "right" });
  const first = await lab.receive(sender.token, { password: "right" });
  await first.done;
  await Promise.all([first.stop(), sender.stop()]);
  return { token: sender.token, sink: first.sink };
}

test("a stored copy opens only with its password, also by a link that claims to need none, and stays whole", () =>
  inLab(async (lab) => {
    const { token, sink } = await storedWithPassword(lab);
    const stored = sink.stored?.slice();
    const unprotected = Buffer.from(token, "base64url").fill(0x10, 0, 1).toString("base64url");
    for (const link of [token, unprotected])
      await assert.rejects(lab.receive(link, { sink, password: "wrong" }), { code: "password-wrong" });
    assert.deepEqual(sink.stored, stored);
    await (await lab.receive(token, { sink, password: "right" })).done;
  }));

test("a damaged key check value neither locks the right password out, nor lets a wrong one in", () =>
  inLab(async (lab) => {
    const { token, sink } = await storedWithPassword(lab);
    const stored = sink.stored as Uint8Array;
    stored[10] = (stored[10] as number) ^ 1;
    const wrong = await lab.receive(token, { sink, password: "wrong" });
    assert.deepEqual(wrong.files, []);
    await wrong.stop();
    await (await lab.receive(token, { sink, password: "right" })).done;
  }));

test("a piece that was damaged on a receiver's disk is reported and not uploaded", () =>
  inLab(async (lab) => {
    const film = someBytes(1_000_000);
    const sender = await lab.send({ "video.bin": film });
    const seeder = await lab.receive(sender.token);
    await seeder.done;
    await sender.stop();
    seeder.sink.bytes[500_000] = (seeder.sink.bytes[500_000] as number) ^ 1;
    const receiver = await lab.receive(sender.token);
    const changed = Math.floor(500_000 / 65_536);
    await waitFor(() => receiver.sink.written.size === Math.ceil(film.byteLength / 65_536) - 1);
    assert.equal(receiver.sink.written.has(changed), false);
    assert.deepEqual(
      seeder.problems.map(({ code }) => code),
      ["storage-corrupt"],
    );
    assert.equal(receiver.progress.peers.length, 1);
    assert.equal(receiver.sink.writes.get(changed), undefined);
  }));

test("a peer has all empty files once it was sent the listing", () =>
  inLab(async (lab) => {
    const sender = await lab.send({ "empty.txt": new Uint8Array(0) });
    const held: Uint8Array[] = [];
    lab.net.alter = (bytes) => {
      if (bytes[0] !== ASK) return bytes;
      held.push(bytes);
      return undefined;
    };
    await lab.receive(sender.token);
    await waitFor(() => held.length > 0 && sender.progress.peers.length === 1);
    assert.deepEqual(
      sender.progress.peers.map(({ complete }) => complete),
      [0],
    );
    lab.net.alter = (bytes) => bytes;
    const second = await lab.receive(sender.token);
    await second.done;
    assert.deepEqual(sender.progress.peers.map(({ complete }) => complete).sort(), [0, 1]);
  }));
