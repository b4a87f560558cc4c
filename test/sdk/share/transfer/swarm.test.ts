import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { fullTest } from "#test/support/full.ts";
import { MemorySink, MemorySource } from "../../../support/share/memory-disk.ts";
import { inLab, problemsOf, someBytes } from "../../../support/share/share-lab.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** Ten pieces of 65,536 bytes. */
const SIZE = 600_000;
/** The first bytes of messages. */
const CHUNK = 0x0a;
const HASHES = 0x85;

test("hashed pieces are sent while the rest is being hashed", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const source = new MemorySource({ "video.bin": film });
    let release: () => void = () => undefined;
    source.hashesAtOnce = 2;
    let batches = 0;
    source.pause = () =>
      ++batches < 3 ? Promise.resolve() : new Promise<void>((resolve) => (release = resolve));
    const sender = await lab.send(source);
    const receiver = await lab.receive(sender.token);
    await waitFor(() => receiver.progress.doneBytes === 4 * 65_536);
    assert.equal(sender.progress.state, "hashing");
    assert.equal(receiver.progress.state, "waiting");
    assert.equal(receiver.progress.missingBytes, SIZE - 4 * 65_536);
    source.pause = () => Promise.resolve();
    release();
    await receiver.done;
    assert.deepEqual(receiver.sink.file(0), film);
    assert.equal(sender.progress.state, "seeding");
  }));

test("a receiver that comes back only fetches what is missing on its disk", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    const sink = new MemorySink();
    let begun = 0;
    sink.pause = async () => {
      if (++begun > 5) await new Promise(() => undefined);
    };
    const first = await lab.receive(sender.token, { sink });
    await waitFor(() => sink.written.size >= 5);
    await first.stop();
    sink.pause = async () => undefined;
    assert.equal(sink.written.size, 5);
    // Damages one piece.
    const damaged = [...sink.written].slice(0, 1);
    const at = (damaged[0] as number) * 65_536 + 100;
    sink.bytes[at] = (sink.bytes[at] as number) ^ 1;
    const again = await lab.receive(sender.token, { sink });
    await again.done;
    assert.deepEqual(again.sink.file(0), film);
    const twice = [...sink.writes].filter(([, count]) => count > 1).map(([piece]) => piece);
    assert.deepEqual(twice, damaged);
  }));

test("without the sender, receivers complete each other, and wait for what nobody has", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const source = new MemorySource({ "video.bin": film });
    const sender = await lab.send(source);
    const first = await lab.receive(sender.token);
    await first.done;
    const whole = first.sink;
    await sender.stop();
    const second = await lab.receive(sender.token);
    await second.done;
    assert.deepEqual(second.sink.file(0), film);
    await first.stop();
    await second.stop();
    // Only half of the pieces are left.
    const half = new MemorySink();
    half.bytes = whole.bytes.slice();
    half.stored = whole.stored;
    for (let piece = 0; piece < 5; piece++) half.written.add(piece);
    const third = await lab.receive(sender.token, { sink: half });
    const fourth = await lab.receive(sender.token);
    await waitFor(() => fourth.progress.doneBytes === 5 * 65_536);
    assert.equal(fourth.progress.state, "waiting");
    assert.equal(fourth.progress.missingBytes, SIZE - 5 * 65_536);
    assert.equal(third.progress.state, "waiting");
  }));

test("wrong pieces from a receiver are not written, and it is disconnected", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    const liar = await lab.receive(sender.token);
    await liar.done;
    await sender.stop();
    lab.net.alter = (sent) => {
      if (sent[0] === CHUNK) sent[sent.byteLength - 1] = (sent.at(-1) as number) ^ 1;
      return sent;
    };
    const victim = await lab.receive(sender.token);
    await waitFor(() => victim.files.length > 0);
    await waitFor(() => victim.progress.peers.length === 0);
    assert.equal(victim.sink.written.size, 0);
    assert.equal(victim.progress.state, "waiting");
    lab.net.alter = (sent) => sent;
    await lab.receive(sender.token, { sink: liar.sink });
    await victim.done;
    assert.deepEqual(victim.sink.file(0), film);
  }));

test("a sender that leaves in mid-transfer is replaced by a receiver that has everything", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    const first = await lab.receive(sender.token);
    await first.done;
    await first.stop();
    let chunks = 0;
    lab.net.alter = (sent) => (sent[0] === CHUNK && ++chunks > 4 ? undefined : sent);
    const second = await lab.receive(sender.token);
    await waitFor(() => chunks > 4);
    await sender.stop();
    lab.net.alter = (sent) => sent;
    await lab.receive(sender.token, { sink: first.sink });
    await second.done;
    assert.deepEqual(second.sink.file(0), film);
  }));

test("a sender reports a complete receiver, however soon that leaves", () =>
  inLab(async (lab) => {
    const sender = await lab.send({ "a.txt": someBytes(100_000) });
    const reported: (number | undefined)[] = [];
    sender.on("progress", ({ peers }) => reported.push(peers[0]?.complete));
    const receiver = await lab.receive(sender.token);
    while (sender.progress.peers[0]?.complete !== 1) await new Promise(setImmediate);
    await receiver.stop();
    await waitFor(() => sender.progress.peers.length === 0);
    assert.ok(reported.includes(1), `${reported}`);
  }));

test("a file that changed after it was shared is not sent, and the sender learns which", () =>
  inLab(async (lab) => {
    const source = new MemorySource({ "a.txt": someBytes(10_000), "b.txt": someBytes(200_000) });
    const sender = await lab.send(source);
    const problems = problemsOf(sender);
    await sender.done;
    source.contents[1]?.fill(0, 150_000, 150_100);
    const receiver = await lab.receive(sender.token);
    await waitFor(() => problems.length > 0 && receiver.progress.doneBytes > 0);
    assert.equal(problems[0]?.code, "file-changed");
    assert.match(problems[0]?.message ?? "", /"b.txt"/);
    await waitFor(() => receiver.progress.state === "waiting");
    assert.equal(receiver.progress.peers.length, 1, "The sender is no liar, and is not cut.");
  }));

test("a full disk ends the share with one error, and the next try continues from there", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    const sink = new MemorySink();
    sink.roomBytes = 3 * 65_536;
    const receiver = await lab.receive(sender.token, { sink });
    await assert.rejects(receiver.done, { code: "storage-full" });
    assert.equal(receiver.progress.state, "failed");
    await receiver.stop();
    sink.roomBytes = Number.POSITIVE_INFINITY;
    const again = await lab.receive(sender.token, { sink });
    await again.done;
    assert.deepEqual(sink.file(0), film);
    assert.ok([...sink.writes.values()].every((count) => count === 1));
  }));

test("a share of empty files is complete as soon as the listing is known", () =>
  inLab(async (lab) => {
    const sender = await lab.send({ "a/.keep": new Uint8Array(0), "b.txt": new Uint8Array(0) });
    const receiver = await lab.receive(sender.token);
    const whole: number[] = [];
    receiver.on("file", ({ file }) => whole.push(file));
    await receiver.done;
    assert.deepEqual(whole, [0, 1]);
    // The next receiver gets the listing from the first.
    await sender.stop();
    await (await lab.receive(sender.token)).done;
  }));

fullTest("a listing of 10,000 files arrives in parts", () =>
  inLab(async (lab) => {
    const names = Array.from({ length: 10_000 }, (_, at) => `folder ${at % 100}/file number ${at}.txt`);
    const files = Object.fromEntries(names.map((name) => [name, new TextEncoder().encode(name)]));
    const sender = await lab.send(files);
    const receivers = await Promise.all([lab.receive(sender.token), lab.receive(sender.token)]);
    for (const receiver of receivers) {
      await receiver.done;
      assert.equal(receiver.files.length, 10_000);
      assert.deepEqual(new TextDecoder().decode(receiver.sink.file(9_999)), names[9_999]);
    }
  }),
);

test("connections are made while the disk is being opened", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    let open: () => void = () => undefined;
    const opens = new Promise<void>((resolve) => {
      open = resolve;
    });
    const receiving = lab.receive(sender.token, { opens: () => opens });
    await waitFor(() => sender.progress.peers.length === 1);
    open();
    const receiver = await receiving;
    await receiver.done;
    assert.deepEqual(receiver.sink.file(0), film);
  }));

test("no connection is left when another tab has the share open", () =>
  inLab(async (lab) => {
    const sender = await lab.send({ "video.bin": someBytes(SIZE) });
    const error = new RivuletError("share-open-elsewhere", "Another tab has it.");
    await assert.rejects(lab.receive(sender.token, { opens: () => Promise.reject(error) }), error);
    await waitFor(() => sender.progress.peers.length === 0);
    await new Promise((resolve) => setTimeout(resolve, 50));
    assert.equal(sender.progress.peers.length, 0);
  }));

test("a receiver that waits alone finds a complete peer that comes later", () =>
  inLab(async (lab) => {
    const film = someBytes(SIZE);
    const sender = await lab.send({ "video.bin": film });
    const first = await lab.receive(sender.token);
    await first.done;
    await sender.stop();
    await first.stop();
    const second = await lab.receive(sender.token);
    await waitFor(() => second.progress.tracker === "up");
    assert.equal(second.progress.state, "looking");
    await (await lab.receive(sender.token, { sink: first.sink })).done;
    await second.done;
    assert.deepEqual(second.sink.file(0), film);
  }));

test("a link is returned when receivers can find the sender, and after a while even without a signaling server", (t) =>
  inLab(async (lab) => {
    let up: () => void = () => undefined;
    lab.net.trackerUp = new Promise<void>((resolve) => {
      up = resolve;
    });
    let isOut = false;
    const sending = lab.send({ "a.txt": someBytes(10) }).then((share) => {
      isOut = true;
      return share;
    });
    await new Promise((resolve) => setTimeout(resolve, 200));
    assert.equal(isOut, false);
    up();
    const sender = await sending;
    await (await lab.receive(sender.token)).done;
    lab.net.trackerUp = new Promise<void>(() => undefined);
    t.mock.timers.enable({ apis: ["setTimeout"] });
    let token: string | undefined;
    const alone = lab.send({ "a.txt": someBytes(10) }).then((share) => {
      token = share.token;
    });
    while (token === undefined) {
      await new Promise((resolve) => setImmediate(resolve));
      t.mock.timers.tick(100);
    }
    await alone;
    t.mock.timers.reset();
    assert.match(token, /^[\w-]{44}$/);
  }));

test("stored pieces are verified, not fetched, when their hashes arrive late", (t) =>
  inLab(async (lab) => {
    const sender = await lab.send({ "video.bin": someBytes(SIZE) });
    const first = await lab.receive(sender.token);
    await first.done;
    await first.stop();
    const sentBefore = sender.progress.uploadedBytes;
    // The stored manifest is gone, and the hashes do not arrive.
    await first.sink.writeManifest(new Uint8Array(0));
    let late = 0;
    lab.net.alter = (bytes) => {
      if (bytes[0] !== HASHES) return bytes;
      late++;
      return undefined;
    };
    // The receiver waits two seconds for them.
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const second = await lab.receive(sender.token, { sink: first.sink });
    const pass = async (ms: number) => {
      t.mock.timers.tick(ms);
      await new Promise(setImmediate);
    };
    while (second.progress.state === "looking" || late === 0) await pass(0);
    for (let turn = 0; turn < 100; turn++) await pass(10);
    assert.equal(second.progress.state, "checking");
    await second.stop();
    t.mock.timers.reset();
    assert.equal(sender.progress.uploadedBytes, sentBefore);
  }));

test("a sender, and a receiver that seeds after it, each keep to `uploadBytesPerSecond`, and progress is throttled", (t) =>
  inLab(async (lab) => {
    useVirtualTime(t);
    const limit = { uploadBytesPerSecond: SIZE / 5 };
    const sender = await lab.send({ "video.bin": someBytes(SIZE) }, limit);
    for (const source of ["sender", "receiver"]) {
      const startedAt = performance.now();
      const receiver = await lab.receive(sender.token, limit);
      const progress = t.mock.fn();
      receiver.on("progress", progress);
      await receiver.done;
      const tookMs = performance.now() - startedAt;
      assert.ok(tookMs > 4000 && tookMs < 8000, `${tookMs} ms from the ${source}`);
      // Four a second, and one for each change of state.
      assert.ok(progress.mock.callCount() <= tookMs / 250 + 4, `${progress.mock.callCount()} events`);
      await sender.stop();
    }
  }));
