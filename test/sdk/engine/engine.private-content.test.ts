import assert from "node:assert/strict";
import { test } from "node:test";
import { toHex } from "#sdk/base/bytes.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { MAX_BROADCAST_RESOURCES, MAX_PRIVATE_RESOURCES } from "#sdk/engine/transfer/transfer.ts";
import { encodeFrame } from "#sdk/protocol/frame.ts";
import { MAX_LISTED_FILES } from "#sdk/protocol/limits.ts";
import {
  connect,
  deployment,
  exchange,
  file,
  SOME_FILE_SWARM as SWARM,
  Visitor,
} from "#test/support/engine/deployments.ts";
import { CHUNK, CONTENT, of, Stage, sent } from "#test/support/engine/stage.ts";
import { fullTest } from "#test/support/full.ts";

const SEGMENT = file("segment", 6.5);
const ADVERT = file("advert", 3);

function segments(count: number, pieces: number, from = 0): Resource[] {
  return Array.from({ length: count }, (_, at) => file(`segment ${from + at}`, pieces));
}

/** Two connected viewers of one title. The second has other piece numbers. */
function viewers(number = 2) {
  const [one, other] = [new Visitor(1), new Visitor(number)];
  const [first, second] = [one.opensTitle(SWARM), other.opensTitle(SWARM)];
  other.learns(second, ADVERT);
  connect(one, other);
  const talk = (rounds = 10) => {
    exchange([one, other], rounds);
    for (const { effects } of [one, other]) assert.deepEqual(sent(effects, "bye"), []);
  };
  talk(4);
  return { one, other, first, second, talk };
}

test("a segment comes from a peer, whether the peer listed it before or after we learned of it", () => {
  for (const isListedFirst of [true, false]) {
    const { one, other, first, second, talk } = viewers();
    const steps = [() => one.adopts(first, SEGMENT), () => other.learns(second, SEGMENT)];
    for (const step of isListedFirst ? steps : steps.reverse()) {
      step();
      talk();
    }
    other.requests(second, SEGMENT, true);
    talk(30);
    assert.ok(other.has(second, SEGMENT));
    assert.deepEqual(of(other.effects, "fetch-origin"), []);
  }
});

test("the id of a private content is not announced, opened or proved", () => {
  const { one, other, first, second, talk } = viewers();
  one.adopts(first, SEGMENT);
  other.learns(second, SEGMENT);
  other.loads({ ...deployment(SEGMENT), content: first.content });
  talk(600);
  one.input({ type: "content-removed", content: first.content });
  assert.deepEqual([...sent(one.effects, "open"), ...sent(other.effects, "open")], []);
  for (const effect of [...of(one.effects, "announce"), ...of(one.effects, "leave")])
    assert.equal(effect.content, SWARM);
  for (const { frame } of of(one.effects, "send"))
    assert.ok(!toHex(encodeFrame(frame)).includes(first.content));
});

test("a private content and a manifest with the same files serve each other", () => {
  const [viewer, visitor] = [new Visitor(1), new Visitor(2)];
  const [title, site] = [viewer.opensTitle(), deployment(ADVERT, SEGMENT)];
  visitor.loads(site, [SEGMENT]);
  connect(viewer, visitor);
  exchange([viewer, visitor], 4);
  viewer.learns(title, SEGMENT);
  viewer.adopts(title, ADVERT);
  exchange([viewer, visitor], 10);
  viewer.requests(title, SEGMENT, true);
  visitor.requests(site, ADVERT);
  exchange([viewer, visitor]);
  assert.ok(viewer.has(title, SEGMENT) && visitor.has(site, ADVERT));
});

test("what a peer wanted and fetched before we learned of the segment counts afterwards", () => {
  const { one, other, first, second, talk } = viewers();
  one.learns(first, SEGMENT);
  assert.equal(of(one.requests(first, SEGMENT, true), "fetch-origin").length, 1);
  talk(4);
  other.learns(second, SEGMENT);
  assert.equal(sent(other.effects, "unchoke").length, 1);
  other.requests(second, SEGMENT, true);
  talk();
  assert.deepEqual(of(other.effects, "fetch-origin"), []);
});

test("of two viewers who want a segment together exactly one fetches it, and either may be the one", () => {
  const running = ({ effects }: Visitor) =>
    of(effects, "fetch-origin").length - of(effects, "cancel-origin").length;
  const outcomes = new Set<string>();
  for (const [at, segment] of segments(12, 8).entries()) {
    const { one, other, first, second, talk } = viewers(2 + (at % 2));
    one.learns(first, segment);
    other.learns(second, segment);
    one.requests(first, segment, true);
    other.requests(second, segment, true);
    talk();
    outcomes.add(`${running(one)} ${running(other)}`);
  }
  assert.deepEqual([...outcomes].sort(), ["0 1", "1 0"]);
});

test("segments are prefetched from peers, and a root that was added many times still arrives", () => {
  const { one, other, first, second, talk } = viewers();
  one.adopts(first, SEGMENT, ADVERT, SEGMENT);
  talk();
  for (let copy = 0; copy < 20; copy++) other.learns(second, SEGMENT);
  other.requests(second, ADVERT, true);
  other.input({ type: "prefetch", content: second.content, runs: [second.geometry.piecesOf(20)] });
  talk(30);
  assert.ok(other.has(second, ADVERT) && other.has(second, SEGMENT));
  assert.deepEqual(of(other.effects, "fetch-origin"), []);
});

test("new pieces are not requested until the store has responded, and then only those that it lacks", () => {
  const [stage, geometry, { content }] = [new Stage(), Geometry.growing(), CONTENT];
  stage.add({ content, geometry });
  geometry.add(file("stored in part", 20));
  const [{ run } = assert.fail()] = of(stage.input({ type: "content-grew", content }), "find-stored");
  assert.deepEqual(of(stage.want({}, { firstByteMs: 0 }), "fetch-origin"), []);
  const effects = stage.input({ type: "stored", content, run, pieces: [0, 1] });
  assert.equal(of(effects, "fetch-origin")[0]?.first, 2);
  assert.deepEqual(
    of(effects, "deliver").map(({ source }) => source.from),
    ["store", "store"],
  );
});

fullTest("all pieces of a peer that is 900 segments ahead are known when we get there", () => {
  const { one, other, first, second, talk } = viewers();
  const film = segments(900, 24);
  one.learns(first, ...film);
  // Listed before they are whole, each of its pieces needs a `have`.
  for (const resource of film.keys())
    one.input({ type: "found", content: first.content, piece: 24 * resource });
  talk();
  for (let piece = 0; piece < first.geometry.end; piece++)
    one.input({ type: "found", content: first.content, piece });
  talk();
  other.learns(second, ...film);
  assert.equal(other.engine.pieceCountOf(one.id, second.content), 900 * 24);
  assert.equal(other.copies(second, film[899] as Resource), 1);
});

fullTest("a new peer learns of all segments of an hour in 2 s, also of the first", () => {
  const [one, other] = [new Visitor(1), new Visitor(2)];
  const [first, second] = [one.opensTitle(SWARM), other.opensTitle(SWARM)];
  const film = segments(1800, 1);
  one.adopts(first, ...film);
  other.learns(second, ...film);
  connect(one, other);
  exchange([one, other], 10);
  assert.equal(other.engine.pieceCountOf(one.id, second.content), film.length);
});

fullTest("sharing continues over more segments than a file list holds, in a window of constant size", () => {
  const { one, other, first, second, talk } = viewers();
  for (let from = 0; from < 2 * MAX_LISTED_FILES; from += 500) {
    const batch = segments(500, 1, from);
    const last = batch[499] as Resource;
    one.adopts(first, ...batch);
    talk();
    other.learns(second, ...batch);
    other.requests(second, last, true);
    talk();
    assert.ok(other.has(second, last), `segment ${from + 499}`);
  }
  assert.deepEqual(of(other.effects, "fetch-origin"), []);
  for (const { geometry } of [first, second])
    assert.equal(geometry.indices.end - geometry.indices.first, MAX_PRIVATE_RESOURCES);
  assert.ok((one.engine.have(first.content)?.length ?? 0) < MAX_PRIVATE_RESOURCES + 8);
  assert.ok(other.engine.pieceCountOf(one.id, second.content) < MAX_PRIVATE_RESOURCES + 8);
});

test("a live stream has a smaller window than a title", () => {
  const viewer = new Visitor(1);
  const windows = [viewer.opensBroadcast(), viewer.opensTitle()].map((title) => {
    viewer.learns(title, ...segments(MAX_PRIVATE_RESOURCES + 10, 1));
    return title.geometry.indices.end - title.geometry.indices.first;
  });
  assert.deepEqual(windows, [MAX_BROADCAST_RESOURCES, MAX_PRIVATE_RESOURCES]);
});

test("a wanted resource is not evicted, and a want for an evicted one fails", () => {
  const viewer = new Visitor(1);
  const title = viewer.opensTitle();
  viewer.learns(title, ADVERT, SEGMENT);
  viewer.requests(title, SEGMENT, true);
  viewer.learns(title, ...segments(MAX_PRIVATE_RESOURCES + 10, 1));
  assert.equal(title.geometry.indices.first, 1);
  const [failed] = of(viewer.want({ content: title.content, resource: 0, end: CHUNK }), "want-failed");
  assert.equal(failed?.error.code, "unknown-resource");
});

test("a segment that the peer has evicted since it listed it is not waited for", () => {
  const { one, other, first, second, talk } = viewers();
  one.adopts(first, SEGMENT);
  talk();
  one.learns(first, ...segments(MAX_PRIVATE_RESOURCES, 1));
  other.learns(second, SEGMENT);
  assert.equal(other.copies(second, SEGMENT), 1);
  other.requests(second, SEGMENT, true);
  talk();
  assert.equal(of(other.effects, "fetch-origin").length, 1);
});

test("once a peer wants or prefetches a segment that the store has evicted, no evicted one stays offered", () => {
  for (const prefetches of [false, true]) {
    const { one, other, first, second, talk } = viewers();
    const files = segments(3, 1) as [Resource, Resource, Resource];
    one.adopts(first, ...files);
    other.learns(second, ...files);
    talk();
    other.requests(second, files[2], true);
    talk();
    for (const piece of [0, 1]) one.input({ type: "lost", content: first.content, piece });
    const runs = [second.geometry.piecesOf(1)];
    if (prefetches) other.input({ type: "prefetch", content: second.content, runs });
    else other.requests(second, files[0], true);
    talk();
    assert.deepEqual(
      files.map((segment) => other.copies(second, segment)),
      [0, 0, 1],
    );
  }
});

test("a peer that lacks one listed piece of a VOD segment no longer counts for the others", () => {
  const { one, other, first, second, talk } = viewers();
  one.adopts(first, SEGMENT);
  other.learns(second, SEGMENT);
  talk();
  other.requests(second, SEGMENT, true);
  const [request] = sent(other.receives(one.id, { type: "unchoke", handle: 0, request: 0 }), "request");
  assert.ok(request);
  other.receives(one.id, { type: "reject", handle: 0, request: request.request, reason: "not-had" });
  assert.equal(other.copies(second, SEGMENT), 0);
});

test("hundreds of title changes in a burst stay within the peer's rate limit, and the last title is shared", () => {
  const { one, other, first, second, talk } = viewers();
  let title = first;
  for (let change = 0; change < 300; change++) {
    one.input({ type: "content-removed", content: title.content });
    title = one.opensTitle(SWARM);
  }
  one.adopts(title, ADVERT);
  talk(100);
  assert.equal(other.copies(second, ADVERT), 1);
});

test("word of a segment passes through a peer, also to a viewer who learns of the segment afterwards", () => {
  const all = [new Visitor(1), new Visitor(2), new Visitor(3)] as const;
  const [first, relay, last] = all;
  const titles = new Map(all.map((one) => [one, one.opensTitle(SWARM)]));
  connect(first, relay);
  connect(relay, last);
  exchange(all, 4);
  for (const [one, title] of titles) {
    one.learns(title, SEGMENT);
    one.requests(title, SEGMENT, true);
    exchange(all, 4);
  }
  assert.deepEqual(
    all.map(({ effects }) => [of(effects, "fetch-origin").length, sent(effects, "bye")]),
    [
      [1, []],
      [0, []],
      [0, []],
    ],
  );
});

test("a live viewer waits for a seeder that has not learned of the segment yet, and for no other peer", () => {
  for (const seedsLive of [true, false]) {
    const [viewer, other] = [new Visitor(1), new Visitor(2, { seedsLive })];
    const title = viewer.opensBroadcast(SWARM);
    const theirs = other.opensBroadcast(SWARM);
    connect(viewer, other);
    viewer.adopts(title, ADVERT);
    other.adopts(theirs, ADVERT);
    exchange([viewer, other], 10);
    viewer.learns(title, SEGMENT);
    viewer.requests(title, SEGMENT, true);
    exchange([viewer, other], 50);
    assert.equal(of(viewer.effects, "fetch-origin").length, seedsLive ? 0 : 1);
  }
});

test("a live viewer waits for the rest of a block of which a peer has announced the first piece", () => {
  const [viewer, other] = [new Visitor(1), new Visitor(2)];
  const [title, theirs] = [viewer.opensBroadcast(SWARM), other.opensBroadcast(SWARM)];
  connect(viewer, other);
  other.learns(theirs, SEGMENT);
  other.input({ type: "found", content: theirs.content, piece: 0 });
  exchange([viewer, other], 20);
  viewer.learns(title, SEGMENT);
  viewer.requests(title, SEGMENT, true);
  exchange([viewer, other], 50);
  // Blocks have two pieces here.
  assert.deepEqual(
    of(viewer.effects, "fetch-origin").map(({ first }) => first),
    [2],
  );
});
