import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { Deadline, Effect } from "#sdk/engine/io.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, of, peerNo, Stage, sent } from "#test/support/engine/stage.ts";

const A = peerNo(1);
const DEADLINE = { firstByteMs: 4 * second, minBytesPerSecond: 1e9, reorderMs: 10 * second };

/** A viewer who requests a live segment of twenty pieces, which its peer has. */
function viewer({ uploads = false, deadline = {} as Partial<Deadline>, others = [] as number[] } = {}) {
  const live = liveContent(1);
  const stage = new Stage({ snubAfterMs: 60 * second, maxPipeline: 1 });
  stage.input({ type: "upload-allowed", allowed: uploads });
  const resource = live.publish(ALL.length);
  stage.add(live);
  stage.meet(A, { content: live, have: ALL });
  for (const other of others) stage.meet(peerNo(other), { content: live });
  stage.want({ content: live.content, resource, playing: true }, { ...DEADLINE, ...deadline });
  return {
    stage,
    live,
    /** The peer responds to the pending request after this time. Returns its piece. */
    receive(afterMs = 10): number {
      stage.wait(afterMs);
      const request = sent(stage.effects, "request", A).at(-1);
      assert.ok(request);
      stage.answers(A, request);
      stage.verifies(request.piece, live);
      return request.piece;
    },
    find(...pieces: number[]) {
      for (const piece of pieces) stage.input({ type: "found", content: live.content, piece });
    },
  };
}

const ranges = (effects: readonly Effect[]) =>
  of(effects, "fetch-origin").map(({ first, count }) => [first, first + count]);

test("peers fill a live segment from both ends, so that one request fetches the rest at the deadline", () => {
  const { stage, receive } = viewer();
  const pieces = Array.from({ length: 12 }, () => receive());
  assert.deepEqual(
    pieces.toSorted((a, b) => a - b),
    [0, 1, 2, 3, 12, 13, 14, 15, 16, 17, 18, 19],
  );
  assert.deepEqual(ranges(stage.wait(3700)), []);
  assert.deepEqual(ranges(stage.wait(300)), [[4, 12]]);
});

test("a peer's neighbours begin at different ends, by their ids", () => {
  const first = (...others: number[]) => viewer({ others }).receive();
  assert.deepEqual([first(900), first(100), first(100, 200)], [19, 0, 19]);
});

test("those of one end take different pieces", () => {
  const firstTwo = (...others: number[]) => {
    const { receive } = viewer({ others });
    return [receive(), receive()];
  };
  assert.deepEqual(
    [firstTwo(700, 800, 900), firstTwo(100, 200, 900)],
    [
      [18, 16],
      [19, 17],
    ],
  );
});

test("on a slow link a segment falls back step by step, and nothing is prefetched beside it", () => {
  const { stage, live } = viewer({ deadline: { stepBytes: 9 * CHUNK } });
  const [{ fetch = 0 } = {}, ...more] = of(stage.wait(4 * second), "fetch-origin");
  assert.deepEqual([ranges(stage.effects), more], [[[0, 9]], []]);
  stage.originBrings(fetch, ALL.slice(0, 9), live);
  stage.input({ type: "origin-done", fetch });
  assert.deepEqual(ranges(stage.effects).slice(1), [[9, 20]]);

  const prefetches = (deadline: Partial<Deadline>) => {
    const { stage, live } = viewer({ deadline });
    const runs = [live.geometry.piecesOf(stage.publish(live, 1))];
    stage.meet(peerNo(900), { content: live, have: [20] });
    stage.input({ type: "prefetch", content: live.content, runs });
    stage.wait(100);
    return sent(stage.effects, "request", peerNo(900)).length;
  };
  assert.deepEqual([prefetches({}), prefetches({ stepBytes: CHUNK })], [1, 0]);
});

test("a rarer piece comes before one that is nearer to an end", () => {
  const { stage, live, receive } = viewer();
  stage.meet(peerNo(900), { content: live, have: ALL.filter((piece) => piece !== 9), serves: false });
  assert.deepEqual([receive(), receive()], [19, 9]);
});

test("the next piece for the player comes first before it would time out", () => {
  const { receive } = viewer({ deadline: { stallMs: 3 * second } });
  assert.deepEqual([receive(), receive(1100), receive()], [19, 18, 0]);
});

test("a fallback repeats up to 192 KiB that the viewer has, rather than be two requests", () => {
  const fallback = (...pieces: number[]) => {
    const { stage, find } = viewer();
    find(...pieces);
    return ranges(stage.wait(4 * second));
  };
  assert.deepEqual(fallback(5, 6, 7), [[0, 20]]);
  assert.deepEqual(fallback(5, 6, 7, 8), [
    [0, 5],
    [9, 20],
  ]);
});

test("the less is missing, the later it falls back", () => {
  const fallsBackAtMs = (found: number) => {
    const { stage, find } = viewer({ deadline: { firstByteMs: second, minBytesPerSecond: 10 * CHUNK } });
    find(...ALL.slice(0, found));
    const since = stage.now;
    while (ranges(stage.wait(50)).length === 0 && stage.now < since + 4 * second);
    return stage.now - since;
  };
  assert.deepEqual([fallsBackAtMs(0), fallsBackAtMs(10)], [850, 1850]);
});

test("a viewer who uploads fetches early what its peers will not send in time, and one who does not waits", () => {
  const early = (uploads: boolean, pieceMs: number) => {
    const { stage, receive } = viewer({ uploads });
    for (let ms = 0; ms + pieceMs <= 1600; ms += pieceMs) receive(pieceMs);
    return of(stage.effects, "fetch-origin").map(({ count }) => count);
  };
  assert.deepEqual(early(true, 400), [12]);
  assert.deepEqual(early(true, 160), []);
  assert.deepEqual(early(false, 400), []);
});

test("a request that a peer has started too is cancelled by one of them, unless its response has begun", () => {
  const cancellations = (hasBegun: boolean) =>
    ALL.filter((peer) => {
      const live = liveContent(1);
      const stage = new Stage();
      const resource = live.publish(1);
      const pair = live.publish(2);
      stage.add(live);
      stage.meet(peerNo(peer + 1), { content: live });
      const want = { content: live.content, resource: hasBegun ? pair : resource, playing: true };
      const [{ fetch = 0, first = 0, count = 0 } = {}] = of(
        stage.want({ ...want, end: (hasBegun ? 2 : 1) * CHUNK }, DEADLINE),
        "fetch-origin",
      );
      if (hasBegun) stage.originBrings(fetch, [first], live);
      stage.fetches(peerNo(peer + 1), { first, count });
      stage.wait(200);
      return of(stage.effects, "cancel-origin").length > 0;
    }).length;
  assert.ok(cancellations(false) > 0 && cancellations(false) < ALL.length);
  assert.equal(cancellations(true), 0);
});

test("on a full origin, the deadline does not repeat a promised download, nor a piece of it that a neighbour has just got", () => {
  const fallsBackAtMs = (promisesFirstMs: number | undefined, arrivesAtMs?: number) => {
    const live = liveContent(1);
    const stage = new Stage({ snubAfterMs: 60 * second });
    const resource = live.publish(1);
    stage.add(live);
    stage.meet(A, { content: live });
    stage.input({ type: "playing", content: live.content, playing: { track: 1 } });
    stage.receives(A, { type: "expecting", handle: 1, request: 0, piece: 0 });
    const deadline = { ...DEADLINE, firstByteMs: second, takeoverMs: 2 * second, promisesFirstMs };
    stage.want({ content: live.content, resource, end: CHUNK, playing: true }, deadline);
    let ms = 0;
    for (; ranges(stage.effects).length === 0 && ms < 10 * second; ms += 100) {
      if (ms === arrivesAtMs) stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [0] });
      stage.wait(100);
    }
    return ms;
  };
  assert.deepEqual(
    [undefined, 4000, 9000].map((ms) => fallsBackAtMs(ms)),
    [900, 4000, 5000],
  );
  assert.equal(fallsBackAtMs(9000, 2000), 3000);
});
