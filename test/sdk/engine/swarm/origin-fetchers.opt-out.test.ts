import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { OriginFetchers } from "#sdk/engine/swarm/origin-fetchers.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../../support/engine/stage.ts";

const { content } = CONTENT;
/** Eight of the twenty pieces are in the window. */
const WINDOW = { windowBytes: 8 * CHUNK };
const PAST_OURS = Array.from({ length: 12 }, (_, piece) => piece);

/** Waits until a member that no longer reports itself has expired, while the neighbours stay active. */
function outlast(stage: Stage, { ms = 16_000, neighbours = [1, 2, 3] } = {}): void {
  for (let waited = 0; waited < ms; waited += 1000) {
    for (const peer of neighbours) stage.receives(peerNo(peer), { type: "pong", handle: 0, request: 0 });
    stage.wait(1000);
  }
}

function enlisted(options: ConstructorParameters<typeof Stage>[0], have: readonly number[]): boolean {
  const stage = new Stage(options);
  stage.add();
  stage.want({}, { firstByteMs: 60_000 });
  for (const peer of [1, 2, 3]) stage.meet(peerNo(peer), { have, wants: true, serves: false });
  outlast(stage);
  return stage.engine.rosterOf(content, stage.now).includes(peerNo(500));
}

test("a peer opts out of the origin fetchers when the others need pieces beyond its window", () => {
  assert.equal(enlisted(WINDOW, PAST_OURS), false);
  assert.equal(enlisted(WINDOW, [0, 1]), true);
});

test("a peer whose window includes everything is never too far behind", () => {
  assert.equal(enlisted({}, PAST_OURS), true);
});

test("no peer is behind when all windows end at the same piece: they wait for one that all of them lack", () => {
  const big = simContent(6, [8 * MIB], CHUNK);
  const fit = (windows: number) => {
    const stage = new Stage({ windowBytes: 2 * MIB });
    stage.add(big);
    stage.want({ content: big.content, end: 8 * MIB }, { firstByteMs: 60_000 });
    // They have all of our window except the first piece.
    const have = Array.from({ length: 31 }, (_, piece) => piece + 1);
    for (const peer of [1, 2, 3]) {
      stage.meet(peerNo(peer), { content: big, have, serves: false });
      const runs = [
        { first: 0, count: windows },
        { first: 0, count: 128 },
      ];
      stage.receives(peerNo(peer), { type: "interested", handle: 1, request: 0, now: 1, runs });
    }
    outlast(stage);
    return stage.engine.rosterOf(big.content, stage.now).includes(peerNo(500));
  };
  assert.equal(fit(32), true);
  assert.equal(fit(48), false, "their windows extend further");
});

test("a peer that is behind expires everywhere at the same time, twelve seconds after it last reported itself", () => {
  const stage = new Stage(WINDOW);
  stage.add();
  stage.want({}, { firstByteMs: 60_000 });
  stage.meet(peerNo(1), { have: [], wants: true, serves: false });
  stage.wait(1000);
  const told = () => sent(stage.effects, "roster", peerNo(1)).flatMap(({ entries }) => entries);
  const before = told().filter(({ peer }) => peer === peerNo(500)).length;
  assert.ok(before > 0);
  stage.receives(peerNo(1), { type: "have", handle: 1, request: 0, pieces: ALL.slice(0, 12) });
  stage.wait(5000);
  assert.ok(stage.engine.rosterOf(content, stage.now).includes(peerNo(500)));
  outlast(stage, { ms: 10_000, neighbours: [1] });
  assert.ok(!stage.engine.rosterOf(content, stage.now).includes(peerNo(500)));
  assert.ok(
    told().every(({ peer, age }) => peer !== peerNo(500) || age <= 48),
    "no withdrawal, and no expired entry",
  );
});

/** A neighbour requests 400 kB/s for 24 s, and its pongs wait behind the uplink's queue. True if we still report ourselves. */
function staysFetcher({ bytesPerMs, members }: { bytesPerMs: number; members: number }): boolean {
  const [self, neighbour] = [peerNo(500), peerNo(1)];
  const stage = new Stage({ uplinkFreeBytesPerSecond: 3e6 });
  stage.add(CONTENT, [0]);
  stage.want({}, { firstByteMs: 60_000 });
  stage.meet(neighbour, { wants: true });
  const entries = Array.from({ length: members }, (_, n) => ({ peer: peerNo(1000 + n), age: 0 }));
  const pongs = new Map<number, number>();
  let [seen, freeAt, reportedAt] = [0, 0, 0];
  for (let ms = 0; ms < 24_000; ms += 20) {
    if (ms % 4000 === 0) stage.receives(neighbour, { type: "roster", handle: 1, request: 0, entries });
    if (ms % 40 === 0)
      stage.receives(neighbour, {
        type: "request",
        handle: 1,
        request: ms,
        piece: 0,
        offset: 0,
        length: 16_384,
      });
    for (const [request, at] of pongs)
      if (at <= ms && pongs.delete(request)) stage.receives(neighbour, { type: "pong", handle: 0, request });
    const effects = stage.effects.slice(seen);
    seen = stage.effects.length;
    for (const { request } of sent(effects, "ping")) pongs.set(request, Math.max(ms, freeAt) + 20);
    for (const { read } of of(effects, "read")) {
      freeAt = Math.max(ms, freeAt) + 16_384 / bytesPerMs;
      stage.input({ type: "read", read, data: { byteLength: 16_384 } });
    }
    const reported = sent(effects, "roster").flatMap((frame) => frame.entries);
    if (reported.some(({ peer, age }) => peer === self && age === 0)) reportedAt = ms;
    stage.wait(20);
  }
  return reportedAt > 16_000;
}

test("a peer with a slow uplink opts out of the origin fetchers, but only if there are enough others", () => {
  assert.equal(staysFetcher({ bytesPerMs: 2500, members: OriginFetchers.size }), true);
  assert.equal(staysFetcher({ bytesPerMs: 250, members: OriginFetchers.size }), false);
  assert.equal(staysFetcher({ bytesPerMs: 250, members: 3 }), true);
});
