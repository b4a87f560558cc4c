import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId } from "#sdk/overlay/ports.ts";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { makeCertificate } from "#sdk/platform/webrtc-direct/certificate.ts";
import { writeDescription } from "#sdk/platform/webrtc-direct/description.ts";
import { openListener } from "#sdk/platform/webrtc-direct/listener.ts";
import { GARBAGE } from "#test/contracts/transport-ends.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { fullTest } from "#test/support/full.ts";
import { OWN_HOST } from "#test/support/own-host.ts";
import { dialledName, dialPacket } from "#test/support/platform/dial-packets.ts";
import { echoing, forwardedListener } from "#test/support/platform/direct-stage.ts";
import { startUdpForwarder } from "#test/support/udp-forwarder.ts";
import { waitFor } from "#test/support/wait-for.ts";

const peer = "ab".repeat(16) as NodeId;
const OFFER = { name: "page", password: "p".repeat(22), certificate: "ab".repeat(32), setup: "actpass" };

let webRtc: NodeWebRtc;
before(async () => {
  webRtc = await loadWebRtc();
});
after(async () => {
  await webRtc?.close();
  endSoon();
});

fullTest("two listeners have several concurrent connections with each other", async (context) => {
  const { listener: one } = await forwardedListener(context, webRtc);
  const { listener: other } = await forwardedListener(context, webRtc);
  for (const [from, to] of [
    [one, other],
    [one, other],
    [other, one],
  ] as const) {
    const [here, there] = [echoing(), echoing()];
    const offering = from.connect({ peer: to.nodeId, initiator: true, events: here.events });
    const answering = to.connect({ peer: from.nodeId, initiator: false, events: there.events });
    context.after(() => offering.close());
    // Without the routers, which would give each connection a port of its own.
    const direct = (signal: object) => !JSON.stringify(signal).includes("candidate:0 ");
    await waitFor(() => {
      for (const signal of here.signals.splice(0).filter(direct)) answering.signal(signal);
      for (const signal of there.signals.splice(0).filter(direct)) offering.signal(signal);
      return here.log.length > 0 && there.log.length > 0;
    });
    assert.deepEqual([here.log, there.log], [[`open ${to.nodeId}`], [`open ${from.nodeId}`]]);
  }
});

test("only a private super peer sends to a private address that another one names", async (context) => {
  const reached = new Set<string>();
  // The public address is only what the super peer calls itself: nothing is sent there.
  for (const publicHost of ["203.0.113.7", "127.0.0.1"]) {
    const listener = await openListener(webRtc, {
      certificate: await makeCertificate(),
      port: 0,
      publicHost,
    });
    const socket = createSocket("udp4", () => reached.add(publicHost));
    await once(socket.bind(0, "127.0.0.1"), "listening");
    const connection = listener.connect({ peer, initiator: false, events: echoing().events });
    for (const one of [connection, listener, socket]) context.after(() => one.close());
    connection.signal({ type: "offer", sdp: `${writeDescription(OFFER)}a=rivulet-listens\r\n` });
    const candidate = `candidate:1 1 UDP 1 127.0.0.1 ${socket.address().port} typ host`;
    connection.signal({ type: "candidate", candidate: { candidate, sdpMid: "0" } });
  }
  await waitFor(() => reached.has("127.0.0.1"));
  await sleep(200);
  assert.deepEqual([...reached], ["127.0.0.1"]);
});

test("a malformed signal ends its connection with an error, and nothing else", async (context) => {
  const { listener } = await forwardedListener(context, webRtc);
  const changes = [
    { name: "a b c" },
    { name: "ab" },
    { password: "short" },
    { password: "p".repeat(257) },
    { setup: "holdconn" },
    { certificate: "ab" },
  ];
  const descriptions = [
    ...changes.map((change) => writeDescription({ ...OFFER, ...change })),
    `${writeDescription(OFFER)}a=fingerprint:sha-256 ${"CD:".repeat(31)}CD\r\n`,
  ];
  for (const initiator of [true, false]) {
    const type = initiator ? "answer" : "offer";
    const outOfTurn = { type: initiator ? "offer" : "answer", sdp: writeDescription(OFFER) };
    for (const signal of [...GARBAGE, outOfTurn, ...descriptions.map((sdp) => ({ type, sdp }))]) {
      const { log, events } = echoing();
      listener.connect({ peer, initiator, events }).signal(signal as object);
      await waitFor(() => log.length > 0);
      assert.match(log.join(), /^(message-malformed|peer-untrusted|protocol-violation)$/);
    }
  }
});

fullTest(
  "an unproven address gets nothing for one packet or a page's signal, and at most threefold for more",
  async (context) => {
    const { listener, log } = await forwardedListener(context, webRtc);
    const stranger = () => {
      const bytes = { sent: 0, received: 0 };
      const name = dialledName();
      const socket = createSocket("udp4", ({ length }) => {
        bytes.received += length;
      });
      context.after(() => socket.close());
      const send = () => {
        const packet = dialPacket(name);
        bytes.sent += packet.length;
        socket.send(packet, listener.port, OWN_HOST);
      };
      return { bytes, send };
    };
    const named = await startUdpForwarder();
    context.after(named.close);
    const candidate = `candidate:1 1 UDP 1 ${OWN_HOST} ${named.port} typ host`;
    const connection = listener.connect({ peer, initiator: false, events: echoing().events });
    context.after(() => connection.close());
    connection.signal({ type: "offer", sdp: `${writeDescription(OFFER)}a=${candidate}\r\n` });
    connection.signal({ type: "candidate", candidate: { candidate, sdpMid: "0" } });
    const [single, repeating] = [stranger(), stranger()];
    single.send();
    await waitFor(async () => {
      repeating.send();
      await sleep(100);
      return repeating.bytes.received > 0;
    });
    // Longer than such a dial lives.
    await sleep(6000);
    context.diagnostic(JSON.stringify(repeating.bytes));
    assert.ok(repeating.bytes.received <= 3 * repeating.bytes.sent);
    assert.deepEqual([single.bytes.received, named.senders(), log], [0, [], []]);
  },
);

test("an unproven dial outlasts the 3.2 s between Firefox's last requests, and ends within 5 s", {
  timeout: 30_000,
}, async (context) => {
  const { listener } = await forwardedListener(context, webRtc);
  const socket = createSocket("udp4");
  context.after(() => socket.close());
  let isAnswered = false;
  socket.on("message", () => {
    isAnswered = true;
  });
  const dials = context.mock.method(webRtc, "wrtcWith").mock;
  const name = dialledName();
  const request = () => socket.send(dialPacket(name), listener.port, OWN_HOST);
  /** With `setInterval`, because `waitFor` needs the timers that are mocked here. */
  const repeatUntil = (isDone: () => boolean) =>
    new Promise<void>((resolve) => {
      const timer = setInterval(() => (isDone() ? resolve(clearInterval(timer)) : request()), 20);
      context.after(() => clearInterval(timer));
    });

  context.mock.timers.enable({ apis: ["setTimeout"] });
  await repeatUntil(() => dials.callCount() > 0);
  context.mock.timers.tick(3300);
  isAnswered = false;
  await repeatUntil(() => isAnswered || dials.callCount() > 1);
  assert.equal(dials.callCount(), 1, "The request began another dial.");
  context.mock.timers.tick(1700);
  await repeatUntil(() => dials.callCount() > 1);
});
