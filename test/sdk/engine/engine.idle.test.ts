import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import { contentNo, simSegment } from "#test/simulator/sim-content.ts";
import { of, peerNo, Stage } from "../../support/engine/stage.ts";

const MINUTES = 20;
/** Every release disconnects a peer that is silent for twice as long. */
const KEEP_ALIVE_MS = 10 * second;

/** A site's engine that wants nothing, with peers that connected at different times and only respond to pings. */
function idle(peerCount: number): { wakesPerMinute: number; longestSilenceMs: number; stage: Stage } {
  const stage = new Stage({ maxConnections: 16 }, peerNo(500), syncSha256);
  const random = seededRandom(1);
  const resources = Array.from({ length: 12 }, (_, at) => simSegment(`${at}.jpg`, 200_000));
  const site = { content: contentNo(1), geometry: new Geometry({ base: undefined, resources }) };
  const sentAt = new Map<PeerId, number>();
  let [handled, wakes, longestSilenceMs] = [0, 0, 0];
  const respond = (): void => {
    for (; handled < stage.effects.length; handled++) {
      const effect = stage.effects[handled];
      if (effect?.type === "announce") {
        const intervalMs = 2 * minute * (0.9 + random.next() / 5);
        stage.input({ type: "candidates", content: effect.content, candidates: [], intervalMs });
      }
      if (effect?.type !== "send") continue;
      longestSilenceMs = Math.max(longestSilenceMs, stage.now - (sentAt.get(effect.peer) ?? stage.now));
      sentAt.set(effect.peer, stage.now);
      if (effect.frame.type === "ping") stage.receives(effect.peer, { ...effect.frame, type: "pong" });
    }
  };
  const wait = (ms: number): void => {
    const until = stage.now + ms;
    for (respond(); stage.engine.wakeAt <= until; respond()) {
      stage.wait(stage.engine.wakeAt - stage.now);
      wakes++;
    }
    stage.now = until;
  };
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.input({ type: "content-added", ...site, have: emptyBitfield(site.geometry), host: "site.example" });
  for (let n = 1; n <= peerCount; n++) {
    wait(3700);
    stage.meet(peerNo(n), { content: site });
  }
  wait(minute);
  wakes = 0;
  wait(MINUTES * minute);
  return { wakesPerMinute: wakes / MINUTES, longestSilenceMs, stage };
}

for (const [peerCount, maxWakes] of [
  [0, 3],
  [3, 15],
  [8, 15],
  [12, 15],
] as const)
  test(`an idle engine with ${peerCount} peers and 9 swarms wakes at most ${maxWakes} times a minute, and keeps its peers`, (t) => {
    const { wakesPerMinute, longestSilenceMs, stage } = idle(peerCount);
    t.diagnostic(`${wakesPerMinute} wakes a minute`);
    assert.equal(new Set(of(stage.effects, "announce").map(({ content }) => content)).size, 9);
    assert.ok(wakesPerMinute <= maxWakes, `${wakesPerMinute}`);
    assert.equal(stage.engine.peers(stage.now).length, peerCount);
    assert.ok(Math.round(longestSilenceMs) <= KEEP_ALIVE_MS, `${longestSilenceMs}`);
  });
