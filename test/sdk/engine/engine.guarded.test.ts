import assert from "node:assert/strict";
import { test } from "node:test";
import { parseDialId } from "#sdk/base/ids.ts";
import { toBytes } from "#sdk/engine/signals.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import { CAN_SHARE_FILES } from "#sdk/protocol/capabilities.ts";
import { contentProof, fileLocator, fileProof } from "#sdk/protocol/knowledge.ts";
import { liveContent, simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [SELF, EVE, OTHER] = [peerNo(500), peerNo(1), peerNo(2)];
const PUBLIC = simContent(2, [2 * CHUNK]);
const REQUEST = { type: "request", request: 7, piece: 0, offset: 0, length: 100 } as const;

/** A guarded engine that has the whole of `CONTENT`, to which Eve is not admitted yet. */
function guarded(): Stage {
  const stage = new Stage({ guarded: true }, SELF, syncSha256);
  stage.add(CONTENT, ALL);
  stage.add(PUBLIC);
  stage.input({ type: "admitted", peer: EVE, contents: [PUBLIC.content] });
  return stage;
}

const admit = (stage: Stage, ...more: (typeof CONTENT)[]) =>
  stage.input({ type: "admitted", peer: EVE, contents: [PUBLIC, ...more].map(({ content }) => content) });

test("a peer that knows a content's id gets nothing of it before its admission, or after it", () => {
  const stage = guarded();
  const isServed = () => of(stage.receives(EVE, { ...REQUEST, handle: 1 }), "read").length > 0;
  const met = stage.meet(EVE, { wants: true });
  stage.receives(EVE, { type: "interested", handle: 1, request: 0, now: 1, runs: [{ first: 0, count: 20 }] });
  assert.deepEqual(sent(met, "open"), []);
  assert.ok(!isServed());
  assert.equal(sent(admit(stage, CONTENT), "open")[0]?.content, CONTENT.content);
  const [read] = of(stage.receives(EVE, { ...REQUEST, handle: 1 }), "read");
  assert.ok(read);
  assert.equal(sent(admit(stage), "close").length, 1);
  assert.deepEqual(
    sent(stage.input({ type: "read", read: read.read, data: { byteLength: 100 } }), "chunk"),
    [],
  );
  assert.ok(!isServed());
});

test("a peer that knows a file's root gets no file list and no piece of it, and no proof of its content", () => {
  const stage = guarded();
  const scope = { hash: syncSha256, from: EVE, to: SELF };
  const file = CONTENT.geometry.resource(0);
  stage.meet(EVE, { content: PUBLIC, capabilities: CAN_SHARE_FILES });
  stage.receives(EVE, {
    type: "proofs",
    handle: 0,
    request: 0,
    proofs: [contentProof(scope, simContent(3, [1]).content)],
  });
  const files = [{ locator: fileLocator(file), proof: fileProof(scope, file), whole: false }];
  stage.receives(EVE, { type: "files", handle: 0, request: 0, restart: false, files });
  stage.receives(EVE, { type: "interested", handle: 0, request: 0, now: 1, runs: [{ first: 0, count: 20 }] });
  stage.receives(EVE, { ...REQUEST, handle: 0 });
  const listed = () =>
    sent(stage.effects, "files").flatMap((frame) => frame.files.map(({ locator }) => locator));
  assert.ok(!listed().includes(fileLocator(file)));
  assert.deepEqual(of(stage.effects, "read"), []);
  assert.deepEqual(sent(stage.effects, "proofs").at(-1)?.proofs, [
    contentProof({ ...scope, from: SELF, to: EVE }, PUBLIC.content),
  ]);
  admit(stage, CONTENT);
  assert.ok(listed().includes(fileLocator(file)));
  assert.equal(of(stage.receives(EVE, { ...REQUEST, handle: 0 }), "read").length, 1);
});

test("a peer whose last admission has expired is disconnected", () => {
  const stage = guarded();
  stage.meet(EVE, { content: PUBLIC });
  assert.equal(of(stage.input({ type: "admitted", peer: EVE, contents: [] }), "disconnect")[0]?.peer, EVE);
});

test("a neighbour can neither introduce a peer, nor have one introduced, nor gossip one into being dialled", () => {
  const tried = (isGuarded: boolean) => {
    const stage = new Stage({ guarded: isGuarded });
    stage.add();
    stage.want();
    for (const peer of [EVE, OTHER]) {
      stage.input({ type: "admitted", peer, contents: [CONTENT.content] });
      stage.meet(peer);
    }
    const signal = toBytes({ type: "offer" });
    const frame = {
      type: "introduce",
      handle: 1,
      request: 0,
      dial: parseDialId("1".repeat(16)),
      signal,
    } as const;
    stage.receives(EVE, { ...frame, way: "from", peer: peerNo(3) });
    stage.receives(EVE, { ...frame, way: "to", peer: OTHER });
    stage.receives(EVE, {
      type: "peers",
      handle: 1,
      request: 0,
      added: [{ peer: peerNo(4), complete: true }],
      dropped: [],
    });
    const { effects } = stage;
    return [of(effects, "introduced"), sent(effects, "introduce", OTHER), of(effects, "dial")].map(
      ({ length }) => length,
    );
  };
  assert.deepEqual(tried(false), [1, 1, 1]);
  assert.deepEqual(tried(true), [0, 0, 0]);
});

test("chain frames pass only to and from a peer that is admitted to the followed live stream", () => {
  const stage = guarded();
  const live = liveContent(4);
  const earlier = liveContent(5);
  stage.add(earlier);
  stage.add(live);
  stage.input({ type: "chain-followed", content: live.content });
  stage.meet(EVE, { content: PUBLIC });
  const frame = { type: "chain", handle: 0, request: 0, data: new Uint8Array(13) } as const;
  const passed = () => [
    sent(stage.input({ type: "send", peer: EVE, frame }), "chain").length,
    of(stage.receives(EVE, frame), "event").length,
  ];
  assert.deepEqual(passed(), [0, 0]);
  assert.deepEqual(of(admit(stage, live), "event"), [{ type: "event", event: { type: "chain", peer: EVE } }]);
  assert.deepEqual(passed(), [1, 1]);
  stage.input({ type: "chain-followed", content: earlier.content });
  assert.deepEqual(passed(), [0, 0]);
});
