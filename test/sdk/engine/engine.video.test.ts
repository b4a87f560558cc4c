import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import type { Candidate, Effect } from "#sdk/engine/io.ts";
import { liveContent, simContent } from "#test/simulator/sim-content.ts";
import { segmentFacts } from "#test/support/engine/segment-facts.ts";
import { CHUNK, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const PIECES = 4;
const VIDEO = simContent(1, Array(40).fill(PIECES * CHUNK));
const { content } = VIDEO;
const [A, B, C] = [peerNo(1), peerNo(2), peerNo(3)];
/** The deadline of a segment that playback already waits for. */
const OVERDUE_MS = -60 * second;

function viewer(...peers: PeerId[]) {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(VIDEO);
  lists(stage, []);
  for (const peer of peers) stage.meet(peer, { content: VIDEO });
  stage.wait(second);
  return stage;
}

function lists(stage: Stage, candidates: Candidate[], members = 1000) {
  return stage.input({ type: "candidates", content, candidates, members, intervalMs: 120 * second });
}

function requests(stage: Stage, segment: number, { track = 7, firstByteMs = 8 * second } = {}) {
  return [
    ...stage.want({ content, resource: segment, end: PIECES * CHUNK, playing: true }, { firstByteMs }),
    ...stage.input({ type: "playing", content, playing: { track, segment } }),
  ];
}

const expects = (stage: Stage, peer: PeerId, segment: number) =>
  stage.receives(peer, { type: "expecting", handle: 1, request: 0, piece: segment * PIECES });
const told = (effects: Effect[]) =>
  of(effects, "send").flatMap(({ peer, frame }) => (frame.type === "expecting" ? peer : []));
const sources = (from: number, count: number) =>
  Array.from({ length: count }, (_, n) => ({ peer: peerNo(from + n), complete: false, plays: true }));

test("the first viewer to need a segment fetches it, and tells its peers", () => {
  const stage = viewer(A, B);
  const effects = requests(stage, 2);
  assert.equal(of(effects, "fetch-origin").length, 1);
  assert.deepEqual(told(effects), [A, B]);
  assert.equal(sent(effects, "expecting")[0]?.piece, 2 * PIECES);
  assert.deepEqual(of([...expects(stage, A, 2), ...stage.wait(second)], "cancel-origin"), [], "its own word");
});

test("a viewer that hears of a segment passes that on once, and waits instead of fetching", () => {
  const stage = viewer(A, B, C);
  assert.deepEqual(told(expects(stage, A, 2)), [], "it may play another rendition");
  expects(stage, B, 2);
  const effects = [...requests(stage, 2), ...expects(stage, C, 2), ...stage.wait(2 * second)];
  assert.deepEqual(told(effects), [C]);
  assert.deepEqual(of(effects, "fetch-origin"), []);
});

test("false word of a segment delays it by seconds, and never past its deadline", () => {
  for (const [firstByteMs, limitMs] of [
    [60 * second, 6 * second],
    [second, second],
  ] as const) {
    const stage = viewer(A);
    expects(stage, A, 2);
    const effects = [...requests(stage, 2, { firstByteMs }), ...stage.wait(limitMs)];
    assert.ok(of(effects, "fetch-origin").length > 0, `${firstByteMs}`);
  }
});

test("a viewer that does not upload promises nothing", () => {
  const stage = viewer(A, B);
  stage.input({ type: "upload-allowed", allowed: false });
  expects(stage, A, 3);
  assert.deepEqual(told([...requests(stage, 2), ...requests(stage, 3)]), []);
});

test("a viewer announces its track, and dials four sources although it has enough other peers", () => {
  const stage = viewer(...Array.from({ length: 8 }, (_, n) => peerNo(1 + n)));
  const [announce] = of(requests(stage, 2), "announce");
  assert.deepEqual(announce?.playing, { track: 7, segment: 2 });
  assert.ok(announce.want >= 8);
  const listed = sources(100, 6);
  const dials = of(lists(stage, [{ peer: peerNo(99), complete: false }, ...listed]), "dial");
  assert.equal(dials.length, 4);
  assert.ok(dials.every(({ peer }) => listed.some((one) => one.peer === peer)));
});

test("in a large audience, connections wait for the first segment, but not for a slow origin or a later segment", () => {
  const starting = (members: number) => {
    const stage = viewer();
    const [fetch] = of(requests(stage, 0, { firstByteMs: OVERDUE_MS }), "fetch-origin");
    const effects = [
      ...lists(stage, sources(100, 4), members),
      ...stage.input({ type: "offered", peer: A, content }),
    ];
    const counts = (["dial", "accept"] as const).map((type) => of(effects, type).length);
    return { stage, fetch: fetch?.fetch ?? 0, counts };
  };
  assert.deepEqual(starting(6).counts, [4, 1]);
  const quick = starting(1000);
  assert.deepEqual(quick.counts, [0, 0]);
  quick.stage.originBrings(quick.fetch, [0, 1, 2, 3], VIDEO);
  assert.equal(of(requests(quick.stage, 1), "dial").length, 4);
  const slow = starting(1000).stage;
  assert.deepEqual(of(slow.wait(2400), "dial"), []);
  assert.equal(of(slow.wait(100), "dial").length, 4);
  requests(slow, 1, { firstByteMs: OVERDUE_MS });
  assert.equal(of(slow.input({ type: "offered", peer: A, content }), "accept").length, 1);
});

test("a viewer without sources asks ever more rarely, and not at all if it knows everybody", () => {
  const announces = (members: number) => {
    const stage = viewer(A);
    const times = [];
    for (let segment = 0; segment < 40; segment++) {
      const playing = { track: 7 };
      if (of(stage.input({ type: "playing", content, playing }), "announce").length > 0) {
        times.push(segment);
        lists(stage, [], members);
      }
      stage.receives(A, { type: "ping", handle: 0, request: 1 });
      stage.wait(second);
    }
    return times;
  };
  assert.deepEqual(announces(1000), [0, 2, 6, 14, 30]);
  assert.deepEqual(announces(2), [0]);
});

test("after an ABR switch, the sources of the old track are not dialled", () => {
  const stage = viewer(A, B, C);
  requests(stage, 2);
  const dialled = of(lists(stage, sources(100, 8)), "dial");
  stage.wait(second);
  const effects = requests(stage, 3, { track: 8 });
  assert.equal(of(effects, "announce")[0]?.playing?.track, 8);
  for (const { peer } of dialled) effects.push(...stage.input({ type: "disconnected", peer }));
  assert.deepEqual(of([...effects, ...stage.wait(3 * second)], "dial"), []);
});

test("a viewer that has paused stops looking for sources, withdraws its interest, and stays a source", () => {
  const stage = viewer(A, B, C);
  const [fetch] = of(requests(stage, 2), "fetch-origin");
  stage.originBrings(fetch?.fetch ?? 0, [8, 9, 10, 11], VIDEO);
  const alive = (seconds: number) =>
    Array.from({ length: seconds }, () => {
      for (const peer of [A, B, C]) stage.receives(peer, { type: "ping", handle: 0, request: 1 });
      return stage.wait(second);
    }).flat();
  assert.deepEqual(sent(alive(29), "interested", A), []);
  assert.deepEqual(sent(alive(2), "interested", A).at(-1)?.runs, []);
  const [announce] = of(alive(40), "announce");
  assert.deepEqual([announce?.playing, announce?.want], [{ track: 7, segment: 2 }, 10]);
});

test("a viewer's interest goes without repeating to a peer that serves it, unless that chokes it or it wants a file", () => {
  const stage = viewer();
  stage.meet(A, { content: VIDEO, have: Array.from({ length: 160 }, (_, piece) => piece) });
  requests(stage, 1);
  assert.deepEqual(sent(requests(stage, 2), "interested"), []);
  assert.equal(sent(stage.receives(A, { type: "choke", handle: 0, request: 0 }), "interested").length, 1);
  stage.receives(A, { type: "unchoke", handle: 0, request: 0 });
  assert.equal(sent(stage.want({ content, resource: 30, end: PIECES * CHUNK }), "interested").length, 1);
});

// A track is known only from the second segment in a row, and the buffer is shortest before that.
test("an overdue segment spares a full origin while a peer sends, but not for a silent peer or without end", () => {
  const fallsBackAfterMs = (peersFirstMs: number, isSending: boolean) => {
    const long = simContent(1, [16 * CHUNK]);
    const stage = new Stage();
    stage.add(long);
    stage.meet(A, { content: long, have: Array.from({ length: 16 }, (_, piece) => piece) });
    const since = stage.now;
    stage.want({ content, end: 16 * CHUNK, playing: true }, { firstByteMs: OVERDUE_MS, peersFirstMs });
    for (let turn = 0; turn < 20 && of(stage.effects, "fetch-origin").length === 0; turn++) {
      const request = sent(stage.effects, "request", A)[turn];
      if (isSending && request) stage.answers(A, request);
      stage.wait(second);
    }
    return stage.now - since;
  };
  assert.deepEqual(
    [fallsBackAfterMs(0, true), fallsBackAfterMs(8000, false), fallsBackAfterMs(8000, true)],
    [0, 3000, 8000],
  );
});

test("a joining viewer's segment waits until the size of the audience is known", () => {
  const fallsBackAfterMs = (members: number | undefined) => {
    const live = liveContent(1);
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add(live);
    const since = stage.now;
    const want = { want: 1, content, resource: stage.publish(live, 1), start: 0, end: CHUNK, playing: true };
    const origin = { bytesPerSecond: CHUNK / 2, firstByteMs: 0 };
    const deadline = segmentFacts({
      dueInMs: 4000,
      lengthBytes: CHUNK,
      live: true,
      origin,
      isSharing: true,
      peersMs: 1000,
      durationMs: 1000,
    });
    stage.input({ type: "wanted", want: { ...want, deadline } });
    stage.wait(100);
    const candidates = [{ peer: A, complete: false }];
    stage.input({ type: "candidates", content, candidates, members, intervalMs: 120 * second });
    for (let turn = 0; turn < 20 && of(stage.effects, "fetch-origin").length === 0; turn++) stage.wait(100);
    return stage.now - since;
  };
  assert.deepEqual([undefined, 12, 13].map(fallsBackAfterMs), [100, 100, 2000]);
});

test("a live viewer who has more peers than the tracker has counted asks again", () => {
  const announces = (members: number) => {
    const live = liveContent(1);
    const stage = new Stage();
    stage.input({ type: "tracker", tracker: { state: "up" } });
    stage.add(live);
    for (let n = 1; n <= 8; n++) stage.meet(peerNo(n), { content: live });
    const play = () => {
      const seen = stage.effects.length;
      stage.input({ type: "candidates", content, candidates: [], members, intervalMs: 120 * second });
      stage.input({ type: "playing", content, playing: { track: 7 } });
      return of([...stage.effects.slice(seen), ...stage.wait(2 * second)], "announce").length;
    };
    play();
    return play();
  };
  assert.deepEqual([announces(8), announces(9)], [1, 0]);
});
