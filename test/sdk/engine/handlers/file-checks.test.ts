import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, deployment, exchange, file, Visitor } from "../../../support/engine/deployments.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../../support/engine/stage.ts";

const [SECRET, OPEN] = [file("secret.png", 3), file("open.png", 2)];
const SITE = deployment(SECRET, OPEN);

const checksOf = ({ effects }: Stage) =>
  of(effects, "event").flatMap(({ event }) => (event.type === "check-file" ? event.resource : []));

for (const [way, theirs, swarm] of [
  ["in the manifest's swarm", SITE, SITE.content],
  ["over a bridge", deployment(file("new.js", 1), OPEN, SECRET), undefined],
] as const) {
  const meet = () => {
    const holder = new Visitor(1, { checksFiles: true });
    holder.loads(SITE, SITE.files);
    const join = (number: number) => {
      const peer = new Visitor(number);
      peer.loads(theirs);
      connect(holder, peer, swarm);
      exchange([holder, peer]);
      return peer;
    };
    const checked = (resource: number, mayUpload: boolean) =>
      holder.input({ type: "file-checked", content: SITE.content, resource, mayUpload });
    return { holder, peer: join(2), join, checked };
  };

  test(`${way}, a file is checked once a peer wants it, and sent only after that`, () => {
    const { holder, peer, checked } = meet();
    assert.deepEqual(checksOf(holder), []);
    peer.requests(theirs, OPEN);
    exchange([holder, peer]);
    assert.deepEqual([checksOf(holder), of(holder.effects, "read")], [[1], []]);
    checked(1, true);
    exchange([holder, peer]);
    assert.deepEqual([checksOf(holder), peer.has(theirs, OPEN)], [[1], true]);
  });

  test(`${way}, no peer waits for a withheld file, until it is allowed after all`, () => {
    const { holder, peer, join, checked } = meet();
    const idle = join(3);
    peer.requests(theirs, SECRET);
    exchange([holder, peer]);
    assert.deepEqual([of(peer.effects, "fetch-origin"), idle.copies(theirs, SECRET)], [[], 1]);
    checked(0, false);
    exchange([holder, peer, idle]);
    assert.ok(of(peer.effects, "fetch-origin").length > 0, "The origin is asked long before the deadline.");
    const peers = [peer, idle, join(4)];
    const copies = (one: typeof SECRET) => peers.map((visitor) => visitor.copies(theirs, one));
    assert.deepEqual([copies(SECRET), copies(OPEN), of(holder.effects, "read")], [[0, 0, 0], [1, 1, 1], []]);
    checked(0, true);
    exchange([holder, ...peers]);
    assert.equal(idle.copies(theirs, SECRET), 1);
  });
}

const PEER = peerNo(1);

function holding(have: readonly number[] = ALL) {
  const stage = new Stage({ checksFiles: true, maxQueuedUploads: 2, uplinkFreeBytesPerSecond: 0 });
  stage.add(CONTENT, have);
  stage.meet(PEER, { wants: true });
  const request = (request: number) =>
    stage.receives(PEER, { type: "request", handle: 1, request, piece: request, offset: 0, length: CHUNK });
  const checked = (mayUpload: boolean) =>
    stage.input({ type: "file-checked", content: CONTENT.content, resource: 0, mayUpload });
  return { stage, request, checked };
}

test("a peer that ignores the withdrawal of a file gets no chunk of it", () => {
  const { stage, request, checked } = holding();
  request(1);
  checked(false);
  request(2);
  stage.wait(1000);
  const reasons = sent(stage.effects, "reject").map(({ reason }) => reason);
  assert.deepEqual([reasons, of(stage.effects, "read"), checksOf(stage)], [["not-had", "not-had"], [], [0]]);
});

test("held requests count towards the queue's limit, and can be cancelled", () => {
  const { stage, request, checked } = holding();
  request(1);
  request(2);
  assert.equal(sent(request(3), "reject")[0]?.reason, "busy");
  stage.receives(PEER, { type: "cancel", handle: 0, request: 1 });
  checked(true);
  stage.wait(1000);
  assert.deepEqual(
    of(stage.effects, "read").map(({ piece }) => piece),
    [2],
  );
});

test("a withheld file that is still loading is neither promised nor announced", () => {
  const { stage, checked } = holding([0]);
  checked(false);
  stage.want({}, { firstByteMs: 0 });
  stage.wait(5000);
  const { fetch, first } = of(stage.effects, "fetch-origin")[0] ?? assert.fail();
  stage.originBrings(fetch, [first]);
  stage.wait(1000);
  assert.deepEqual([sent(stage.effects, "fetching"), sent(stage.effects, "have")], [[], []]);
});
