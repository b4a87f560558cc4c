import assert from "node:assert/strict";
import { test } from "node:test";
import type { Resource } from "#sdk/content/manifest.ts";
import type { TrackQuery } from "#sdk/engine/io.ts";
import { fileLocator } from "#sdk/protocol/knowledge.ts";
import { contentNo } from "#test/simulator/sim-content.ts";
import { connect, exchange, file, type Title, Visitor } from "#test/support/engine/deployments.ts";
import { of } from "#test/support/engine/stage.ts";

const [FILM, OTHER] = [contentNo(101), contentNo(102)];
const SEGMENTS = Array.from({ length: 6 }, (_, n) => file(`segment ${n}`, 1));
const loaded = (name: number) => ({ name, locator: fileLocator(SEGMENTS[name] as Resource), pieces: 1 });

/** A segment's name is its number, plus `shift`. */
function holds(
  visitor: Visitor,
  title: Title,
  numbers: readonly number[],
  { files = SEGMENTS, shift = 0 } = {},
): void {
  for (const n of numbers) {
    visitor.adopts(title, files[n] as Resource);
    visitor.input({
      type: "segments-named",
      content: title.content,
      names: [[n + shift, title.geometry.indices.end - 1]],
    });
  }
}

/** A viewer that has loaded segment 0, and a peer. */
function pair() {
  const [viewer, peer] = [new Visitor(1), new Visitor(2)];
  const [own, title] = [viewer.opensTitle(FILM), peer.opensTitle(FILM)];
  connect(viewer, peer, FILM);
  exchange([viewer, peer], 4);
  const found = (more: Partial<TrackQuery> = {}) => {
    const query = { track: "video", loaded: loaded(0), names: [1, 2, 3, 4], loading: [], ...more };
    const ask = () => of(viewer.input({ type: "track-query", content: own.content, query }), "event");
    ask();
    exchange([viewer, peer], 20);
    return ask().flatMap(({ event }) =>
      event.type === "availability" ? event.segments.map(([, one]) => one) : [],
    );
  };
  return { viewer, peer, own, title, found };
}

test("a peer says which segments it has, is loading or wants, and again when that changes", () => {
  const { peer, title, found } = pair();
  holds(peer, title, [0, 1]);
  peer.input({
    type: "track-query",
    content: title.content,
    query: { track: "video", names: [2, 3], loading: [2] },
  });
  assert.deepEqual(found(), ["held", "loading", "wanted", "none"]);
  holds(peer, title, [2]);
  peer.input({ type: "lost", content: title.content, piece: 1 });
  assert.deepEqual(found(), ["none", "held", "wanted", "none"]);
});

test("another encoding under the same names differs, and a peer of unknown encoding counts for one segment", () => {
  const [old, unknown] = [pair(), pair()];
  holds(old.peer, old.title, [0, 1, 2], { files: SEGMENTS.map((_, n) => file(`old ${n}`, 1)) });
  holds(unknown.peer, unknown.title, [2, 3, 4]);
  assert.deepEqual(
    [old.found(), unknown.found()],
    [Array(4).fill("differs"), ["none", "held", "none", "none"]],
  );
});

test("a peer with other URLs is expected to have the two segments after one that it has", () => {
  const shift = 100;
  const { peer, title, found } = pair();
  holds(peer, title, [0, 1, 2], { shift });
  assert.deepEqual(found(), ["held", "held", "none", "none"]);
  assert.deepEqual(found({ loaded: loaded(3), names: [4, 5] }), ["none", "none"]);
});

test("a peer that may not upload has nothing, and one of another title is neither asked nor told", () => {
  const { peer, viewer, own, title, found } = pair();
  holds(peer, title, [0, 1]);
  assert.equal(found()[0], "held");
  peer.input({ type: "upload-allowed", allowed: false });
  assert.deepEqual(found(), Array(4).fill("none"));

  peer.input({ type: "upload-allowed", allowed: true });
  const stranger = new Visitor(3);
  stranger.opensTitle(OTHER);
  for (const one of [peer, viewer]) connect(stranger, one);
  exchange([viewer, peer, stranger], 4);
  peer.receives(stranger.id, { type: "query", handle: 0, request: 1, names: [0, 1] });
  viewer.input({
    type: "track-query",
    content: own.content,
    query: { track: "video", names: [5], loading: [] },
  });
  const told = [...peer.outbox, ...viewer.outbox]
    .filter((one) => one.peer === stranger.id)
    .map(({ frame }) => frame);
  assert.deepEqual(told, [{ type: "hits", handle: 0, request: 1, hits: [] }]);
});

test("a peer whose page has a backlog is waited for, until that ends", () => {
  const { peer, title, found } = pair();
  const backlog = (hasBacklog: boolean) =>
    peer.input({ type: "segment-backlog", content: title.content, hasBacklog });
  backlog(true);
  assert.deepEqual(found(), Array(4).fill("loading"));
  holds(peer, title, [0, 1]);
  assert.deepEqual(found(), ["held", "loading", "loading", "loading"]);
  backlog(false);
  assert.deepEqual(found(), ["held", "none", "none", "none"]);
});

test("a silent peer is waited for once, for three seconds", () => {
  const { viewer, own } = pair();
  const { content } = own;
  const ask = (name: number) =>
    of(
      viewer.input({ type: "track-query", content, query: { track: "video", names: [name], loading: [] } }),
      "event",
    ).flatMap(({ event }) => (event.type === "availability" ? event.segments : []));
  assert.deepEqual(ask(1), [[1, "unknown"]]);
  viewer.wait(3000);
  assert.deepEqual(
    [...ask(1), ...ask(2)],
    [
      [1, "none"],
      [2, "none"],
    ],
  );
});
