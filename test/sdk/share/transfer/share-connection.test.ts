import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { test } from "node:test";
import { parseContentId, parsePeerId } from "#sdk/base/ids.ts";
import type { Connection, ConnectionEvents } from "#sdk/engine/ports.ts";
import { makeProof } from "#sdk/platform/secure/handshake.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import { readShareMessage, type ShareMessage, writeShareMessage } from "#sdk/share/format/messages.ts";
import { ShareConnection } from "#sdk/share/transfer/share-connection.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { waitFor } from "../../../support/wait-for.ts";

const CONTENT = parseContentId("ab".repeat(32));
const US = parsePeerId("1".repeat(32));
const THEM = parsePeerId("2".repeat(32));
const FRAME = Uint8Array.of(0x0c, 0, 0, 0, 0, 0, 0, 0);
/** How many frames may arrive while the proof is being checked. */
const MOST_EARLY = 64;

const bytes = (fill: number) => new Uint8Array(32).fill(fill);
const prove = async (message: Uint8Array) =>
  new Uint8Array(createHmac("sha256", "link").update(message).digest());
const described = (type: string, fill: number) => ({
  type,
  sdp: `v=0\r\na=fingerprint:sha-256 ${Array(32).fill(fill.toString(16).padStart(2, "0")).join(":")}\r\n`,
});

/** The dialler's end of a connection; the test plays the other end. */
function dialled(ownProve = prove) {
  const sent: Uint8Array[] = [];
  const log: string[] = [];
  let wire: ConnectionEvents | undefined;
  const inner = {
    peer: THEM,
    bufferedBytes: 0,
    send: (frame: Uint8Array) => sent.push(frame.slice()) > 0,
    close: () => void log.push("hung up"),
    signal: () => undefined,
  };
  const link = new ShareConnection({
    transport: {
      connect: ({ events }) => {
        wire = events;
        return inner;
      },
    },
    self: US,
    peer: THEM,
    content: CONTENT,
    nonce: bytes(1),
    prove: ownProve,
    initiator: true,
    events: {
      onOpen: () => void log.push("open"),
      onFrame: () => void log.push("frame"),
      onWritable: () => void log.push("writable"),
      onClose: () => void log.push("closed"),
      onSignal: () => undefined,
    },
    exchange: {
      join: () => void log.push("trusted"),
      receive: (_, { type }) => void log.push(type),
      leave: () => void log.push("gone"),
    },
    onStripe: () => void log.push("stripe"),
    onUntrusted: (reason, by) => void log.push(`${reason} by ${by}`),
    onUnreachable: () => void log.push("unreachable"),
  });
  const events = wire as ConnectionEvents;
  const connection: Connection = inner;
  events.onSignal(connection, described("offer", 3));
  link.signal(described("answer", 4));
  const deliver = (message: ShareMessage | Uint8Array) =>
    events.onFrame(connection, message instanceof Uint8Array ? message : writeShareMessage(message).slice());
  const greet = (version = PROTOCOL_VERSION) => deliver({ type: "greeting", version, nonce: bytes(2) });
  const theirProof = async () => {
    const pair = <T>(dialler: T, answerer: T) => ({ dialler, answerer });
    const transcript = {
      content: CONTENT,
      peers: pair(US, THEM),
      nonces: pair(bytes(1), bytes(2)),
      fingerprints: pair(bytes(3), bytes(4)),
    };
    return { type: "proof" as const, ...(await makeProof("answerer", transcript, prove)) };
  };
  const sentTypes = () =>
    sent.map((one) => ((one[0] as number) >= 0x80 ? readShareMessage(one).type : "frame"));
  const hangUp = () => events.onClose(connection, undefined);
  return { link, log, sentTypes, deliver, greet, theirProof, hangUp, open: () => events.onOpen(connection) };
}

test("frames are only sent after the handshake", async () => {
  const { link, log, sentTypes, deliver, greet, theirProof, open } = dialled();
  assert.equal(link.send(FRAME), false);
  open();
  assert.equal(link.send(FRAME), false);
  greet();
  await waitFor(() => sentTypes().includes("proof"));
  assert.equal(link.send(FRAME), false);
  assert.deepEqual(sentTypes(), ["greeting", "proof"]);
  deliver(await theirProof());
  await waitFor(() => log.includes("open"));
  assert.equal(link.send(FRAME), true);
  assert.deepEqual(sentTypes(), ["greeting", "proof", "frame"]);
  assert.deepEqual(log, ["trusted", "open"]);
});

test("frames that arrive while the proof is being checked are handled afterwards, in order", async () => {
  const { log, deliver, greet, theirProof, open } = dialled();
  open();
  greet();
  deliver(await theirProof());
  for (let at = 0; at < MOST_EARLY; at++) deliver(FRAME);
  assert.deepEqual(log, []);
  await waitFor(() => log.length > 2);
  assert.deepEqual(log, ["trusted", "open", ...Array(MOST_EARLY).fill("frame")]);
});

test("a peer that sends more than that is disconnected, although its proof is right", async () => {
  const { log, deliver, greet, theirProof, open } = dialled();
  open();
  greet();
  deliver(await theirProof());
  for (let at = 0; at <= MOST_EARLY; at++) deliver(FRAME);
  await waitFor(() => log.includes("closed"));
  assert.deepEqual(log, ["unruly by us", "hung up", "closed"]);
});

test("our own proof is sent before the first frame", async () => {
  let made = 0;
  const { link, log, sentTypes, deliver, greet, theirProof, open } = dialled(async (message) => {
    // The first two calls make our own proof, the others check theirs.
    if (made++ < 2) await new Promise((resolve) => setTimeout(resolve, 50));
    return prove(message);
  });
  const proof = await theirProof();
  open();
  greet();
  deliver(proof);
  await waitFor(() => log.includes("open"));
  link.send(FRAME);
  assert.deepEqual(sentTypes(), ["greeting", "proof", "frame"]);
});

test("a frame, a second hello, a second proof, and a proof before a hello each end the handshake", async () => {
  const proof = await dialled().theirProof();
  const cases = {
    frame: [FRAME],
    greeting: ["greet", "greet"],
    proof: ["greet", proof, proof],
    early: [proof],
  } as const;
  for (const [name, steps] of Object.entries(cases)) {
    const { log, deliver, greet, open } = dialled();
    open();
    for (const step of steps) step === "greet" ? greet() : deliver(step);
    await waitFor(() => log.includes("closed"));
    assert.deepEqual(log, ["unruly by us", "hung up", "closed"], name);
  }
});

test("a stripe's signal is passed on after the handshake, and ends the connection before it", async () => {
  const stripe = { type: "stripe", from: "dialler", stripe: 0, signal: {} } as const;
  const [early, proven] = [dialled(), dialled()];
  early.open();
  early.deliver(stripe);
  assert.deepEqual(early.log, ["unruly by us", "hung up", "closed"]);
  proven.open();
  proven.greet();
  proven.deliver(await proven.theirProof());
  proven.deliver(stripe);
  await waitFor(() => proven.log.length > 2);
  assert.deepEqual(proven.log, ["trusted", "open", "stripe"]);
});

test("only the first description of an end counts, as in WebRTC", async () => {
  const { link, log, deliver, greet, theirProof, open } = dialled();
  link.signal(described("answer", 9));
  open();
  greet();
  deliver(await theirProof());
  await waitFor(() => log.length > 0);
  assert.deepEqual(log, ["trusted", "open"]);
});

test("a peer with a later version gets a refusal", () => {
  const { log, sentTypes, greet, open } = dialled();
  open();
  greet(PROTOCOL_VERSION + 1);
  assert.deepEqual(log, ["version by us", "hung up", "closed"]);
  assert.deepEqual(sentTypes(), ["greeting", "refusal"]);
});

test("a peer that hangs up before its proof is not trusted; afterwards it has just left", async () => {
  const before = dialled();
  before.open();
  before.greet();
  before.hangUp();
  assert.deepEqual(before.log, ["silent by us", "closed"]);
  const after = dialled();
  after.open();
  after.greet();
  after.deliver(await after.theirProof());
  await waitFor(() => after.log.includes("open"));
  after.hangUp();
  assert.deepEqual(after.log, ["trusted", "open", "gone", "closed"]);
});

test("a peer without a proof occupies a connection for ten seconds", async (t) => {
  useVirtualTime(t);
  const { open, greet, log } = dialled();
  open();
  await sleep(9000);
  greet();
  await sleep(900);
  assert.equal(log.length, 0);
  await sleep(200);
  assert.ok(log.includes("silent by us"), log.join());
});

test("peers that have exchanged descriptions and get no channel are unreachable", () => {
  const { log, hangUp } = dialled();
  hangUp();
  assert.deepEqual(log, ["unreachable", "closed"]);
});
