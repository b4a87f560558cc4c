import assert from "node:assert/strict";
import { test } from "node:test";
import { type ToPagePeers, WorkerTransport } from "#sdk/platform/webrtc/transferred-channels.ts";
import { peerId, settled } from "#test/support/client/sample.ts";

/** A channel as Chromium gives it to a worker: it refuses to send until it has said that it is open. */
class TransferredChannel extends EventTarget {
  readyState = "connecting";
  bufferedAmount = 0;
  readonly sent: number[] = [];
  onopen = () => {};
  onmessage = (_: { data: unknown }) => {};

  send(frame: Uint8Array) {
    if (this.readyState !== "open") throw new Error("RTCDataChannel.readyState is not 'open'");
    this.sent.push(...frame);
  }
  close() {
    this.readyState = "closed";
  }
  open() {
    this.readyState = "open";
    this.onopen();
  }
  arrive(byte: number) {
    this.onmessage({ data: Uint8Array.of(byte).buffer });
  }
}

/** The answering end of a connection, which sends back what it gets. */
function echo() {
  const posted: ToPagePeers[] = [];
  const ends: (string | undefined)[] = [];
  const transport = new WorkerTransport((message) => posted.push(message));
  const connection = transport.connect({
    peer: peerId("a"),
    initiator: false,
    events: {
      onOpen: () => undefined,
      onWritable: () => undefined,
      onSignal: () => undefined,
      onFrame: (one, frame) => void one.send(frame),
      onClose: (_, error) => ends.push(error?.code),
    },
  });
  const channel = new TransferredChannel();
  const handOver = () => transport.receive({ type: "channel", link: 1, channel: channel as never });
  return { transport, connection, channel, handOver, posted, ends };
}

test("frames that a channel delivers before it is open are kept, and can be answered", async () => {
  const { channel, handOver, ends } = echo();
  handOver();
  channel.arrive(1);
  channel.arrive(2);
  channel.open();
  channel.arrive(3);
  await settled();
  assert.deepEqual([channel.sent, ends], [[1, 2, 3], []]);
});

test("a channel that delivers on and on without opening is closed, in the page too", async () => {
  const { channel, handOver, posted, ends } = echo();
  handOver();
  for (let frame = 0; frame < 300; frame++) channel.arrive(0);
  await settled();
  assert.deepEqual(
    [ends, channel.readyState, posted.at(-1)?.type],
    [["connection-failed"], "closed", "destroy"],
  );
});

test("a connection that failed in the page ends once, with the page's code", async () => {
  const { transport, ends } = echo();
  transport.receive({
    type: "end",
    link: 1,
    error: { code: "protocol-violation", message: "Another channel." },
  });
  transport.receive({ type: "end", link: 1 });
  await settled();
  assert.deepEqual(ends, ["protocol-violation"]);
});

test("a channel that comes after its connection was closed is closed", async () => {
  const { connection, channel, handOver } = echo();
  connection.close();
  await settled();
  handOver();
  assert.equal(channel.readyState, "closed");
});

test("an untrusted peer's signal is checked before the page sees it", async () => {
  const { connection, posted, ends } = echo();
  connection.signal({ type: "offer", sdp: 5 });
  await settled();
  assert.equal(ends.length, 1);
  assert.deepEqual(
    posted.map(({ type }) => type),
    ["connect", "destroy"],
  );
});
