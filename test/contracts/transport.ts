import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { MAX_FRAME_BYTES } from "#sdk/protocol/limits.ts";
import { OWN_HOST } from "#test/support/own-host.ts";
import { startUdpForwarder } from "#test/support/udp-forwarder.ts";
import {
  CONTRACT_LIMITS,
  type ConnectionEnd,
  type ConnectionEvent,
  type Frames,
  GARBAGE,
  type TransportPair,
} from "./transport-ends.ts";

const { highWaterBytes, lowWaterBytes, maxFrameBytes } = CONTRACT_LIMITS;

/** The largest frame, which is more than a data channel takes by default (RFC 8841 §6). */
const CHUNK = MAX_FRAME_BYTES;
const TIMEOUT = { timeout: 120_000 };
/** A connection must not treat a shorter pause as its end. */
const LEAST_STALL_MS = 10_000;

/**
 * What every `Transport` must do; see `engine/ports.ts`. With `further`, another call tests these kinds of ends fully:
 * only the tests of both ends are repeated. With `vanishes` the answerer can disappear. With
 * `stalls` a connection may stop sending, and must end then; all others must send everything.
 */
export function transportContract(
  name: string,
  makePair: () => Promise<TransportPair>,
  {
    further = false,
    vanishes = false,
    stalls = false,
  }: { readonly further?: boolean; readonly vanishes?: boolean; readonly stalls?: boolean } = {},
): void {
  const pairTest = (title: string, body: (pair: TransportPair, t: TestContext) => Promise<void>): void => {
    test(`${name}: ${title}`, TIMEOUT, async (t) => {
      const pair = await makePair();
      try {
        await body(pair, t);
      } finally {
        await pair.dispose();
      }
    });
  };

  /**
   * Sends frames and checks that all of them, or those before a stall, arrive in order. Returns how often it waited.
   */
  const transfer = async (from: ConnectionEnd, to: ConnectionEnd, frames: Frames): Promise<number> => {
    const began = performance.now();
    const waits = await from.pump(frames);
    const events = await to.until("frame", frames.count);
    const arrived = events.filter(({ type }) => type === "frame").length;
    const stalled = stalls && arrived < frames.count;
    if (stalled) {
      assert.deepEqual(events.at(-1), { type: "close", code: null });
      assert.ok(performance.now() - began >= LEAST_STALL_MS);
    }
    assertFrames(events, stalled ? { ...frames, count: arrived } : frames);
    return waits;
  };

  /** For tests of one end, to which the kind of the other one makes no difference. */
  const endTest = further ? () => {} : pairTest;

  pairTest("both ends open, and nothing comes before", async (pair) => {
    await open(pair);
    assert.deepEqual(await pair.dialer.events(), [{ type: "open" }]);
    assert.deepEqual(await pair.answerer.events(), [{ type: "open" }]);
  });

  pairTest("frames of 64 KiB and their header arrive whole and in order, both ways", async (pair) => {
    await open(pair);
    const frames = { first: 0, count: 20, bytes: CHUNK };
    const { dialer, answerer } = pair;
    await Promise.all([transfer(dialer, answerer, frames), transfer(answerer, dialer, frames)]);
  });

  pairTest(
    "a frame that is sent as soon as the connection opens does not arrive before onOpen",
    async (pair) => {
      await Promise.all([pair.dialer.connect(), pair.answerer.connect()]);
      await pair.answerer.until("open");
      await pair.answerer.send({ first: 0, count: 1, bytes: 16 });
      const events = await pair.dialer.until("frame");
      assert.deepEqual(
        events.map((event) => event.type),
        ["open", "frame"],
      );
    },
  );

  endTest(
    "send returns false over the high watermark, and onWritable follows at the low one",
    async (pair) => {
      await open(pair);
      const frames = { first: 0, count: 200, bytes: CHUNK };
      assert.ok((await transfer(pair.dialer, pair.answerer, frames)) > 0, "The channel never filled up.");
      assert.ok((await pair.dialer.maxBufferedBytes()) <= highWaterBytes + CHUNK);
      for (const event of await pair.dialer.events()) {
        if (event.type === "writable") assert.ok(event.bufferedBytes <= lowWaterBytes);
      }
    },
  );

  endTest("once full, send returns false until onWritable, which comes once", async (pair) => {
    await open(pair);
    const answers: boolean[] = [];
    // In Node another thread sends at the same time, and may keep up for a while.
    while (!answers.includes(false))
      answers.push(...(await pair.dialer.send({ first: answers.length, count: 20, bytes: CHUNK })));
    const full = answers.indexOf(false);
    assert.ok(full > 0);
    assert.ok(answers.slice(full).every((answer) => !answer));
    // It stays full while the queue is between the two marks.
    for (let isFree = false; !isFree;) {
      await setTimeout(1);
      const [answer] = await pair.dialer.send({ first: answers.length, count: 1, bytes: 16 });
      answers.push(answer === true);
      isFree = (await pair.dialer.events()).some(({ type }) => type === "writable" || type === "close");
      if (!isFree) assert.equal(answer, false);
    }
    await pair.answerer.until("frame", answers.length);
    const events = await pair.dialer.events();
    assert.equal(events.filter((event) => event.type === "writable").length, 1);
    assert.deepEqual(await pair.dialer.send({ first: answers.length, count: 1, bytes: 16 }), [true]);
  });

  pairTest("a message over the limit ends the connection", async (pair) => {
    await open(pair);
    await pair.dialer.sendRaw({ zeroes: maxFrameBytes + 1 });
    assert.deepEqual(await pair.answerer.until("close"), [
      { type: "open" },
      { type: "close", code: "frame-too-large" },
    ]);
    await pair.dialer.until("close");
  });

  pairTest("a text message ends the connection", async (pair) => {
    await open(pair);
    await pair.dialer.sendRaw({ text: "hello" });
    assert.deepEqual(await pair.answerer.until("close"), [
      { type: "open" },
      { type: "close", code: "frame-malformed" },
    ]);
  });

  pairTest("a second channel ends the connection", async (pair) => {
    await open(pair);
    await pair.dialer.openAnotherChannel();
    assert.deepEqual((await pair.answerer.until("close")).at(-1), {
      type: "close",
      code: "protocol-violation",
    });
  });

  pairTest(
    "frames sent just before close still arrive, and the side that closed receives nothing more",
    async (pair) => {
      await open(pair);
      await pair.dialer.send({ first: 0, count: 4, bytes: CHUNK });
      await Promise.all([pair.dialer.close(), pair.answerer.send({ first: 0, count: 3, bytes: 16 })]);
      const events = await pair.answerer.until("close");
      assertFrames(events, { first: 0, count: 4, bytes: CHUNK });
      assert.deepEqual(events.at(-1), { type: "close", code: null });
      // The frames may have arrived before close(), but not after it.
      const heard = await pair.dialer.events();
      assert.ok(heard.every((event) => event.type === "open" || event.type === "frame"));
      await pair.dialer.close();
      await pair.dialer.signal({ type: "offer", sdp: "late" });
      await pair.answerer.signal({ type: "answer", sdp: "late" });
      assert.deepEqual(await pair.dialer.send({ first: 9, count: 1, bytes: 16 }), [false]);
      assert.deepEqual(await pair.dialer.events(), heard);
      assert.deepEqual(await pair.answerer.events(), events);
    },
  );

  endTest("close before it opened is silent", async (pair) => {
    await pair.dialer.connect();
    await pair.dialer.close();
    await pair.answerer.connect({ connectTimeoutMs: 100 });
    await pair.answerer.until("close");
    assert.deepEqual(await pair.dialer.events(), []);
  });

  endTest("a connection that nobody answers fails", async (pair) => {
    await pair.dialer.connect({ connectTimeoutMs: 100 });
    assert.deepEqual(await pair.dialer.until("close"), [{ type: "close", code: "connection-failed" }]);
  });

  endTest("a malformed signal closes the connection and throws nothing", async (pair) => {
    for (const signal of GARBAGE) {
      await pair.answerer.connect();
      await pair.answerer.signal(signal);
      await pair.answerer.signal(signal);
      const [event, ...others] = await pair.answerer.until("close");
      assert.ok(event?.type === "close" && event.code, `Closed without an error: ${JSON.stringify(signal)}`);
      assert.deepEqual(others, []);
    }
  });

  endTest("a flood of candidates changes nothing", async (pair, t) => {
    const silent = await startUdpForwarder();
    t.after(silent.close);
    await pair.answerer.connect();
    const candidate = `candidate:1 1 udp 2113937151 ${OWN_HOST} ${silent.port} typ host`;
    for (let i = 0; i < 200; i++) {
      await pair.answerer.signal({
        type: "candidate",
        candidate: { candidate, sdpMid: "0", sdpMLineIndex: 0 },
      });
    }
    await pair.dialer.connect();
    await pair.dialer.until("open");
  });

  endTest("a failed RTCPeerConnection ends the connection", async (pair) => {
    await open(pair);
    await pair.dialer.failConnection();
    assert.deepEqual((await pair.dialer.until("close")).at(-1), { type: "close", code: "connection-failed" });
  });

  // Chromium notices after 15 s, and Node after 30 s.
  if (vanishes)
    pairTest("a peer that vanishes is noticed", async (pair) => {
      await open(pair);
      await pair.vanish?.();
      assert.equal((await pair.dialer.until("close")).at(-1)?.type, "close");
    });
}

async function open({ dialer, answerer }: TransportPair): Promise<void> {
  await Promise.all([dialer.connect(), answerer.connect()]);
  await Promise.all([dialer.until("open"), answerer.until("open")]);
}

function assertFrames(events: readonly ConnectionEvent[], { first, count, bytes }: Frames): void {
  const frames = events.filter((event) => event.type === "frame");
  assert.deepEqual(
    frames,
    Array.from({ length: count }, (_, i) => ({ type: "frame", number: first + i, bytes, intact: true })),
  );
}
