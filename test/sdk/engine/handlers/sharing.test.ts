import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { CAN_SHARE_FILES } from "#sdk/protocol/capabilities.ts";
import { encodeFrame, type Frame } from "#sdk/protocol/frame.ts";
import { listPiece } from "#sdk/protocol/frames/files.ts";
import { fileLocator, fileProof } from "#sdk/protocol/knowledge.ts";
import { MAX_LISTED_FILES, PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import {
  connect,
  type Deployment,
  deployment,
  exchange,
  file,
  SOME_FILE_SWARM,
  sha256,
  Visitor,
} from "#test/support/engine/deployments.ts";
import { CHUNK, of, peerNo, sent } from "#test/support/engine/stage.ts";
import { fullTest } from "#test/support/full.ts";

const [video, image, script] = [file("video", 6.5), file("image", 0.5), file("script", 3)];
const BEFORE = deployment(video, image, script);
const AFTER = deployment(file("upload", 2), image, video);

/** The first has all of its deployment. */
function pair(ofHolder = BEFORE, ofNewcomer = AFTER): [Visitor, Visitor] {
  const [holder, newcomer] = [new Visitor(1), new Visitor(2)];
  holder.loads(ofHolder, ofHolder.files);
  newcomer.loads(ofNewcomer);
  connect(holder, newcomer);
  return [holder, newcomer];
}

function assertPeaceful(...visitors: Visitor[]): void {
  for (const { effects } of visitors) assert.deepEqual(sent(effects, "bye"), []);
}

const CHANGES: Record<string, Resource[]> = {
  added: [file("upload", 1.5), file("empty", 0), video, image, script],
  removed: [image, video],
  renamed: [{ ...video, path: "v2" }, { ...image, path: "i2" }, script],
  reordered: [script, image, video],
  changed: [file("script 2", 3), video, image],
  copied: [video, image, { ...video, path: "copy" }],
};

for (const [change, files] of Object.entries(CHANGES)) {
  test(`after files were ${change}, all unchanged ones come from a peer, whichever side is newer`, () => {
    const changed = deployment(...files);
    for (const [theirs, ours] of [
      [BEFORE, changed],
      [changed, BEFORE],
    ] as const) {
      const [holder, newcomer] = pair(theirs, ours);
      const common = ours.files.filter(({ root }) => theirs.files.some((other) => other.root === root));
      for (const one of common) newcomer.requests(ours, one);
      exchange([holder, newcomer]);
      assert.deepEqual(
        ours.files.filter((one) => one.sizeBytes > 0 && newcomer.has(ours, one)),
        common,
      );
      assert.deepEqual(of(newcomer.effects, "fetch-origin"), []);
      assertPeaceful(holder, newcomer);
    }
  });
}

test("a file that the peer lacks goes to the origin as soon as its list has arrived", () => {
  const [holder, newcomer] = pair(deployment(script), AFTER);
  newcomer.requests(AFTER, video);
  assert.deepEqual(of(newcomer.effects, "fetch-origin"), []);
  exchange([holder, newcomer], 4);
  assert.equal(of(newcomer.effects, "fetch-origin").length, 1);
  assert.equal(newcomer.engine.hasPeers(AFTER.content, newcomer.now + 1000), false);
});

test("a file that a peer of another deployment is fetching is left to it, and arrives piece by piece", () => {
  const [first, second] = [new Visitor(1), new Visitor(2)];
  first.loads(BEFORE);
  second.loads(AFTER);
  const [fetch] = of(first.requests(BEFORE, video), "fetch-origin");
  assert.equal(fetch?.count, 7);
  connect(first, second);
  exchange([first, second], 5);
  second.requests(AFTER, video);
  for (let piece = 0; piece < 7; piece++) {
    first.verifies(piece, BEFORE);
    first.input({ type: "found", content: BEFORE.content, piece });
    exchange([first, second], 8);
  }
  assert.ok(second.has(AFTER, video));
  assert.deepEqual(of(second.effects, "fetch-origin"), []);
});

test("two deployments that want a file together never both wait for the other", () => {
  for (let number = 2; number < 20; number++) {
    const [one, other] = [new Visitor(1), new Visitor(number)];
    one.loads(BEFORE);
    other.loads(AFTER);
    connect(one, other);
    one.requests(BEFORE, video);
    other.requests(AFTER, video);
    exchange([one, other], 10);
    const running = ({ effects }: Visitor) =>
      of(effects, "fetch-origin").length - of(effects, "cancel-origin").length;
    assert.ok(running(one) + running(other) > 0, `peer ${number}`);
  }
});

test("manifests that are added and removed on a connection gain and lose their files", () => {
  const [holder, newcomer] = pair(deployment(script), deployment(file("other", 1)));
  const both = [holder, newcomer];
  const [videos, images] = [deployment(file("first", 1), video), deployment(image)];
  exchange(both, 5);
  holder.loads(videos, [video]);
  exchange(both, 5);
  newcomer.loads(AFTER);
  assert.deepEqual([newcomer.copies(AFTER, video), newcomer.copies(AFTER, image)], [1, 0]);
  holder.loads(images, [image]);
  holder.input({ type: "content-removed", content: videos.content });
  exchange(both, 5);
  assert.deepEqual([newcomer.copies(AFTER, video), newcomer.copies(AFTER, image)], [0, 1]);
  newcomer.requests(AFTER, image);
  exchange(both, 10);
  assert.ok(newcomer.has(AFTER, image));
  assertPeaceful(...both);
});

test("a download continues while the peer changes to our manifest and back", () => {
  const large = file("large", 200);
  const [theirs, ours] = [deployment(script, large), deployment(large)];
  const [holder, newcomer] = pair(theirs, ours);
  const both = [holder, newcomer];
  exchange(both, 5);
  newcomer.requests(ours, large);
  exchange(both, 3);
  holder.loads(ours, [large]);
  exchange(both, 3);
  assert.equal(sent(newcomer.effects, "open").length, 1);
  assert.ok(!newcomer.has(ours, large));
  holder.input({ type: "content-removed", content: ours.content });
  exchange(both, 150);
  assert.ok(newcomer.has(ours, large));
  assertPeaceful(...both);
});

test("peers with the same manifest that met in a file swarm open it, and list no files", () => {
  const [holder, newcomer] = pair(BEFORE, BEFORE);
  newcomer.requests(BEFORE, script);
  exchange([holder, newcomer]);
  assert.ok(newcomer.has(BEFORE, script));
  assert.deepEqual([sent(holder.effects, "open").length, sent(holder.effects, "files")], [1, []]);
});

test("a peer without file lists gets its manifest's files, and neither a list nor the id of another manifest", () => {
  for (const swarm of [BEFORE.content, SOME_FILE_SWARM]) {
    const [holder, plain] = [new Visitor(1), new Visitor(2, {}, true)];
    holder.loads(AFTER, AFTER.files);
    holder.loads(BEFORE, BEFORE.files);
    plain.loads(BEFORE);
    connect(holder, plain, swarm);
    plain.requests(BEFORE, script);
    exchange([holder, plain]);
    assert.ok(plain.has(BEFORE, script));
    assert.deepEqual([...sent(holder.effects, "proofs"), ...sent(holder.effects, "files")], []);
    assert.deepEqual(
      sent(holder.effects, "open").map(({ content }) => content),
      [BEFORE.content],
    );
  }
});

test("a visitor that does not upload offers no file until it does", () => {
  const [holder, newcomer] = pair();
  holder.input({ type: "upload-allowed", allowed: false });
  exchange([holder, newcomer], 5);
  assert.equal(newcomer.copies(AFTER, video), 0);
  holder.input({ type: "upload-allowed", allowed: true });
  exchange([holder, newcomer], 10);
  assert.equal(newcomer.copies(AFTER, video), 1);
});

fullTest(
  "of many files the largest are listed, any other when it is wanted, and the list stays within its limit",
  () => {
    const many = Array.from({ length: 5000 }, (_, at) => file(`file ${at}`, (20_000 + at) / CHUNK));
    const ours = deployment(...many);
    const [holder, newcomer] = pair(deployment(script, ...many), ours);
    const [smallest, largest] = [many[0], many.at(-1)] as [Resource, Resource];
    exchange([holder, newcomer], 5);
    assert.equal(sent(holder.effects, "files").flatMap(({ files }) => files).length, 1024);
    assert.deepEqual([newcomer.copies(ours, smallest), newcomer.copies(ours, largest)], [0, 1]);
    newcomer.requests(ours, smallest);
    exchange([holder, newcomer], 3);
    assert.equal(newcomer.copies(ours, smallest), 1);
    for (let piece = 0; piece < many.length; piece++)
      newcomer.input({ type: "found", content: ours.content, piece });
    exchange([holder, newcomer], 10);
    assert.ok(sent(newcomer.effects, "files").some(({ restart }) => restart));
    assertPeaceful(holder, newcomer);
  },
);

const STRANGER = peerNo(9);
const HEADER = { handle: 0, request: 0 } as const;

/** A holder of `site`, and a peer in a file swarm that the test plays. */
function withStranger(site: Deployment = BEFORE, capabilities = CAN_SHARE_FILES) {
  const holder = new Visitor(1);
  holder.loads(site, site.files);
  holder.accepts(STRANGER, SOME_FILE_SWARM);
  const says = (frame: Frame) => holder.receives(STRANGER, frame);
  says({ type: "hello", handle: 0, request: capabilities, version: PROTOCOL_VERSION, peer: STRANGER });
  const entry = (one: Resource, from = STRANGER) => ({
    locator: fileLocator(one),
    proof: fileProof({ hash: sha256, from, to: holder.id }, one),
    whole: false,
  });
  return { holder, says, entry };
}

test("a peer that knows one file gets that file, and learns no content id, root or neighbour", () => {
  const { holder, says, entry } = withStranger();
  const neighbour = new Visitor(2);
  neighbour.loads(BEFORE);
  connect(holder, neighbour, BEFORE.content);
  const proofs = sent(holder.effects, "proofs", STRANGER).flatMap((frame) => frame.proofs);
  says({ type: "proofs", ...HEADER, proofs });
  const returned = sent(holder.effects, "files", STRANGER).flatMap(({ files }) => files);
  assert.equal(returned.length, 3);
  const files = [entry(image), entry(video, neighbour.id), ...returned];
  says({ type: "files", ...HEADER, restart: false, files });
  says({ type: "interested", ...HEADER, now: 1, runs: [{ first: 0, count: 2 ** 32 - 1 }] });
  const pieces = [...files.map((_, index) => listPiece(index, 0)), listPiece(0, 1)];
  for (const [at, piece] of pieces.entries())
    says({ type: "request", handle: 0, request: at + 1, piece, offset: 0, length: 100 });
  exchange([holder, neighbour], 600);
  const requestsOf = (type: "chunk" | "reject") => sent(holder.effects, type).map(({ request }) => request);
  assert.deepEqual([requestsOf("chunk"), requestsOf("reject")], [[1], [2, 3, 4, 5, 6]]);

  const wireTo = (id: string) =>
    of(holder.effects, "send")
      .flatMap(({ peer, frame }) => (peer === id ? toHex(encodeFrame(frame)) : []))
      .join();
  for (const secret of [BEFORE.content, neighbour.id, ...BEFORE.files.map(({ root }) => toHex(root))])
    assert.ok(!wireTo(STRANGER).includes(secret.slice(-24)), secret);
  assert.ok(!wireTo(neighbour.id).includes(STRANGER), "it is not gossiped into the manifest's swarm");
  assertPeaceful(holder);
});

test("a peer with the most contents open that it may still shares the files of a manifest that we add", () => {
  const { holder, says, entry } = withStranger(deployment(script));
  says({ type: "proofs", ...HEADER, proofs: [peerNo(7)] });
  for (let handle = 1; handle <= 64; handle++) {
    const { content } = deployment(file(`made up ${handle}`, 1));
    says({ type: "open", handle, request: 0, content, pieces: 1, bits: new Uint8Array(1) });
  }
  says({ type: "files", ...HEADER, restart: false, files: [{ ...entry(image), whole: true }] });
  holder.loads(AFTER);
  assert.equal(holder.copies(AFTER, image), 1);
  assertPeaceful(holder);
});

test("invalid frames about a file list end the connection", () => {
  const listed = (count: number, from = 0) =>
    Array.from({ length: count }, (_, at) => ({ locator: 0, proof: peerNo(from + at), whole: true }));
  const list = (files: ReturnType<typeof listed>, restart = false): Frame => ({
    type: "files",
    ...HEADER,
    restart,
    files,
  });
  const CASES: Record<string, Frame[]> = {
    "a file twice": [list(listed(1)), list(listed(1))],
    "too many files": [list(listed(MAX_LISTED_FILES)), list(listed(1, MAX_LISTED_FILES))],
    "a piece of no file": [list(listed(1)), { type: "have", ...HEADER, pieces: [listPiece(1, 0)] }],
    "a request for no file": [{ type: "request", ...HEADER, piece: 0, offset: 0, length: 1 }],
    gossip: [{ type: "peers", ...HEADER, added: [], dropped: [] }],
    "a flood of restarts": Array.from({ length: 257 }, () => list([], true)),
    "a flood of proofs": Array.from({ length: 257 }, () => ({ type: "proofs", ...HEADER, proofs: [] })),
  };
  for (const [name, frames] of Object.entries(CASES)) {
    const { says } = withStranger();
    const byes = frames.map((frame) => sent(says(frame), "bye")[0]?.reason);
    assert.deepEqual(byes, [...frames.slice(1).map(() => undefined), "violation"], name);
  }
  const { says } = withStranger(BEFORE, 0);
  assert.equal(sent(says(list([])), "bye")[0]?.reason, "violation", "without the capability");
});

test("a peer of another deployment that sends a corrupt piece is banned", () => {
  const [holder, newcomer] = pair();
  exchange([holder, newcomer], 5);
  const step = (input: Parameters<Visitor["input"]>[0]) => newcomer.engine.step(input, newcomer.now);
  newcomer.requests(AFTER, image);
  exchange([newcomer, holder], 1);
  const { request = 0, length = 0 } = sent(newcomer.effects, "request")[0] ?? {};
  const frame = {
    type: "chunk",
    handle: 0,
    request,
    piece: 0,
    offset: 0,
    data: new Uint8Array(length),
  } as const;
  const [verify] = of(step({ type: "frame", peer: holder.id, frame }), "verify");
  assert.deepEqual([verify?.content, verify?.piece], [AFTER.content, 2]);
  assert.equal(sent(step({ type: "corrupt", content: AFTER.content, piece: 2 }), "bye")[0]?.reason, "banned");
});
