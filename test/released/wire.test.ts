import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import * as protocol from "#sdk/protocol/index.ts";
import { sha256 } from "#test/support/client/sample.ts";
import { peerNo, Stage, sent } from "#test/support/engine/stage.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";
import { frameVectors } from "#test/vectors/frames.ts";
import { fixture, withoutAdditions } from "./fixture.ts";

const released = fixture<{
  /** The first 8 bytes of each frame's SHA-256, by the name of its vector. */
  vectors: Record<string, string>;
  frameTypes: number[];
  numbers: Record<string, number>;
  closeCodes: Record<string, number>;
  options: { stunUrls: string[] };
  conversation: { client: 0 | 1; sends?: string; receives?: string }[];
  ice: string;
}>("wire");

test("frames are read and written as released, whatever their vectors say by now", async () => {
  const vectors = frameVectors();
  for (const [name, hash] of Object.entries(released.vectors)) {
    const { frame } = vectors.find((vector) => vector.name === name) ?? assert.fail(`No vector "${name}".`);
    const bytes = protocol.encodeFrame(frame);
    assert.equal(toHex(await sha256(bytes)).slice(0, 16), hash, name);
    assert.deepEqual(protocol.decodeFrame(bytes), frame);
  }
});

test("no type of frame for which a released peer would hang up is sent to one", () => {
  const stage = new Stage();
  const peer = peerNo(1);
  stage.input({ type: "connected", peer });
  stage.receives(peer, { type: "hello", handle: 0, request: 0, version: 2, peer });
  for (let type = 0; type < 256; type++) {
    if (released.frameTypes.includes(type)) continue;
    const header = Uint8Array.of(type, 0, 0, 0, 0, 0, 0, 0);
    const { frame } = frameVectors().find(({ bytes }) => bytes[0] === type) ?? {};
    // engine.gzip.test.ts shows that only peers that announced them get gzip chunks.
    if (frame?.type === "gzip-chunk") continue;
    // handlers/sharing.test.ts shows the same for these.
    if (frame?.type === "proofs" || frame?.type === "files") continue;
    // handlers/queries.test.ts shows it for these.
    if (frame?.type === "query" || frame?.type === "hits") continue;
    // engine.video.test.ts shows it for this one.
    if (frame?.type === "expecting") continue;
    if (frame?.type === "chain")
      assert.deepEqual(sent(stage.input({ type: "send", peer, frame }), "chain"), []);
    else assert.throws(() => protocol.decodeFrame(header), { code: "frame-unknown-type" }, `type ${type}`);
  }
});

test("versions, limits and close codes are those that released peers and servers go by", () => {
  const numbers = { ...released.numbers, SIGNAL_CLOSE_CODES: released.closeCodes };
  assert.deepEqual(withoutAdditions(protocol, numbers), numbers);
});

test("signaling messages are read and written as released", () => {
  const fromClients = released.conversation.flatMap(({ sends }) => sends ?? []);
  for (const text of fromClients) {
    assert.deepEqual(protocol.decodeClientMessage(text), JSON.parse(text));
    assert.equal(protocol.encodeClientMessage(JSON.parse(text)), text);
  }
  const fromServer = released.conversation.flatMap(({ receives }) => receives ?? []);
  for (const text of [...fromServer, released.ice]) {
    assert.deepEqual(protocol.decodeServerMessage(text), JSON.parse(text));
    assert.equal(protocol.encodeServerMessage(JSON.parse(text)), text);
  }
});

test("the server introduces two released clients as the released server did", async (t) => {
  // Clients are told these times, so their defaults may change.
  const times = { heartbeatMs: 30_000, announceIntervalMs: 120_000 };
  const { url } = await runningServer(t, { ...released.options, ...times });
  const clients = await Promise.all([TestClient.connect(url), TestClient.connect(url)]);
  try {
    for (const { client, sends, receives } of released.conversation) {
      if (sends) clients[client].socket.send(sends);
      if (!receives) continue;
      // An error's message is for people, and may be reworded.
      const { message: _, ...expected } = JSON.parse(receives);
      assert.deepEqual(withoutAdditions(JSON.parse(await clients[client].nextText()), expected), expected);
    }
  } finally {
    for (const { socket } of clients) socket.terminate();
  }
});
