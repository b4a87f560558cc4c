import assert from "node:assert/strict";
import { test } from "node:test";
import { OriginFetchers, WITHDRAWN } from "#sdk/engine/swarm/origin-fetchers.ts";
import { CONTENT, of, peerNo, Stage, sent } from "../../../support/engine/stage.ts";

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
    const ownAges = reported.filter(({ peer }) => peer === self).map(({ age }) => age);
    assert.ok(
      !ownAges.includes(WITHDRAWN),
      "Our entry must expire, so that all peers drop it at the same time.",
    );
    if (ownAges.includes(0)) reportedAt = ms;
    stage.wait(20);
  }
  return reportedAt > 16_000;
}

test("a peer with a slow uplink opts out of the origin fetchers, but only if there are enough others", () => {
  assert.equal(staysFetcher({ bytesPerMs: 2500, members: OriginFetchers.size }), true);
  assert.equal(staysFetcher({ bytesPerMs: 250, members: OriginFetchers.size }), false);
  assert.equal(staysFetcher({ bytesPerMs: 250, members: 3 }), true);
});
