import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { parseDialId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Effect } from "#sdk/engine/io.ts";
import type { RequestFrame } from "#sdk/protocol/frames/request.ts";
import { PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import type { PieceRun } from "#sdk/protocol/piece-run.ts";
import { type SimContent, simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const [A, B] = [peerNo(1), peerNo(2)];
const { content } = CONTENT;
const DIAL = parseDialId("0123456789abcdef");

test("without peers to wait for, everything is fetched from the origin immediately, in one range", () => {
  const stage = new Stage();
  stage.add();
  const [fetch, ...more] = of(stage.want(), "fetch-origin");
  assert.deepEqual([fetch?.first, fetch?.count, fetch?.whole, more.length], [0, 20, true, 0]);
});

test("the origin request waits for the tracker's discovery timeout, and starts when that expires", () => {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "connecting", timeoutMs: 700 } });
  stage.add();
  assert.equal(of(stage.want(), "fetch-origin").length, 0);
  assert.equal(of(stage.wait(699), "fetch-origin").length, 0);
  assert.equal(of(stage.wait(2), "fetch-origin").length, 1);
});

test("after an announce response without candidates, the origin request starts immediately", () => {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  assert.equal(of(stage.want(), "fetch-origin").length, 0);
  const effects = stage.input({ type: "candidates", content, candidates: [], intervalMs: 60_000 });
  assert.equal(of(effects, "fetch-origin").length, 1);
});

test("a want is one request when no peer helps; that of a media element ends with its window", () => {
  const requested = (peers: boolean, isStreamed: boolean) => {
    // A first-byte deadline of 5 s opens a twelfth of the widest window.
    const stage = new Stage({ windowBytes: 12 * CHUNK, firstWindowBytes: 2 * CHUNK });
    stage.add();
    stage.input({ type: "tracker", tracker: { state: "down" } });
    if (peers) stage.meet(A);
    return of(stage.want({ isStreamed }), "fetch-origin").map(({ count }) => count);
  };
  assert.deepEqual([requested(false, false), requested(true, false)], [[20], [20]]);
  assert.deepEqual([requested(false, true), requested(true, true)], [[12], [3]]);
});

test("a peer that connects during a long origin request takes over a long rest, but not a short one", () => {
  const isCancelled = (pieces: number) => {
    const file = simContent(2, [pieces * CHUNK]);
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "down" } });
    stage.add(file);
    // One piece in 10 ms.
    const speed = { bytesPerSecond: 100 * CHUNK, responseMs: 20, trustedMs: 60_000 };
    stage.input({ type: "origin-measured", speed });
    const deadline = { firstByteMs: 0, minBytesPerSecond: Number.POSITIVE_INFINITY, slowdown: 1.1 };
    const [{ fetch = 0 } = {}] = of(
      stage.want({ content: file.content, end: pieces * CHUNK }, deadline),
      "fetch-origin",
    );
    stage.meet(A, { content: file, have: Array.from({ length: pieces }, (_, piece) => piece) });
    for (let piece = 0; piece < 99; piece++) {
      stage.originBrings(fetch, [piece], file);
      stage.input({ type: "consumed", want: 1, position: (piece + 1) * CHUNK });
      stage.wait(10);
    }
    return of(stage.effects, "cancel-origin").some((cancel) => cancel.fetch === fetch);
  };
  assert.deepEqual([100, 400].map(isCancelled), [false, true]);
});

test("dialled peers that do not answer are waited for a second", () => {
  const stage = new Stage({ originLeadMs: 100 });
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  stage.want({}, { firstByteMs: 2000, minBytesPerSecond: 1000 });
  const candidates = [{ peer: A, complete: true }];
  assert.equal(
    of(stage.input({ type: "candidates", content, candidates, intervalMs: 60_000 }), "dial").length,
    1,
  );
  assert.equal(of(stage.wait(999), "fetch-origin").length, 0);
  stage.wait(2);
  assert.equal(
    of(stage.effects, "fetch-origin").reduce((sum, { count }) => sum + count, 0),
    20,
  );
});

test("a dialled peer that answers is waited for in proportion to the time that its answer took", () => {
  const waitedMs = (answeredAfterMs: number, options = {}) => {
    const stage = new Stage({ originLeadMs: 0, ...options });
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add();
    stage.want({}, { firstByteMs: 5000, minBytesPerSecond: 1e9 });
    stage.input({ type: "candidates", content, candidates: [{ peer: A, complete: true }], intervalMs: 6e5 });
    const signalled = { type: "signal", peer: A, content, dial: DIAL } as const;
    stage.input({ ...signalled, signal: { type: "offer" } });
    stage.wait(answeredAfterMs);
    stage.input({ type: "introduced", from: A, content, dial: DIAL, signal: { type: "answer" } });
    let ms = answeredAfterMs;
    for (; of(stage.effects, "fetch-origin").length === 0; ms += 50) stage.wait(50);
    return ms;
  };
  assert.deepEqual(
    [100, 200, 300, 900].map((ms) => waitedMs(ms)),
    [500, 800, 1200, 1900],
  );
  assert.equal(waitedMs(2000, { minConnectTimeoutMs: 2500 }), 4500, "a patient page waits for a late answer");
});

test("if the last visit reached no peer, discovery is skipped until a connection succeeds", () => {
  const stage = new Stage({ peersUnreachable: true });
  const requested = () => of(stage.want({ end: CHUNK }, { firstByteMs: 2000 }), "fetch-origin").length;
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  stage.input({ type: "candidates", content, candidates: [{ peer: B, complete: true }], intervalMs: 6e5 });
  assert.equal(stage.engine.hasPeers(content, stage.now), false);
  assert.equal(requested(), 1);
  stage.input({ type: "connected", peer: B });
  assert.equal(stage.engine.hasPeers(content, stage.now), true);
});

test("a failure of the origin does not wait for peers that are being dialled", () => {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add();
  stage.input({ type: "candidates", content, candidates: [{ peer: A, complete: true }], intervalMs: 6e5 });
  const [fetch] = of(stage.want({}, { firstByteMs: 0 }), "fetch-origin");
  const failure = { kind: "unreachable", error: new RivuletError("origin-failed", "It is down.") } as const;
  stage.input({ type: "origin-failed", fetch: fetch?.fetch ?? 0, failure });
  stage.wait(100);
  assert.equal(of(stage.effects, "want-failed").length, 1);
});

test("if no connection succeeds, only the first want waits for one", () => {
  const stage = new Stage({ originLeadMs: 100 });
  const two = simContent(9, [5 * CHUNK, 5 * CHUNK, 5 * CHUNK]);
  /** How many fetches of the resource start immediately. */
  const want = (resource: number) => {
    const wanted = { content: two.content, resource, end: 5 * CHUNK };
    const fetches = of(stage.want(wanted, { firstByteMs: 2000 }), "fetch-origin");
    return fetches.filter((fetch) => fetch.resource === resource).length;
  };
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(two);
  const candidates = [1, 2].map((n) => ({ peer: peerNo(n), complete: true }));
  stage.input({ type: "candidates", content: two.content, candidates, intervalMs: 60_000 });
  assert.equal(want(0), 0);
  assert.ok(of(stage.wait(5001), "fetch-origin").length > 0);
  assert.equal(want(1), 1, "dials are still under way");
  stage.meet(A, { content: two });
  stage.input({ type: "disconnected", peer: A });
  stage.wait(60_000);
  stage.input({ type: "candidates", content: two.content, candidates, intervalMs: 60_000 });
  assert.equal(want(2), 0);
});

test("with a first-byte deadline of 0 the first piece comes from the origin immediately, even if a peer has it", () => {
  const stage = new Stage();
  stage.add();
  stage.meet(A, { have: ALL });
  const [fetch] = of(stage.want({}, { firstByteMs: 0, minBytesPerSecond: CHUNK }), "fetch-origin");
  assert.equal(fetch?.first, 0);
  assert.ok((fetch?.count ?? 20) < 5);
});

test("pieces are requested from a peer that has them, and from the origin only just before their deadline", () => {
  const stage = new Stage({ minPipeline: 2, originLeadMs: 100, snubAfterMs: 60_000 });
  stage.add();
  stage.meet(A, { have: ALL });
  const effects = stage.want({}, { firstByteMs: 5000 });
  assert.deepEqual(sent(effects, "request").map(({ piece }) => piece).length, 2);
  assert.equal(of(effects, "fetch-origin").length, 0);
  assert.equal(of(stage.wait(4_899), "fetch-origin").length, 0);
  assert.equal(of(stage.wait(2), "fetch-origin")[0]?.first, 0);
});

test("the slower the origin was, the longer its lead, up to a second", () => {
  const fetchedAt = (originMs: number) => {
    const stage = new Stage({ minPipeline: 2, originLeadMs: 100, snubAfterMs: 60_000 });
    stage.add();
    stage.input({ type: "tracker", tracker: { state: "down" } });
    const [alone] = of(stage.want({ end: CHUNK }), "fetch-origin");
    stage.wait(originMs);
    const data = { byteLength: CHUNK };
    stage.input({ type: "origin-piece", fetch: alone?.fetch ?? 0, piece: 0, data });
    stage.verifies(0);
    stage.meet(A, { have: ALL });
    stage.want({ start: CHUNK, end: 2 * CHUNK }, { firstByteMs: 5000 });
    let waited = 0;
    while (waited < 6000 && of(stage.wait(50), "fetch-origin").length === 0) waited += 50;
    return waited;
  };
  assert.deepEqual([50, 700, 3000].map(fetchedAt), [4850, 4250, 3950]);
});

test("a small resource never waits for a peer", () => {
  const page = simContent(4, [9_000]);
  const stage = new Stage();
  stage.add(page);
  stage.meet(A, { content: page, have: [0] });
  const want = { want: 99, content: page.content, resource: 0, start: 0, end: 9_000 };
  const deadline = { firstByteMs: 9000, minBytesPerSecond: 1 };
  assert.equal(of(stage.input({ type: "wanted", want: { ...want, deadline } }), "fetch-origin").length, 1);
});

for (const known of ["before they begin", "only after both have begun"]) {
  test(`two peers that want the same and meet ${known} share the origin's blocks`, () => {
    const big = simContent(6, [16 * MIB]);
    const requested = [A, B].map((self) => {
      const stage = new Stage({}, self);
      const other = self === A ? B : A;
      stage.add(big);
      const deadline = { firstByteMs: 60_000, minBytesPerSecond: 1000 };
      const want = () => stage.want({ content: big.content, end: 16 * MIB }, deadline);
      if (known.startsWith("only")) {
        stage.meet(other, { content: big });
        assert.equal(of(want(), "fetch-origin")[0]?.count, 256, "alone, a peer requests the whole file");
        stage.receives(other, {
          type: "interested",
          handle: 1,
          request: 0,
          now: 1,
          runs: [{ first: 0, count: 256 }],
        });
      } else {
        stage.meet(other, { content: big, wants: true });
        want();
      }
      return fetchAll(stage, big);
    });
    const [mine, theirs] = requested as [Set<number>, Set<number>];
    assert.equal(mine.size + theirs.size, 256);
    assert.deepEqual(
      [...mine].filter((piece) => theirs.has(piece)),
      [],
    );
    assert.ok(mine.size >= 48 && theirs.size >= 48, `${mine.size}`);
  });
}

/** Plays the origin until nothing more is fetched, or `most` pieces were sent; returns those pieces. */
function fetchAll(stage: Stage, big: SimContent, most = Number.POSITIVE_INFINITY): Set<number> {
  const pieces = new Set<number>();
  for (let next = 0; ; next++) {
    const fetch = of(stage.effects, "fetch-origin")[next];
    if (!fetch) return pieces;
    const cancelled = () => of(stage.effects, "cancel-origin").some((one) => one.fetch === fetch.fetch);
    for (let piece = fetch.first; piece < fetch.first + fetch.count && !cancelled(); piece++) {
      pieces.add(piece);
      if (pieces.size >= most) return pieces;
      stage.input({ type: "origin-piece", fetch: fetch.fetch, piece, data: { byteLength: CHUNK } });
      stage.verifies(piece, big);
      stage.wait(25);
    }
    if (!cancelled()) stage.input({ type: "origin-done", fetch: fetch.fetch });
    stage.wait(25);
  }
}

test("a new peer takes over from the origin once it delivers, if it will be in time", () => {
  const cases = [
    { what: "delivers fast", everyMs: 25, dueMs: 60_000, stopped: true },
    { what: "delivers nothing", everyMs: 0, dueMs: 60_000, stopped: false },
    { what: "would be late", everyMs: 500, dueMs: 3_500, pieceBytes: CHUNK / 2, stopped: false },
    { what: "has too little time", everyMs: 25, dueMs: 1_000, stopped: false },
  ];
  for (const { what, everyMs, dueMs, pieceBytes = CHUNK, stopped } of cases) {
    const file = simContent(9, [20 * CHUNK], pieceBytes);
    const stage = new Stage();
    stage.add(file);
    const deadline = { firstByteMs: dueMs, minBytesPerSecond: 100_000_000 };
    const [fetch] = of(stage.want({ content: file.content }, deadline), "fetch-origin");
    const { pieceCount } = file.geometry;
    stage.meet(A, { content: file, have: Array.from({ length: pieceCount }, (_, piece) => piece) });
    for (let turn = 0; turn < 4 && everyMs > 0; turn++) {
      stage.wait(everyMs);
      const request = sent(stage.effects, "request")[turn];
      // It gets no request for what is due soon and already in flight from the origin.
      if (request) stage.answers(A, request);
    }
    if (everyMs === 0) stage.wait(2_000);
    const expected = stopped ? [{ type: "cancel-origin", fetch: fetch?.fetch }] : [];
    assert.deepEqual(of(stage.effects, "cancel-origin"), expected, `a peer that ${what}`);
  }
});

test("a peer that opened a content has a second to send its interest, because origin assignment depends on it", () => {
  const big = simContent(7, [4 * MIB]);
  const open = () => {
    const stage = new Stage();
    stage.add(big);
    stage.input({ type: "offered", peer: A, content: big.content });
    stage.want({ content: big.content, end: 4 * MIB }, { firstByteMs: 60_000 });
    stage.input({ type: "connected", peer: A });
    stage.receives(A, { type: "hello", handle: 0, request: 0, version: PROTOCOL_VERSION, peer: A });
    const bits = new Uint8Array(8);
    stage.receives(A, { type: "open", handle: 1, request: 0, content: big.content, pieces: 64, bits });
    assert.deepEqual(of(stage.effects, "fetch-origin"), []);
    return stage;
  };
  const requested = (effects: readonly Effect[]) =>
    of(effects, "fetch-origin").reduce((sum, { count }) => sum + count, 0);
  const says = (runs: readonly PieceRun[]) =>
    requested(open().receives(A, { type: "interested", handle: 1, request: 0, now: 1, runs }));
  const mine = says([{ first: 0, count: 64 }]);
  assert.ok(mine > 0 && mine < 64, `${mine} of 64 pieces are ours to fetch`);
  assert.equal(says([]), 64, "a peer that wants nothing leaves all blocks to us");
  const silent = open();
  assert.equal(requested(silent.wait(999)), 0);
  assert.equal(requested(silent.wait(2)), 64);
});

test("a fetch that no want needs any more is cancelled", () => {
  const stage = new Stage();
  stage.add();
  const [fetch] = of(stage.want({ end: CHUNK }, { firstByteMs: 0 }), "fetch-origin");
  stage.meet(A, { have: ALL });
  stage.input({ type: "want-cancelled", want: 1 });
  assert.deepEqual(of(stage.effects, "cancel-origin"), [{ type: "cancel-origin", fetch: fetch?.fetch }]);
});

test("a want fails with the origin's error only when no peer can help", () => {
  const error = new RivuletError("origin-failed", "gone");
  for (const helped of [true, false]) {
    const stage = new Stage();
    stage.add();
    stage.meet(A, { have: helped ? ALL : [] });
    const [fetch] = of(stage.want({}, { firstByteMs: 0 }), "fetch-origin");
    const failure = { kind: "unreachable", error } as const;
    const failed = stage.input({ type: "origin-failed", fetch: fetch?.fetch ?? 0, failure });
    assert.equal(of(failed, "want-failed").length, helped ? 0 : 1);
  }
});

test("when the origin fails mid-file, a snubbed peer is waited for, but not forever", () => {
  for (const returns of [true, false]) {
    const stage = new Stage();
    stage.add(CONTENT, [0]);
    stage.meet(A, { have: ALL });
    stage.want({}, { firstByteMs: 1000 });
    stage.wait(3500);
    assert.ok(sent(stage.effects, "cancel", A).length > 0, "the peer is snubbed");
    const refuse = () => {
      const fetch = of(stage.effects, "fetch-origin").at(-1)?.fetch ?? 0;
      const failure = { kind: "missing", error: new RivuletError("origin-failed", "gone") } as const;
      stage.input({ type: "origin-failed", fetch, failure });
    };
    refuse();
    // The peer answers pings, and sends no chunks.
    const passes = (seconds: number) => {
      for (let i = 0; i < seconds; i++) {
        stage.wait(1000);
        stage.receives(A, { type: "pong", handle: 0, request: 0 });
      }
    };
    passes(20);
    assert.deepEqual(of(stage.effects, "want-failed"), []);
    if (returns) {
      const requested = sent(stage.effects, "request").length;
      stage.answers(A, sent(stage.effects, "request").at(-1) as RequestFrame);
      stage.wait(100);
      assert.ok(sent(stage.effects, "request").length > requested, "the peer gets more requests");
      continue;
    }
    passes(60);
    refuse();
    passes(1);
    assert.equal(of(stage.effects, "want-failed").length, 1);
  }
});

test("a snubbed peer is retried within a second without an origin, but not with one", () => {
  for (const maxOriginFetches of [0, 6]) {
    const stage = new Stage({ maxOriginFetches });
    stage.add();
    stage.meet(A, { have: ALL });
    stage.want();
    assert.ok(sent(stage.wait(3100), "cancel", A).length > 0, "the peer is snubbed");
    assert.equal(sent(stage.wait(900), "request", A).length > 0, maxOriginFetches === 0);
  }
});

test("a 404 for one file does not shorten a peer's snub for other files", () => {
  const two = simContent(1, [20 * CHUNK, 20 * CHUNK]);
  const stage = new Stage();
  stage.add(two);
  const [{ fetch } = { fetch: 0 }] = of(stage.want({ resource: 1 }), "fetch-origin");
  const failure = { kind: "missing", error: new RivuletError("origin-failed", "gone") } as const;
  assert.equal(of(stage.input({ type: "origin-failed", fetch, failure }), "want-failed").length, 1);
  stage.meet(A, { have: ALL, content: two });
  stage.want();
  assert.ok(sent(stage.wait(3100), "cancel", A).length > 0, "the peer is snubbed");
  assert.deepEqual(sent(stage.wait(5000), "request", A), []);
});

for (const [what, options, rival] of [
  ["lies beyond the window", { windowBytes: 4 * CHUNK }, false],
  ["is assigned to another peer", {}, true],
] as const) {
  test(`a whole resource is read to its end, even if the rest ${what}`, () => {
    const big = simContent(6, [4 * MIB]);
    const stage = new Stage(options);
    stage.add(big);
    stage.meet(A, { content: big });
    const want = stage.want({ content: big.content, end: 4 * MIB }, { firstByteMs: 60_000 });
    const fetch = of(want, "fetch-origin")[0]?.fetch ?? 0;
    stage.input({ type: "origin-whole", fetch });
    if (rival)
      stage.receives(A, {
        type: "interested",
        handle: 1,
        request: 0,
        now: 1,
        runs: [{ first: 0, count: 64 }],
      });
    for (let piece = 0; piece < 63; piece++) {
      stage.input({ type: "origin-piece", fetch, piece, data: { byteLength: CHUNK } });
      stage.verifies(piece, big);
      stage.wait(25);
      assert.deepEqual(of(stage.effects, "cancel-origin"), [], `after piece ${piece}`);
    }
  });
}

test("an origin that ignores Range gets one request for the whole resource, whatever is missing", () => {
  const stage = new Stage();
  stage.add(CONTENT, [0, 1, 2, 10]);
  const fetches = [{ end: 10 * CHUNK }, { start: 11 * CHUNK }].flatMap((range) =>
    of(stage.want(range, { firstByteMs: 0 }), "fetch-origin"),
  );
  assert.deepEqual(
    fetches.map(({ first, count }) => [first, count]),
    [
      [3, 7],
      [11, 9],
    ],
  );
  const effects = stage.input({ type: "origin-whole", fetch: fetches[0]?.fetch ?? 0 });
  assert.deepEqual(of(effects, "cancel-origin"), [{ type: "cancel-origin", fetch: fetches[1]?.fetch }]);
  assert.equal(of(effects, "fetch-origin").length, 0);
  stage.want({ start: 12 * CHUNK }, { firstByteMs: 0 });
  assert.equal(of(stage.effects, "fetch-origin").length, 2);
});

test("a want that allows no range gets one request for the whole resource, which a peer's offer does not cancel", () => {
  const big = simContent(6, [4 * MIB]);
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "down" } });
  stage.add(big, [0, 1, 2, 10]);
  stage.want({ content: big.content, end: 4 * MIB, isWholeOnly: true }, { firstByteMs: 60_000 });
  stage.meet(A, { content: big, have: Array.from({ length: 64 }, (_, piece) => piece) });
  stage.wait(second);
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ whole }) => whole),
    [true],
  );
  assert.deepEqual(of(stage.effects, "cancel-origin"), []);
});

test("beside such a want, the page's own range is requested as a range", () => {
  const stage = new Stage();
  stage.add(CONTENT);
  stage.meet(A, { have: ALL });
  stage.want({ isWholeOnly: true }, { firstByteMs: 60_000 });
  stage.want({ start: 18 * CHUNK }, { firstByteMs: -60_000 });
  assert.deepEqual(of([...stage.effects, ...stage.wait(100)], "fetch-origin")[0]?.whole, false);
});

for (const reorderMs of [10 * second, 0])
  test(`a segment ${reorderMs ? "that is needed whole" : "that plays while it loads"} and allows no range falls back in time for all of it, although only its end is missing`, () => {
    const fallbackMs = (isWholeOnly: boolean) => {
      const stage = new Stage();
      stage.add(CONTENT, ALL.slice(0, -1));
      stage.meet(A, { have: ALL });
      // The origin needs 1 s for the segment.
      stage.want(
        { playing: true, isWholeOnly },
        { firstByteMs: second, minBytesPerSecond: 20 * CHUNK, reorderMs },
      );
      let ms = 0;
      for (; of(stage.effects, "fetch-origin").length === 0; ms += 50) stage.wait(50);
      return ms;
    };
    assert.ok(
      fallbackMs(true) <= second && fallbackMs(false) > 1.5 * second,
      `${[true, false].map(fallbackMs)}`,
    );
  });

for (const responseMs of [undefined, 15, 150])
  test(`a file's second range waits until the origin has shown that it accepts ranges (response time ${responseMs ?? "unknown"})`, () => {
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "down" } });
    if (responseMs)
      stage.input({
        type: "origin-measured",
        speed: { bytesPerSecond: 5_000_000, responseMs, trustedMs: 3000 },
      });
    stage.add(CONTENT, [2, 3, 4, 5, 6, 7, 8, 9]);
    const [first, ...others] = of(stage.want({}, { firstByteMs: 0 }), "fetch-origin");
    assert.deepEqual([first?.first, others], [0, []]);
    stage.input({ type: "origin-piece", fetch: first?.fetch ?? 0, piece: 0, data: { byteLength: CHUNK } });
    stage.wait(100);
    assert.equal(of(stage.effects, "fetch-origin")[1]?.first, 10);
  });

test("a small gap of stored pieces is not worth a second request", () => {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "down" } });
  stage.add(CONTENT, [0, 1, 2, 10]);
  stage.want({}, { firstByteMs: 0 });
  stage.wait(1000);
  assert.deepEqual(
    of(stage.effects, "fetch-origin").map(({ first, count }) => [first, count]),
    [[3, 17]],
  );
});

test("a piece that the store lost is fetched again when it is wanted", () => {
  const stage = new Stage();
  stage.add(CONTENT, ALL);
  assert.equal(of(stage.want(), "deliver").length, 20);
  stage.input({ type: "lost", content, piece: 4 });
  const [fetch] = of(stage.want({ start: 4 * CHUNK, end: 5 * CHUNK }), "fetch-origin");
  assert.deepEqual([fetch?.first, fetch?.count], [4, 1]);
});

test("pieces left to the origin are requested from peers once it stalls, and not before", () => {
  const stage = new Stage({ snubAfterMs: 60_000 });
  stage.add();
  stage.want({ end: CHUNK }, { firstByteMs: 0 });
  assert.deepEqual(sent([...stage.meet(A, { have: ALL }), ...stage.wait(200)], "request"), []);
  assert.deepEqual(
    sent(stage.wait(800), "request").map(({ piece }) => piece),
    [0],
  );
});

test("a large file begins with a short range while a peer is connecting, and with one request otherwise", () => {
  const firstPieces = (sizeBytes: number, candidates: { peer: typeof A; complete: boolean }[]) => {
    const file = simContent(6, [sizeBytes]);
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add(file);
    stage.input({ type: "candidates", content: file.content, candidates, intervalMs: 60_000 });
    const deadline = { firstByteMs: 0, minBytesPerSecond: Number.POSITIVE_INFINITY, slowdown: 1.1 };
    return of(stage.want({ content: file.content, end: sizeBytes }, deadline), "fetch-origin")[0]?.count;
  };
  const dialled = [{ peer: A, complete: true }];
  assert.deepEqual(
    [firstPieces(16 * MIB, dialled), firstPieces(16 * MIB, []), firstPieces(4 * MIB, dialled)],
    [4, 256, 64],
  );
});

/** Starts a download of 16 MiB at the origin's rate, beside a peer that has these pieces and has sent nothing yet. */
function downloadBesidePeer(responseMs: number, have: Iterable<number>): Effect[] {
  const file = simContent(6, [16 * MIB]);
  const stage = new Stage({ firstWindowBytes: 2 * MIB });
  stage.input({ type: "tracker", tracker: { state: "down" } });
  stage.input({ type: "origin-measured", speed: { bytesPerSecond: 5_000_000, responseMs, trustedMs: 3000 } });
  stage.add(file);
  stage.meet(A, { content: file, have });
  const deadline = { firstByteMs: 0, minBytesPerSecond: Number.POSITIVE_INFINITY, slowdown: 1.1 };
  return [...stage.want({ content: file.content, end: 16 * MIB }, deadline), ...stage.wait(100)];
}

test("beside a peer, a near origin gets short ranges, and a distant one long ranges", () => {
  const all = Array.from({ length: 256 }, (_, piece) => piece);
  const firstBytes = (responseMs: number) =>
    Number(of(downloadBesidePeer(responseMs, all), "fetch-origin")[0]?.count) * CHUNK;
  assert.ok(firstBytes(50) <= MIB / 2 && firstBytes(70) >= 2 * MIB, `${[50, 70].map(firstBytes)}`);
});

test("the read-ahead window opens fully if the origin is distant and the peers are much slower", () => {
  const windowBytes = (responseMs: number) =>
    Number(sent(downloadBesidePeer(responseMs, []), "interested").at(-1)?.runs[0]?.count) * CHUNK;
  assert.deepEqual([50, 70].map(windowBytes), [2 * MIB, 16 * MIB]);
});

test("a request for a whole file that may be compressed is not cancelled for a peer that fetches it too", () => {
  const cancels = (mediaType: string, peer: typeof A) => {
    const listed = { ...CONTENT.geometry.resource(0), mediaType };
    const file = { content, geometry: new Geometry({ base: undefined, resources: [listed] }) };
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "down" } });
    stage.add(file);
    stage.meet(peer, { content: file });
    assert.ok(of(stage.want({ isWholeFile: true }), "fetch-origin")[0]?.whole);
    stage.fetches(peer, { first: 0, count: 20 });
    stage.wait(100);
    return of(stage.effects, "cancel-origin").length;
  };
  // Some of these outrank the page.
  const peers = Array.from({ length: 8 }, (_, at) => peerNo(at + 1));
  assert.deepEqual(
    ["video/mp4", "application/json"].map((type) => peers.some((peer) => cancels(type, peer) > 0)),
    [true, false],
  );
});
